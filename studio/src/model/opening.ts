/** Selects the run, the step and the view in which a scenario opens. */

import { hasNotes } from "./lesson_beats";
import { type Selection, STEPS_VIEW } from "./link";
import type { Reports } from "./report";

/** A step after the last one, which selects the end of a run. */
export const END = Number.MAX_SAFE_INTEGER;

/** Opens a failed run at its failure, an observed cluster at its end, and any other scenario at its first step. */
export function opening({ runs }: Reports): Selection {
  const failed = runs.findIndex(({ passed }) => !passed);
  if (failed >= 0) return { run: failed, at: END, view: STEPS_VIEW };
  const [first] = runs;
  const isObserved = !first || first.clients !== undefined || first.steps.some(({ kind }) => kind === "event");
  if (isObserved) return { run: 0, at: END, view: STEPS_VIEW };
  return { run: 0, at: 0, view: { ...STEPS_VIEW, isLesson: hasNotes(first) } };
}
