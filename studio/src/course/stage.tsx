/**
 * The picture of a cluster: the clients, and each broker with its logs. In the course, it shows only
 * what has been introduced so far.
 */

import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Lookup, LookupQuery } from "../engine/playback";
import type { ExplainQuery, Explanation, Group } from "../engine/step_details";
import { clients } from "../model/clients";
import { withLastKnownLogs } from "../model/last_known";
import { losses } from "../model/losses";
import { clientProgress, shots, type Terms } from "../model/playback";
import { controllerStatus, type Partition, type Run, time } from "../model/report";
import { Badge, Icon } from "../ui";
import { Legend } from "../view/legend";
import { useLoaded } from "../view/loaded";
import { useFrameIndex, useTravel } from "../view/motion";
import { fetches, laggingFollowers, lagOf } from "./followers";
import { type Frame, frames } from "./frames";
import { StageBroker } from "./stage_broker";
import { NodeButtons } from "./stage_buttons";
import { StageClients } from "./stage_clients";
import { BrokerArrow } from "./stage_fetch";
import { PartitionSelector, PartitionSummary } from "./stage_heading";
import { useLegend } from "./stage_legend";
import { isNarrow } from "./stage_log";
import { lookupQuery, StageLookup } from "./stage_lookup";
import { arrows, MessageBar, messageAt, receives, shownFetches } from "./stage_message";
import { type LoadPlayback, usePlayback } from "./use_playback";

/** Loads what a timeline entry does not include, for the last step that the stage shows. */
export interface Inspector {
  groups: () => Promise<Group[]>;
  why: (queries: ExplainQuery[]) => Promise<Explanation[]>;
  /** Null if the run's messages are not available. */
  playback: LoadPlayback | null;
  lookup?: (query: LookupQuery) => Promise<Lookup | null>;
}

/** What the user of free play can do on the stage. */
export interface Controls {
  /** The only partition that is shown. */
  partition: string | null;
  onPartition: (name: string) => void;
  /** Runs scenario steps. Null for a run that cannot be continued. */
  act: ((steps: string) => void) | null;
  /** Stops the clock, because the user looks at what has happened. */
  onReplay: () => void;
  onSegments: (areShown: boolean) => void;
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
  /** The number of messages after which a scene stops the steps. */
  messages?: number;
  /** The message that is selected when the stage first shows these steps. */
  initialMessage?: number | null;
  /** Called when the user selects a message, or closes the messages. */
  onMessage?: (position: number | null) => void;
  /** Called when the animation of the steps up to `to` has ended, or at once if there is none. */
  onSettled?: (to: number) => void;
  showsSegments?: boolean;
  showsIndex?: boolean;
  /** Whether lost records are not marked yet, because the mark would answer a question. */
  hidesLosses?: boolean;
  controls?: Controls;
}

/** The message that the user has selected among those of a step. */
interface Selection {
  run: Run;
  to: number;
  partition: string | null | undefined;
  position: number;
}

export function Stage(props: Props) {
  const { run, inspector, from, to, isAnimated, terms, showsSegments = false, controls } = props;
  const root = useRef<HTMLElement>(null);
  const brokers = useRef<HTMLUListElement>(null);
  const footer = useRef<HTMLDivElement>(null);
  const opener = useRef<HTMLButtonElement>(null);
  const [replay, setReplay] = useState<{ run: Run; to: number } | null>(null);
  const [selection, setSelection] = useState<Selection | null>(null);
  const isReplay = replay?.run === run && replay.to === to;
  const all = useMemo(() => {
    const played = frames(run, isAnimated || isReplay ? from : to, to);
    return isReplay ? [...frames(run, from, from), ...played] : played;
  }, [run, from, to, isAnimated, isReplay, replay]);
  useEffect(() => {
    setReplay(null);
    const position = props.initialMessage ?? null;
    setSelection(position === null ? null : { run, to, partition: controls?.partition, position });
  }, [run, to]);
  const index = useFrameIndex(all);
  const start = useMemo(() => withLastKnownLogs(run, from), [run, from]);
  const isShown = ({ name }: Partition) => !controls || name === controls.partition;
  const final = all.at(-1)?.state.partitions.filter(isShown) ?? [];

  const isSelected = selection?.run === run && selection.to === to && selection.partition === controls?.partition;
  const wanted = props.messages ?? (isSelected ? selection.position : null);
  const partitions = final.map(({ name }) => name);
  const playback = usePlayback({ run, from, to, partitions }, wanted === null ? null : inspector.playback);
  const allShots = useMemo(() => shots(run, playback?.steps ?? [], terms), [playback]);
  const position = Math.max(0, Math.min(wanted ?? 0, allShots.length - 1));
  const shot = allShots[position];
  const progress = shot && clientProgress(allShots, position);
  const select = (position: number | null) => {
    setSelection(position === null ? null : { run, to, partition: controls?.partition, position });
    props.onMessage?.(position);
  };
  let frame: Frame | undefined = all[index];
  if (shot) {
    const isFinished = position > 0 && !progress?.awaitsResponse;
    frame = { state: shot.state, at: shot.at, finished: isFinished ? shot.at : shot.at - 1 };
  } else if (wanted !== null && !playback && start) {
    // The result of the steps must not appear before their messages.
    frame = { state: start, at: from, finished: from };
  }
  const before = shot ? (allShots[position - 1] ?? shot).state : start;

  // Any client of a recording may be in a group.
  const mayHaveGroups =
    run.clients !== undefined || clients(run, to).some(({ settings }) => settings.includes("group="));
  // The groups and the lag are only known at the end of a step.
  const isAtEnd = wanted === null;
  const hasGroups = mayHaveGroups && terms.has("consumer group") && isAtEnd;
  const { value: groups = [], isLoading } = useLoaded(run.steps[to], hasGroups ? inspector.groups : null);
  // Followers are drawn for one partition.
  const [replicated] = final;
  const isLagging = replicated && terms.has("lags") && laggingFollowers(replicated).length > 0 && isAtEnd;
  const lagKey = useMemo(() => ({}), [run.steps[to], replicated?.name]);
  const lags = useLoaded(
    lagKey,
    isLagging ? () => inspector.why([{ partition: replicated.name, about: "high-watermark" }]) : null,
  );
  const query = props.showsIndex && replicated && isAtEnd ? lookupQuery(run, from, to, replicated) : null;
  const lookup = useLoaded(lagKey, query && (async () => ({ query, found: await inspector.lookup?.(query) })));
  // On a small screen, the stage has no box of its own.
  const width = useWidth(footer);
  const legend = useLegend(brokers, terms);
  useTravel(root, shot ? position > 0 : isAtEnd && (isAnimated || isReplay) && from < to);
  const isPlaying = isAtEnd ? index < all.length - 1 : !playback;
  useEffect(() => {
    if (!isPlaying) props.onSettled?.(to);
  }, [isPlaying, run, to, props.messages]);
  if (!frame || !before) return null;

  const state = { ...frame.state, partitions: frame.state.partitions.filter(isShown) };
  const partition = state.partitions.find(({ name }) => name === replicated?.name);
  const requests = shownFetches(partition && terms.has("fetch") ? fetches(partition, state) : [], shot);
  const lagging = partition ? laggingFollowers(partition) : [];
  const isBusy = isLoading || lags.isLoading || lookup.isLoading || isPlaying;
  const showsFigures = terms.has("log end offset");
  const layout = { width, showsSegments, showsFigures, isComplete: run.clients === undefined };
  const isSceneMessage = props.messages !== undefined;
  const closeMessages = () => {
    select(null);
    opener.current?.focus();
  };
  const buttons = !controls?.leaders && !isSceneMessage && (
    <p class="row stage-tools">
      {controls && (
        <button
          type="button"
          class="small"
          aria-pressed={showsSegments}
          onClick={() => controls.onSegments(!showsSegments)}
        >
          Segments
        </button>
      )}
      {inspector.playback && (
        <button
          type="button"
          class="small"
          title="Play this step one message at a time"
          aria-pressed={isSelected}
          disabled={from === to}
          ref={opener}
          onClick={() => {
            controls?.onReplay();
            select(isSelected ? null : 0);
          }}
        >
          Messages
        </button>
      )}
      <button
        type="button"
        class="small"
        disabled={from === to}
        onClick={() => {
          controls?.onReplay();
          select(null);
          setReplay({ run, to });
        }}
      >
        <Icon name="replay" />
        Replay
      </button>
    </p>
  );
  const narrow = isNarrow(width);
  const legendList = legend.length > 0 && <Legend entries={legend} label="Legend" />;
  return (
    <section class={`card stage ${narrow ? "narrow" : ""}`} aria-label="Cluster" aria-busy={isBusy} ref={root}>
      <StageClients
        run={run}
        from={from}
        frame={frame}
        shot={shot}
        progress={progress}
        groups={groups}
        terms={terms}
        losses={props.hidesLosses ? [] : losses(run, shot ? shot.at - 1 : frame.finished)}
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
              selector={
                controls && <PartitionSelector partitions={all.at(-1)?.state.partitions ?? []} controls={controls} />
              }
            />
          ))}
          <p class="stage-time">
            Time <b>{time(shot?.at_ms ?? run.steps[frame.at]?.at_ms ?? 0)}</b>
          </p>
        </div>
        {controls?.leaders || (
          <ul class="stage-brokers" aria-label="Brokers" ref={brokers}>
            {state.brokers.map((broker) => (
              <StageBroker
                key={broker.id}
                broker={broker}
                state={state}
                before={before}
                shot={shot}
                fetch={requests.find(({ follower }) => follower === broker.id)}
                lag={lagging.includes(broker.id) ? lagOf(broker.id, lags.value?.[0] ?? []) : null}
                terms={terms}
                layout={layout}
                // An action would follow the whole step, and not the selected message.
                controls={controls && shot ? { ...controls, act: null } : controls}
              />
            ))}
            {arrows(requests, shot, position).map((arrow) => (
              <BrokerArrow
                key={`${arrow.from} to ${arrow.to}`}
                arrow={arrow}
                rows={state.brokers.map(({ id }) => id)}
              />
            ))}
          </ul>
        )}
        {lookup.value?.found && (
          <StageLookup
            lookup={lookup.value.found}
            offset={lookup.value.query.isRead ? lookup.value.query.offset : null}
          />
        )}
        <div class="stage-bottom">
          {terms.has("controller") && (controls || state.brokers.length > 1) && (
            <ul class="row stage-controllers" aria-label="Controllers">
              {state.controllers.map((controller) => (
                <li
                  key={controller.id}
                  class={`${controller.up ? "" : "down"} ${receives(shot, controller.id) ? "receiver" : ""}`}
                >
                  <b>Controller{state.controllers.length > 1 && ` ${controller.id}`}</b>
                  <Badge tone={!controller.up ? "bad" : controller.active ? "good" : "neutral"}>
                    {controllerStatus(controller)}
                  </Badge>
                  {controls?.act && !shot && <NodeButtons kind="controller" node={controller} act={controls.act} />}
                  {messageAt(shot, controller.id, terms)}
                </li>
              ))}
            </ul>
          )}
          {!shot && controls?.settings}
          {narrow && legendList && !isSceneMessage && (
            <details class="stage-legend">
              <summary>Legend</summary>
              {legendList}
            </details>
          )}
          {narrow && buttons}
        </div>
        {playback?.error && <p role="alert">The messages are not available. {playback.error}</p>}
        {playback && !playback.error && (
          <MessageBar
            shots={allShots}
            position={position}
            isTruncated={playback.isTruncated}
            terms={terms}
            navigation={isSceneMessage ? null : { go: select, close: closeMessages }}
          />
        )}
      </div>
      <div class="stage-footer" ref={footer}>
        {!narrow && (legendList || <span />)}
        {!narrow && buttons}
      </div>
    </section>
  );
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
