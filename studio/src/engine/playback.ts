/** The engine's playback of a step, and its lookup of an offset. */

import type { LogRecord, State, TraceEvent } from "../model/report";
import type { SubjectState } from "./subject";

export interface Playback {
  before: Snapshot;
  moments: Moment[];
  /** Whether the step has more moments than the engine reports. */
  truncated: boolean;
  /** The state of the requested subject after the step. */
  subject: SubjectState | null;
}

export interface Snapshot {
  /** Unless `complete` is set, each log has only the records that the previous snapshots lack. */
  state: State;
  complete: boolean;
  waiting: WaitingFetch[];
  subject: SubjectState | null;
}

/** A follower's fetch that is waiting for records at the leader. */
export interface WaitingFetch {
  follower: number;
  leader: number;
}

/** A message that arrives or that a fault stops, or else a local event. */
export interface Moment extends Snapshot {
  at_ms: number;
  message: PlayedMessage | null;
  events: TraceEvent[];
}

/** For a client, `from` or `to` is null and `client` has its id. */
export interface PlayedMessage {
  from: number | null;
  to: number | null;
  client: string | null;
  api: string;
  kind: "request" | "response";
  delivery: "arrives" | "held" | "lost";
  /** An error that is not in one of the parts. */
  error: string | null;
  /** Whether this is a fetch of the metadata log. */
  is_metadata: boolean;
  parts: Part[];
}

/** What a message states about one partition. */
export type Part = { partition: string } & (
  | { kind: "produce"; records: RecordList; acks: number; sequence: number | null }
  | { kind: "produce-result"; offset: number; error: string | null }
  /** `last_epoch` is the leader epoch of the record before `offset`. */
  | { kind: "fetch"; offset: number; last_epoch: number | null }
  | {
      kind: "fetch-result";
      records: RecordList;
      high_watermark: number;
      /** Null in a response to a follower. */
      last_stable_offset: number | null;
      diverging: { epoch: number; end_offset: number } | null;
      error: string | null;
    }
  | { kind: "isr-proposal"; isr: number[] }
  | { kind: "isr-result"; isr: number[]; error: string | null }
  /** A leader has `isr`, and in `inactive` the followers that are fenced or shutting down. */
  | { kind: "metadata"; leader: number | null; leader_epoch: number; isr: number[] | null; inactive: number[] }
  | { kind: "marker"; is_commit: boolean }
  | { kind: "marker-result"; error: string | null }
);

export interface RecordList {
  count: number;
  first: LogRecord[];
  /** The offset after the last batch. */
  next_offset: number | null;
}

/** The way of a read from an offset to its batch. Positions are in bytes. */
export interface Lookup {
  base_offset: number;
  log_file: string;
  index_file: string;
  /** The number of all entries, of which `index` has those near the offset. */
  index_entries: number;
  index: { offset: number; position: number }[];
  /** The position that the index gives. */
  position: number;
  /** The batches from that position up to the one that has the offset. */
  batches: { first_offset: number; last_offset: number; position: number }[];
}

export interface LookupQuery {
  partition: string;
  broker: number;
  offset: number;
}
