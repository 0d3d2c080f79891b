/** The acknowledged records that are lost or duplicated at a step, as the engine has reported them. */

import { clients } from "./clients";
import { withLastKnownLogs } from "./last_known";
import { list, type RecordChange, type Run } from "./report";

/** A change that still applies, and the index of its step. */
export interface Loss extends RecordChange {
  at: number;
}

/** Returns the losses and duplicates up to step `to`, without the records that a later leader has restored. */
export function losses(run: Run, to: number): Loss[] {
  const found: Loss[] = [];
  for (const [at, { record_changes = [] }] of run.steps.slice(0, to + 1).entries()) {
    for (const change of record_changes) {
      if (change.status !== "restored") {
        found.push({ ...change, at });
        continue;
      }
      const restored = new Set(change.records.map(({ name, offset }) => `${offset} ${name}`));
      for (const loss of found) {
        if (loss.status !== "lost" || loss.producer !== change.producer || loss.partition !== change.partition)
          continue;
        loss.records = loss.records.filter(({ name, offset }) => !restored.has(`${offset} ${name}`));
      }
    }
  }
  return found.filter(({ records }) => records.length > 0);
}

/** Lists records by name, or counts them if there are many. */
export function quoted(names: string[]): string {
  const all = names.map((name) => `"${name}"`);
  return all.length > 3 ? `${all.length} records (${all[0]} to ${all.at(-1)})` : all.join(", ");
}

/** Returns the sentences that explain a loss or a duplicate. */
export function explainLoss(run: Run, loss: Loss): string[] {
  const { status, producer, partition, leader, records, at } = loss;
  const isOne = records.length === 1;
  const subject = `${quoted(records.map(({ name }) => name))} ${isOne ? "was" : "were"} acknowledged to ${producer}`;
  if (status === "duplicated") {
    const where = isOne ? `at offsets ${list(records[0]?.copies ?? [])}` : "more than once";
    return [`${subject} after a retry. The log of ${partition} has ${isOne ? "it" : "them"} ${where}.`];
  }
  const election = run.steps
    .slice(0, at + 1)
    .flatMap(({ trace }) => trace)
    .findLast(({ kind, replication }) => kind === "LeaderElected" && replication?.partition === partition);
  return [
    `${subject}${isOne ? ` at offset ${records[0]?.offset}` : ""}, and then lost.`,
    ...explainAcks(run, loss),
    `${election ? `${election.sentence} ` : ""}The log of broker ${leader} does not have ${isOne ? "it" : "them"}.`,
  ];
}

/** Returns the part that `acks=1` has had in a loss, if the producer uses it. */
function explainAcks(run: Run, { producer, partition, records, at }: Loss): string[] {
  const settings = clients(run, at).find(({ name }) => name === producer)?.settings ?? "";
  if (!/\backs="?1\b/.test(settings)) return [];
  const lost = new Set(records.map(({ name, offset }) => `${offset} ${name}`));
  const holders = new Set<number>();
  for (const state of [withLastKnownLogs(run, at - 1), withLastKnownLogs(run, at)]) {
    for (const { broker, log } of state?.partitions.find(({ name }) => name === partition)?.replicas ?? []) {
      if (log?.records.some(({ offset, value }) => lost.has(`${offset} ${value}`))) holders.add(broker);
    }
  }
  const reason = "Because of acks=1, the leader did not wait for its followers";
  return [
    holders.size === 1 ? `${reason}, and no follower had ${records.length === 1 ? "it" : "them"}.` : `${reason}.`,
  ];
}
