/** The partitions: all in detail if there are few, otherwise an overview and one in detail. */

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { changesOf } from "../model/changes";
import type { Partition, State } from "../model/report";
import type { Store } from "../studio";
import { SLOT } from "./lane";
import { LogLegend } from "./legend";
import { Overview } from "./overview";
import { PartitionView } from "./partition";

/** The width of the columns next to the logs, in rem. */
const LABEL_WIDTH = 16.5;

/** The maximum and minimum number of visible records. */
const [MAX_SLOTS, MIN_SLOTS] = [24, 4];

/** The maximum number of partitions shown in detail. */
const MAX_DETAILED = 3;

function slotCount(width: number): number {
  const size = Number.parseFloat(getComputedStyle(document.documentElement).fontSize);
  // On a narrow screen, a replica's name is above its log.
  const labelWidth = matchMedia("(max-width: 40rem)").matches ? 0 : LABEL_WIDTH * size;
  return Math.max(MIN_SLOTS, Math.min(MAX_SLOTS, Math.floor((width - labelWidth) / SLOT)));
}

interface Props {
  state: State;
  before: State | undefined;
  why: Store["why"];
}

export function Partitions({ state, before, why }: Props) {
  const container = useRef<HTMLDivElement>(null);
  const [slots, setSlots] = useState(12);
  const [chosen, setChosen] = useState<string | null>(null);
  useLayoutEffect(() => {
    if (!container.current) return;
    const observer = new ResizeObserver(([entry]) => setSlots(slotCount(entry?.contentRect.width ?? 0)));
    observer.observe(container.current);
    return () => observer.disconnect();
  }, []);
  const { partitions } = state;
  const old = (partition: Partition) => before?.partitions.find(({ name }) => name === partition.name);
  const isMany = partitions.length > MAX_DETAILED;
  const shown = isMany
    ? partitions.filter((partition) => partition === detailedPartition(partitions, chosen, old))
    : partitions;
  return (
    <div class="partitions" ref={container}>
      {isMany && <Overview partitions={partitions} previousOf={old} shown={shown[0]?.name} onChoose={setChosen} />}
      {shown.map((partition) => (
        <PartitionView
          key={partition.name}
          partition={partition}
          before={old(partition)}
          state={state}
          slots={slots}
          why={why}
        />
      ))}
      {partitions.length > 0 && <LogLegend />}
    </div>
  );
}

/** Returns the selected partition, or else the first with any activity. */
function detailedPartition(
  partitions: Partition[],
  chosen: string | null,
  old: (partition: Partition) => Partition | undefined,
): Partition | undefined {
  const moved = (partition: Partition) => {
    const was = old(partition);
    return was && changesOf(was, partition).length > 0;
  };
  return (
    partitions.find(({ name }) => name === chosen) ??
    partitions.find(moved) ??
    partitions.find(({ replicas }) => replicas.some(({ log }) => log?.end)) ??
    partitions[0]
  );
}
