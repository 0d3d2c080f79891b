/** The branches of a cluster's history. An action at an earlier step starts a new branch. */

import type { Source } from "../engine/source";
import type { Reports, Run } from "./report";

export interface Way {
  /** The scenario that was run. For a recording, only the steps after the branch point. */
  text: string;
  reports: Reports;
  /** The parent branch and the last common step. */
  from: { way: number; at: number } | null;
  /** The last step in common with the recording. */
  left?: number;
}

/** The lesson, recording or cluster that is open. Actions do not change it. */
export interface Subject {
  source: Source;
  /** The lesson file of the first branch. */
  file?: string | null;
  /** The name of the recording or cluster. */
  name?: string;
  /** Warnings to display. */
  notes?: string[];
  /** The test's failure message. */
  said?: string;
}

export interface Studio extends Subject {
  ways: Way[];
  /** The selected branch, run and step. */
  way: number;
  run: number;
  at: number;
}

type Played = Omit<Way, "from">;

export function begin(subject: Subject, way: Played, run = 0, at = 0): Studio {
  const shown = Math.min(run, way.reports.runs.length - 1);
  return within({ ...subject, ways: [{ ...way, from: null }], way: 0, run: shown, at });
}

/** Returns the selected branch and run. */
export function shown({ ways, way, run }: Studio): { way: Way; run: Run } {
  const found = { way: ways[way], run: ways[way]?.reports.runs[run] };
  if (!found.way || !found.run) throw new Error("No run to display.");
  return { way: found.way, run: found.run };
}

/**
 * Returns the state after an action at the selected step, extending the branch or starting a new
 * one.
 */
export function goOn(studio: Studio, played: Played): Studio {
  const { ways, way, at } = studio;
  const steps = (played.reports.runs[studio.run] ?? played.reports.runs[0])?.steps.length ?? 1;
  const next = { ...studio, at: steps - 1 };
  // Lessons and recordings are never modified.
  const isKept = way === 0 && (Boolean(studio.file) || !studio.source.isText);
  if (at === steps - 2 && isEnd(studio) && !isKept) {
    const from = ways[way]?.from ?? null;
    return within({ ...next, ways: ways.with(way, { ...played, from }) });
  }
  return within({ ...next, ways: [...ways, { ...played, from: { way, at } }], way: ways.length });
}

function isEnd({ ways, way, run, at }: Studio): boolean {
  return at === (ways[way]?.reports.runs[run]?.steps.length ?? 0) - 1;
}

/** Clamps the selected run and step to valid indices. */
export function within(studio: Studio): Studio {
  const runs = studio.ways[studio.way]?.reports.runs ?? [];
  const run = Math.max(0, Math.min(studio.run, runs.length - 1));
  const last = (runs[run]?.steps.length ?? 1) - 1;
  return { ...studio, run, at: Math.max(0, Math.min(studio.at, last)) };
}
