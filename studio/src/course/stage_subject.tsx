/** The panels of the subjects that are not drawn in the logs: heartbeats, keys and retries. */

import type { Heartbeats, WrittenRecord } from "../engine/subject";
import type { Shot } from "../model/playback";
import { recordLabel } from "../model/record_label";
import type { State } from "../model/report";
import { Badge } from "../ui";

const seconds = (ms: number): string => `${Number((ms / 1000).toFixed(1))} s`;

interface Session {
  text: string;
  /** The part of the timeout that has passed. */
  used: number;
  tone: "neutral" | "good" | "warn" | "bad";
}

function session(silentMs: number | undefined, timeoutMs: number, isLeaving: boolean): Session {
  if (silentMs === undefined) {
    return isLeaving
      ? { text: "left as planned", used: 0, tone: "neutral" }
      : { text: "session expired", used: 1, tone: "bad" };
  }
  const used = Math.min(1, silentMs / timeoutMs);
  if (isLeaving) return { text: "asks to shut down", used, tone: "warn" };
  return { text: `${seconds(silentMs)} ago, limit ${seconds(timeoutMs)}`, used, tone: used > 1 / 3 ? "warn" : "good" };
}

/** Shows how much of each broker's session has passed without a heartbeat. */
export function Sessions({ subject, state }: { subject: Heartbeats; state: State }) {
  const { timeout_ms, sessions, leaving } = subject;
  if (timeout_ms === null) return null;
  return (
    <ul class="stage-sessions" aria-label="Sessions">
      {state.brokers.map(({ id }) => {
        const silent = sessions.find(({ broker }) => broker === id)?.silent_ms;
        const { text, used, tone } = session(silent, timeout_ms, leaving.includes(id));
        return (
          <li key={id} class={`tone-${tone}`}>
            <b>Heartbeat of broker {id}</b>
            <i style={{ "--used": used }} />
            <span>{text}</span>
          </li>
        );
      })}
    </ul>
  );
}

/** Shows how each key in the logs has selected its partition. */
export function KeyTable({ records, state }: { records: WrittenRecord[]; state: State }) {
  const byKey = new Map(records.flatMap(({ key, partition }) => (key ? [[key.text, { ...key, partition }]] : [])));
  const count = state.partitions.length;
  if (byKey.size === 0) return null;
  return (
    <table class="stage-table" aria-label="Keys">
      <thead>
        <tr>
          <th>Key</th>
          <th>Hash of the key</th>
          <th>Remainder for {count} partitions</th>
          <th>Partition</th>
        </tr>
      </thead>
      <tbody>
        {[...byKey.values()]
          .toSorted((one, other) => one.text.localeCompare(other.text))
          .map(({ text, hash, partition }) => (
            <tr key={text}>
              <th>{text}</th>
              <td>{hash}</td>
              <td>{hash % count}</td>
              <th>{partition}</th>
            </tr>
          ))}
      </tbody>
    </table>
  );
}

/** A Produce request that has reached the leader. */
interface Attempt {
  records: string;
  sequence: number | null;
  isAppended: boolean;
  /** Whether the leader's log already had the sequence number. */
  isKnown: boolean;
  response: { text: string; isSuccess: boolean } | null;
}

function attempts(shots: Shot[]): Attempt[] {
  const found: Attempt[] = [];
  for (const { message, events, subject } of shots) {
    const part = message?.parts[0];
    if (part?.kind === "produce" && message?.delivery === "arrives") {
      const isAppended = events.some(({ kind }) => kind === "Appended");
      const written = subject?.name === "sequences" ? subject.records : [];
      const isInLog = part.sequence !== null && written.some(({ sequence }) => sequence === part.sequence);
      const records = part.records.first.map(recordLabel).join(" ");
      found.push({ records, sequence: part.sequence, isAppended, isKnown: isInLog && !isAppended, response: null });
    }
    const waiting = found.find(({ response }) => !response);
    if (part?.kind === "produce-result" && waiting) {
      const hasArrived = message?.delivery === "arrives";
      const text = hasArrived ? (part.error ?? `acknowledged at offset ${part.offset}`) : "response lost";
      waiting.response = { text, isSuccess: hasArrived && !part.error };
    }
  }
  return found;
}

/** Lists the Produce requests among these shots, and what the leader has done with each. */
export function Attempts({ shots }: { shots: Shot[] }) {
  const all = attempts(shots);
  if (all.length === 0) return null;
  return (
    <ol class="stage-attempts" aria-label="Produce requests">
      {all.map(({ records, sequence, isAppended, isKnown, response }, index) => (
        <li key={index}>
          <span>
            Request {index + 1}: <b>{records}</b>, {sequence === null ? "no sequence number" : `sequence ${sequence}`}
          </span>
          <Badge tone={isKnown ? "accent" : "neutral"}>
            {isKnown ? "seen before: not appended" : isAppended ? "appended" : "not appended"}
          </Badge>
          {response && <Badge tone={response.isSuccess ? "good" : "bad"}>{response.text}</Badge>}
        </li>
      ))}
    </ol>
  );
}
