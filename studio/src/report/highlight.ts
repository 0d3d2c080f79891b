/** Decides which records and requests a finding is about. */

import type { ClientRequest, Finding, ReplicaRecord, Span } from "./history";

type PartitionName = { topic: string | null; partition: number | null };

export const isSamePartition = (a: PartitionName, b: PartitionName): boolean =>
  a.topic === b.topic && a.partition === b.partition;

export const isConfiguration = ({ kind }: Finding): boolean => kind === "weak-acks" || kind === "no-idempotence";

export const OUTPUT_LOST = "output lost";

/** The word for the records of each kind of finding. The offsets of other kinds are not records. */
const LABELS: Record<string, string> = {
  "record-lost": "lost",
  "record-duplicated": "duplicate",
  "records-reordered": "reordered",
  "records-redelivered": "redelivered",
  "records-skipped": "skipped",
  "committed-before-ack": OUTPUT_LOST,
  "commit-too-low": "not committed",
  "records-expired": "expired",
  "records-released": "released",
  "records-archived": "archived",
  "lag-left": "offset not committed",
  "consumer-stuck": "stuck",
  "aborted-records-read": "aborted",
};

/** Returns a finding, or its sibling, if that is about a partition. */
export const inPartition = (finding: Finding | null, of: PartitionName): Finding | undefined =>
  finding ? (finding.siblings ?? [finding]).find((sibling) => isSamePartition(sibling, of)) : undefined;

/** Returns whether a request committed past records whose output was never acknowledged. */
export function passesLostRecords({ commits = [], errors, moment }: ClientRequest, selected: Finding | null): boolean {
  if (selected?.kind !== "committed-before-ack" || errors.length) return false;
  return commits.some((commit) => {
    const finding = inPartition(selected, commit);
    // The finding's moment is that of the commit that passed the last of the records.
    return (
      finding?.group === commit.group && moment <= finding.moment && commit.offset > (finding.offsets[0] ?? Infinity)
    );
  });
}

/** Returns the finding's lowest offset that is at least `start`, or infinity. It can have many. */
function firstOffsetFrom({ offsets }: Finding, start: number): number {
  let [low, high] = [0, offsets.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((offsets[middle] ?? start) < start) low = middle + 1;
    else high = middle;
  }
  return offsets[low] ?? Number.POSITIVE_INFINITY;
}

/** Returns the finding's word for a record, or null if the finding is not about that record. */
export function labelOf(selected: Finding | null, of: PartitionName, record: ReplicaRecord): string | null {
  const finding = inPartition(selected, of);
  if (!finding || firstOffsetFrom(finding, record.offset) !== record.offset) return null;
  // After an election, another record can take the offset of a lost one.
  const isLost = record.lost !== null;
  if (finding.kind === "record-lost" ? !isLost : record.lost !== null && record.lost < finding.moment) return null;
  if (finding.transactional_id && record.state === "open") return "open transaction";
  return LABELS[finding.kind] ?? null;
}

export const covers = (span: Span, of: PartitionName, offset: number, epoch = span.leader_epoch): boolean =>
  isSamePartition(span, of) && span.from <= offset && offset < span.to && span.leader_epoch === epoch;

/** Returns whether a request of the finding's client wrote, fetched or passed one of its records. */
export function carries(request: ClientRequest, finding: Finding | null): boolean {
  if (finding?.kind === "committed-before-ack") return passesLostRecords(request, finding);
  if (!finding || !(finding.kind in LABELS || finding.transactional_id)) return false;
  if (finding.kind === "record-lost" && request.moment > finding.moment) return false;
  const isAboutProducer =
    ["record-lost", "record-duplicated", "records-reordered"].includes(finding.kind) || !(finding.kind in LABELS);
  if (isAboutProducer !== (request.api === "Produce")) return false;
  return request.records.some((span) => covers(span, finding, firstOffsetFrom(finding, span.from)));
}
