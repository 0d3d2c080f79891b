/** Looks up a partition's state at one moment in the tables of its history. */

/** The values of something that changes, each with the moment from which it applies. */
export type Changes<T> = [number, T][];

/** The place of a record's or request's details: the number of a chunk, and an index in it. */
export type Location = [number, number];

export interface RecordPreview {
  offset: number;
  leader_epoch: number;
  key: string | null;
  value: string | null;
  marker: "commit" | "abort" | "control" | null;
  /** The transactional id, for a record or a marker of a transaction. */
  transaction?: string;
  /** The moment at which a broker without this record became the leader. */
  lost: number | null;
}

/** A record in a replica's log at one moment. */
export interface ReplicaRecord extends RecordPreview {
  /** The state of the record's transaction, unless it is committed. */
  state?: "open" | "aborted";
}

/** The way in which a node stopped. */
export type Outage = "shutdown" | "crash" | "power-loss";

export interface Replica {
  broker: number;
  /** The reason that the broker is down. */
  down: Outage | null;
  in_sync: boolean;
  log_end_offset: number | null;
  records: ReplicaRecord[];
}

/** A partition at one moment, with the records at the offsets `from` to `to`. */
export interface Logs {
  leader: number | null;
  leader_epoch: number | null;
  high_watermark: number | null;
  /** The last stable offset and the transactional id there, if it is below the high watermark. */
  blocked: { offset: number; transaction?: string } | null;
  start: number;
  end: number;
  from: number;
  to: number;
  replicas: Replica[];
  committed: { group: string; offset: number }[];
}

export interface StoredRecord extends RecordPreview {
  /** Each broker that had the record, and the moments at which it added and removed it. */
  stored: [number, number, number | null][];
  details: Location;
}

/** The history of a partition. */
export interface PartitionLog {
  assignments: Changes<{ leader: number | null; leader_epoch: number; replicas: number[]; isr: number[] }>;
  /** For each broker, its log start offset, log end offset, high watermark and last stable offset. */
  replicas: Record<number, Changes<[number, number, number, number]>>;
  /** Each group's committed offset, which is null after it has been deleted. */
  committed: [string, Changes<number | null>][];
  /** The records, ordered by offset and leader epoch. */
  records: StoredRecord[];
}

/** Returns the number of leading items that satisfy a condition, in a list that is ordered by it. */
export function partitionPoint<T>(items: T[], isBefore: (item: T) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isBefore(items[middle] as T)) low = middle + 1;
    else high = middle;
  }
  return low;
}

function valueAt<T>(changes: Changes<T> | undefined, moment: number): T | undefined {
  return changes?.[partitionPoint(changes, ([since]) => since <= moment) - 1]?.[1];
}

function recordsBetween({ records }: PartitionLog, from: number, to: number): StoredRecord[] {
  const indexOf = (offset: number) => partitionPoint(records, (record) => record.offset < offset);
  return records.slice(indexOf(from), indexOf(to));
}

export function recordAt(log: PartitionLog, offset: number, epoch: number): StoredRecord | undefined {
  return recordsBetween(log, offset, offset + 1).find(({ leader_epoch }) => leader_epoch === epoch);
}

const isStored = ({ stored }: StoredRecord, broker: number, moment: number): boolean =>
  stored.some(([id, added, removed]) => id === broker && added <= moment && moment < (removed ?? Infinity));

/** Returns a replica's records at the offsets `from` to `to`, with the states of their transactions. */
function replicaRecords(log: PartitionLog, broker: number, moment: number, from: number, to: number): ReplicaRecord[] {
  const records = recordsBetween(log, from, to).filter((record) => isStored(record, broker, moment));
  if (!records.some(({ transaction }) => transaction)) return records;
  const markers = recordsBetween(log, from, Infinity).filter(
    (record) => record.marker && isStored(record, broker, moment),
  );
  return records.map((record) => {
    if (!record.transaction || record.marker) return record;
    const end = markers.find(({ offset, transaction }) => offset > record.offset && transaction === record.transaction);
    return end?.marker === "commit" ? record : { ...record, state: end ? "aborted" : "open" };
  });
}

/** Returns the state at a moment, with `limit` offsets around an offset or at the end of the logs. */
export function logsAt(
  log: PartitionLog,
  outages: Record<number, Changes<Outage | null>>,
  moment: number,
  around: number | null,
  limit: number,
): Logs {
  const {
    leader = null,
    leader_epoch = null,
    replicas: brokers = [],
    isr = [],
  } = valueAt(log.assignments, moment) ?? {};
  const offsetsOf = (broker: number) => valueAt(log.replicas[broker], moment);
  const known = brokers.map(offsetsOf).filter((offsets) => offsets !== undefined);
  const start = known.length ? Math.min(...known.map(([start]) => start)) : 0;
  const end = Math.max(0, ...known.map(([, end]) => end));
  const from = Math.max(start, Math.min(around === null ? end : around - Math.floor(limit / 2), end - limit));
  const to = Math.min(end, from + limit);
  const replicas = brokers.map((broker) => {
    const [logStart = to, log_end_offset = null] = offsetsOf(broker) ?? [];
    return {
      broker,
      down: valueAt(outages[broker], moment) ?? null,
      in_sync: isr.includes(broker),
      log_end_offset,
      records: replicaRecords(log, broker, moment, Math.max(logStart, from), to),
    };
  });
  const committed = log.committed.flatMap(([group, changes]) => {
    const offset = valueAt(changes, moment) ?? null;
    return offset === null ? [] : [{ group, offset }];
  });
  const [, , high_watermark = null, stable = Infinity] = (leader === null ? undefined : offsetsOf(leader)) ?? [];
  const first = recordsBetween(log, stable, stable + 1).find(
    (record) => leader !== null && isStored(record, leader, moment),
  );
  const blocked = stable < (high_watermark ?? 0) ? { offset: stable, transaction: first?.transaction } : null;
  return { leader, leader_epoch, high_watermark, blocked, start, end, from, to, replicas, committed };
}
