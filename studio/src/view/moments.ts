/** Loads the details of a step. */

import { useEffect, useRef, useState } from "preact/hooks";
import { type Moment, UNKNOWN } from "../engine/moment";
import type { Row } from "../model/report";
import type { Store } from "../studio";

/** The debounce delay in milliseconds, so that steps the user skips through are not loaded. */
const DEBOUNCE_MS = 120;

interface Moments {
  now: Moment;
  before: Moment;
  /** Whether the details still belong to another step. */
  isStale: boolean;
}

/** Returns the details of the selected step and of the previous one. */
export function useMoments(moment: Store["moment"], row: Row | undefined, at: number): Moments {
  const [found, setFound] = useState<{ row?: Row; now: Moment; before: Moment }>({ now: UNKNOWN, before: UNKNOWN });
  const load = useRef(moment);
  load.current = moment;
  useEffect(() => {
    if (!row) return;
    let isStale = false;
    // The entry can be shown without its details.
    const known = (step: number) => load.current(step).catch(() => UNKNOWN);
    const timer = window.setTimeout(async () => {
      const [now, before] = await Promise.all([known(at), known(at - 1)]);
      if (!isStale) setFound({ row, now, before });
    }, DEBOUNCE_MS);
    return () => {
      isStale = true;
      window.clearTimeout(timer);
    };
  }, [row, at]);
  return { ...found, isStale: found.row !== row };
}
