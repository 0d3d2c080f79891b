/** Selects the frames of an animation. Each one is a state that the engine was in. */

import type { SubjectState } from "../engine/subject";
import { withLastKnownLogs } from "../model/last_known";
import { type ClientProgress, clientProgress, type Shot } from "../model/playback";
import type { Log, Partition, Run, State } from "../model/report";

/** The maximum number of frames of an animation, which bounds its duration. */
const MAX_FRAMES = 6;

export interface Frame {
  state: State;
  subject: SubjectState | null;
  at_ms: number;
  /** The step in progress. */
  at: number;
  /** The last step whose results the clients have received. */
  finished: number;
  /** The number of shots that have been played. */
  played: number;
  /** Absent at the end of a step. */
  progress?: ClientProgress;
}

/** The messages of consecutive steps, and the subject after each of them. */
export interface Observed {
  shots: Shot[];
  subjects: Map<number, SubjectState | null>;
}

export const NOT_OBSERVED: Observed = { shots: [], subjects: new Map() };

/** Returns the frame after a step. */
export function stepFrame(run: Run, at: number, { shots, subjects }: Observed): Frame | undefined {
  const [state, entry] = [withLastKnownLogs(run, at), run.steps[at]];
  const played = shots.findLastIndex((shot) => shot.at <= at) + 1;
  return state && entry && { state, subject: subjects.get(at) ?? null, at_ms: entry.at_ms, at, finished: at, played };
}

/** Returns the frame after one message or local event. */
export function shotFrame(run: Run, shots: Shot[], position: number): Frame | undefined {
  const shot = shots[position];
  if (!shot) return undefined;
  const { state, subject, at, at_ms } = shot;
  const progress = clientProgress(shots, position);
  // A result without a response, such as a timeout, comes at the end of its step.
  const isResultDue = progress.hasResponse || at_ms >= (run.steps[at]?.at_ms ?? 0);
  const isFinished = position > 0 && isResultDue && !progress.awaitsResponse;
  return { state, subject, at_ms, at, finished: isFinished ? at : at - 1, played: position + 1, progress };
}

/** What distinguishes a frame from the one before it. */
type Change = "cluster" | "subject" | "append" | "copy" | "response";

interface Candidate {
  frame: Frame;
  change: Change;
}

/**
 * Returns the frames for the steps after `from`, ending with the state after step `to`. A step that has
 * not been observed has only its last frame.
 */
export function frames(run: Run, from: number, to: number, observed: Observed, partitions: string[]): Frame[] {
  const [start, end] = [
    shotFrame(run, observed.shots, 0) ?? stepFrame(run, from, observed),
    stepFrame(run, to, observed),
  ];
  if (!start || !end) return [];
  const found: Candidate[] = [];
  let previous = start;
  for (const frame of allFrames(run, from, to, observed)) {
    const change = changeBetween(run, previous, frame, partitions);
    previous = frame;
    const latest = found.at(-1);
    if (!change) continue;
    // Both followers copy a record in one frame, and the consequences of one decision appear together.
    const isSimultaneous = latest?.change === change && latest.frame.at_ms === frame.at_ms && change !== "subject";
    if (isSimultaneous && latest.frame.at === frame.at) latest.frame = frame;
    else found.push({ frame, change });
  }
  // The end of the last step looks like the last change.
  return [...fewer(found.slice(0, -1), MAX_FRAMES - 1), end];
}

function allFrames(run: Run, from: number, to: number, observed: Observed): Frame[] {
  const found: (Frame | undefined)[] = [];
  for (let at = from + 1; at <= to; at += 1) {
    for (const [position, shot] of observed.shots.entries()) {
      if (position > 0 && shot.at === at) found.push(shotFrame(run, observed.shots, position));
    }
    found.push(stepFrame(run, at, observed));
  }
  return found.filter((frame) => frame !== undefined);
}

function changeBetween(run: Run, before: Frame, after: Frame, names: string[]): Change | null {
  const differs = (read: (frame: Frame) => unknown) => JSON.stringify(read(before)) !== JSON.stringify(read(after));
  const shown = ({ state }: Frame) => state.partitions.filter(({ name }) => names.includes(name));
  const inPartitions = (read: (partition: Partition) => unknown) => differs((frame) => shown(frame).map(read));
  const leaderLog = ({ leader, replicas }: Partition): Log | null | undefined =>
    replicas.find(({ broker }) => broker === leader)?.log;

  if (differs(({ state }) => [state.brokers, state.controllers, state.faults])) return "cluster";
  if (inPartitions(({ leader, isr, elr, replicas }) => [leader, isr, elr, replicas.map(({ log }) => log?.start)])) {
    return "cluster";
  }
  if (inPartitions((partition) => leaderLog(partition)?.end)) return "append";
  if (inPartitions(({ replicas }) => replicas.map(({ log }) => log?.end))) return "copy";
  if (differs(({ subject }) => subject)) return "subject";
  const hasResults = after.finished > before.finished && Boolean(run.steps[after.finished]?.client_results.length);
  const isAcknowledged = after.progress && differs(({ progress }) => [...(progress?.acknowledged ?? [])]);
  const hasResponse = hasResults || (isAcknowledged && before.at === after.at);
  return hasResponse || inPartitions((partition) => leaderLog(partition)?.high_watermark) ? "response" : null;
}

/** Skips the earliest frames of replication first, so that the way of the last record stays complete. */
function fewer(all: Candidate[], limit: number): Frame[] {
  let excess = all.length - limit;
  const kept: Frame[] = [];
  for (const { frame, change } of all) {
    const isRoutine = change !== "cluster" && change !== "subject";
    if (isRoutine && excess > 0) excess -= 1;
    else kept.push(frame);
  }
  const stride = Math.max(1, kept.length / limit);
  return kept.filter((_, index) => Math.floor((index + 1) / stride) > Math.floor(index / stride));
}
