/** Loads the details of a step. */

import { useEffect, useRef, useState } from "preact/hooks";
import { type Moment, UNKNOWN } from "../engine/moment";
import type { Row } from "../model/report";
import type { Desk } from "../studio";

/** The debounce delay in milliseconds, so that steps the user skips through are not loaded. */
const REST = 120;

interface Moments {
  now: Moment;
  before: Moment;
  /** Whether the details still belong to another step. */
  isOld: boolean;
}

/** Returns the details of the selected step and of the previous one. */
export function useMoments(moment: Desk["moment"], row: Row | undefined, at: number): Moments {
  const [found, setFound] = useState<{ row?: Row; now: Moment; before: Moment }>({ now: UNKNOWN, before: UNKNOWN });
  const ask = useRef(moment);
  ask.current = moment;
  useEffect(() => {
    if (!row) return;
    let isOld = false;
    // The entry can be shown without its details.
    const known = (step: number) => ask.current(step).catch(() => UNKNOWN);
    const timer = window.setTimeout(async () => {
      const [now, before] = await Promise.all([known(at), known(at - 1)]);
      if (!isOld) setFound({ row, now, before });
    }, REST);
    return () => {
      isOld = true;
      window.clearTimeout(timer);
    };
  }, [row, at]);
  return { ...found, isOld: found.row !== row };
}
