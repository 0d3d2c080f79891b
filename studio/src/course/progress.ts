/** The learner's completed scenes and tasks, which the browser stores. */

import type { Chapter } from "./chapters";

const KEY = "klamm.course.completed";

/** The scenes of the former chapter on time, and their keys now. */
const MOVED = new Map([
  ["time/0", "isr/4"],
  ["time/1", "isr/5"],
]);

function load(): Set<string> {
  try {
    const keys: string[] = JSON.parse(localStorage.getItem(KEY) ?? "[]");
    return new Set(keys.map((key) => MOVED.get(key) ?? key));
  } catch {
    return new Set();
  }
}

const completed = load();

export function complete(chapter: Chapter, part: number): void {
  // Keep the progress from other tabs.
  for (const key of [...load(), `${chapter.name}/${chapter.parts[part]}`]) completed.add(key);
  try {
    localStorage.setItem(KEY, JSON.stringify([...completed]));
  } catch {
    // Without storage, the progress lasts until the page is closed.
  }
}

/** Returns whether each scene of a chapter, and then its task, is complete. */
export function progress(chapter: Chapter): boolean[] {
  return chapter.parts.map((part) => completed.has(`${chapter.name}/${part}`));
}
