/** Formatting of times, counts, clients and outcomes. */

import type { SourceLine } from "../engine/start";
import type { Tone } from "../ui";
import type { ClientRequest } from "./history";

/** Formats a time. It is rounded down, like the times in the test's output. */
export const seconds = (ms: number): string => `${(Math.floor(ms) / 1000).toFixed(3)} s`;

export const duration = (ms: number): string =>
  ms < 1000 ? `${ms.toFixed(ms < 10 ? 1 : 0)} ms` : `${(ms / 1000).toFixed(2)} s`;

export const count = (number: number, noun: string): string =>
  `${number.toLocaleString("en")} ${noun}${number === 1 ? "" : "s"}`;

export const clientName = (id: string): string => id || "(no client.id)";

/** Formats a source line as `test_shop.py:12`. */
export const place = ({ file, line }: SourceLine): string => `${file.split(/[\\/]/).at(-1)}:${line}`;

/** Turns a name such as `record-lost` into `Record lost`. */
export function title(name: string): string {
  const words = name.replaceAll("-", " ").replace(/\b(acl|isr|sasl|ssl|tls)\b/g, (word) => word.toUpperCase());
  return words.charAt(0).toUpperCase() + words.slice(1);
}

/** Capitalizes a sentence and ends it. A setting or one of `names` at its start keeps its case. */
export function sentence(text: string, names: (string | null)[] = []): string {
  const first = /^[a-z]+(?=[,:]?\s|'s\s|$)/.exec(text)?.[0];
  const capitalized = first && !names.includes(first) ? text.charAt(0).toUpperCase() + text.slice(1) : text;
  return /[.?!]$/.test(text) ? capitalized : `${capitalized}.`;
}

/** Returns a link to a file in the same directory. */
export const link = (file: string): string => `./${encodeURIComponent(file)}`;

/** The lengths of the start and of the end of a shortened name. */
const [HEAD, TAIL] = [12, 15];

/** Returns a short form of each name that differs from those of the others. */
export function shortNames(names: string[]): Map<string, string> {
  const groups = new Map<string, string[]>();
  for (const name of new Set(names)) {
    const short = name.length > HEAD + TAIL + 1 ? `${name.slice(0, HEAD)}…${name.slice(-TAIL)}` : name;
    if (!groups.get(short)?.push(name)) groups.set(short, [name]);
  }
  const [shortened, uses] = [new Map<string, string>(), new Map<string, number>()];
  for (const [short, [first = "", ...others]] of groups) {
    // Names that differ only in the middle show the place of their first difference.
    let at = HEAD;
    while (others.length && at < first.length && others.every((name) => name[at] === first[at])) at += 1;
    const from = Math.max(HEAD, at - 7);
    for (const name of [first, ...others]) {
      const text = others.length ? `${name.slice(0, HEAD)}…${name.slice(from, from + TAIL - 1)}…` : short;
      const number = (uses.get(text) ?? 0) + 1;
      uses.set(text, number);
      shortened.set(name, number > 1 ? `${text} (${number})` : text);
    }
  }
  return shortened;
}

/** The errors that every healthy client receives while it starts or joins a group. */
const EXPECTED_ERRORS = ["MEMBER_ID_REQUIRED", "COORDINATOR_NOT_AVAILABLE", "COORDINATOR_LOAD_IN_PROGRESS"];

/** Returns whether a request ended with an error code or lost its response. */
export const hasFailed = ({ errors, outcome }: ClientRequest): boolean =>
  errors.length > 0 || outcome === "damaged" || outcome === "closed-by-broker";

/** Returns how a request ended. */
export function status(request: ClientRequest): { text: string; tone: Tone } {
  const { errors, outcome, fault } = request;
  if (errors.length && outcome === "responded") {
    const isExpected = !fault && errors.every((error) => EXPECTED_ERRORS.includes(error));
    return { text: errors.join(", "), tone: isExpected ? "neutral" : "bad" };
  }
  const outcomes: Record<ClientRequest["outcome"], [string, Tone]> = {
    responded: ["OK", "good"],
    pending: ["No response yet", fault ? "bad" : "neutral"],
    damaged: ["Damaged response", "bad"],
    "no-response": ["No response", fault ? "bad" : "neutral"],
    "closed-by-broker": ["Connection closed", "bad"],
    "closed-by-client": ["Client disconnected", fault ? "bad" : "neutral"],
  };
  const [text, tone] = outcomes[outcome];
  return { text, tone };
}
