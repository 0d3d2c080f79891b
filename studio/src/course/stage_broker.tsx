/** A broker on the stage, with its status and its logs. */

import type { SubjectState } from "../engine/subject";
import type { Shot, Terms } from "../model/playback";
import type { Broker, Partition, State } from "../model/report";
import { Badge, Icon } from "../ui";
import { type Fetch, holdsFetches, type Lag } from "./followers";
import { restartNote } from "./restart";
import { standing } from "./roles";
import type { Controls } from "./stage";
import { NodeButtons } from "./stage_buttons";
import { FetchStatus } from "./stage_fetch";
import { type LogLayout, StageLog, scale } from "./stage_log";
import { messageAt, receives } from "./stage_message";
import { logNotes } from "./subject_notes";
import { troubles } from "./troubles";

interface Props {
  broker: Broker;
  state: State;
  before: State;
  subject: SubjectState | null;
  /** The message or event that is being played. */
  shot: Shot | undefined;
  fetch: Fetch | undefined;
  lag: Lag | null;
  terms: Terms;
  layout: LogLayout;
  controls: Controls | undefined;
}

export function StageBroker({ broker, state, before, subject, shot, fetch, lag, terms, layout, controls }: Props) {
  const { id, up, fenced, paused, waiting } = broker;
  const isHeld = holdsFetches(state.faults, id);
  const hosted = state.partitions.filter(({ replicas }) => replicas.some((replica) => replica.broker === id));
  const replicaOf = (state: State, name: string) =>
    state.partitions.find((one) => one.name === name)?.replicas.find((replica) => replica.broker === id);
  const standings = hosted.map((partition) => standing(partition, broker));
  const [partition] = hosted;
  const isLeaving = subject?.name === "heartbeats" && subject.leaving.includes(id);
  const isUnknown = fenced === null && state.partitions.length === 0;
  const classes = [
    "stage-broker",
    standings.includes("leader") && "leader",
    standings.includes("former leader") && "leader former",
    !up && "down stale",
    up && waiting && "starting stale",
    receives(shot, id) && "receiver",
  ];
  return (
    <li class={classes.filter(Boolean).join(" ")} aria-label={`Broker ${id}`}>
      <div class="stage-broker-name">
        <b>
          <Icon name="server" /> Broker {id}
        </b>
        <p class="row">
          {!up && <Badge tone="bad">Down</Badge>}
          {up && paused && <Badge tone="warn">Paused</Badge>}
          {up && waiting && <Badge tone="warn">Starting</Badge>}
          {up && isLeaving && <Badge tone="warn">Shutting down</Badge>}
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
          <NodeButtons
            kind="broker"
            node={broker}
            isBlocked={isHeld || (fetch || standings[0] === "follower" ? false : null)}
            act={controls.act}
          />
        )}
      </div>
      <div class="stage-logs">
        {!partition && isUnknown && <p class="quiet">This broker's logs are unknown while no controller is running.</p>}
        {!partition && !isUnknown && (
          <p class="quiet">
            This broker {controls?.partition ? `has no replica of ${controls.partition}` : "stores nothing yet"}.
          </p>
        )}
        {hosted.map((partition, index) => {
          const { log, role } = replicaOf(state, partition.name) ?? {};
          const leads = up && (standings[index] === "leader" || standings[index] === "former leader");
          const notes = log ? logNotes(subject, partition.name, log, terms) : null;
          return (
            <div key={partition.name} class="stage-replica" data-partition={partition.name}>
              {log && (
                <StageLog
                  name={hosted.length > 1 ? partition.name : null}
                  log={log}
                  was={up ? (replicaOf(before, partition.name)?.log ?? undefined) : undefined}
                  leads={leads}
                  leadership={leads ? (role?.leadership ?? null) : null}
                  scale={scale(partition, before, layout, notes)}
                  notes={notes}
                  layout={layout}
                  terms={terms}
                />
              )}
              {!log && controls && <p class="quiet">{up ? "This replica has no log." : "This log is unknown."}</p>}
            </div>
          );
        })}
      </div>
      <FetchStatus
        fetch={fetch}
        isWaiting={shot !== undefined}
        message={messageAt(shot, id, terms)}
        lag={lag}
        restartNote={restartNote(broker, state, before, terms.has("high watermark"))}
        terms={terms}
      />
    </li>
  );
}

function Role({ partition, broker, terms }: { partition: Partition; broker: Broker; terms: Terms }) {
  const isInSync = partition.isr.includes(broker.id);
  const epoch = partition.replicas.find((replica) => replica.broker === broker.id)?.role?.leader_epoch;
  const badges = {
    leader: <Badge tone="accent">Leader</Badge>,
    "former leader": (
      <Badge tone="warn">{terms.has("leader epoch") ? `Leader of epoch ${epoch}` : "Still acts as leader"}</Badge>
    ),
    "listed leader": <Badge>Listed as leader</Badge>,
    follower: <Badge>Follower</Badge>,
  };
  const role = standing(partition, broker);
  const roleBadge = terms.has("leader") && role && badges[role];
  // The long badge is last, so that the short ones share a line.
  const isLong = role === "former leader";
  return (
    <>
      {!isLong && roleBadge}
      {terms.has("ISR") && <Badge tone={isInSync ? "good" : "warn"}>{isInSync ? "In ISR" : "Not in ISR"}</Badge>}
      {terms.has("ELR") && partition.elr.includes(broker.id) && <Badge tone="info">In ELR</Badge>}
      {isLong && roleBadge}
    </>
  );
}
