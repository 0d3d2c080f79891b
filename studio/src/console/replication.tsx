/** The logs of the selected partitions at one timeline entry, with the controls that select them. */

import { useEffect, useMemo } from "preact/hooks";
import { withLastKnownLogs } from "../model/last_known";
import type { Run } from "../model/report";
import { Card, EmptyState } from "../ui";
import { Partitions } from "../view/partitions";
import type { Overview, Page, TopicSummary } from "./api";
import { explain, type LiveCluster, MAX_PARTITIONS } from "./live_cluster";
import { NoMetadata, Pager } from "./parts";
import { usePoll } from "./poll";

interface Props {
  live: LiveCluster;
  run: Run;
  at: number;
  overview: Overview | undefined;
}

async function cannotExplain(): Promise<never> {
  throw new Error("A running cluster can only explain its current state. Go to the latest event.");
}

export function Replication({ live, run, at, overview }: Props) {
  const [state, before] = useMemo(() => [withLastKnownLogs(run, at), withLastKnownLogs(run, at - 1)], [run, at]);
  const isLatest = at === run.steps.length - 1;
  // Earlier entries may be for another selection, so their partitions cannot stand in for unknown ones.
  const hasPartitions = Boolean(run.steps[at]?.state.partitions.length);
  return (
    <Card title="Replication" actions={isLatest && <PartitionSelector live={live} overview={overview} />}>
      {state && hasPartitions ? (
        <Partitions state={state} before={before} why={isLatest ? explain : cannotExplain} />
      ) : state?.controllers.every(({ up }) => !up) ? (
        <NoMetadata hasRunningBroker={state.brokers.some(({ up }) => up)} />
      ) : (
        <EmptyState title="No partitions">Create a topic to see the log of each replica.</EmptyState>
      )}
    </Card>
  );
}

function PartitionSelector({ live, overview }: Pick<Props, "live" | "overview">) {
  const { data } = usePoll<Page<TopicSummary>>("/v1/overview/topics?limit=1000", 2000);
  const { topic, skip } = live.selection;
  const total = topic ? data?.items.find(({ name }) => name === topic)?.partitions : overview?.partitions;
  const isDeleted = Boolean(data && topic) && total === undefined;
  useEffect(() => {
    if (isDeleted) live.follow({ topic: "", skip: 0 });
  }, [isDeleted]);
  if (!data || total === undefined) return null;
  return (
    <>
      <select
        class="console-topic"
        aria-label="Topic"
        value={topic}
        onChange={(event) => live.follow({ topic: event.currentTarget.value, skip: 0 })}
      >
        <option value="">All topics</option>
        {data.items.map(({ name }) => (
          <option key={name}>{name}</option>
        ))}
      </select>
      <Pager
        items="partitions"
        total={total}
        skip={skip}
        size={MAX_PARTITIONS}
        onSkip={(skip) => live.follow({ topic, skip })}
      />
    </>
  );
}
