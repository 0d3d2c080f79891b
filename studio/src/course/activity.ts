/** What the clients of a run have done, in a form that the stage can show. */

import { line } from "../model/kdl";
import { MARKER } from "../model/record_label";
import type { LogRecord, Run, State, TimelineEntry } from "../model/report";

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
  /** The client's results after step `from`, without its name. */
  results: string[];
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
  const positions = new Map<string, number>();
  let start: string | undefined;
  for (const [at, entry] of run.steps.slice(0, to + 1).entries()) {
    const step = line(entry.kind === "step" ? entry.text : "");
    if (step.args[0] === name) {
      if (step.keyword === "consume") start = step.props.get("from");
      const isBackgroundPoll = step.keyword === "poll" && step.props.get("wait") === "#false";
      if (isBackgroundPoll) found.hasUnreported = true;
      if (step.keyword === "kill-consumer") found.isCrashed = true;
    }
    for (const result of resultsOf(entry, name)) {
      if (at > from) found.results.push(result);
      const { count, records } = readBy(result, entry.state, positions, start);
      found.receivedCount += count;
      found.received = found.received.concat(records);
    }
  }
  return found;
}

/**
 * Returns the number of records that a result reports as read, and those of them that are in the
 * logs. `positions` has the consumer's next offset in each partition, which `start` overrides.
 */
function readBy(
  result: string,
  state: State,
  positions: Map<string, number>,
  start: string | undefined,
): { count: number; records: Received[] } {
  const [, read, partition, next] = result.match(/^read (\d+) records? from ([^\s,]+).* next offset (\d+)/) ?? [];
  if (partition) {
    const first = Number(start ?? positions.get(partition) ?? 0);
    positions.set(partition, Number(next));
    const records = leaderRecords(state).filter(
      (one) => one.partition === partition && one.record.offset >= first && one.record.offset < Number(next),
    );
    // The range has more records than were read if some of them were aborted.
    return { count: Number(read), records: records.length === Number(read) ? records : [] };
  }
  const [, polled, list] = result.match(/^(?:acquires(?! nothing$)|read (\d+) records?:) (.*)/) ?? [];
  const values = list?.split(" ") ?? [];
  const inLogs = values.length ? leaderRecords(state) : [];
  const records = values.flatMap((value) => inLogs.find(({ record }) => record.value === value) ?? []);
  return { count: Number(polled ?? values.length), records };
}

/** Returns a client's results in one step, without its name. */
export function resultsOf({ told, client_results }: TimelineEntry, name: string): string[] {
  return client_results
    .filter((_, index) => [`${name} `, `${name}: `].some((prefix) => told[index]?.startsWith(prefix)))
    .map((result) => result.slice(name.length).replace(/^:? /, ""));
}

/** Returns whether a result is a success, an error or neither. The values of records may look like errors. */
export function outcome(result: string): "good" | "bad" | "neutral" {
  const withoutValues = result.replace(/(?<=^acquires|^read \d+ records?:) .*|"[^"]*"/g, "");
  if (/\bfailed\b|\b[A-Z]+(?:_[A-Z]+)+\b/.test(withoutValues)) return "bad";
  return /^(?:read|acquires|produced)\b|\b(?:acknowledged|succeeded)\b/.test(withoutValues) ? "good" : "neutral";
}

function leaderRecords({ partitions }: State): Received[] {
  return partitions.flatMap(({ name, leader, replicas }) => {
    const records = replicas.find(({ broker }) => broker === leader)?.log?.records ?? [];
    return records.filter(({ value }) => value !== MARKER).map((record) => ({ partition: name, record }));
  });
}
