/** Describes the state changes since the previous step. */

import { controllerWords, type Log, list, type Partition, type State } from "./report";

export function changes(before: State | undefined, now: State): string[] {
  if (!before) return [];
  const told: string[] = [];
  for (const broker of now.brokers) {
    const old = before.brokers.find(({ id }) => id === broker.id);
    if (old?.words !== broker.words) told.push(`Broker ${broker.id}: ${broker.words}.`);
  }
  for (const controller of now.controllers) {
    const old = before.controllers.find(({ id }) => id === controller.id);
    const words = controllerWords(controller);
    if (!old || controllerWords(old) !== words) told.push(`Controller ${controller.id}: ${words}.`);
  }
  for (const partition of now.partitions) {
    const old = before.partitions.find(({ name }) => name === partition.name);
    if (old) told.push(...changesOf(old, partition));
    else told.push(`${partition.name}: created, leader ${partition.leader ?? "none"}.`);
  }
  for (const { name } of before.partitions) {
    if (!now.partitions.some((partition) => partition.name === name)) told.push(`${name}: deleted.`);
  }
  return told;
}

export function changesOf(old: Partition, now: Partition): string[] {
  const told: string[] = [];
  const say = (what: string) => told.push(`${now.name}: ${what}.`);
  if (old.leader !== now.leader) {
    if (now.leader === null) say("no leader");
    else say(`broker ${now.leader} is the leader in epoch ${now.leader_epoch}`);
  } else if (old.leader_epoch !== now.leader_epoch) say(`leader epoch ${old.leader_epoch} → ${now.leader_epoch}`);
  if (list(old.isr) !== list(now.isr)) say(`ISR ${list(old.isr)} → ${list(now.isr)}`);
  if (list(old.elr) !== list(now.elr)) say(`ELR ${list(old.elr)} → ${list(now.elr)}`);
  for (const { broker, log } of now.replicas) {
    const was = old.replicas.find((replica) => replica.broker === broker)?.log;
    if (log && was) for (const what of changesOfLog(was, log)) told.push(`${now.name}, broker ${broker}: ${what}.`);
  }
  return told;
}

function changesOfLog(was: Log, now: Log): string[] {
  const told: string[] = [];
  const lost = gone(was, now).length;
  if (lost) told.push(`${lost === 1 ? "1 record" : `${lost} records`} truncated`);
  if (now.end > was.end) told.push(`${now.end - was.end === 1 ? "1 record" : `${now.end - was.end} records`} appended`);
  if (was.high_watermark !== now.high_watermark) {
    told.push(`high watermark ${was.high_watermark} → ${now.high_watermark}`);
  }
  return told;
}

/** Returns the records that were truncated from a log, whose offsets may be reused. */
export function gone(was: Log, now: Log): Log["records"] {
  const kept = new Set(now.records.map(({ offset, epoch }) => `${offset}@${epoch}`));
  return was.records.filter(({ offset, epoch }) => {
    // Records removed by compaction or retention are below the log end offset and are not replaced.
    const replaced = offset >= now.end || now.records.some((record) => record.offset === offset);
    return replaced && offset >= now.start && !kept.has(`${offset}@${epoch}`);
  });
}
