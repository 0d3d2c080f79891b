/** Compares two versions of a schema line by line. */

import { formatJson } from "../record/payload";
import type { SubjectVersion } from "./subject";

export interface DiffLine {
  text: string;
  change: "added" | "removed" | null;
}

/** The size of the largest comparison table. Beyond it, the changed range is shown as replaced. */
const MAX_CELLS = 16_000_000;

/** Returns the indented lines of a schema. The registry stores Avro and JSON Schema on one line. */
export function schemaLines({ schema, schema_type }: SubjectVersion): string[] {
  const text = schema_type === "PROTOBUF" ? schema : formatJson(schema).reduce((all, { text }) => all + text, "");
  return text.trimEnd().split("\n");
}

/** Finds a longest common subsequence. A comma that only separates a new last entry is no change. */
export function diffLines(before: string[], after: string[]): DiffLine[] {
  const [old, next] = [before, after].map((lines) => lines.map((line) => line.replace(/,$/, ""))) as [
    string[],
    string[],
  ];
  let [start, oldEnd, nextEnd] = [0, old.length, next.length];
  while (start < oldEnd && start < nextEnd && old[start] === next[start]) start += 1;
  while (start < oldEnd && start < nextEnd && old[oldEnd - 1] === next[nextEnd - 1]) {
    oldEnd -= 1;
    nextEnd -= 1;
  }
  const common = commonLengths(old.slice(start, oldEnd), next.slice(start, nextEnd));

  const lines: DiffLine[] = after.slice(0, start).map((text) => ({ text, change: null }));
  for (let [i, j] = [start, start]; i < oldEnd || j < nextEnd;) {
    if (i < oldEnd && j < nextEnd && old[i] === next[j]) {
      lines.push({ text: after[j++] ?? "", change: null });
      i += 1;
    } else if (j === nextEnd || (i < oldEnd && common(i + 1 - start, j - start) >= common(i - start, j + 1 - start))) {
      lines.push({ text: before[i++] ?? "", change: "removed" });
    } else lines.push({ text: after[j++] ?? "", change: "added" });
  }
  return alignBlocks(lines.concat(after.slice(nextEnd).map((text) => ({ text, change: null }))));
}

/** Returns a function that gives the number of common lines from two positions to the ends. */
function commonLengths(old: string[], next: string[]): (i: number, j: number) => number {
  const width = next.length + 1;
  if ((old.length + 1) * width > MAX_CELLS) return () => 0;
  const table = new Uint16Array((old.length + 1) * width);
  const at = (i: number, j: number) => table[i * width + j] ?? 0;
  for (let i = old.length - 1; i >= 0; i--) {
    for (let j = next.length - 1; j >= 0; j--) {
      table[i * width + j] = old[i] === next[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
    }
  }
  return at;
}

/** Moves a run of changes up over an opening brace, so that an inserted object is marked as a whole. */
function alignBlocks(lines: DiffLine[]): DiffLine[] {
  for (let start = 1; start < lines.length; start++) {
    const [above, change] = [lines[start - 1], lines[start]?.change];
    if (!change || !above || above.change) continue;
    let end = start;
    while (lines[end + 1]?.change === change) end += 1;
    const last = lines[end];
    if (last && last.text === above.text && last.text.trim() === "{" && !lines[end + 1]?.change) {
      [above.change, last.change] = [change, null];
    }
    start = end;
  }
  return lines;
}
