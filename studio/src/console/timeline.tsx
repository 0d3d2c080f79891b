/** The Timeline tab: the events that the console has seen, and the cluster's state at each. */

import { useState } from "preact/hooks";
import { changes } from "../model/changes";
import { nextMarked } from "../model/marks";
import { controllerStatus, type State, type TimelineEntry, time } from "../model/report";
import { Badge, Card } from "../ui";
import { Events } from "../view/events";
import { useKeys } from "../view/keys";
import { Steps } from "../view/steps";
import type { Overview } from "./api";
import { type LiveCluster, useRun } from "./live_cluster";
import { Replication } from "./replication";

export function TimelineTab({ live, overview }: { live: LiveCluster; overview: Overview | undefined }) {
  const run = useRun(live);
  // Null follows the latest entry.
  const [selected, setSelected] = useState<TimelineEntry | null>(null);
  const last = run.steps.length - 1;
  const index = selected ? run.steps.indexOf(selected) : -1;
  const at = index < 0 ? last : index;
  const go = (to: number) => setSelected(to >= last ? null : (run.steps[Math.max(0, to)] ?? null));
  useKeys({
    ArrowLeft: () => go(at - 1),
    ArrowRight: () => go(at + 1),
    Home: () => go(0),
    End: () => go(last),
    n: () => go(nextMarked(run, at) ?? at),
  });
  const entry = run.steps[at];
  if (!entry) return null;
  const follow = (
    <button type="button" class="small" aria-pressed={index < 0} onClick={() => setSelected(index < 0 ? entry : null)}>
      Follow the latest
    </button>
  );
  return (
    <div class="console-timeline">
      <Card flush>
        <Steps run={run} at={at} onGo={(to) => setSelected(run.steps[to] ?? null)} />
      </Card>
      <div class="stack">
        <Card title={`Event ${at + 1} of ${last + 1}, at ${time(entry.at_ms)}`} actions={follow}>
          <div class="stack">
            <b class="console-name">{entry.text}</b>
            <NodeBadges state={entry.state} />
            {entry.kind === "event" ? (
              <Events run={run} entry={entry} changed={commonChanges(run.steps[at - 1]?.state, entry.state)} />
            ) : (
              <StepResult entry={entry} />
            )}
          </div>
        </Card>
        <Replication live={live} run={run} at={at} overview={overview} />
      </div>
    </div>
  );
}

/** Describes the changes, except for partitions that entered or left the selection. */
function commonChanges(before: State | undefined, now: State): string[] {
  const within = (state: State, other: State): State => ({
    ...state,
    partitions: state.partitions.filter(({ name }) => other.partitions.some((partition) => partition.name === name)),
  });
  return before ? changes(within(before, now), within(now, before)) : [];
}

/** Describes a step from the Brokers tab. Its effects are events of their own. */
function StepResult({ entry }: { entry: TimelineEntry }) {
  return (
    <div>
      <p class="quiet">You ran this step on the Brokers tab. The neighboring events show its effects.</p>
      {entry.client_results.length > 0 && <pre class="code-block">{entry.client_results.join("\n")}</pre>}
    </div>
  );
}

function NodeBadges({ state }: { state: State }) {
  return (
    <div class="row">
      {state.brokers.map(({ id, up, fenced, paused, waiting, words }) => (
        <Badge key={id} tone={!up ? "bad" : fenced || paused || waiting ? "warn" : "good"}>
          Broker {id}: {words}
        </Badge>
      ))}
      {state.controllers.map((controller) => (
        <Badge key={controller.id} tone={controller.up ? "neutral" : "bad"}>
          Controller {controller.id}: {controllerStatus(controller)}
        </Badge>
      ))}
    </div>
  );
}
