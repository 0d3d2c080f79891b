/** Selects a moment in a run, which can be in the middle of a wait. */

import { type Studio, select, shown } from "../model/branches";
import { upTo } from "../model/text";
import { ScenarioSource } from "./scenario_source";

/** Matches a line whose last step is `advance`, and captures what precedes the duration. */
const ENDS_WITH_ADVANCE = /^((?:.*;)?\s*advance )\w+$/;

/**
 * Returns the state at `atMs`, rounded up to a whole second of a wait. If another kind of step is in
 * progress at that time, returns the state after that step.
 */
export async function atMoment(current: Studio, atMs: number): Promise<Studio> {
  const { branch, run } = shown(current);
  const inProgress = run.steps.findIndex((entry) => entry.at_ms >= atMs);
  const studio = select(current, { at: inProgress < 0 ? run.steps.length - 1 : inProgress });
  const { source, at } = studio;
  const entry = run.steps[at];
  if (!entry || !(source instanceof ScenarioSource)) return studio;

  const startMs = run.steps[at - 1]?.at_ms ?? 0;
  const seconds = Math.max(1, Math.ceil(Math.round(atMs - startMs) / 1000));
  const isBeforeEnd = 1000 * seconds < Math.round(entry.at_ms - startMs);
  const isLastOfLine = run.steps[at + 1]?.line !== entry.line;
  const lines = upTo(branch.text, run, at).split("\n");
  const start = lines[entry.line - 1]?.match(ENDS_WITH_ADVANCE)?.[1];
  if (!isBeforeEnd || !isLastOfLine || start === undefined) return studio;

  const text = `${lines.with(entry.line - 1, `${start}${seconds}s`).join("\n")}\n`;
  const shortened = (await source.run(text, branch)).runs.find(
    ({ version, variant }) => version === run.version && variant === run.variant,
  )?.steps[at];
  if (!shortened) return studio;
  return { ...studio, moment: { text, run: { ...run, steps: run.steps.with(at, shortened) } } };
}
