/** Runs the cluster's clock in real time, or at a multiple of it. */

import { useEffect, useState } from "preact/hooks";
import { canAdvance, tick } from "../engine/running_clock";
import type { Studio } from "../model/branches";
import type { Store } from "../studio";

/** The maximum number of ticks per second. A faster clock has longer ticks. */
const MAX_TICK_RATE = 2;

/**
 * Advances time while `isRunning` and the last step is selected, by `speed` simulated seconds per
 * second. Returns whether the clock has produced the selected step. After an action, time stands still
 * for `pauseMs`, which is null until the action has been animated.
 */
export function useRunningClock(
  store: Store,
  isRunning: boolean,
  pauseMs: number | null,
  onError: (error: Error) => void,
  speed: number,
): boolean {
  const { studio, busy } = store;
  const [latest, setLatest] = useState<{ studio: Studio; startedAt: number } | null>(null);
  const isOwn = latest !== null && latest.studio === studio;
  const isWaiting = !isOwn && pauseMs === null;
  useEffect(() => {
    if (!isRunning || isWaiting || busy || !studio || !canAdvance(studio)) return;
    const seconds = Math.ceil(speed / MAX_TICK_RATE);
    let isStale = false;
    const advance = async () => {
      const startedAt = performance.now();
      const next = await tick(studio, seconds);
      if (isStale) return;
      setLatest({ studio: next, startedAt });
      store.replace(studio, next);
    };
    const delay = isOwn ? latest.startedAt + (1000 * seconds) / speed - performance.now() : (pauseMs ?? 0);
    const timer = setTimeout(() => advance().catch(onError), delay);
    return () => {
      isStale = true;
      clearTimeout(timer);
    };
  }, [isRunning, isWaiting, busy, studio, speed]);
  return isRunning && isOwn;
}
