/**
 * The animation of a step's messages. It keeps the cluster's order and clock, but shortens idle
 * time, because a message takes milliseconds and a step may take minutes.
 */

import type { Message } from "../engine/moment";

export interface Film {
  flights: Flight[];
  /** The duration in animation milliseconds. */
  length: number;
  /** Keyframes that map animation time to cluster time. */
  clock: { film: number; cluster: number }[];
}

/** Identical messages that travel together. */
export interface Flight {
  from: string;
  to: string;
  api: string;
  says: Message["says"];
  fate: Message["fate"];
  count: number;
  /** The departure and arrival times, in animation milliseconds. */
  leaves: number;
  arrives: number;
}

/** The maximum duration, unless showing one message of each kind takes longer. */
const LONG = 5000;
const LONGEST = 8000;

/** The minimum flight time of a message, and the pause shown for 9 ms of cluster time. */
const [FLIES, PAUSE] = [450, 60];

/** The maximum number of messages of each kind that are shown. */
const REPEATS = 6;

/** Returns the key of a message's sender or recipient in the diagram. */
export const placeOf = (node: number | null, client: string | null): string =>
  node === null ? `client ${client ?? ""}` : `node ${node}`;

export function film(messages: Message[]): Film {
  for (let repeats = REPEATS; ; repeats -= 1) {
    const made = record(seldom(messages, repeats));
    if (made.length <= LONG || repeats === 1) return shortened(made);
  }
}

const kind = ({ from, to, client, api, says, fate }: Message) => [from, to, client, api, says, fate].join("\n");

/**
 * Keeps the first few messages of each kind, because heartbeats and empty fetches repeat
 * indefinitely.
 */
function seldom(messages: Message[], repeats: number): Message[] {
  const seen = new Map<string, number>();
  return messages.filter((message) => {
    const count = (seen.get(kind(message)) ?? 0) + 1;
    seen.set(kind(message), count);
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
function record(messages: Message[]): Film {
  const times = messages.map(() => ({ leaves: 0, arrives: 0 }));
  const received = new Map<string, number>();
  const clock: Film["clock"] = [];
  let [now, earlier, latest] = [0, 0, 0];
  for (const { message, leaves, cluster } of inOrder(messages)) {
    const { from, to, client, fate } = messages[message] as Message;
    const time = times[message] as (typeof times)[number];
    if (cluster > now || !clock.length) {
      earlier = latest + (clock.length ? PAUSE * Math.log10(1 + cluster - now) : 0);
      now = cluster;
    }
    if (leaves) {
      time.leaves = Math.max(earlier, received.get(placeOf(from, client)) ?? 0);
      time.arrives = time.leaves + FLIES;
    } else {
      time.arrives = Math.max(earlier, time.leaves + FLIES);
      received.set(placeOf(to, client), time.arrives);
    }
    const film = leaves ? time.leaves : time.arrives;
    latest = Math.max(latest, film);
    clock.push({ film, cluster });
    if (fate !== "arrives") latest = Math.max(latest, time.arrives);
  }
  clock.sort((one, other) => one.film - other.film || one.cluster - other.cluster);
  return { flights: together(messages, times), length: latest, clock };
}

/** Sorts the events. Messages sent at an earlier instant arrive before new ones leave. */
function inOrder(messages: Message[]): Event[] {
  const events = messages.flatMap(({ sent_ms, arrives_ms }, message): Event[] => [
    { message, leaves: true, cluster: sent_ms },
    ...(arrives_ms === null ? [] : [{ message, leaves: false, cluster: arrives_ms }]),
  ]);
  const isOld = ({ message, leaves, cluster }: Event) => !leaves && cluster > (messages[message]?.sent_ms ?? 0);
  return events.sort(
    (one, other) =>
      one.cluster - other.cluster || Number(isOld(other)) - Number(isOld(one)) || one.message - other.message,
  );
}

function together(messages: Message[], times: { leaves: number; arrives: number }[]): Flight[] {
  const flights = new Map<string, Flight>();
  for (const [index, message] of messages.entries()) {
    const { leaves, arrives } = times[index] ?? { leaves: 0, arrives: 0 };
    const key = `${kind(message)}\n${leaves}`;
    const same = flights.get(key);
    if (same) {
      same.count += 1;
      continue;
    }
    const { from, to, client, api, says, fate } = message;
    flights.set(key, {
      from: placeOf(from, client),
      to: placeOf(to, client),
      api,
      says,
      fate,
      count: 1,
      leaves,
      arrives,
    });
  }
  return [...flights.values()];
}

function shortened(made: Film): Film {
  const by = Math.min(1, LONGEST / (made.length || 1));
  return {
    flights: made.flights.map((flight) => ({ ...flight, leaves: flight.leaves * by, arrives: flight.arrives * by })),
    length: made.length * by,
    clock: made.clock.map(({ film, cluster }) => ({ film: film * by, cluster })),
  };
}

/** Converts animation time to cluster time. */
export function clusterTime({ clock }: Film, at: number): number {
  const next = clock.findIndex(({ film }) => film >= at);
  const [from, to] = [clock[next - 1], clock[next] ?? clock.at(-1)];
  if (!to) return 0;
  if (!from || to.film === from.film) return to.cluster;
  return from.cluster + ((at - from.film) / (to.film - from.film)) * (to.cluster - from.cluster);
}

/** A summary of the messages of one kind, for the message list. */
export interface Talk {
  from: string;
  to: string;
  api: string;
  says: Message["says"];
  fate: Message["fate"];
  count: number;
  first_ms: number;
}

/** Counts the messages of each kind, in order of first occurrence. */
export function talks(messages: Message[]): Talk[] {
  const found = new Map<string, Talk>();
  for (const message of messages) {
    const known = found.get(kind(message));
    if (known) {
      known.count += 1;
      continue;
    }
    const { from, to, client, api, says, fate, sent_ms: first_ms } = message;
    found.set(kind(message), {
      from: placeOf(from, client),
      to: placeOf(to, client),
      api,
      says,
      fate,
      count: 1,
      first_ms,
    });
  }
  return [...found.values()];
}
