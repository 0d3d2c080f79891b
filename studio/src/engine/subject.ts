/** The parts of the engine's state that only one chapter of the course draws. */

import type { Group } from "./step_details";

export type SubjectState =
  | { name: "sequences" | "keys" | "transactions"; records: WrittenRecord[] }
  | Heartbeats
  | { name: "groups"; groups: Group[]; positions: { client: string; partition: string; offset: number }[] }
  | { name: "deliveries"; groups: Group[]; records: SharedRecord[] }
  | { name: "quorum"; voters: Voter[] };

export type Subject = SubjectState["name"];

export interface Heartbeats {
  name: "heartbeats";
  /** Null without an active controller. */
  timeout_ms: number | null;
  /** A broker without a session is not listed. */
  sessions: { broker: number; silent_ms: number }[];
  /** The brokers that have requested a controlled shutdown. */
  leaving: number[];
}

/** What a producer has written into a record of the leader's log. */
export interface WrittenRecord {
  partition: string;
  offset: number;
  /** The leader epoch. */
  epoch: number;
  producer_epoch: number | null;
  sequence: number | null;
  key: { text: string; hash: number } | null;
  transaction: "open" | "committed" | "aborted" | null;
}

/** A record that a share group has delivered. */
export interface SharedRecord {
  partition: string;
  offset: number;
  state: "AVAILABLE" | "ACQUIRED" | "ACKNOWLEDGED" | "ARCHIVING" | "ARCHIVED";
  deliveries: number;
  /** The id of the member that has acquired it, or that has acknowledged it last. */
  member: string | null;
  expired_locks: number;
}

/** A running controller's view of the quorum. */
export interface Voter {
  id: number;
  state: "Unattached" | "Prospective" | "Candidate" | "Leader" | "Follower" | "Resigned";
  epoch: number;
  voted_for: number | null;
  log_end: number;
  high_watermark: number | null;
  /** The latest records of its metadata log. */
  records: QuorumRecord[];
}

export type QuorumRecord = { offset: number; epoch: number } & (
  | { kind: "new-epoch" }
  | { kind: "fence" | "unfence"; broker: number }
  | { kind: "partition"; leader: number | null }
  | { kind: "other"; name: string }
);
