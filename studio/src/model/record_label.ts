/** Short labels that identify records in the log lanes. */

import type { LogRecord } from "./report";

/** Identifies a record in all replicas of its partition. */
export const recordKey = ({ offset, epoch }: LogRecord): string => `${offset}@${epoch}`;

/** The value that the engine reports for a transaction marker. */
export const MARKER = "(marker)";

/** The maximum length of a label, in characters. */
const MAX_LENGTH = 10;

/** The number of characters of a value that are searched for fields. */
const MAX_SCANNED = 1000;

/** Matches a JSON field with a scalar value. The engine shortens long values, so they may not parse. */
const FIELD = /"((?:[^"\\]|\\.)*)"\s*:\s*(?:"((?:[^"\\]|\\.)+)"|(-?\d[\d.]*)(?=\s*[,}]))/g;

/** Matches the name of a field that is likely to identify a record. */
const IDENTIFIER = /(?:^|[_.-])(?:id|key|ID)$|[a-z](?:Id|ID|Key)$/;

/** Returns a label for a record: a short value itself, a JSON value's identifier, or else the offset. */
export function recordLabel({ value, offset, marker }: Omit<LogRecord, "epoch">): string {
  if (value === MARKER) return marker ?? "marker";
  if (value === "(null)") return "null";
  if (/^\s*[{[]/.test(value) && value.length > 2) {
    const all = [...value.slice(0, MAX_SCANNED).matchAll(FIELD)];
    // A nested identifier belongs to something else, such as the customer of an order.
    const outermost = Math.min(...all.map(({ index }) => depth(value, index)));
    const fields = all.filter(({ index }) => depth(value, index) === outermost);
    const [, , text, number] = fields.find(([, name = ""]) => IDENTIFIER.test(name)) ?? fields[0] ?? [];
    return shortened(text ?? number) ?? `#${offset}`;
  }
  return shortened(value) ?? `#${offset}`;
}

/** Returns the number of JSON objects that enclose a position. */
function depth(json: string, position: number): number {
  const before = json.slice(0, position).replace(/"(?:[^"\\]|\\.)*"/g, "");
  return before.split("{").length - before.split("}").length;
}

/** Returns a text that fits, or its end, which is where similar identifiers differ. */
function shortened(text: string | undefined): string | undefined {
  if (!text || text.endsWith("…") || /\\x[\da-f]{2}/.test(text)) return undefined;
  const characters = [...text];
  if (characters.length <= MAX_LENGTH) return text;
  const number = text.match(/\d{1,6}$/)?.[0];
  return `…${number ?? characters.slice(-6).join("")}`;
}
