/**
 * Lets time pass in a scenario. Waits are joined into few `advance` steps, so that the scenario stays
 * short enough to read, export and run again.
 */

import { applyAction, type Studio, shown } from "../model/branches";
import { ScenarioSource } from "./scenario_source";

/** Matches an `advance` step that the clock can extend. */
const ADVANCE = /^advance (\d+)s$/;

/** The longest `advance` step of the clock. The engine runs the whole step again whenever it grows. */
const MAX_STEP_SECONDS = 30;

/** Returns whether the selected step is the last one of a scenario that can be extended. */
export function canAdvance(studio: Studio): boolean {
  const { run } = shown(studio);
  const isLesson = studio.branch === 0 && Boolean(studio.file);
  const isAtEnd = !studio.moment && studio.at === run.steps.length - 1;
  return studio.source.isText && !isLesson && run.passed && isAtEnd;
}

/** Returns the state a whole number of seconds later. */
export async function tick(studio: Studio, seconds: number): Promise<Studio> {
  if (!(studio.source instanceof ScenarioSource)) throw new Error("Time passes only in a scenario.");
  const { branch, run } = shown(studio);
  const lines = branch.text.trimEnd().split("\n");
  const isOwnStep = studio.at > (branch.from?.at ?? -1) && run.steps.at(-1)?.line === lines.length;
  const waited = isOwnStep ? lines.at(-1)?.match(ADVANCE)?.[1] : undefined;
  if (waited !== undefined && Number(waited) + seconds <= MAX_STEP_SECONDS) {
    lines[lines.length - 1] = `advance ${Number(waited) + seconds}s`;
  } else {
    lines.push(`advance ${seconds}s`);
  }
  const text = `${lines.join("\n")}\n`;
  const reports = await studio.source.run(text, branch);
  const failure = reports.runs[studio.run]?.steps.at(-1)?.failures[0];
  if (failure) throw new Error(`Time cannot advance: ${failure.actual}`);
  return applyAction(studio, { text, reports });
}
