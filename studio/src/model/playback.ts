/** Turns the engine's playbacks into the pictures that the stage shows one at a time. */

import type { Playback, PlayedMessage, Snapshot, WaitingFetch } from "../engine/playback";
import type { SubjectState } from "../engine/subject";
import { completed, withLastKnownLogs } from "./last_known";
import type { Log, Partition, Run, State, TraceEvent } from "./report";

/** The cluster after a message or a local event. The first shot has neither. */
export interface Shot {
  /** The step in progress. */
  at: number;
  at_ms: number;
  message: PlayedMessage | null;
  events: TraceEvent[];
  state: State;
  waiting: WaitingFetch[];
  subject: SubjectState | null;
}

export interface PlayedStep {
  at: number;
  playback: Playback;
}

/** The terms that the course has introduced. */
export type Terms = Pick<ReadonlySet<string>, "has">;

/** Returns the shots of consecutive steps. It leaves out those that have only terms which are not introduced. */
export function shots(run: Run, steps: PlayedStep[], terms: Terms): Shot[] {
  const found: Shot[] = [];
  for (const { at, playback } of steps) {
    let state = merged(withLastKnownLogs(run, at - 1), playback.before);
    if (found.length === 0) {
      const at_ms = run.steps[at - 1]?.at_ms ?? 0;
      const { waiting, subject } = playback.before;
      found.push({ at, at_ms, message: null, events: [], state, waiting, subject });
    }
    for (const moment of playback.moments) {
      state = merged(state, moment);
      const { at_ms, message, waiting, subject } = moment;
      const events = moment.events.filter(({ kind }) => kind !== "HighWatermarkMoved" || terms.has("high watermark"));
      const hasContent = message !== null && (!isEmptyResponse(message) || message.client !== null);
      if (hasContent || events.length > 0) found.push({ at, at_ms, message, events, state, waiting, subject });
    }
    if (playback.truncated) break;
  }
  return found;
}

function isEmptyResponse({ parts, delivery }: PlayedMessage): boolean {
  if (parts.length === 0 || delivery !== "arrives") return false;
  return parts.every((part) => part.kind === "fetch-result" && !part.records.count && !part.diverging && !part.error);
}

/** Returns a snapshot's state with all records, and with the last known logs of the brokers that are down. */
function merged(previous: State | undefined, { state, complete }: Snapshot): State {
  const isUnknown = state.partitions.length === 0 && !state.controllers.some(({ active }) => active);
  if (isUnknown) return { ...state, partitions: previous?.partitions ?? [] };
  const partitions: Partition[] = [];
  for (const partition of state.partitions) {
    const was = previous?.partitions.find(({ name }) => name === partition.name);
    const replicas = partition.replicas.map((replica) => {
      const earlier = was?.replicas.find(({ broker }) => broker === replica.broker)?.log;
      return replica.log && earlier && !complete ? { ...replica, log: continued(earlier, replica.log) } : replica;
    });
    partitions.push(completed({ ...partition, replicas }, was));
  }
  return { ...state, partitions };
}

function continued(earlier: Log, log: Log): Log {
  const firstNew = log.records[0]?.offset ?? log.end;
  const kept = earlier.records.filter(({ offset }) => offset >= log.start && offset < firstNew);
  return { ...log, records: [...kept, ...log.records] };
}

/** How far the clients of the step in progress have come at a shot. */
export interface ClientProgress {
  /** Whether a client has received a response in this step. */
  hasResponse: boolean;
  /** Whether a client still receives a response in this step. */
  awaitsResponse: boolean;
  /** The values of the records that are first sent later in this step. */
  unsent: Set<string>;
  /** The offset of the latest acknowledgement in this step, for each partition. */
  acknowledged: Map<string, number>;
}

export function clientProgress(all: Shot[], position: number): ClientProgress {
  const progress: ClientProgress = {
    hasResponse: false,
    awaitsResponse: false,
    unsent: new Set(),
    acknowledged: new Map(),
  };
  const sent = new Set<string>();
  for (const [index, { at, message }] of all.entries()) {
    if (at !== all[position]?.at || !message) continue;
    const isPast = index <= position;
    const reachesClient = message.to === null && message.delivery === "arrives";
    if (reachesClient && isPast) progress.hasResponse = true;
    if (reachesClient && !isPast) progress.awaitsResponse = true;
    for (const part of message.parts) {
      if (part.kind === "produce-result" && reachesClient && isPast && !part.error) {
        progress.acknowledged.set(part.partition, part.offset);
      }
      if (part.kind !== "produce") continue;
      for (const { value } of part.records.first) {
        if (isPast) sent.add(value);
        else if (!sent.has(value)) progress.unsent.add(value);
      }
    }
  }
  return progress;
}
