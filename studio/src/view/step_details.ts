/** Loads the details of a step. */

import { useEffect, useRef, useState } from "preact/hooks";
import { NO_DETAILS, type StepDetails } from "../engine/step_details";
import type { TimelineEntry } from "../model/report";
import type { Store } from "../studio";

/** The debounce delay in milliseconds, so that steps the user skips through are not loaded. */
const DEBOUNCE_MS = 120;

interface LoadedDetails {
  now: StepDetails;
  before: StepDetails;
  /** Whether the details still belong to another step. */
  isStale: boolean;
}

/** Returns the details of the selected step and of the previous one. */
export function useStepDetails(
  stepDetails: Store["stepDetails"],
  entry: TimelineEntry | undefined,
  at: number,
): LoadedDetails {
  const [found, setFound] = useState<{ entry?: TimelineEntry; now: StepDetails; before: StepDetails }>({
    now: NO_DETAILS,
    before: NO_DETAILS,
  });
  const load = useRef(stepDetails);
  load.current = stepDetails;
  useEffect(() => {
    if (!entry) return;
    let isStale = false;
    // The entry can be shown without its details.
    const known = (step: number) => load.current(step).catch(() => NO_DETAILS);
    const timer = window.setTimeout(async () => {
      const [now, before] = await Promise.all([known(at), known(at - 1)]);
      if (!isStale) setFound({ entry, now, before });
    }, DEBOUNCE_MS);
    return () => {
      isStale = true;
      window.clearTimeout(timer);
    };
  }, [entry, at]);
  return { ...found, isStale: found.entry !== entry };
}
