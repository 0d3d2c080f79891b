/**
 * The metrics that operators watch, under their Kafka names, with their values at the previous
 * step.
 */

import type { Metric } from "../engine/step_details";

interface Watched {
  name: string;
  /** The tag that selects a series. */
  tag?: [string, string];
  unit?: string;
  /** Each controller reports the cluster-wide value. */
  byEach?: true;
  /** The value is 0 in a healthy cluster. */
  alarms?: true;
}

const WATCHED: Watched[] = [
  { name: "UnderReplicatedPartitions", alarms: true },
  { name: "UnderMinIsrPartitionCount", alarms: true },
  { name: "OfflinePartitionsCount", byEach: true, alarms: true },
  { name: "IsrShrinksPerSec" },
  { name: "IsrExpandsPerSec" },
  { name: "UncleanLeaderElectionsPerSec", byEach: true, alarms: true },
  { name: "MessagesInPerSec" },
  { name: "TotalTimeMs", tag: ["request", "Produce"], unit: "ms" },
  { name: "kafka_consumergroup_lag" },
];

export interface Reading {
  name: string;
  doc: string;
  value: string;
  /** The value at the previous step, if it was different. */
  was: string | null;
  alarms: boolean;
}

export function readings(now: Metric[], before: Metric[]): Reading[] {
  return WATCHED.flatMap((watched) => {
    const [metric, old] = [now, before].map((all) => all.find(({ name }) => name === watched.name));
    const [value, was] = [read(metric, watched), read(old, watched)];
    if (!metric || value === null) return [];
    return {
      name: watched.tag ? `${watched.name},${watched.tag.join("=")}` : watched.name,
      doc: metric.doc,
      value: describe(value, watched),
      was: was === null || was === value ? null : describe(was, watched),
      alarms: watched.alarms === true && value > 0,
    };
  });
}

/** Reads a metric. Uses the maximum of the per-node series where a sum would be meaningless. */
function read(metric: Metric | undefined, { tag, byEach }: Watched): number | null {
  if (!metric) return null;
  if (!tag && !byEach) return metric.value;
  const parts = metric.series.filter(({ tags }) => !tag || tags[tag[0]] === tag[1]).map(({ value }) => value);
  return parts.length ? Math.max(...parts) : null;
}

function describe(value: number, { unit }: Watched): string {
  return `${Number(value.toPrecision(4)).toLocaleString("en")}${unit ? ` ${unit}` : ""}`;
}
