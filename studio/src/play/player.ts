/** The parts that the two views of a run share: the lesson, and the steps with their actions. */

import type { Inspector } from "../course/stage";
import type { Branch, Studio } from "../model/branches";
import { activePartition } from "../model/changes";
import { withLastKnownLogs } from "../model/last_known";
import type { Terms } from "../model/playback";
import type { Run } from "../model/report";
import type { Store } from "../studio";

export interface PlayerProps {
  store: Store;
  studio: Studio;
  branch: Branch;
  run: Run;
  /** Starts or stops the clock. */
  onRun: (isRunning: boolean) => void;
}

/** A scenario has no order in which it introduces terms. */
export const ALL_TERMS: Terms = { has: () => true };

/** Returns the partition that the user has chosen if it exists at this step, or else the one that changed last. */
export function shownPartition(run: Run, at: number, chosen: string | null): string | null {
  const partitions = withLastKnownLogs(run, at)?.partitions ?? [];
  if (partitions.some(({ name }) => name === chosen)) return chosen;
  return activePartition(run, at) ?? partitions[0]?.name ?? null;
}

/** Returns the inspector for the step that `studio` selects. */
export function storeInspector(store: Store, studio: Studio): Inspector {
  const { source } = studio;
  return {
    groups: async () => (await store.stepDetails(studio.at)).groups,
    why: (queries) => source.why(studio, queries),
    playback: source.playback?.bind(source, studio) ?? null,
  };
}
