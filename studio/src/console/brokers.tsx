/** The Brokers tab: the nodes and replicas as they are now, and the controls that inject faults. */

import { useMemo, useState } from "preact/hooks";
import type { Keyword } from "../engine/engine";
import { RejectedError } from "../engine/error";
import type { Metric } from "../engine/step_details";
import { animation } from "../model/messages";
import { WATCHED_NAMES } from "../model/metrics";
import type { DisplayError } from "../studio";
import { Card } from "../ui";
import { ErrorBanner } from "../view/errors";
import { SampledMetrics } from "../view/metrics";
import { Nodes } from "../view/nodes";
import { Advance, Cut, StepInput } from "../view/play";
import { type Overview, query, request } from "./api";
import { CommonFailures } from "./failures";
import { plural } from "./format";
import { type LiveCluster, useRun } from "./live_cluster";
import { usePoll } from "./poll";
import { Replication } from "./replication";

interface Fault {
  id: number;
  text: string;
  armed: boolean;
  fired: number;
}

interface Props {
  live: LiveCluster;
  overview: Overview | undefined;
  keywords: Keyword[];
}

export function BrokersTab({ live, overview, keywords }: Props) {
  const run = useRun(live);
  const faults = usePoll<Fault[]>("/v1/faults");
  const clock = usePoll<{ paused: boolean }>("/v1/clock");
  const [error, setError] = useState<DisplayError | null>(null);
  const stepAnimation = useMemo(() => animation(live.messages), [live.messages]);
  const at = run.steps.length - 1;
  if (at < 0) return null;

  /** Waits for an action, and displays its error if it fails. */
  const attempt = async (action: Promise<unknown>): Promise<boolean> => {
    setError(null);
    try {
      await action;
      return true;
    } catch (error) {
      const diagnostics = error instanceof RejectedError ? error.diagnostics : [];
      setError({ message: (error as Error).message, diagnostics });
      return false;
    } finally {
      faults.reload();
      clock.reload();
    }
  };
  const store = { act: (text: string) => attempt(live.act(text)) };
  const isPaused = clock.data?.paused ?? false;
  const pauseButton = (
    <button
      type="button"
      class="small"
      aria-pressed={isPaused}
      onClick={() => attempt(request("POST", `/v1/clock/${isPaused ? "resume" : "pause"}`))}
    >
      Pause the clock
    </button>
  );
  return (
    <>
      <ErrorBanner error={error} onDismiss={() => setError(null)} />
      <div class="console-columns console-brokers">
        <div class="stack">
          <Card title="Nodes">
            <Nodes
              store={store}
              run={run}
              at={at}
              animation={stepAnimation}
              messages={live.messages}
              leaderCounts={overview?.leaders}
            />
          </Card>
          <Replication live={live} run={run} at={at} overview={overview} />
        </div>
        <div class="stack">
          <CommonFailures overview={overview} keywords={keywords} onRun={store.act} />
          <Card title="Faults" actions={pauseButton}>
            <div class="stack">
              <div class="actions">
                <div class="quick">
                  <Advance store={store} />
                  <Cut store={store} nodes={overview?.cluster.nodes ?? []} />
                </div>
                <StepInput store={store} grammar={keywords} />
              </div>
              <ActiveFaults
                faults={faults.data?.filter(({ armed }) => armed) ?? []}
                onHeal={(id) => attempt(request("DELETE", `/v1/faults/${id}`))}
              />
            </div>
          </Card>
          <LiveMetrics />
        </div>
      </div>
    </>
  );
}

function ActiveFaults({ faults, onHeal }: { faults: Fault[]; onHeal: (id: number) => void }) {
  if (!faults.length) return <p class="quiet">No faults are active.</p>;
  return (
    <ul class="console-faults" aria-label="Active faults">
      {faults.map(({ id, text, fired }) => (
        <li key={id}>
          <span>
            {text} <small>fired {plural(fired, "time")}</small>
          </span>
          <button type="button" class="small" aria-label={`Heal ${text}`} onClick={() => onHeal(id)}>
            Heal
          </button>
        </li>
      ))}
    </ul>
  );
}

function LiveMetrics() {
  const { data } = usePoll<Metric[]>(`/v1/metrics${query({ names: WATCHED_NAMES.join(",") })}`, 2000);
  if (!data?.length) return null;
  return (
    <Card>
      <SampledMetrics now={data} atMs={performance.now()} />
      <small>
        As in Kafka, these include internal topics. The lag is the Kafka Exporter's, so it can differ from the Groups
        tab: it includes deleted records, and omits partitions without a committed offset.
      </small>
    </Card>
  );
}
