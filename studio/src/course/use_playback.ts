/** Loads the messages of the steps on the stage. */

import { useEffect, useState } from "preact/hooks";
import type { Playback } from "../engine/playback";
import type { Subject } from "../engine/subject";
import { shots, type Terms } from "../model/playback";
import type { Run } from "../model/report";
import { NOT_OBSERVED, type Observed } from "./frames";

/** The maximum number of steps whose messages are played together. */
const MAX_STEPS = 20;

export type LoadPlayback = (at: number, partitions: string[], subject?: Subject) => Promise<Playback>;

export interface LoadedPlayback extends Observed {
  /** Whether there are further messages. */
  isTruncated: boolean;
  error: string | null;
}

export interface Wanted {
  run: Run;
  from: number;
  to: number;
  partitions: string[];
  subject?: Subject | undefined;
  terms: Terms;
}

/** Returns the playback of the steps after `from`, up to `to`. Returns null while it loads, and without `load`. */
export function usePlayback(wanted: Wanted, load: LoadPlayback | null): LoadedPlayback | null {
  const { run, from, to, partitions, subject } = wanted;
  const key = load && `${from} ${to} ${partitions} ${subject}`;
  const [loaded, setLoaded] = useState<{ run: Run; key: string; playback: LoadedPlayback } | null>(null);
  useEffect(() => {
    if (!load || !key) return;
    let isStale = false;
    loadPlayback(wanted, load).then((playback) => !isStale && setLoaded({ run, key, playback }));
    return () => {
      isStale = true;
    };
  }, [run, key]);
  return loaded?.run === run && loaded.key === key ? loaded.playback : null;
}

export async function loadPlayback(wanted: Wanted, load: LoadPlayback): Promise<LoadedPlayback> {
  const { run, from, to, partitions, subject, terms } = wanted;
  const indexes = [...run.steps.keys()].slice(from + 1, to + 1);
  const loadStep = async (at: number) => ({ at, playback: await load(at, partitions, subject) });
  try {
    const steps = await Promise.all(indexes.slice(0, MAX_STEPS).map(loadStep));
    const isTruncated = indexes.length > MAX_STEPS || steps.some(({ playback }) => playback.truncated);
    const subjects = new Map(steps.map(({ at, playback }) => [at, playback.subject]));
    if (subject && !subjects.has(to)) subjects.set(to, (await loadStep(to)).playback.subject);
    return { shots: shots(run, steps, terms), subjects, isTruncated, error: null };
  } catch (error) {
    return { ...NOT_OBSERVED, isTruncated: false, error: (error as Error).message };
  }
}
