/** Finished runs that were produced elsewhere and cannot be continued. */

import { begin, type Studio } from "../model/branches";
import type { Reports } from "../model/report";
import { type Explanation, type Moment, UNKNOWN } from "./moment";
import type { Source } from "./source";

class FinishedRun implements Source {
  readonly isText = false;

  async act(): Promise<Studio> {
    throw new Error("This run has finished and is read-only. Open its scenario to add steps.");
  }

  async moment(): Promise<Moment> {
    return UNKNOWN;
  }

  async why(): Promise<Explanation[]> {
    throw new Error("Explanations are not available for a finished run. Open its scenario to get them.");
  }
}

/** Opens the runs at the end of the first failed run, or of the first run if all passed. */
export function over(reports: Reports): Studio {
  const failed = reports.runs.findIndex(({ held }) => !held);
  const name = reports.runs.length === 1 ? reports.runs[0]?.id : "scenario runs";
  return begin(
    { source: new FinishedRun(), name },
    { text: "", reports },
    Math.max(0, failed),
    Number.MAX_SAFE_INTEGER,
  );
}
