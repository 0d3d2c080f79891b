/** What a scene's subject adds to a log: notes in its records, and labelled offsets. */

import type { Group } from "../engine/step_details";
import type { SharedRecord, SubjectState, WrittenRecord } from "../engine/subject";
import type { Terms } from "../model/playback";
import type { Log, LogRecord } from "../model/report";
import type { RecordNote } from "../view/lane";

/** A labelled offset under a log. */
export interface Pointer {
  offset: number;
  text: string;
  tone: "info" | "good" | "warn";
}

export interface LogNotes {
  /** The members that the partition is assigned to. Absent unless the subject is a consumer group. */
  owners?: string[];
  record?: (record: LogRecord) => RecordNote | undefined;
  /** The length of the longest line that a note can have, so that records keep their width. */
  longestLine: number;
  pointers: Pointer[];
}

const TRANSACTION_TONES = { open: "warn", committed: "good", aborted: "bad" } as const;

const SHARE_TONES = {
  AVAILABLE: "neutral",
  ACQUIRED: "warn",
  ACKNOWLEDGED: "good",
  ARCHIVING: "bad",
  ARCHIVED: "bad",
} as const;

/** Returns null if the subject is not drawn in the logs. */
export function logNotes(subject: SubjectState | null, partition: string, log: Log, terms: Terms): LogNotes | null {
  const written = (records: WrittenRecord[], { offset, epoch }: LogRecord) =>
    records.find((one) => one.partition === partition && one.offset === offset && one.epoch === epoch);
  switch (subject?.name) {
    case "sequences":
      return { record: (record) => sequenceNote(written(subject.records, record)), longestLine: 6, pointers: [] };
    case "keys":
      return { record: (record) => keyNote(written(subject.records, record)), longestLine: 9, pointers: [] };
    case "transactions": {
      const showsEpoch = terms.has("producer epoch");
      const offset = log.last_stable_offset;
      const pointer: Pointer = { offset, text: `last stable offset ${offset}`, tone: "warn" };
      return {
        record: (record) => transactionNote(record, written(subject.records, record), showsEpoch),
        longestLine: showsEpoch ? 16 : 8,
        pointers: terms.has("last stable offset") ? [pointer] : [],
      };
    }
    case "deliveries": {
      const shared = subject.records.filter((one) => one.partition === partition);
      const record = ({ offset }: LogRecord) =>
        deliveryNote(
          shared.find((one) => one.offset === offset),
          subject.groups,
        );
      return { record, longestLine: shared.some(({ expired_locks }) => expired_locks > 0) ? 15 : 13, pointers: [] };
    }
    case "groups":
      return groupNotes(subject, partition, terms);
    default:
      return null;
  }
}

function sequenceNote(written: WrittenRecord | undefined): RecordNote | undefined {
  return written && { lines: [written.sequence === null ? "no seq" : `seq ${written.sequence}`] };
}

function keyNote(written: WrittenRecord | undefined): RecordNote | undefined {
  return written && { lines: [written.key ? `key ${written.key.text}` : "no key"] };
}

function transactionNote(
  record: LogRecord,
  written: WrittenRecord | undefined,
  showsEpoch: boolean,
): RecordNote | undefined {
  if (!written?.transaction) return undefined;
  const lines = [record.marker ? "marker" : written.transaction];
  if (showsEpoch) lines.push(`producer epoch ${written.producer_epoch}`);
  return { lines, tone: TRANSACTION_TONES[written.transaction] };
}

function deliveryNote(shared: SharedRecord | undefined, groups: Group[]): RecordNote {
  if (!shared) return { lines: ["not delivered"], tone: "neutral" };
  const { state, deliveries, member, expired_locks } = shared;
  const owner = groups.flatMap(({ members }) => members).find(({ id }) => id === member)?.client_id;
  const lines = [state.toLowerCase()];
  if (owner) lines.push(state === "AVAILABLE" ? `${owner} released it` : `by ${owner}`);
  lines.push(deliveries === 1 ? "1 delivery" : `${deliveries} deliveries`);
  if (expired_locks > 0) lines.push(expired_locks === 1 ? "1 lock expired" : `${expired_locks} locks expired`);
  return { lines, tone: SHARE_TONES[state] };
}

function groupNotes({ groups, positions }: SubjectState & { name: "groups" }, name: string, terms: Terms): LogNotes {
  const isThis = ({ topic, partition }: { topic: string; partition: number }) => `${topic}-${partition}` === name;
  const owners = groups.flatMap(({ members }) => members).filter(({ assigned }) => assigned.some(isThis));
  const pointers: Pointer[] = [];
  if (terms.has("committed offset")) {
    for (const { offset } of groups.flatMap(({ offsets }) => offsets).filter(isThis)) {
      pointers.push({ offset, text: `committed offset ${offset}`, tone: "good" });
    }
    for (const { client, offset } of positions.filter(({ partition }) => partition === name)) {
      pointers.push({ offset, text: `position of ${client}: ${offset}`, tone: "info" });
    }
  }
  return { owners: owners.map(({ client_id }) => client_id), longestLine: 0, pointers };
}
