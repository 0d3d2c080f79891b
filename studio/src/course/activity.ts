/** What the clients of a run have done, in a form that the stage can show. */

import type { SubjectState } from "../engine/subject";
import { outcomesOf } from "../model/clients";
import { line } from "../model/kdl";
import type { ClientOutcome, LogRecord, ReadRecord, Run, State } from "../model/report";

export interface Received {
  partition: string;
  record: LogRecord;
}

export interface Activity {
  /** The records that a consumer has received, in order, as far as they can be identified. */
  received: Received[];
  /** The number of all records that a consumer has received. */
  receivedCount: number;
  /** Whether the client has polled in the background, for which no records are reported. */
  hasUnreported: boolean;
  /** The client's results after step `from`. */
  results: ClientOutcome[];
  isCrashed: boolean;
}

/** Returns a client's activity up to step `to`. */
export function activity(run: Run, name: string, from: number, to: number): Activity {
  const found: Activity = {
    received: [],
    receivedCount: 0,
    hasUnreported: false,
    results: [],
    isCrashed: false,
  };
  for (const [at, entry] of run.steps.slice(0, to + 1).entries()) {
    const step = line(entry.kind === "step" ? entry.text : "");
    if (step.args[0] === name) {
      const isBackgroundPoll = step.keyword === "poll" && step.props.get("wait") === "#false";
      if (isBackgroundPoll) found.hasUnreported = true;
      if (step.keyword === "kill-consumer") found.isCrashed = true;
    }
    for (const outcome of outcomesOf(entry, name)) {
      if (at > from) found.results.push(outcome);
      if (outcome.operation !== "read") continue;
      found.receivedCount += outcome.count;
      found.received.push(...outcome.records.flatMap((read) => findRecord(read, entry.state) ?? []));
    }
  }
  return found;
}

/** Returns the subject without the positions of the consumers that have crashed up to step `to`. */
export function withoutCrashed(subject: SubjectState | null, run: Run, to: number): SubjectState | null {
  if (subject?.name !== "groups") return subject;
  return { ...subject, positions: subject.positions.filter(({ client }) => !activity(run, client, to, to).isCrashed) };
}

/** Finds a record in the logs. Without a leader epoch, it is the one in the leader's log. */
function findRecord({ partition, offset, epoch }: ReadRecord, { partitions }: State): Received | undefined {
  const { leader, replicas = [] } = partitions.find(({ name }) => name === partition) ?? {};
  for (const { broker, log } of replicas) {
    const record = log?.records.find((one) => one.offset === offset);
    if (record && (epoch === null ? broker === leader : record.epoch === epoch)) return { partition, record };
  }
  return undefined;
}
