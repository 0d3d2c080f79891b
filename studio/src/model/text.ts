/** Truncates a scenario at a step so that it can be continued. */

import { clusterScenario, DEFAULT_SETTINGS } from "../play/cluster_settings";
import { openBlocks } from "./kdl";
import type { Run } from "./report";

/** The scenario that free play starts with. */
export const NEW_CLUSTER = clusterScenario(DEFAULT_SETTINGS);

/** Returns the scenario up to the end of the given step. */
export function upTo(text: string, run: Run, at: number): string {
  const here = run.steps[at]?.line ?? 0;
  const next = run.steps.slice(at + 1).find((entry) => entry.line > here);
  if (!next) return text.trimEnd();
  const kept = text
    .split("\n")
    .slice(0, next.line - 1)
    .join("\n")
    .trimEnd();
  return kept + "\n}".repeat(openBlocks(kept));
}
