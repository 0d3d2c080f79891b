/** Finds records by the text of their keys, values and headers, and the requests that carried them. */

import { isInternalTopic } from "../model/topics";
import type { ClientRequest, History, PartitionInfo } from "./history";
import { partitionPoint } from "./log_history";

/** Identifies a record. `partition` is an index into the history's partitions. */
export interface RecordKey {
  partition: number;
  offset: number;
  epoch: number;
}

/** A record in a log, or in a request whose records were not written. */
export type Match = { partition: string; key: string | null; value: string | null } & (
  | { stored: RecordKey; isLost: boolean }
  | { request: ClientRequest }
);

export const wordsOf = (text: string): string[] => text.toLowerCase().split(/\s+/).filter(Boolean);

/** Returns whether a request was in flight while a partition existed. A topic can be created again. */
export const isDuring = ({ moment, end_moment }: ClientRequest, { created, deleted }: PartitionInfo): boolean =>
  created <= (end_moment ?? moment) && moment < (deleted ?? Infinity);

const nameOf = ({ topic, partition }: { topic: string; partition: number }): string => `${topic}-${partition}`;

/** Returns the records of the whole run that contain all words. Those whose key is the search come first. */
export async function findRecords(history: History, words: string[], withInternal: boolean): Promise<Match[]> {
  if (words.length === 0) return [];
  const hasWords = ({ text }: { text: string }) => words.every((word) => text.includes(word));
  const matches: Match[] = [];
  for (const [index, info] of history.overview.partitions.entries()) {
    if (info.records === 0 || (isInternalTopic(info.topic) && !withInternal)) continue;
    for (const { record } of (await history.searchable(index)).filter(hasWords)) {
      const { key, value, offset, leader_epoch: epoch, lost } = record;
      matches.push({
        partition: nameOf(info),
        key,
        value,
        stored: { partition: index, offset, epoch },
        isLost: lost !== null,
      });
    }
  }
  for (const request of history.overview.requests.filter(({ unwritten }) => unwritten)) {
    for (const { record } of (await history.unwritten(request)).filter(hasWords)) matches.push({ ...record, request });
  }
  const search = words.join(" ");
  const isExact = ({ key }: Match) => key?.toLowerCase() === search;
  return [...matches.filter(isExact), ...matches.filter((match) => !isExact(match))];
}

/** Returns the requests that sent or fetched a record that contains a word, each with such a record. */
export async function findCarriers(history: History, word: string): Promise<Map<ClientRequest, Match>> {
  const carriers = new Map<ClientRequest, Match>();
  const byPartition = new Map<string, (Match & { stored: RecordKey })[]>();
  for (const match of await findRecords(history, [word], false)) {
    if ("request" in match) carriers.set(match.request, carriers.get(match.request) ?? match);
    else if (!byPartition.get(match.partition)?.push(match)) byPartition.set(match.partition, [match]);
  }
  for (const matches of byPartition.values()) matches.sort((a, b) => a.stored.offset - b.stored.offset);
  for (const request of history.overview.requests) {
    for (const span of request.records) {
      const matches = byPartition.get(nameOf(span)) ?? [];
      const indexOf = (offset: number) => partitionPoint(matches, ({ stored }) => stored.offset < offset);
      const match = matches.slice(indexOf(span.from), indexOf(span.to)).find(({ stored }) => {
        const info = history.overview.partitions[stored.partition] as PartitionInfo;
        return stored.epoch === span.leader_epoch && isDuring(request, info);
      });
      if (match && !carriers.has(request)) carriers.set(request, match);
    }
  }
  return carriers;
}
