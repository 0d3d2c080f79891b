/**
 * Hides spoilers in a lesson's notes in prediction mode. A note states the action first, then the
 * outcome.
 */

import type { Run } from "./report";

/** Matches the first sentence of a note, or the part before a colon. */
const FIRST_SENTENCE = /^.*?[.:!?](?=\s+\S)/s;

/** Returns the entry at which a note is fully revealed: the next one that is not a step. */
function revealedAt(run: Run, note: number): number {
  const next = run.steps.findIndex(({ kind }, index) => index > note && kind !== "step");
  return next < 0 ? run.steps.length - 1 : next;
}

/**
 * Returns the part of a note that is visible at entry `at`. The first note is an introduction and
 * is never hidden.
 */
export function visibleText(run: Run, note: number, at: number): string {
  const text = run.steps[note]?.text ?? "";
  if (note === 0 || at >= revealedAt(run, note)) return text;
  if (note > at) return "…";
  const [first] = text.match(FIRST_SENTENCE) ?? [];
  return first ? `${first.replace(/[.:]$/, "")} …` : text;
}

/** Returns the full note for an entry, if part of it was hidden. */
export function explanation(run: Run, entry: number): string {
  const note = run.steps.findLastIndex(({ kind }, index) => index < entry && kind === "note");
  const text = run.steps[note]?.text ?? "";
  return note > 0 && FIRST_SENTENCE.test(text) ? text : "";
}
