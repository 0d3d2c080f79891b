/**
 * Encodes the UI state in the URL fragment: the scenario, its branches, and the selected run,
 * step and view.
 */

/** A branch, with the index of its parent and their last common step. */
export interface LinkedBranch {
  text: string;
  from: { branch: number; at: number };
}

/** A branch as it is stored in links, where the parent's key is `way`. */
interface StoredBranch {
  text: string;
  from: { way: number; at: number };
}

/** A message that is selected on the stage. */
export interface SelectedMessage {
  /** Its number among the messages of the view's partition after step `from`. Zero is before the first one. */
  position: number;
  from: number;
}

/** How a run is displayed. */
export interface View {
  /** Whether the course's player shows the run. Otherwise free play does. */
  isLesson: boolean;
  /** Whether a lesson asks for the result of its expectations. */
  predicts: boolean;
  /** The partition that the user has chosen. Otherwise the stage follows the steps. */
  partition: string | null;
  showsLeaders: boolean;
  showsSegments: boolean;
  message: SelectedMessage | null;
}

export const STEPS_VIEW: View = {
  isLesson: false,
  predicts: false,
  partition: null,
  showsLeaders: false,
  showsSegments: false,
  message: null,
};

/** The run, the step and the view that are shown. */
export interface Selection {
  run: number;
  at: number;
  /** A time before the end of the step. */
  atMs?: number;
  view: View;
}

export interface LinkState {
  /** The first branch: either a lesson's file or a custom scenario. */
  file?: string;
  text?: string;
  others: LinkedBranch[];
  /** The index of the current branch. */
  branch: number;
  run: number;
  at: number;
  atMs?: number;
}

/**
 * Returns the fragment that was navigated to. The studio may have overwritten `location` since
 * then.
 */
export const hash = (change?: HashChangeEvent): string => (change ? new URL(change.newURL) : location).hash;

export async function write(linkState: LinkState, view: View = STEPS_VIEW): Promise<string> {
  const parts = new URLSearchParams();
  if (linkState.file) parts.set("lesson", linkState.file);
  else if (linkState.text) parts.set("text", await packed(linkState.text));
  const stored = linkState.others.map(
    ({ text, from }): StoredBranch => ({ text, from: { way: from.branch, at: from.at } }),
  );
  const others = JSON.stringify(stored);
  if (linkState.others.length && others.length <= MAX_LENGTH) {
    parts.set("others", await packed(others));
    if (linkState.branch) parts.set("way", String(linkState.branch + 1));
  }
  if (linkState.run) parts.set("run", String(linkState.run));
  if (view.isLesson) parts.set("view", "lesson");
  if (view.predicts) parts.set("predict", "1");
  if (view.message) {
    parts.set("message", String(view.message.position));
    parts.set("after", String(view.message.from + 1));
  }
  if (view.partition) parts.set("partition", view.partition);
  if (view.showsLeaders) parts.set("leaders", "1");
  if (view.showsSegments) parts.set("segments", "1");
  if (linkState.atMs !== undefined) parts.set("time", String(Math.round(linkState.atMs)));
  parts.set("step", String(linkState.at + 1));
  return `#${parts}`;
}

export async function read(fragment: string): Promise<LinkState | null> {
  const parts = new URLSearchParams(fragment.replace(/^#/, ""));
  const [file, text] = [parts.get("lesson"), parts.get("text")];
  const linkState = {
    others: parseBranches(JSON.parse(await unpacked(parts.get("others") ?? EMPTY))),
    branch: count(parts.get("way"), 1) - 1,
    run: count(parts.get("run"), 0),
    at: count(parts.get("step"), 1) - 1,
  };
  if (file) return { ...linkState, file };
  return text ? { ...linkState, text: await unpacked(text) } : null;
}

/** Returns what a link selects, or null if it leaves that to the scenario. */
export function readSelection(fragment: string): Selection | null {
  const parts = new URLSearchParams(fragment.replace(/^#/, ""));
  if (!["step", "run", "way", "view", "predict"].some((key) => parts.has(key))) return null;
  const at = count(parts.get("step"), 1) - 1;
  const predicts = parts.has("predict") && parts.get("predict") !== "0";
  const message: SelectedMessage = {
    position: count(parts.get("message"), 0),
    from: parts.has("after") ? count(parts.get("after"), 1) - 1 : at - 1,
  };
  const isLesson = predicts || parts.get("view") === "lesson";
  return {
    run: count(parts.get("run"), 0),
    at,
    ...(parts.has("time") && { atMs: count(parts.get("time"), 0) }),
    view: {
      isLesson,
      predicts,
      partition: parts.get("partition"),
      showsLeaders: parts.has("leaders"),
      showsSegments: parts.has("segments"),
      message: parts.has("message") ? message : null,
    },
  };
}

/** An empty list, compressed. */
const EMPTY = "i44FAA";

/** Validates the untrusted branches from a link. Each parent must precede its branch. */
function parseBranches(others: StoredBranch[]): LinkedBranch[] {
  const isUpTo = (number: number, most: number) => Number.isSafeInteger(number) && number >= 0 && number <= most;
  const isBranch = ({ text, from }: StoredBranch, index: number) =>
    typeof text === "string" && isUpTo(from.way, index) && isUpTo(from.at, Number.MAX_SAFE_INTEGER);
  if (!others.every(isBranch)) throw new Error("It contains an invalid branch.");
  return others.map(({ text, from }) => ({ text, from: { branch: from.way, at: from.at } }));
}

function count(text: string | null, fallback: number): number {
  const number = Number(text ?? fallback);
  return Number.isSafeInteger(number) && number >= fallback ? number : fallback;
}

/** The maximum scenario length that the engine accepts. */
const MAX_LENGTH = 1 << 20;

async function packed(text: string): Promise<string> {
  const stream = new Blob([text]).stream().pipeThrough(new CompressionStream("deflate-raw"));
  const bytes = new Uint8Array(await new Response(stream).arrayBuffer());
  const letters = Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
  return btoa(letters).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

async function unpacked(text: string): Promise<string> {
  const letters = atob(text.replaceAll("-", "+").replaceAll("_", "/"));
  const bytes = Uint8Array.from(letters, (letter) => letter.charCodeAt(0));
  const reader = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate-raw")).getReader();
  const decoder = new TextDecoder();
  let whole = "";
  // Stop at the size limit, because a few bytes can decompress to gigabytes.
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    whole += decoder.decode(part.value, { stream: true });
    if (whole.length > MAX_LENGTH) {
      await reader.cancel();
      throw new Error("Its scenario exceeds the 1 MiB limit.");
    }
  }
  return whole + decoder.decode();
}
