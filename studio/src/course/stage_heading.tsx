/** The line above the brokers: a partition's leader, ISR and committed offsets. */

import type { ComponentChildren } from "preact";
import type { Group } from "../engine/step_details";
import type { Terms } from "../model/playback";
import { list, type Partition } from "../model/report";
import type { Controls } from "./stage";

interface SummaryProps {
  partition: Partition;
  was: Partition | undefined;
  groups: Group[];
  terms: Terms;
  /** Takes the place of the partition's name. */
  selector: ComponentChildren;
}

export function PartitionSelector({ partitions, controls }: { partitions: Partition[]; controls: Controls }) {
  if (partitions.length < 2) return <b>{controls.partition}</b>;
  const problem = ({ leader, isr, replicas }: Partition) =>
    leader === null ? " (no leader)" : isr.length < replicas.length ? " (under-replicated)" : "";
  return (
    <select
      class="small"
      aria-label="Partition"
      value={controls.partition ?? ""}
      onChange={(event) => controls.onPartition(event.currentTarget.value)}
    >
      {partitions.map((partition) => (
        <option key={partition.name} value={partition.name}>
          {partition.name + problem(partition)}
        </option>
      ))}
    </select>
  );
}

export function PartitionSummary({ partition, was, groups, terms, selector }: SummaryProps) {
  const fact = (term: string, name: string, value: (partition: Partition) => string | number) =>
    terms.has(term) &&
    partition.replicas.length > 1 && (
      <span class={was && value(was) !== value(partition) ? "changed" : ""}>
        {name} <b>{value(partition)}</b>
      </span>
    );
  // A share group tracks each record, and has no committed offset.
  const consumerGroups = groups.filter(({ kind }) => kind !== "share");
  const committed = consumerGroups.flatMap(({ id, offsets }) =>
    offsets
      .filter((one) => `${one.topic}-${one.partition}` === partition.name)
      .map(({ offset }) => (consumerGroups.length > 1 ? `${offset} (${id})` : `${offset}`)),
  );
  return (
    <p class="stage-partition">
      <span>Partition {selector ?? <b>{partition.name}</b>}</span>
      {fact("leader", "Leader", ({ leader }) => (leader === null ? "none" : `broker ${leader}`))}
      {fact("ISR", "ISR", ({ isr }) => list(isr))}
      {fact("leader epoch", "Leader epoch", ({ leader_epoch }) => leader_epoch)}
      {partition.elr.length > 0 && fact("ELR", "ELR", ({ elr }) => list(elr))}
      {terms.has("committed offset") && consumerGroups.length > 0 && (
        <span>
          Committed offset <b>{committed.join(", ") || "none"}</b>
        </span>
      )}
    </p>
  );
}
