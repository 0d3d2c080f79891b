/** Finished runs that were produced elsewhere and cannot be continued. */

import { createStudio, type Studio } from "../model/branches";
import type { Reports } from "../model/report";
import type { Source } from "./source";
import type { Exported } from "./start";
import { type Explanation, NO_DETAILS, type StepDetails } from "./step_details";

class FinishedRun implements Source {
  readonly isText = false;
  readonly canAct = false;

  readonly playback: Source["playback"];

  constructor(readonly exported: Exported | undefined) {
    if (!exported) return;
    this.playback = async (_, at, partitions) => {
      const playback = exported.steps[at]?.playback;
      if (playback && partitions.every((name) => name === exported.partition)) return playback;
      throw new Error(`This file has only those of ${exported.partition}.`);
    };
  }

  async act(): Promise<Studio> {
    throw new Error("This run has finished and is read-only. Open its scenario to add steps.");
  }

  async stepDetails(_: Studio, at: number): Promise<StepDetails> {
    return { ...NO_DETAILS, groups: this.exported?.steps[at]?.groups ?? [] };
  }

  async why(): Promise<Explanation[]> {
    throw new Error("Explanations are not available for a finished run. Open its scenario to get them.");
  }
}

/** Opens the runs at the first step of the first run. */
export function openFinishedRuns(reports: Reports, exported?: Exported): Studio {
  const name = reports.runs.length === 1 ? reports.runs[0]?.id : "scenario runs";
  return createStudio({ source: new FinishedRun(exported), name }, { text: "", reports });
}
