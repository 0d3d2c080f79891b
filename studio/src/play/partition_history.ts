/** The offsets, the leader and the ISR of a partition over time. */

import { list, type Run, type TimelineEntry, type TraceEvent } from "../model/report";
import { type LeaderAndIsr, type Role, roleOf } from "./roles";

/** A value that lasts from `atMs` until the next sample. */
export interface Sample<T> {
  atMs: number;
  value: T;
}

export interface PartitionHistory {
  /** In the order of the broker ids. A broker that is down keeps its last log end offset. */
  replicas: { broker: number; logEnd: Sample<number>[]; roles: Sample<Role>[] }[];
  /** The high watermark of the broker that is the leader at each time. */
  highWatermark: Sample<number>[];
  leaderAndIsr: Sample<LeaderAndIsr>[];
}

type Update = Pick<TraceEvent, "at_ms" | "node"> & NonNullable<TraceEvent["replication"]>;

/** A tick of the clock replaces only the last entry. */
const cachedUpdates = new WeakMap<TimelineEntry, Update[]>();

/** Returns the updates in an entry's events, followed by its final state. */
function updatesOf(entry: TimelineEntry): Update[] {
  const cached = cachedUpdates.get(entry);
  if (cached) return cached;
  const updates: Update[] = [];
  for (const { at_ms, node, replication } of entry.trace) {
    if (replication) updates.push({ at_ms, node, ...replication });
  }
  const { at_ms } = entry;
  for (const { name: partition, leader, isr, replicas } of entry.state.partitions) {
    updates.push({ at_ms, node: null, partition, leader, isr });
    for (const { broker, log } of replicas) {
      if (log) updates.push({ at_ms, node: broker, partition, log_end: log.end, high_watermark: log.high_watermark });
    }
  }
  cachedUpdates.set(entry, updates);
  return updates;
}

export function partitionHistory(run: Run, partition: string): PartitionHistory {
  const logEnds = new Map<number, Sample<number>[]>();
  const highWatermark: Sample<number>[] = [];
  const leaderAndIsr: Sample<LeaderAndIsr>[] = [];
  let current: LeaderAndIsr = { leader: null, isr: [] };
  for (const update of run.steps.flatMap(updatesOf)) {
    if (update.partition !== partition) continue;
    const { at_ms: atMs, node, log_end, high_watermark, leader = current.leader, isr = current.isr } = update;
    if (leader !== current.leader || (update.isr && list(isr) !== list(current.isr))) {
      current = { leader, isr };
      // An election and its ISR change are separate events.
      if (leaderAndIsr.at(-1)?.atMs === atMs) leaderAndIsr.pop();
      leaderAndIsr.push({ atMs, value: current });
    }
    if (node === null) continue;
    if (high_watermark !== undefined && node === leader) addSample(highWatermark, atMs, high_watermark);
    if (log_end !== undefined) {
      const samples = logEnds.get(node) ?? [];
      addSample(samples, atMs, log_end);
      logEnds.set(node, samples);
    }
  }
  const replicas: PartitionHistory["replicas"] = [];
  for (const [broker, logEnd] of logEnds) {
    const roles: Sample<Role>[] = [];
    for (const { atMs, value } of leaderAndIsr) addSample(roles, atMs, roleOf(value, broker));
    replicas.push({ broker, logEnd, roles });
  }
  return { replicas: replicas.sort((one, other) => one.broker - other.broker), highWatermark, leaderAndIsr };
}

function addSample<T>(samples: Sample<T>[], atMs: number, value: T): void {
  if (samples.at(-1)?.value !== value) samples.push({ atMs, value });
}

export function valueAt<T>(samples: Sample<T>[], atMs: number): T | undefined {
  return samples.findLast((sample) => sample.atMs <= atMs)?.value;
}

export interface Period {
  fromMs: number;
  toMs: number;
}

/** Returns the samples of a period, starting with the value at its start. */
export function within<T>(samples: Sample<T>[], { fromMs, toMs }: Period): Sample<T>[] {
  const value = valueAt(samples, fromMs);
  const later = samples.filter(({ atMs }) => atMs > fromMs && atMs <= toMs);
  return value === undefined ? later : [{ atMs: fromMs, value }, ...later];
}
