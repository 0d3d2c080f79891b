/** Timeline markers for the notable events in a step. */

import { isInternal, type Run, type TimelineEntry, type TraceEvent } from "./report";

export type Mark = "failure" | "loss" | "election" | "truncation" | "isr" | "error" | "fault";

/** The markers in priority order. The timeline shows the first that applies. */
export const MARKS: Record<Mark, { sign: string; description: string }> = {
  failure: { sign: "✗", description: "an expectation failed" },
  loss: { sign: "∅", description: "an acknowledged record was lost" },
  election: { sign: "★", description: "a leader was elected" },
  truncation: { sign: "✂", description: "a log was truncated" },
  isr: { sign: "◆", description: "an ISR changed" },
  error: { sign: "!", description: "a client got an error" },
  fault: { sign: "▼", description: "a fault or node failure occurred" },
};

const KINDS: Record<string, Mark> = {
  LeaderElected: "election",
  ControllerElected: "election",
  LogTruncated: "truncation",
  IsrChanged: "isr",
  FaultArmed: "fault",
  NodeStopped: "fault",
  NodeHalted: "fault",
  LogDirectoryOffline: "fault",
};

export const hasMark = ({ kind }: TraceEvent): boolean => kind in KINDS;

/** Returns the next entry that has a marker, or null if there is none. */
export function nextMarked(run: Run, at: number): number | null {
  const next = run.steps.findIndex((entry, index) => index > at && marks(entry).length > 0);
  return next < 0 ? null : next;
}

export function marks(entry: TimelineEntry): Mark[] {
  const found = new Set<Mark>();
  if (!entry.passed) found.add("failure");
  if (entry.record_changes?.some(({ status }) => status === "lost")) found.add("loss");
  for (const event of entry.trace) {
    const mark = KINDS[event.kind];
    if (mark && !isInternal(event)) found.add(mark);
  }
  if (entry.client_outcomes.some(({ status }) => status === "failed")) found.add("error");
  return (Object.keys(MARKS) as Mark[]).filter((mark) => found.has(mark));
}
