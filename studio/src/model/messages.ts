/**
 * The animation of a step's messages. It keeps the cluster's order and clock, but shortens idle
 * time, because a message takes milliseconds and a step may take minutes.
 */

import type { Message } from "../engine/step_details";

export interface MessageAnimation {
  transits: Transit[];
  /** The duration in animation milliseconds. */
  length: number;
  /** Keyframes that map animation time to cluster time. */
  clock: { animation: number; cluster: number }[];
}

/** Identical messages that travel together. */
export interface Transit {
  from: string;
  to: string;
  api: string;
  kind: Message["kind"];
  delivery: Message["delivery"];
  count: number;
  /** The departure and arrival times, in animation milliseconds. */
  leaves: number;
  arrives: number;
}

/** The maximum duration, unless showing one message of each kind takes longer. */
const TARGET_MS = 5000;
const MAX_MS = 8000;

/** The minimum flight time of a message, and the pause shown for 9 ms of cluster time. */
const [TRANSIT_MS, PAUSE] = [450, 60];

/** The maximum number of messages of each kind that are shown. */
const REPEATS = 6;

/** Returns the key of a message's sender or recipient in the diagram. */
export const endpointKey = (node: number | null, client: string | null): string =>
  node === null ? `client ${client ?? ""}` : `node ${node}`;

export function animation(messages: Message[]): MessageAnimation {
  for (let repeats = REPEATS; ; repeats -= 1) {
    const scheduled = schedule(limitRepeats(messages, repeats));
    if (scheduled.length <= TARGET_MS || repeats === 1) return shortened(scheduled);
  }
}

const groupKey = ({ from, to, client, api, kind, delivery }: Message) =>
  [from, to, client, api, kind, delivery].join("\n");

/**
 * Keeps the first few messages of each kind, because heartbeats and empty fetches repeat
 * indefinitely.
 */
function limitRepeats(messages: Message[], repeats: number): Message[] {
  const seen = new Map<string, number>();
  return messages.filter((message) => {
    const count = (seen.get(groupKey(message)) ?? 0) + 1;
    seen.set(groupKey(message), count);
    return count <= repeats;
  });
}

/** The departure or arrival of the message with this index. */
interface Event {
  message: number;
  leaves: boolean;
  cluster: number;
}

/**
 * Schedules the messages in chronological order. Within one instant, a node sends only after it has
 * received, which shows causality even though no cluster time passes.
 */
function schedule(messages: Message[]): MessageAnimation {
  const times = messages.map(() => ({ leaves: 0, arrives: 0 }));
  const received = new Map<string, number>();
  const clock: MessageAnimation["clock"] = [];
  let [now, earlier, latest] = [0, 0, 0];
  for (const { message, leaves, cluster } of inOrder(messages)) {
    const { from, to, client, delivery } = messages[message] as Message;
    const time = times[message] as (typeof times)[number];
    if (cluster > now || !clock.length) {
      earlier = latest + (clock.length ? PAUSE * Math.log10(1 + cluster - now) : 0);
      now = cluster;
    }
    if (leaves) {
      time.leaves = Math.max(earlier, received.get(endpointKey(from, client)) ?? 0);
      time.arrives = time.leaves + TRANSIT_MS;
    } else {
      time.arrives = Math.max(earlier, time.leaves + TRANSIT_MS);
      received.set(endpointKey(to, client), time.arrives);
    }
    const animation = leaves ? time.leaves : time.arrives;
    latest = Math.max(latest, animation);
    clock.push({ animation, cluster });
    if (delivery !== "arrives") latest = Math.max(latest, time.arrives);
  }
  clock.sort((one, other) => one.animation - other.animation || one.cluster - other.cluster);
  return { transits: mergeTransits(messages, times), length: latest, clock };
}

/** Sorts the events. Messages sent at an earlier instant arrive before new ones leave. */
function inOrder(messages: Message[]): Event[] {
  const events = messages.flatMap(({ sent_ms, arrives_ms }, message): Event[] => [
    { message, leaves: true, cluster: sent_ms },
    ...(arrives_ms === null ? [] : [{ message, leaves: false, cluster: arrives_ms }]),
  ]);
  const isStale = ({ message, leaves, cluster }: Event) => !leaves && cluster > (messages[message]?.sent_ms ?? 0);
  return events.sort(
    (one, other) =>
      one.cluster - other.cluster || Number(isStale(other)) - Number(isStale(one)) || one.message - other.message,
  );
}

function mergeTransits(messages: Message[], times: { leaves: number; arrives: number }[]): Transit[] {
  const transits = new Map<string, Transit>();
  for (const [index, message] of messages.entries()) {
    const { leaves, arrives } = times[index] ?? { leaves: 0, arrives: 0 };
    const key = `${groupKey(message)}\n${leaves}`;
    const same = transits.get(key);
    if (same) {
      same.count += 1;
      continue;
    }
    const { from, to, client, api, kind, delivery } = message;
    transits.set(key, {
      from: endpointKey(from, client),
      to: endpointKey(to, client),
      api,
      kind,
      delivery,
      count: 1,
      leaves,
      arrives,
    });
  }
  return [...transits.values()];
}

function shortened(scheduled: MessageAnimation): MessageAnimation {
  const by = Math.min(1, MAX_MS / (scheduled.length || 1));
  return {
    transits: scheduled.transits.map((transit) => ({
      ...transit,
      leaves: transit.leaves * by,
      arrives: transit.arrives * by,
    })),
    length: scheduled.length * by,
    clock: scheduled.clock.map(({ animation, cluster }) => ({ animation: animation * by, cluster })),
  };
}

/** Converts animation time to cluster time. */
export function clusterTime({ clock }: MessageAnimation, at: number): number {
  const next = clock.findIndex(({ animation }) => animation >= at);
  const [from, to] = [clock[next - 1], clock[next] ?? clock.at(-1)];
  if (!to) return 0;
  if (!from || to.animation === from.animation) return to.cluster;
  return from.cluster + ((at - from.animation) / (to.animation - from.animation)) * (to.cluster - from.cluster);
}

/** A summary of the messages of one kind, for the message list. */
export interface MessageSummary {
  from: string;
  to: string;
  api: string;
  kind: Message["kind"];
  delivery: Message["delivery"];
  count: number;
  first_ms: number;
}

/** Counts the messages of each kind, in order of first occurrence. */
export function summarize(messages: Message[]): MessageSummary[] {
  const found = new Map<string, MessageSummary>();
  for (const message of messages) {
    const known = found.get(groupKey(message));
    if (known) {
      known.count += 1;
      continue;
    }
    const { from, to, client, api, kind, delivery, sent_ms: first_ms } = message;
    found.set(groupKey(message), {
      from: endpointKey(from, client),
      to: endpointKey(to, client),
      api,
      kind,
      delivery,
      count: 1,
      first_ms,
    });
  }
  return [...found.values()];
}
