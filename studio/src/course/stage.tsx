/**
 * The picture of a cluster: the clients, and each broker with its logs. In the course, it shows only
 * what has been introduced so far.
 */

import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Lookup, LookupQuery } from "../engine/playback";
import type { ExplainQuery, Explanation, Group } from "../engine/step_details";
import type { Subject } from "../engine/subject";
import { clients } from "../model/clients";
import { withLastKnownLogs } from "../model/last_known";
import { losses } from "../model/losses";
import type { Terms } from "../model/playback";
import { controllerStatus, type Partition, type Run, time } from "../model/report";
import { Badge, Icon } from "../ui";
import { Legend } from "../view/legend";
import { useLoaded } from "../view/loaded";
import { reducedMotion, useFrameIndex, useTravel } from "../view/motion";
import { withoutCrashed } from "./activity";
import { fetches, laggingFollowers, lagOf } from "./followers";
import { type Frame, frames, NOT_OBSERVED, shotFrame, stepFrame } from "./frames";
import { StageBroker } from "./stage_broker";
import { NodeButtons } from "./stage_buttons";
import { StageClients } from "./stage_clients";
import { BrokerArrow } from "./stage_fetch";
import { PartitionSelector, PartitionSummary } from "./stage_heading";
import { useLegend } from "./stage_legend";
import { isNarrow } from "./stage_log";
import { lookupQuery, StageLookup } from "./stage_lookup";
import { arrows, MessageBar, messageAt, receives, shownFetches } from "./stage_message";
import { StageQuorum } from "./stage_quorum";
import { Attempts, KeyTable, Sessions } from "./stage_subject";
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
  /** What the scene teaches, if the stage otherwise leaves it out. */
  subject?: Subject | undefined;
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
  useEffect(() => {
    setReplay(null);
    const position = props.initialMessage ?? null;
    setSelection(position === null ? null : { run, to, partition: controls?.partition, position });
  }, [run, to]);
  const start = useMemo(() => withLastKnownLogs(run, from), [run, from]);
  const end = useMemo(() => withLastKnownLogs(run, to), [run, to]);
  const isShown = ({ name }: Partition) => !controls || name === controls.partition;
  const final = end?.partitions.filter(isShown) ?? [];

  const isSelected = selection?.run === run && selection.to === to && selection.partition === controls?.partition;
  const wanted = props.messages ?? (isSelected ? selection.position : null);
  const partitions = final.map(({ name }) => name);
  const animates = (isAnimated || isReplay) && from < to && !reducedMotion.matches;
  const load = wanted !== null || animates || props.subject ? inspector.playback : null;
  const steps = { run, from, to, partitions, subject: props.subject, terms };
  const playback = usePlayback(steps, load);
  // The list of requests also has those of the earlier steps.
  const loadEarlier = props.subject === "sequences" ? load : null;
  const earlier = usePlayback({ ...steps, from: -1, to: from }, loadEarlier);
  const isWaiting = (load !== null && !playback) || (loadEarlier !== null && !earlier);
  const observed = playback ?? NOT_OBSERVED;
  const all = useMemo(() => {
    if (isWaiting) return [];
    const played = frames(run, animates ? from : to, to, observed, partitions);
    const first = isReplay && animates && (shotFrame(run, observed.shots, 0) ?? stepFrame(run, from, observed));
    return first ? [first, ...played] : played;
  }, [run, from, to, animates, replay, observed, isWaiting]);
  const index = useFrameIndex(all);
  const position = Math.max(0, Math.min(wanted ?? 0, observed.shots.length - 1));
  const shot = wanted === null ? undefined : observed.shots[position];
  const select = (position: number | null) => {
    setSelection(position === null ? null : { run, to, partition: controls?.partition, position });
    props.onMessage?.(position);
  };
  // The result of the steps must not appear before their messages, and a subject must not flicker.
  const latest = useRef<{ run: Run; frame: Frame | undefined } | null>(null);
  const kept = props.subject && latest.current?.run === run ? latest.current.frame : undefined;
  let frame = shot ? shotFrame(run, observed.shots, position) : all[index];
  if (isWaiting) frame = kept ?? stepFrame(run, animates || wanted !== null ? from : to, observed);
  latest.current = { run, frame };
  const subject = frame ? withoutCrashed(frame.subject, run, frame.finished) : null;
  const before = shot ? (observed.shots[position - 1] ?? shot).state : start;

  // Any client of a recording may be in a group.
  const mayHaveGroups =
    run.clients !== undefined || clients(run, to).some(({ settings }) => settings.includes("group="));
  // The groups and the lag are only known at the end of a step.
  const isAtEnd = wanted === null;
  const hasGroups = mayHaveGroups && terms.has("consumer group") && isAtEnd && !props.subject;
  const { value: loadedGroups = [], isLoading } = useLoaded(run.steps[to], hasGroups ? inspector.groups : null);
  const groups = subject && "groups" in subject ? subject.groups : loadedGroups;
  // Followers are drawn for one partition.
  const [replicated] = final;
  const isLagging = replicated && terms.has("lags") && laggingFollowers(replicated).length > 0 && isAtEnd;
  const lagKey = useMemo(() => ({}), [run.steps[to], replicated?.name]);
  const lags = useLoaded(
    lagKey,
    isLagging
      ? () => inspector.why([{ partition: replicated.name, about: "high-watermark", observe_only: true }])
      : null,
  );
  const query = props.showsIndex && replicated && isAtEnd ? lookupQuery(run, from, to, replicated) : null;
  const lookup = useLoaded(lagKey, query && (async () => ({ query, found: await inspector.lookup?.(query) })));
  // On a small screen, the stage has no box of its own.
  const width = useWidth(footer);
  const legend = useLegend(brokers, terms);
  useTravel(root, shot ? position > 0 : isAtEnd && animates);
  const isPlaying = isWaiting || (isAtEnd && index < all.length - 1);
  useEffect(() => {
    if (!isPlaying) props.onSettled?.(to);
  }, [isPlaying, run, to, props.messages]);
  if (!frame || !before) return null;

  const state = { ...frame.state, partitions: frame.state.partitions.filter(isShown) };
  const partition = state.partitions.find(({ name }) => name === replicated?.name);
  const requests = shownFetches(partition && terms.has("fetch") ? fetches(partition, state) : [], shot);
  const lagging = partition ? laggingFollowers(partition) : [];
  const isBusy = isLoading || lags.isLoading || lookup.isLoading || isPlaying;
  const narrow = isNarrow(width);
  // The controllers take the place of the brokers, which move next to each other.
  const isCompact = props.subject === "quorum";
  const isAboutReplicas = !props.subject || props.subject === "heartbeats" || props.subject === "sequences";
  const layout = {
    width: isCompact ? width / Math.max(1, state.brokers.length) : width,
    isStacked: narrow || isCompact,
    showsSegments,
    showsFigures: terms.has("log end offset") && isAboutReplicas,
    isComplete: run.clients === undefined,
  };
  const hasRoomForControllers = !props.subject || props.subject === "heartbeats";
  const showsControllers = terms.has("controller") && (controls || state.brokers.length > 1) && hasRoomForControllers;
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
  const legendList = legend.length > 0 && <Legend entries={legend} label="Legend" />;
  return (
    <section class={`card stage ${narrow ? "narrow" : ""}`} aria-label="Cluster" aria-busy={isBusy} ref={root}>
      <StageClients
        run={run}
        from={from}
        frame={frame}
        shot={shot}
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
              groups={loadedGroups}
              terms={terms}
              selector={controls && <PartitionSelector partitions={end?.partitions ?? []} controls={controls} />}
            />
          ))}
          <p class="stage-time">
            Time <b>{time(frame.at_ms)}</b>
          </p>
        </div>
        {controls?.leaders || (
          <ul class={isCompact ? "stage-brokers compact" : "stage-brokers"} aria-label="Brokers" ref={brokers}>
            {state.brokers.map((broker) => (
              <StageBroker
                key={broker.id}
                broker={broker}
                state={state}
                before={before}
                subject={subject}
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
        {subject?.name === "keys" && <KeyTable records={subject.records} state={state} />}
        {subject?.name === "quorum" && (
          <StageQuorum
            controllers={state.controllers}
            voters={subject.voters}
            width={width}
            shot={shot}
            terms={terms}
          />
        )}
        {subject?.name === "sequences" && earlier && (
          <Attempts shots={[...earlier.shots, ...observed.shots.slice(0, frame.played)]} />
        )}
        <div class="stage-bottom">
          {showsControllers && (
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
                  {subject?.name === "heartbeats" && <Sessions subject={subject} state={state} />}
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
        {playback?.error && (wanted !== null || props.subject) && (
          <p role="alert">The messages are not available. {playback.error}</p>
        )}
        {playback && !playback.error && wanted !== null && (
          <MessageBar
            shots={playback.shots}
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
