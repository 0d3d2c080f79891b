// Snapshots of cluster state.

/** A replica's log. End offsets are exclusive. */
export interface Log {
  broker: number;
  leaderEpoch: number;
  logStart: number;
  logEnd: number;
  highWatermark: number;
  lastStableOffset: number;
}

/** A partition: the controller's metadata and each replica's log. */
export interface Partition {
  topic: string;
  partition: number;
  /** The leader's node ID, or null if there is no leader. */
  leader: number | null;
  leaderEpoch: number;
  partitionEpoch: number;
  /** The replicas, the preferred leader first. */
  replicas: number[];
  isr: number[];
  elr: number[];
  highWatermark: number | null;
  logEnd: number | null;
  /** The log of each replica whose broker runs. */
  logs: Log[];
}

/** A topic. */
export interface Topic {
  name: string;
  internal: boolean;
  partitions: Partition[];
}

/** A member of a group. */
export interface Member {
  id: string;
  clientId: string;
  /** The member's assigned partitions. */
  assigned: { topic: string; partition: number }[];
}

/** A group, as seen by its coordinator. */
export interface Group {
  id: string;
  kind: string;
  /** Kafka's name for the group state, such as `Stable` or `Empty`. */
  state: string;
  generation: number;
  protocol: string | null;
  coordinator: number;
  members: Member[];
  /** The committed offsets. */
  offsets: { topic: string; partition: number; offset: number }[];
}

/** A broker or a controller. */
export interface NodeState {
  id: number;
  role: "broker" | "controller";
  address: string | null;
  rack: string | null;
  state: "up" | "down" | "paused" | "waiting" | "not-ready";
  up: boolean;
  fenced: boolean | null;
}

/** The result of parsing JSON. */
// biome-ignore lint/suspicious/noExplicitAny: As with `JSON.parse`, a test reads the fields without a cast.
export type PlainData = any;

/** A record stored in a log. */
export interface StoredRecord {
  offset: number;
  leaderEpoch: number;
  /** The key and value as strings. */
  key: string | null;
  value: string | null;
  /** The key and value in base64, if they are binary. */
  keyBase64: string | null;
  valueBase64: string | null;
  /** Whether the record is a transaction marker. */
  control: boolean;
}

/**
 * A record with its partition, exact bytes, decoded data, headers and timestamp. These properties are not
 * enumerable, so they do not take part in deep comparisons.
 */
export interface FullRecord extends StoredRecord {
  readonly partition: number;
  readonly keyBytes: Buffer | null;
  /** The value, or null for a tombstone. */
  readonly valueBytes: Buffer | null;
  /** The key as plain data, like `decodedValue`. */
  readonly decodedKey: PlainData;
  /**
   * The value as plain data, or null for a tombstone. A value with a schema id of the cluster's Schema Registry is
   * decoded with that schema. Other text is parsed as JSON, or returned as it is if it is not JSON. An integer that
   * a number cannot represent exactly is a bigint.
   *
   * @throws DecodeError if the value does not match its schema, or is binary and has no schema id
   */
  readonly decodedValue: PlainData;
  /** Returns the value of the last header with this name as text, or null. */
  header(name: string): string | null;
  /** The headers, in order, including duplicates. */
  readonly headers: { key: string; value: Buffer | null }[];
  /** The timestamp in milliseconds since the Unix epoch, or -1 if the record has none. */
  readonly timestamp: number;
  readonly timestampType: "CreateTime" | "LogAppendTime";
}

/** A trace event: a decision made by a node. */
export interface TraceEvent {
  id: number;
  /** The ID of the event that caused this one. */
  cause?: number;
  /** The cluster time of the event, in nanoseconds. */
  at: number;
  node?: number;
  kind: string;
  topic?: string;
  partition?: number;
  text: string;
}

/** The cluster as a whole. */
export interface ClusterState {
  bootstrapServers: string;
  clusterId: string;
  kafkaVersion: string;
  klammVersion: string;
  activeController: number | null;
  /** Whether every node is running and ready. */
  ready: boolean;
  nodes: NodeState[];
}

/** The whole cluster at one moment. */
export interface Snapshot {
  cluster: ClusterState;
  topics: Topic[];
  groups: Group[];
  connections: number;
}

/** Formats a snapshot for error messages. */
export function describe({ cluster, topics, groups }: Snapshot): string {
  const nodes = cluster.nodes.map((node) => `${node.id} ${node.state}${node.fenced ? " (fenced)" : ""}`);
  const partitions = topics.filter((topic) => !topic.internal).flatMap((topic) => topic.partitions);
  return [
    `nodes  ${nodes.join(", ")}`,
    ...partitions.map(
      (of) =>
        `${of.topic}-${of.partition}  leader ${of.leader ?? "none"}  epoch ${of.leaderEpoch}  ` +
        `ISR ${of.isr.join(",") || "none"}  log end ${of.logEnd ?? "?"}  high watermark ${of.highWatermark ?? "?"}`,
    ),
    ...groups.map((group) => {
      const members = group.members.map((member) => member.clientId || member.id).join(", ") || "none";
      const offsets = group.offsets.map(({ topic, partition, offset }) => `${topic}-${partition} at ${offset}`);
      return (
        `group ${group.id}  ${group.state}  generation ${group.generation}  members ${members}  ` +
        `committed offsets ${offsets.join(", ") || "none"}`
      );
    }),
  ].join("\n");
}
