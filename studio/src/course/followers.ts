/** The fetch requests of a partition's followers, and the lag of those that are behind. */

import type { Explanation } from "../engine/step_details";
import { cuts } from "../model/faults";
import type { Partition, State } from "../model/report";

/** The fetch request that a follower keeps sending to the leader. */
export interface Fetch {
  follower: number;
  leader: number;
  /** The fetch offset, which is the follower's log end offset. */
  offset: number;
  /** The reason that the request gets no response. */
  problem: "blocked" | "no response" | null;
}

/** Returns whether a fault holds the replica fetches of a broker. */
export const holdsFetches = (faults: string[], broker: number): boolean =>
  faults.some((text) => text.startsWith(`hold every Fetch request from node ${broker} `));

export function fetches({ leader, replicas }: Partition, { brokers }: State, faults: string[]): Fetch[] {
  const source = brokers.find(({ id }) => id === leader);
  if (!source) return [];
  return replicas.flatMap(({ broker: follower, log }): Fetch[] => {
    const broker = brokers.find(({ id }) => id === follower);
    // A fenced broker may not know which broker is the leader.
    if (broker === source || !log || !broker?.up || broker.paused || broker.waiting || broker.fenced) return [];
    const ends = [`node ${follower}`, `node ${source.id}`];
    const isCut = cuts(faults).some(({ from, to }) => ends.includes(from) && ends.includes(to));
    // A fault holds either the request or its response.
    const request = ` every Fetch request from ${ends.join(" to ")}`;
    const isBlocked = isCut || faults.some((text) => text.startsWith("hold ") && text.endsWith(request));
    const problem = isBlocked ? "blocked" : !source.up || source.paused ? "no response" : null;
    return [{ follower, leader: source.id, offset: log.end, problem }];
  });
}

/** Returns the followers that are in the ISR and lack records of the leader. */
export function laggingFollowers({ leader, isr, replicas }: Partition): number[] {
  const end = replicas.find(({ broker }) => broker === leader)?.log?.end ?? 0;
  return replicas.filter(({ broker, log }) => isr.includes(broker) && log && log.end < end).map(({ broker }) => broker);
}

export interface Lag {
  /** The time since the follower was last caught up, in seconds. */
  behind: number;
  /** The time until the leader removes it from the ISR, in seconds. Null if it is fenced before that. */
  left: number | null;
}

/** Returns a follower's lag from the engine's explanation of the high watermark, which names the slowest ones. */
export function lagOf(follower: number, explanation: Explanation): Lag | null {
  const seconds = (prefix: string) => {
    const sentence = explanation.find((text) => text.startsWith(prefix));
    const [, amount, unit] = sentence?.slice(prefix.length).match(/^([\d.]+) (ms|s)\b/) ?? [];
    return sentence ? Number(amount ?? 0) / (unit === "ms" ? 1000 : 1) : null;
  };
  const behind = seconds(`Replica ${follower} was last caught up `);
  const left = seconds(`Unless replica ${follower} catches up, the leader will remove it from the ISR in `);
  return behind === null ? null : { behind, left };
}
