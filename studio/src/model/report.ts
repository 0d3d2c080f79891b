/** The engine's run report, which is the JSON of `klamm scenario run --json`. */

import { isInternalTopic } from "./topics";

export interface Reports {
  passed: boolean;
  runs: Run[];
  errors?: Diagnostic[];
}

export interface Diagnostic {
  line: number | null;
  column: number | null;
  message: string;
  label: string | null;
  help: string | null;
}

export interface Run {
  id: string;
  title: string;
  version: string | null;
  variant: string | null;
  passed: boolean;
  steps: TimelineEntry[];
  /** The ids of clients that no step declared. A client without an id has an empty string. */
  clients?: string[];
  /** A description of each note with a question that cannot be asked. */
  invalid_questions?: string[];
}

/** The question in a note, and the text around it. */
export interface AuthoredQuestion {
  before: string;
  text: string;
  choices: { text: string; is_correct: boolean; explanation: string }[];
  /** The text that describes the outcome. */
  after: string;
}

export interface TimelineEntry {
  /** An event is not a scenario step: it reports something that happened, whatever the cause. */
  kind: "note" | "step" | "expectation" | "event";
  at_ms: number;
  /** The one-based line number in the scenario. */
  line: number;
  text: string;
  question?: AuthoredQuestion;
  block: string[];
  passed: boolean;
  /** The results that clients received, in the format for display. */
  client_results: string[];
  /** The lines of `client_results` that are about a client, as fields. */
  client_outcomes: ClientOutcome[];
  /** Absent in the entries of a trace. */
  record_changes?: RecordChange[];
  record_results?: RecordResult[];
  /** The changes of the cluster, each with its reason and its first trace event. */
  changes?: { event: number; text: string }[];
  /** An explanation for each partition that the step has newly found blocked, with one sentence per line. */
  blocked?: string[];
  failures: Failure[];
  trace: TraceEvent[];
  state: State;
}

/** A result that a client received. */
export type ClientOutcome = {
  /** The index of its line in `client_results`. */
  index: number;
  /** Null for the admin client of the steps. */
  client: string | null;
  /** `info` is neither a success nor an error, such as a throttle. */
  status: "succeeded" | "failed" | "info";
  error: string | null;
  /** A description for display next to the client's name. */
  summary: string;
} & (
  | { operation: "send" | "load" | "other" }
  /** `records` has the latest of the `count` records, as far as they are known. */
  | { operation: "read"; count: number; records: ReadRecord[] }
  | { operation: "transaction"; producer_id: number | null; producer_epoch: number | null }
);

/** A record that a consumer has read. */
export interface ReadRecord {
  partition: string;
  offset: number;
  /** The leader epoch, if the consumer knows it. */
  epoch: number | null;
}

/** Acknowledged records of one producer and partition that got the same status in one step. */
export interface RecordChange {
  status: "lost" | "duplicated" | "restored";
  producer: string;
  partition: string;
  /** The leader whose log was read. */
  leader: number;
  /** `copies` has the offsets of a duplicated record. */
  records: { name: string; offset: number; copies: number[] }[];
  text: string;
}

/** Consecutive records of one producer and partition that have the same new status after a step. */
export interface RecordResult {
  /** `unacknowledged` means that the records were sent with `acks=0`. */
  status: "waiting" | "acknowledged" | "unacknowledged" | "failed";
  producer: string;
  partition: string;
  /** The number of records that the producer had queued before the first of these. */
  index: number;
  names: string[];
  /** The offset of the first acknowledged record. */
  offset?: number;
  /** The error of a failed send, or of the latest failed attempt of a waiting one. */
  error?: string | null;
  may_be_written?: boolean;
  /** What a waiting send waits for. */
  reason?: string;
}

export interface Failure {
  what: string;
  expected: string;
  actual: string;
  /** The explanation, with one line per reason. */
  why?: string | null;
  /** The actual error's name, if a request had an unexpected result. `NONE` is a success. */
  error?: string | null;
  /** The broker's message for that error. */
  error_message?: string | null;
  /** The id of a fault, if the failure is that it never fired. */
  fault_id?: number | null;
  /** The line of the step that failed, or that injected that fault. */
  line?: number | null;
}

export interface TraceEvent {
  id: number;
  cause: number | null;
  at_ms: number;
  node: number | null;
  kind: string;
  topic: string | null;
  text: string;
  /** The event as a human-readable sentence. */
  sentence: string;
  /** The new value of the offset, leader or ISR that the event changes. Offsets are those of `node`. */
  replication?: {
    partition: string;
    log_end?: number;
    high_watermark?: number;
    leader?: number | null;
    isr?: number[];
  };
}

export interface State {
  brokers: Broker[];
  controllers: Controller[];
  partitions: Partition[];
  /** The latest faults that are neither healed nor exhausted. */
  faults: ActiveFault[];
  /** The number of earlier ones that `faults` omits. */
  omitted_faults: number;
}

export type ActiveFault = { id: number; text: string } & (
  | { kind: "cut"; links: Cut[] }
  | { kind: "hold-fetches"; follower: number; leader: number; holds: "requests" | "responses" }
  | { kind: "wall-clock"; node: number; offset_ms: number }
  | { kind: "pause"; node: number }
  | { kind: "other" }
);

/** A cut link between two nodes. */
export interface Cut {
  from: number;
  to: number;
  /** Whether only this direction is cut. */
  one_way: boolean;
}

export interface Broker {
  id: number;
  up: boolean;
  /** `null` while no controller is running to report it. */
  fenced: boolean | null;
  paused: boolean;
  waiting: boolean;
  /** The broker's status, for display. */
  words: string;
}

export interface Controller {
  id: number;
  up: boolean;
  paused: boolean;
  active: boolean;
}

export interface Partition {
  name: string;
  leader: number | null;
  leader_epoch: number;
  partition_epoch: number;
  isr: number[];
  elr: number[];
  /** The topic's settings. Null if unknown, and absent in the reports of older releases. */
  min_insync_replicas?: number | null;
  unclean_election?: boolean | null;
  replicas: Replica[];
}

export interface Replica {
  broker: number;
  log: Log | null;
  /** Null if the broker is not running, and absent in the reports of older releases. */
  role?: Role | null;
}

/** What a broker believes about a partition, which can differ from the controller's metadata. */
export interface Role {
  leader: number | null;
  leader_epoch: number;
  /** Set if the broker acts as the leader. */
  leadership: Leadership | null;
}

export interface Leadership {
  isr: number[];
  /** Whether the high watermark cannot advance because the ISR is below its minimum. */
  stalled: boolean;
  /** `offset` is that of the follower's last fetch. */
  followers: { broker: number; offset: number | null; holds_back: boolean }[];
}

export interface Log {
  start: number;
  end: number;
  high_watermark: number;
  last_stable_offset: number;
  records: LogRecord[];
  /** The latest segments. The last one is active. */
  segments?: Segment[];
}

export interface Segment {
  base_offset: number;
  file: string;
}

export interface LogRecord {
  offset: number;
  epoch: number;
  value: string;
  /** The type of a transaction marker. It is absent in the reports of older releases. */
  marker?: "commit" | "abort";
}

/** Returns the display title of a run. */
export function runTitle({ id, title }: Run): string {
  return title.startsWith(id) ? title : `${id}: ${title}`;
}

/** Returns whether an event concerns an internal topic. */
export const isInternal = ({ topic }: TraceEvent): boolean => topic !== null && isInternalTopic(topic);

/** Formats a time in a run, such as `+1.5 s`. */
export function time(ms: number): string {
  if (ms < 120_000) return `+${Number((ms / 1000).toFixed(3))} s`;
  // Round before splitting into units, so that 59.99 s carries into the minutes.
  const seconds = Math.round(ms / 100) / 10;
  const [minutes, hours] = [Math.floor(seconds / 60), Math.floor(seconds / 3600)];
  if (hours < 48) {
    const rest = Number((seconds % 60).toFixed(1));
    return hours ? `+${hours} h ${minutes % 60} min` : `+${minutes} min${rest ? ` ${rest} s` : ""}`;
  }
  return `+${Math.floor(hours / 24)} d ${hours % 24} h`;
}

export function controllerStatus(controller: Controller): string {
  if (!controller.up) return "down";
  if (controller.paused) return "paused";
  return controller.active ? "active" : "standby";
}

/** Formats node ids in ascending order. */
export function list(ids: readonly number[]): string {
  return ids.length ? ids.toSorted((one, other) => one - other).join(", ") : "none";
}

/** Returns a run's name as it appears in reports. */
export function runName({ version, variant }: Run): string {
  return [version && `Kafka ${version}`, variant].filter(Boolean).join(", ");
}
