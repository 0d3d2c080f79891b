/** The descriptions of a played message and of its effects. */

import type { Part, PlayedMessage, RecordList } from "../engine/playback";
import type { Shot, Terms } from "./playback";
import { recordLabel } from "./record_label";
import { list, type State, type TraceEvent } from "./report";

export function nodeName(id: number, { controllers }: State): string {
  if (!controllers.some((controller) => controller.id === id)) return `broker ${id}`;
  return controllers.length > 1 ? `controller ${id}` : "controller";
}

/** Returns the names of a message's sender and receiver. */
export function parties({ from, to, client }: PlayedMessage, state: State): { sender: string; receiver: string } {
  const name = (id: number | null) => (id === null ? client || "client" : nodeName(id, state));
  return { sender: name(from), receiver: name(to) };
}

/** Describes a message on one line, with its sender and receiver. */
export function messageLine(message: PlayedMessage, state: State, terms: Terms): string {
  const { sender, receiver } = parties(message, state);
  return `${sender} → ${receiver}: ${messageText(message, state, terms)}`;
}

/** Describes a shot on one line. `before` is the state of the previous shot. */
export function shotLine(shot: Shot, before: State, terms: Terms): string {
  return shot.message ? messageLine(shot.message, shot.state, terms) : effects(shot, before, terms).join(" ");
}

/** Describes a message by its decisive fields. */
export function messageText(message: PlayedMessage, state: State, terms: Terms): string {
  const { api, kind, error, parts, delivery } = message;
  const fate = delivery === "arrives" ? "" : ` (${delivery === "held" ? "blocked" : "lost"})`;
  if (parts.length === 0)
    return `${message.is_metadata ? "Metadata fetch" : api} ${kind}${error ? `: ${error}` : ""}${fate}`;
  const prefix = (part: Part) => (state.partitions.length > 1 ? `${part.partition}: ` : "");
  return parts.map((part) => prefix(part) + partText(part, terms)).join("; ") + fate;
}

function partText(part: Part, terms: Terms): string {
  switch (part.kind) {
    case "produce": {
      const acks = terms.has("acks") ? `, acks=${part.acks < 0 ? "all" : part.acks}` : "";
      const sequence = part.sequence !== null && terms.has("sequence number") ? `, sequence ${part.sequence}` : "";
      return `Produce ${recordsText(part.records)}${sequence}${acks}`;
    }
    case "produce-result":
      return part.error ?? `Acknowledged at offset ${part.offset}`;
    case "fetch": {
      const epoch = part.last_epoch !== null && terms.has("leader epoch") ? `, epoch ${part.last_epoch}` : "";
      return `Fetch from ${part.offset}${epoch}`;
    }
    case "fetch-result": {
      const { error, diverging, records, high_watermark, last_stable_offset } = part;
      if (error) return error;
      if (diverging) return `Epoch ${diverging.epoch} ends at ${diverging.end_offset}`;
      const content = records.count ? recordsText(records) : "No records";
      const isUnstable = last_stable_offset !== null && last_stable_offset < high_watermark;
      const stable = isUnstable && terms.has("last stable offset") ? `, last stable offset ${last_stable_offset}` : "";
      return terms.has("high watermark") ? `${content}, high watermark ${high_watermark}${stable}` : content;
    }
    case "isr-proposal":
      return `Propose ISR ${list(part.isr)}`;
    case "isr-result":
      return part.error ? `Proposal rejected with ${part.error}` : `ISR is now ${list(part.isr)}`;
    case "metadata": {
      const epoch = terms.has("leader epoch") ? `, epoch ${part.leader_epoch}` : "";
      const isr = part.isr && terms.has("ISR") ? `, ISR ${list(part.isr)}` : "";
      const inactive = part.inactive.length > 0 && terms.has("fences") ? `, offline ${list(part.inactive)}` : "";
      return `${terms.has("metadata") ? "Metadata" : "Update"}: leader ${part.leader ?? "none"}${epoch}${isr}${inactive}`;
    }
    case "marker":
      return `Write ${part.is_commit ? "a commit" : "an abort"} marker`;
    case "marker-result":
      return part.error ?? "Marker written";
  }
}

function recordsText({ count, first }: RecordList): string {
  const labels = first.map(recordLabel).join(" ");
  return count > first.length ? `${labels} and ${count - first.length} more` : labels;
}

const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1).replace(/\.$/, "")}.`;

/** Returns a sentence for each thing that a shot changes. `before` is the state of the previous shot. */
export function effects(shot: Shot, before: State, terms: Terms): string[] {
  const { message, state, events, waiting } = shot;
  const found: string[] = [];
  const isReplicaFetch = message?.parts[0]?.kind === "fetch" && message.from !== null && message.delivery === "arrives";
  if (isReplicaFetch && terms.has("fetch offset")) found.push(...learnedOffsets(message, before, state));
  for (const event of events) found.push(eventText(event, state));
  if (isReplicaFetch && waiting.some(({ follower, leader }) => follower === message.from && leader === message.to)) {
    found.push("the fetch waits for new records");
  }
  return found.map(sentence);
}

function learnedOffsets({ from, to, parts }: PlayedMessage, before: State, after: State): string[] {
  const found: string[] = [];
  for (const { partition } of parts) {
    const known = ({ partitions }: State) => {
      const leader = partitions.find(({ name }) => name === partition)?.replicas.find(({ broker }) => broker === to);
      return leader?.role?.leadership?.followers.find(({ broker }) => broker === from)?.offset;
    };
    if (known(after) !== known(before)) found.push(`the leader learns that broker ${from} is at ${known(after)}`);
  }
  return found;
}

/** Shortens the sentences of the events that most messages have. */
function eventText({ kind, node, replication, sentence }: TraceEvent, { partitions }: State): string {
  const where = partitions.length > 1 ? ` in ${replication?.partition}` : "";
  switch (kind) {
    case "Appended":
      return `the log of broker ${node} now ends at ${replication?.log_end}${where}`;
    case "HighWatermarkMoved":
      return `broker ${node} moves its high watermark to ${replication?.high_watermark}${where}`;
    case "LogTruncated":
      return `broker ${node} truncates its log to offset ${replication?.log_end}${where}`;
    default:
      return sentence;
  }
}
