/** The outcomes of an exploration's runs. */

import type { IconName, Tone } from "../ui";
import { title } from "./format";

type Verdict = "passed" | "failed" | "timed-out" | "flaky" | "never-fired" | "skipped";

export interface Run {
  token: string;
  test: string | null;
  verdict: Verdict;
  /** A sentence for each fault. */
  faults: string[];
  ending: string;
  caused_by?: string | null;
  /** 2 if only the user can decide about the failure. */
  exit_code?: number;
  /** The index in `failures`, if the run fails the exploration. */
  failure?: number | null;
  /** The file name of the report of the run's failure. */
  report?: string | null;
}

const VERDICTS: Record<Verdict, { tone: Tone; icon?: IconName }> = {
  failed: { tone: "bad", icon: "cross" },
  "timed-out": { tone: "bad", icon: "cross" },
  flaky: { tone: "warn", icon: "warning" },
  passed: { tone: "good", icon: "check" },
  "never-fired": { tone: "neutral" },
  skipped: { tone: "neutral" },
};

/** Returns a run's outcome. A failure that does not fail the exploration is not called one. */
export function outcomeOf(run: Run): { name: string; tone: Tone; icon?: IconName } {
  const { verdict, failure, caused_by, exit_code } = run;
  if (exit_code === 2) return { name: "Undecided", tone: "warn", icon: "warning" };
  if (!caused_by || typeof failure === "number") return { name: title(verdict), ...VERDICTS[verdict] };
  return { name: caused_by === "application" ? "Accepted" : "Caused by the test", tone: "neutral" };
}

/** The order of the outcomes after the failures. */
const ORDER = ["Undecided", "Flaky", "Caused by the test", "Accepted", "Never fired", "Skipped", "Passed"];

/** Returns the runs with the failures first, in the order of their numbers. */
export function byOutcome(runs: Run[]): Run[] {
  const rank = (run: Run) => ORDER.indexOf(outcomeOf(run).name);
  return runs.toSorted((a, b) => rank(a) - rank(b) || (a.failure ?? 0) - (b.failure ?? 0));
}

/** Returns the number of runs with each outcome, starting with the failures. */
export function totalsOf(runs: Run[]): { name: string; tone: Tone; total: number }[] {
  const outcomes = byOutcome(runs).map(outcomeOf);
  return [...new Map(outcomes.map(({ name, tone }) => [name, tone]))].map(([name, tone]) => {
    return { name, tone, total: outcomes.filter((outcome) => outcome.name === name).length };
  });
}
