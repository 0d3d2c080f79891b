/** The active faults at a step: those that are neither healed nor exhausted. */

import type { ActiveFault, Cut, Run } from "./report";

/** Returns a line for each active fault. A pause is omitted, because its node shows it. */
export function faultLines(run: Run, at: number): string[] {
  const { faults = [], omitted_faults = 0 } = run.steps[at]?.state ?? {};
  const lines = faults.filter(({ kind }) => kind !== "pause").map(({ text }) => text);
  return omitted_faults > 0 ? [...lines, `${omitted_faults} more that were injected earlier`] : lines;
}

/** Returns the node-to-node links that the faults cut. */
export const cuts = (faults: ActiveFault[]): Cut[] =>
  faults.flatMap((fault) => (fault.kind === "cut" ? fault.links : []));
