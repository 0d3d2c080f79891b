/** The pages of the studio, and their URL fragments. */

/** A position within a part of a chapter. */
export interface Position {
  /** The zero-based step of a scene. */
  step: number;
  /** The actions taken in a task, as indexes into its table. An invalid number in a link becomes -1. */
  actions: number[];
  /** The message of the step that is selected on the stage. */
  message?: number;
}

export type Route =
  | { page: "contents" }
  /** `part` is the zero-based number of a scene or the task, as in the chapter's `parts`. */
  | { page: "chapter"; chapter: string; part: number; position: Position }
  | { page: "summary" }
  | { page: "gallery"; query: string }
  | { page: "cluster"; isFreePlay: boolean };

export const SUMMARY_LINK = "#chapter=summary";

/** Returns the page that a fragment links to, or null if it names none. */
export function parseRoute(fragment: string): Route | null {
  const parts = new URLSearchParams(fragment.replace(/^#/, ""));
  const chapter = parts.get("chapter");
  if (chapter === "summary") return { page: "summary" };
  if (chapter) {
    const linked = Number(parts.get("part")) - 1;
    const part = Number.isSafeInteger(linked) && linked > 0 ? linked : 0;
    return { page: "chapter", chapter, part, position: parsePosition(parts) };
  }
  if (parts.has("course") || chapter === "") return { page: "contents" };
  if (parts.has("scenarios")) return { page: "gallery", query: parts.get("scenarios") ?? "" };
  if (parts.has("play")) return { page: "cluster", isFreePlay: true };
  return ["lesson", "text", "cluster"].some((key) => parts.has(key)) ? { page: "cluster", isFreePlay: false } : null;
}

function parsePosition(parts: URLSearchParams): Position {
  const index = (number: string) => (/^\d{1,9}$/.test(number) ? Number(number) - 1 : -1);
  const actions = parts.get("actions");
  const position: Position = {
    step: Math.max(0, index(parts.get("step") ?? "")),
    actions: actions ? actions.split("-").map(index) : [],
  };
  const message = parts.get("message") ?? "";
  if (/^\d{1,9}$/.test(message)) position.message = Number(message);
  return position;
}

export function chapterLink(chapter: string, part = 0, { step, actions, message }: Partial<Position> = {}): string {
  const parts = new URLSearchParams({ chapter });
  if (part) parts.set("part", String(part + 1));
  if (step) parts.set("step", String(step + 1));
  if (message !== undefined) parts.set("message", String(message));
  if (actions?.length) parts.set("actions", actions.map((index) => index + 1).join("-"));
  return `#${parts}`;
}
