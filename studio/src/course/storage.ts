/** Browser storage for the course: the progress and the open chapter. */

const DONE = "klamm.course.done";
const OPEN = "klamm.course.open";

/** Returns `fallback` if `task` throws. The course must work when the browser blocks storage. */
function tryOr<T>(task: () => T, fallback: T): T {
  try {
    return task();
  } catch {
    return fallback;
  }
}

export function done(): ReadonlySet<string> {
  return tryOr(() => new Set<string>(JSON.parse(localStorage.getItem(DONE) ?? "[]")), new Set<string>());
}

export function saveDone(all: ReadonlySet<string>): void {
  tryOr(() => localStorage.setItem(DONE, JSON.stringify([...all])), undefined);
}

/** Returns the open chapter, "" for the table of contents, or null if the course is closed. */
export function open(): string | null {
  const closed = tryOr(() => document.getElementById("start")?.textContent?.trim() !== "null", true);
  // A link to a lesson shows only the lesson. A reload restores the previous state.
  const here = tryOr(() => sessionStorage.getItem(OPEN), null);
  const last = location.hash || closed ? null : tryOr(() => localStorage.getItem(OPEN), null);
  const name = here ?? last ?? (location.hash || closed ? "-" : "");
  return name === "-" ? null : name;
}

export function saveOpen(name: string | null): void {
  tryOr(() => {
    sessionStorage.setItem(OPEN, name ?? "-");
    localStorage.setItem(OPEN, name ?? "-");
  }, undefined);
}
