/** Compares two branches at the same simulated time. */

import type { Studio } from "./branches";
import { controllerStatus, type Log, list, type Partition, type Run, type State } from "./report";

/** The position of another branch at the selected time. */
export interface Comparison {
  branch: number;
  run: Run;
  at: number;
}

/** Returns the branch to compare with the current one, or null if they have not diverged yet. */
export function compareBranches(studio: Studio, chosen: number | null): Comparison | null {
  const { branches, branch, run: index, at } = studio;
  const others = branches.map((_, other) => other).filter((other) => other !== branch);
  const related = branches[branch]?.from?.branch ?? branches.findLastIndex(({ from }) => from?.branch === branch);
  const other = [chosen, related, others.at(-1)].find((one) => one != null && others.includes(one));
  const [here, there] = [branches[branch]?.reports.runs[index], branches[other ?? -1]?.reports.runs[index]];
  if (other == null || !here || !there) return null;
  const divergesAt = here.steps.findIndex(({ text }, step) => text !== there.steps[step]?.text);
  const now = here.steps[at]?.at_ms ?? 0;
  if (divergesAt < 0 || at < divergesAt) return null;
  const reached = there.steps.findLastIndex(({ at_ms }) => at_ms <= now);
  return { branch: other, run: there, at: Math.max(reached, divergesAt - 1, 0) };
}

export interface Difference {
  what: string;
  here: string;
  there: string;
}

export function differences(here: State, there: State): Difference[] {
  const [ours, theirs] = [facts(here), facts(there)];
  const all = [...new Set([...ours.keys(), ...theirs.keys()])];
  const found = all.map((what) => ({ what, here: ours.get(what) ?? "", there: theirs.get(what) ?? "" }));
  return [...found, ...here.partitions.flatMap((partition) => records(partition, there))].filter(
    ({ here, there }) => here !== there,
  );
}

function facts({ brokers, controllers, partitions }: State): Map<string, string> {
  return new Map([
    ...brokers.map(({ id, words }): [string, string] => [`Broker ${id}`, words]),
    ...controllers.map((controller): [string, string] => [`Controller ${controller.id}`, controllerStatus(controller)]),
    ...partitions.flatMap(ofPartition),
  ]);
}

function ofPartition({ name, leader, leader_epoch, isr, elr, replicas }: Partition): [string, string][] {
  return [
    [`${name}: leader`, String(leader ?? "none")],
    [`${name}: leader epoch`, String(leader_epoch)],
    [`${name}: ISR`, list(isr)],
    [`${name}: ELR`, list(elr)],
    ...replicas.map(({ broker, log }): [string, string] => [
      `${name}: log of replica ${broker}`,
      log ? `end offset ${log.end}, high watermark ${log.high_watermark}` : "unknown",
    ]),
  ];
}

/** The maximum number of records listed. */
const MAX_LISTED = 8;

/** Returns the records that only one branch's leader has. */
function records(partition: Partition, there: State): Difference[] {
  const other = there.partitions.find(({ name }) => name === partition.name);
  const [ours, theirs] = [leaders(partition), leaders(other)];
  if (!ours || !theirs) return [];
  const only = (log: Log, lacks: Log) => {
    const known = new Set(lacks.records.map(({ value }) => value));
    const found = log.records.map(({ value }) => value).filter((value) => !known.has(value));
    const more = found.length - MAX_LISTED;
    return [...found.slice(0, MAX_LISTED), ...(more > 0 ? [`${more} more`] : [])].join(", ") || "none";
  };
  return [
    { what: `${partition.name}: records only in this branch`, here: only(ours, theirs), there: only(theirs, ours) },
  ];
}

function leaders(partition: Partition | undefined): Log | null {
  return partition?.replicas.find(({ broker }) => broker === partition.leader)?.log ?? null;
}
