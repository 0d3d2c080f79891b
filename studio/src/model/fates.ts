/** The fate of each record that a producer has sent, as the engine has reported it. */

import { type Loss, quoted } from "./losses";
import type { RecordResult, Run } from "./report";

export type Fate = RecordResult["status"] | "lost" | "duplicated";

export interface SentRecord {
  name: string;
  fate: Fate;
  /** The latest result that includes the record. */
  result: RecordResult;
}

/** Returns a producer's records up to step `to`, in the order in which it has queued them. */
export function sentRecords(run: Run, producer: string, to: number, losses: Loss[] = []): SentRecord[] {
  const changed = new Map<string, Fate>();
  for (const { status, partition, records } of losses.filter((loss) => loss.producer === producer)) {
    for (const { name, offset } of records) {
      if (status !== "restored") changed.set(`${partition} ${offset} ${name}`, status);
    }
  }
  const sent: SentRecord[] = [];
  for (const { record_results = [] } of run.steps.slice(0, to + 1)) {
    for (const result of record_results) {
      if (result.producer !== producer) continue;
      const { status, partition, offset, index, names } = result;
      for (const [position, name] of names.entries()) {
        const change = offset === undefined ? undefined : changed.get(`${partition} ${offset + position} ${name}`);
        sent[index + position] = { name, fate: change ?? status, result };
      }
    }
  }
  return sent;
}

/** Records that have the same fate and description. */
export interface RecordGroup extends Omit<SentRecord, "name"> {
  names: string[];
}

/** Groups records by a key, in the order of each key's first record. */
export function grouped(records: SentRecord[], keyOf: (record: SentRecord) => string): RecordGroup[] {
  const groups = new Map<string, RecordGroup>();
  for (const record of records) {
    const key = keyOf(record);
    const group = groups.get(key) ?? { fate: record.fate, result: record.result, names: [] };
    group.names.push(record.name);
    groups.set(key, group);
  }
  return [...groups.values()];
}

/** Describes the fate of records in one line. */
export function fateText({ names, fate, result: { error, may_be_written } }: RecordGroup): string {
  const records = quoted(names);
  switch (fate) {
    case "waiting":
      return error ? `retrying ${records} after ${error}` : `waiting for a response to ${records}`;
    case "acknowledged":
      return `${records} acknowledged`;
    case "unacknowledged":
      return `${records} sent without acknowledgment`;
    case "failed":
      return `${records} failed with ${error}${may_be_written ? ", but may have been written" : ""}`;
    case "lost":
      return `${records} acknowledged, then lost`;
    case "duplicated":
      return `${records} duplicated by a retry`;
  }
}

/** Returns the records that are waiting, failed, lost or duplicated, with one group for each line of text. */
export function problems(records: SentRecord[]): RecordGroup[] {
  return grouped(
    records.filter(({ fate }) => fate !== "acknowledged" && fate !== "unacknowledged"),
    ({ fate, result }) => `${fate} ${result.error} ${result.may_be_written}`,
  );
}
