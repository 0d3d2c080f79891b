/** The branches of a cluster's history. An action at an earlier step starts a new branch. */

import type { Source } from "../engine/source";
import type { Reports, Run } from "./report";

export interface Branch {
  /** The scenario that was run. For a recording, only the steps after the branch point. */
  text: string;
  reports: Reports;
  /** The parent branch and the last common step. */
  from: { branch: number; at: number } | null;
  /** The last step in common with the recording. */
  branchPoint?: number;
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
  failureMessage?: string;
}

export interface Studio extends Subject {
  branches: Branch[];
  /** The selected branch, run and step. */
  branch: number;
  run: number;
  at: number;
  /** Set if the selected step is a wait that is shown before its end. */
  moment?: Moment;
}

export interface Moment {
  /** The scenario that ends at the moment. */
  text: string;
  /** The branch's run, in which the selected step is shortened. */
  run: Run;
}

export type BranchRun = Omit<Branch, "from">;

export function createStudio(subject: Subject, branch: BranchRun, run = 0, at = 0): Studio {
  const shown = Math.min(run, branch.reports.runs.length - 1);
  return clampSelection({ ...subject, branches: [{ ...branch, from: null }], branch: 0, run: shown, at });
}

/** Returns the selected branch and run. */
export function shown({ branches, branch, run }: Studio): { branch: Branch; run: Run } {
  const found = { branch: branches[branch], run: branches[branch]?.reports.runs[run] };
  if (!found.branch || !found.run) throw new Error("No run to display.");
  return { branch: found.branch, run: found.run };
}

/** Returns the state with another branch, run or step selected, at the end of that step. */
export function select({ moment: _, ...studio }: Studio, to: Partial<Pick<Studio, "branch" | "run" | "at">>): Studio {
  return clampSelection({ ...studio, ...to });
}

/**
 * Returns the state after an action at the selected step, extending the branch or starting a new
 * one.
 */
export function applyAction(studio: Studio, result: BranchRun): Studio {
  const { branches, branch, moment } = studio;
  const at = moment ? Math.max(0, studio.at - 1) : studio.at;
  const steps = (result.reports.runs[studio.run] ?? result.reports.runs[0])?.steps.length ?? 1;
  const next = { ...select(studio, {}), at: steps - 1 };
  // Lessons and recordings are never modified.
  const isReadOnly = branch === 0 && (Boolean(studio.file) || !studio.source.isText);
  if (isEnd(studio) && !moment && !isReadOnly) {
    const from = branches[branch]?.from ?? null;
    return clampSelection({ ...next, branches: branches.with(branch, { ...result, from }) });
  }
  return clampSelection({
    ...next,
    branches: [...branches, { ...result, from: { branch, at } }],
    branch: branches.length,
  });
}

function isEnd({ branches, branch, run, at }: Studio): boolean {
  return at === (branches[branch]?.reports.runs[run]?.steps.length ?? 0) - 1;
}

/** Clamps the selected run and step to valid indices. */
export function clampSelection(studio: Studio): Studio {
  const runs = studio.branches[studio.branch]?.reports.runs ?? [];
  const run = Math.max(0, Math.min(studio.run, runs.length - 1));
  const last = (runs[run]?.steps.length ?? 1) - 1;
  return { ...studio, run, at: Math.max(0, Math.min(studio.at, last)) };
}
