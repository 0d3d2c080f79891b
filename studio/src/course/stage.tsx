/**
 * The picture of a cluster: the clients, and each broker with its logs. In the course, it shows only
 * what has been introduced so far.
 */

import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { ExplainQuery, Explanation, Group } from "../engine/step_details";
import { clients } from "../model/clients";
import { withLastKnownLogs } from "../model/last_known";
import { losses } from "../model/losses";
import { controllerStatus, list, type Partition, type Run, time } from "../model/report";
import { Badge, Icon } from "../ui";
import { Legend, type LegendEntry, sample } from "../view/legend";
import { useLoaded } from "../view/loaded";
import { useFrameIndex, useTravel } from "../view/motion";
import { fetches, laggingFollowers, lagOf } from "./followers";
import { frames } from "./frames";
import { isNarrow, StageBroker } from "./stage_broker";
import { NodeButtons } from "./stage_buttons";
import { StageClients } from "./stage_clients";
import { FetchArrow } from "./stage_fetch";

/** The terms that the course has introduced. */
export type Terms = Pick<ReadonlySet<string>, "has">;

/** Loads what a timeline entry does not include, for the last step that the stage shows. */
export interface Inspector {
  groups: () => Promise<Group[]>;
  why: (queries: ExplainQuery[]) => Promise<Explanation[]>;
}

/** What the user of free play can do on the stage. */
export interface Controls {
  /** The only partition that is shown. */
  partition: string | null;
  onPartition: (name: string) => void;
  /** Runs scenario steps. Null for a run that cannot be continued. */
  act: ((steps: string) => void) | null;
  onReplay: () => void;
  /** The buttons that choose between the logs and the leaders. */
  viewSelector: ComponentChildren;
  /** Takes the place of the brokers' logs, if it is given. */
  leaders: ComponentChildren;
  settings: ComponentChildren;
}

interface Props {
  run: Run;
  inspector: Inspector;
  /** The stage shows what the steps after `from`, up to `to`, change. */
  from: number;
  to: number;
  isAnimated: boolean;
  terms: Terms;
  /** Whether lost records are not marked yet, because the mark would answer a question. */
  hidesLosses?: boolean;
  controls?: Controls;
}

export function Stage({ run, inspector, from, to, isAnimated, terms, hidesLosses, controls }: Props) {
  const root = useRef<HTMLElement>(null);
  const footer = useRef<HTMLDivElement>(null);
  const [replay, setReplay] = useState<{ run: Run; to: number } | null>(null);
  const isReplay = replay?.run === run && replay.to === to;
  const all = useMemo(() => {
    const played = frames(run, isAnimated || isReplay ? from : to, to);
    return isReplay ? [...frames(run, from, from), ...played] : played;
  }, [run, from, to, isAnimated, isReplay, replay]);
  useEffect(() => setReplay(null), [run, to]);
  const index = useFrameIndex(all);
  const frame = all[index];
  const before = useMemo(() => withLastKnownLogs(run, from), [run, from]);
  // Any client of a recording may be in a group.
  const mayHaveGroups =
    run.clients !== undefined || clients(run, to).some(({ settings }) => settings.includes("group="));
  const hasGroups = mayHaveGroups && terms.has("consumer group");
  const { value: groups = [], isLoading } = useLoaded(run.steps[to], hasGroups ? inspector.groups : null);
  // Followers are drawn for one partition.
  const isShown = ({ name }: Partition) => !controls || name === controls.partition;
  const replicated = all.at(-1)?.state.partitions.find(isShown);
  const isLagging = replicated && terms.has("lags") && laggingFollowers(replicated).length > 0;
  const lagKey = useMemo(() => ({}), [run.steps[to], replicated?.name]);
  const lags = useLoaded(
    lagKey,
    isLagging ? () => inspector.why([{ partition: replicated.name, about: "high-watermark" }]) : null,
  );
  // On a small screen, the stage has no box of its own.
  const width = useWidth(footer);
  useTravel(root, (isAnimated || isReplay) && from < to);
  if (!frame || !before) return null;
  const state = { ...frame.state, partitions: frame.state.partitions.filter(isShown) };
  const partition = state.partitions.find(({ name }) => name === replicated?.name);
  const requests = partition && terms.has("fetch") ? fetches(partition, state) : [];
  const lagging = partition ? laggingFollowers(partition) : [];
  const isBusy = isLoading || lags.isLoading || index < all.length - 1;
  return (
    <section class={`card stage ${isNarrow(width) ? "narrow" : ""}`} aria-label="Cluster" aria-busy={isBusy} ref={root}>
      <StageClients
        run={run}
        from={from}
        frame={frame}
        groups={groups}
        terms={terms}
        losses={hidesLosses ? [] : losses(run, frame.finished)}
      />
      <div class="stage-cluster">
        <div class="stage-heading">
          {controls?.viewSelector}
          {state.partitions.map((partition) => (
            <PartitionSummary
              key={partition.name}
              partition={partition}
              was={before.partitions.find(({ name }) => name === partition.name)}
              groups={groups}
              terms={terms}
              selector={controls && <PartitionSelector partitions={frame.state.partitions} controls={controls} />}
            />
          ))}
          <p class="stage-time">
            Time <b>{time(run.steps[frame.at]?.at_ms ?? 0)}</b>
          </p>
        </div>
        {controls?.leaders || (
          <ul class="stage-brokers" aria-label="Brokers">
            {state.brokers.map((broker) => (
              <StageBroker
                key={broker.id}
                broker={broker}
                state={state}
                before={before}
                fetch={requests.find(({ follower }) => follower === broker.id)}
                lag={lagging.includes(broker.id) ? lagOf(broker.id, lags.value?.[0] ?? []) : null}
                terms={terms}
                width={width}
                controls={controls}
              />
            ))}
            {requests.map((fetch) => (
              <FetchArrow key={`from ${fetch.follower}`} fetch={fetch} rows={state.brokers.map(({ id }) => id)} />
            ))}
          </ul>
        )}
        <div class="stage-bottom">
          {terms.has("controller") && (controls || state.brokers.length > 1) && (
            <ul class="row stage-controllers" aria-label="Controllers">
              {state.controllers.map((controller) => (
                <li key={controller.id} class={controller.up ? "" : "down"}>
                  <b>Controller{state.controllers.length > 1 && ` ${controller.id}`}</b>
                  <Badge tone={!controller.up ? "bad" : controller.active ? "good" : "neutral"}>
                    {controllerStatus(controller)}
                  </Badge>
                  {controls?.act && <NodeButtons kind="controller" node={controller} act={controls.act} />}
                </li>
              ))}
            </ul>
          )}
          {controls?.settings}
        </div>
      </div>
      <div class="stage-footer" ref={footer}>
        {!controls?.leaders && (
          <>
            <Legend entries={legend(terms)} label="Legend" />
            <button
              type="button"
              class="small"
              disabled={from === to}
              onClick={() => {
                controls?.onReplay();
                setReplay({ run, to });
              }}
            >
              <Icon name="replay" />
              Replay
            </button>
          </>
        )}
      </div>
    </section>
  );
}

interface SummaryProps {
  partition: Partition;
  was: Partition | undefined;
  groups: Group[];
  terms: Terms;
  /** Takes the place of the partition's name. */
  selector: ComponentChildren;
}

function PartitionSelector({ partitions, controls }: { partitions: Partition[]; controls: Controls }) {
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

function PartitionSummary({ partition, was, groups, terms, selector }: SummaryProps) {
  const fact = (term: string, name: string, value: (partition: Partition) => string | number) =>
    terms.has(term) &&
    partition.replicas.length > 1 && (
      <span class={was && value(was) !== value(partition) ? "changed" : ""}>
        {name} <b>{value(partition)}</b>
      </span>
    );
  const committed = groups.flatMap(({ id, offsets }) =>
    offsets
      .filter((one) => `${one.topic}-${one.partition}` === partition.name)
      .map(({ offset }) => (groups.length > 1 ? `${offset} (${id})` : `${offset}`)),
  );
  return (
    <p class="stage-partition">
      <span>Partition {selector ?? <b>{partition.name}</b>}</span>
      {fact("leader", "Leader", ({ leader }) => (leader === null ? "none" : `broker ${leader}`))}
      {fact("ISR", "ISR", ({ isr }) => list(isr))}
      {fact("leader epoch", "Leader epoch", ({ leader_epoch }) => leader_epoch)}
      {partition.elr.length > 0 && fact("ELR", "ELR", ({ elr }) => list(elr))}
      {terms.has("committed offset") && groups.length > 0 && (
        <span>
          Committed offset <b>{committed.join(", ") || "none"}</b>
        </span>
      )}
    </p>
  );
}

/** Returns the symbols that the stage can show once these terms are known. */
function legend(terms: Terms): LegendEntry[] {
  const entries: [string, ...LegendEntry][] = [
    ["offset", sample("record epoch-0", "a"), "a record, under its offset"],
    ["offset", sample("record epoch-0 new", "a"), "new in this step"],
    ["follower", sample("record pale", "a"), "on the disk of a broker that is down"],
    ["log end offset", sample("mark leo"), "log end offset"],
    ["high watermark", sample("mark hw"), "high watermark"],
    ["high watermark", sample("record epoch-0 open", "a"), "not committed, as far as this replica knows"],
    ["truncates", sample("record epoch-0 cut", "a"), "truncated"],
    ["leader epoch", sample("record epoch-1", "e1"), "leader epoch"],
    ["last stable offset", sample("mark lso"), "last stable offset"],
    ["marker", sample("record epoch-0", "end"), "marker"],
  ];
  return entries.filter(([term]) => terms.has(term)).map(([, symbol, meaning]) => [symbol, meaning]);
}

function useWidth(element: { current: HTMLElement | null }): number {
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const measure = () => setWidth(element.current?.clientWidth ?? 0);
    measure();
    addEventListener("resize", measure);
    return () => removeEventListener("resize", measure);
  }, [element]);
  return width;
}
