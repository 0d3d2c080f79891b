/** A broker on the stage, with its status and its logs. */

import { recordLabel } from "../model/record_label";
import type { Broker, Log, Partition, State } from "../model/report";
import { Badge, Icon } from "../ui";
import { Lane, type Scale } from "../view/lane";
import { type Fetch, holdsFetches, type Lag } from "./followers";
import { restartNote } from "./restart";
import type { Controls, Terms } from "./stage";
import { NodeButtons } from "./stage_buttons";
import { FetchStatus } from "./stage_fetch";
import { troubles } from "./troubles";

/** The number of offsets in a short log. A longer one has as many as fit. */
const SLOTS = 8;

/** The length of a label above which records have a smaller font. */
const SHORT_LABEL = 3;

/** The space that a broker needs next to its log, in rem: side by side, and stacked on a narrow stage. */
const [WIDE_MARGIN, NARROW_MARGIN] = [28.5, 4];

/** The stage width in rem below which a log is under its broker's name. */
const NARROW = 46;

const rem = (): number => Number.parseFloat(getComputedStyle(document.documentElement).fontSize);

export const isNarrow = (stageWidth: number): boolean => stageWidth < NARROW * rem();

interface Props {
  broker: Broker;
  state: State;
  before: State;
  fetch: Fetch | undefined;
  lag: Lag | null;
  terms: Terms;
  /** The width of the stage in pixels. */
  width: number;
  controls: Controls | undefined;
}

export function StageBroker({ broker, state, before, fetch, lag, terms, width, controls }: Props) {
  const { id, up, fenced, paused, waiting } = broker;
  const isHeld = holdsFetches(state.faults, id);
  const hosted = state.partitions.filter(({ replicas }) => replicas.some((replica) => replica.broker === id));
  const logOf = (state: State, name: string) =>
    state.partitions.find((one) => one.name === name)?.replicas.find((replica) => replica.broker === id)?.log;
  const isLeader = hosted.some(({ leader }) => leader === id);
  const [partition] = hosted;
  const isUnknown = fenced === null && state.partitions.length === 0;
  return (
    <li class={`stage-broker ${isLeader ? "leader" : ""} ${up ? "" : "down stale"}`} aria-label={`Broker ${id}`}>
      <div class="stage-broker-name">
        <b>
          <Icon name="server" /> Broker {id}
        </b>
        <p class="row">
          {!up && <Badge tone="bad">Down</Badge>}
          {up && paused && <Badge tone="warn">Paused</Badge>}
          {up && waiting && <Badge tone="warn">Starting</Badge>}
          {fenced && terms.has("fences") && <Badge tone="warn">Fenced</Badge>}
          {partition && partition.replicas.length > 1 && <Role partition={partition} broker={broker} terms={terms} />}
          {up && !fetch && isHeld && <Badge tone="bad">Fetches blocked</Badge>}
          {up &&
            troubles(id, state).map((text) => (
              <Badge key={text} tone="bad">
                {text}
              </Badge>
            ))}
        </p>
        {controls?.act && (
          <NodeButtons kind="broker" node={broker} isBlocked={isHeld || (fetch ? false : null)} act={controls.act} />
        )}
      </div>
      <div class="stage-logs">
        {!partition && isUnknown && <p class="quiet">This broker's logs are unknown while no controller is running.</p>}
        {!partition && !isUnknown && (
          <p class="quiet">
            This broker {controls?.partition ? `has no replica of ${controls.partition}` : "stores nothing yet"}.
          </p>
        )}
        {hosted.map((partition) => {
          const log = logOf(state, partition.name);
          const was = up ? (logOf(before, partition.name) ?? undefined) : undefined;
          const name = hosted.length > 1 ? partition.name : null;
          return (
            <div key={partition.name} class="stage-replica" data-partition={partition.name}>
              {log && <Replica name={name} log={log} was={was} scale={scale(partition, before, width)} terms={terms} />}
              {!log && controls && <p class="quiet">{up ? "This replica has no log." : "This log is unknown."}</p>}
            </div>
          );
        })}
      </div>
      <FetchStatus
        fetch={fetch}
        lag={lag}
        restartNote={restartNote(broker, state, before, terms.has("high watermark"))}
        terms={terms}
      />
    </li>
  );
}

function Role({ partition, broker, terms }: { partition: Partition; broker: Broker; terms: Terms }) {
  const isInSync = partition.isr.includes(broker.id);
  const isFollower = partition.leader !== null && broker.up && !broker.fenced;
  return (
    <>
      {terms.has("leader") &&
        (partition.leader === broker.id ? <Badge tone="accent">Leader</Badge> : isFollower && <Badge>Follower</Badge>)}
      {terms.has("ISR") && <Badge tone={isInSync ? "good" : "warn"}>{isInSync ? "In ISR" : "Not in ISR"}</Badge>}
      {terms.has("ELR") && partition.elr.includes(broker.id) && <Badge tone="info">In ELR</Badge>}
    </>
  );
}

type StageScale = Scale & { hasLongLabels: boolean };

/** Returns the latest offsets that fit, including those that the step has truncated. */
function scale({ name, replicas }: Partition, before: State, stageWidth: number): StageScale {
  const narrow = isNarrow(stageWidth);
  const space = stageWidth - rem() * (narrow ? NARROW_MARGIN : WIDE_MARGIN);
  const earlier = before.partitions.find((one) => one.name === name)?.replicas ?? [];
  const logs = [...replicas, ...earlier].flatMap(({ log }) => log ?? []);
  const end = Math.max(0, ...logs.map(({ end }) => end));
  const labels = logs.flatMap(({ records }) => records.slice(-2 * SLOTS).map((record) => recordLabel(record).length));
  const longest = Math.max(1, ...labels);
  const hasLongLabels = longest > SHORT_LABEL;
  // A character is 0.6 times as wide as the font size in the style sheet.
  const character = 0.6 * rem() * (hasLongLabels ? 0.75 : narrow ? 0.8125 : 1.125);
  const offsetWidth = 0.5 * rem() * (String(end).length + 2);
  const least = Math.ceil(Math.max(longest * character + (narrow ? 9 : 15), offsetWidth));
  const slots = Math.max(2, Math.min(Math.max(SLOTS, end), 2 * SLOTS, Math.floor(space / least)));
  const width = Math.max(least, Math.min(5 * rem(), Math.floor(space / slots)));
  return { from: Math.max(0, end - slots), slots, width, hasLongLabels };
}

interface ReplicaProps {
  /** The partition's name, if the broker has several. */
  name: string | null;
  log: Log;
  was: Log | undefined;
  scale: StageScale;
  terms: Terms;
}

function Replica({ name, log, was, scale, terms }: ReplicaProps) {
  const hidden = {
    end: !terms.has("log end offset"),
    highWatermark: !terms.has("high watermark"),
    lastStableOffset: !terms.has("last stable offset"),
    epochs: !terms.has("leader epoch"),
  };
  const figure = (name: string, value: (log: Log) => number) => (
    <div>
      <dt>{name}</dt>
      <dd class={was && value(was) !== value(log) ? "changed" : ""}>{value(log)}</dd>
    </div>
  );
  return (
    <>
      <div class={scale.hasLongLabels ? "stage-long-labels" : ""} style={{ "--slot": `${scale.width}px` }}>
        {name && <p class="stage-replica-name">{name}</p>}
        <span class="offsets" aria-hidden="true">
          {Array.from({ length: scale.slots }, (_, slot) => (
            <i key={slot}>{terms.has("offset") && scale.from + slot}</i>
          ))}
        </span>
        <Lane log={log} was={was} scale={scale} hidden={hidden} />
      </div>
      {!hidden.end && (
        <dl class="stage-figures">
          {figure("Log end offset", ({ end }) => end)}
          {!hidden.highWatermark && figure("High watermark", ({ high_watermark }) => high_watermark)}
        </dl>
      )}
    </>
  );
}
