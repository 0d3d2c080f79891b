/** The producers and consumers on the stage, with what they have sent and received. */

import type { Group } from "../engine/step_details";
import { type Client, clientName, clients, externalIds, outcomesOf } from "../model/clients";
import { type Fate, fateText, problems, type SentRecord, sentRecords } from "../model/fates";
import { line } from "../model/kdl";
import type { Loss } from "../model/losses";
import type { ClientProgress, Shot, Terms } from "../model/playback";
import { recordKey, recordLabel } from "../model/record_label";
import type { ClientOutcome, Run } from "../model/report";
import { Badge, Icon } from "../ui";
import { type Activity, activity } from "./activity";
import type { Frame } from "./frames";
import { messageAt, receives } from "./stage_message";

/** The maximum number of records in a client's box, and of boxes for the clients of a recording. */
const [MAX_RECORDS, MAX_RECORDED] = [8, 3];

/** Each fate has its own icon, which the lines under the chips repeat. */
const FATES = {
  waiting: { icon: "pause", tone: "warn" },
  acknowledged: { icon: "check", tone: "good" },
  unacknowledged: { icon: "arrow-right", tone: "neutral" },
  failed: { icon: "cross", tone: "bad" },
  lost: { icon: "warning", tone: "bad" },
  duplicated: { icon: "copy", tone: "warn" },
} as const satisfies Record<Fate, object>;

interface Props {
  run: Run;
  /** Results up to this step are no longer shown. */
  from: number;
  frame: Frame;
  /** The message or event that the user has selected. */
  shot: Shot | undefined;
  groups: Group[];
  terms: Terms;
  losses: Loss[];
}

export function StageClients({ run, from, frame, shot, groups, terms, losses }: Props) {
  const all = clients(run, frame.at);
  const steps = run.steps.slice(0, frame.at + 1).flatMap(({ kind, text }) => (kind === "step" ? [line(text)] : []));
  const sender = steps.findLast(({ keyword }) => keyword === "send" || keyword === "produce")?.args[0];
  const isProducer = ({ role }: Client) => role === "producer";
  return (
    <ul class="stage-clients" aria-label="Clients">
      {[...all.filter(isProducer), ...all.filter((client) => !isProducer(client))].map((client) => {
        const done = activity(run, client.name, from, frame.finished);
        const sent = sentRecords(run, client.name, frame.finished, losses);
        const queued = sentRecords(run, client.name, frame.at);
        const message = messageAt(shot, client.name, terms);
        const member = groups.flatMap(({ members }) => members).find(({ client_id }) => client_id === client.name);
        return (
          <li
            key={client.name}
            class={`stage-client ${done.isCrashed ? "down" : ""} ${receives(shot, client.name) ? "receiver" : ""}`}
            aria-label={client.name}
          >
            <p class="row">
              <span data-sender={client.name === sender || undefined}>
                <span class="quiet">{isProducer(client) ? "Producer" : "Consumer"}</span> <b>{client.name}</b>
              </span>
              {labels(client, terms).map((label) => (
                <Badge key={label}>{label}</Badge>
              ))}
              {done.isCrashed && <Badge tone="bad">Crashed</Badge>}
            </p>
            {member && member.assigned.length > 0 && (
              <p>Assigned {member.assigned.map(({ topic, partition }) => `${topic}-${partition}`).join(", ")}</p>
            )}
            {isProducer(client) ? (
              <Sent records={recordsSoFar(queued, sent, frame.progress)} />
            ) : (
              <Received {...done} hasUnreported={done.hasUnreported && terms.has("background poll")} />
            )}
            {message && <p>{message}</p>}
            {!shot && <Results done={done} sent={sent} terms={terms} />}
          </li>
        );
      })}
      <RecordedClients run={run} ids={externalIds(run, all)} frame={frame} />
    </ul>
  );
}

/** Shows the clients of a recording. If there are many, those that are active in the step come first. */
function RecordedClients({ run, ids, frame }: Pick<Props, "run" | "frame"> & { ids: string[] }) {
  const entry = run.steps[frame.at];
  const all = ids.map((id) => ({ id, results: entry ? outcomesOf(entry, id) : [] }));
  const isMany = all.length > MAX_RECORDED + 1;
  const shown = isMany
    ? all.toSorted((a, b) => Number(!a.results[0]) - Number(!b.results[0])).slice(0, MAX_RECORDED)
    : all;
  return (
    <>
      {shown.map(({ id, results }) => (
        <li key={id} class="stage-client" aria-label={clientName(id)}>
          <p
            data-sender={
              results.some(({ operation, status }) => operation === "send" && status === "succeeded") || undefined
            }
          >
            <span class="quiet">Client</span> <b>{id || "without an id"}</b>
          </p>
          {frame.finished === frame.at &&
            results
              .slice(0, 2)
              .map(({ index, summary, status }) => <Result key={index} text={summary} status={status} />)}
        </li>
      ))}
      {isMany && <li class="stage-client quiet">{all.length - MAX_RECORDED} more clients</li>}
    </>
  );
}

/** Returns the client's settings that the course has introduced. */
function labels({ role, settings }: Client, terms: Terms): string[] {
  const { props } = line(`client ${settings}`);
  const found = [
    role === "producer" && terms.has("acks") && `acks=${props.get("acks") ?? "all"}`,
    props.has("idempotence") &&
      terms.has("idempotent") &&
      (props.get("idempotence") === "#true" ? "idempotent" : "not idempotent"),
    props.has("transactional-id") &&
      (terms.has("transactional ID") ? `transactional ID ${props.get("transactional-id")}` : "uses transactions"),
    props.has("group") && `${role === "share-consumer" ? "share group" : "group"} ${props.get("group")}`,
    props.get("isolation"),
  ];
  return found.filter((label) => typeof label === "string");
}

/**
 * Returns the records that a producer has sent. Those of the step in progress wait until its animation,
 * or the message with their acknowledgement, has delivered their results.
 */
function recordsSoFar(
  queued: SentRecord[],
  finished: SentRecord[],
  progress: ClientProgress | undefined,
): SentRecord[] {
  const found: SentRecord[] = [];
  for (const [index, record] of queued.entries()) {
    if (!finished[index] && progress?.unsent.has(record.name)) break;
    const { partition, offset = Number.POSITIVE_INFINITY, index: first } = record.result;
    const isAcknowledged = offset + index - first <= (progress?.acknowledged.get(partition) ?? -1);
    const fate = finished[index]?.fate ?? "waiting";
    found.push({ ...record, fate: fate === "waiting" && isAcknowledged ? "acknowledged" : fate });
  }
  return found;
}

/** Shows the latest records. */
function Sent({ records }: { records: SentRecord[] }) {
  // Steady traffic would fill several lines, and push the brokers down.
  const first = Math.max(0, records.length - (records.length > 2 * MAX_RECORDS ? MAX_RECORDS / 2 : MAX_RECORDS));
  return (
    <p class="stage-records">
      <span class="quiet">Sent</span> <Omitted count={first} isAll={false} />
      {records.slice(first).map(({ name, fate }, position) => {
        const label = `${name}: ${fate}`;
        return (
          <span
            key={first + position}
            class={`stage-chip ${fate} tone-${FATES[fate].tone}`}
            role="img"
            aria-label={label}
            title={label}
          >
            <Icon name={FATES[fate].icon} />
            {name}{" "}
          </span>
        );
      })}
      {records.length === 0 && <span class="quiet">nothing yet</span>}
    </p>
  );
}

function Received({ received, receivedCount, hasUnreported }: Activity) {
  const first = Math.max(0, received.length - MAX_RECORDS);
  const shown = received.slice(first);
  return (
    <p class="stage-records">
      <span class="quiet">Received</span> <Omitted count={receivedCount - shown.length} isAll={!shown.length} />
      {shown.map(({ partition, record }, index) => (
        <span key={first + index} class="stage-chip" data-partition={partition} data-record={recordKey(record)}>
          {recordLabel(record)}{" "}
        </span>
      ))}
      {hasUnreported && <span class="quiet">(background polls are not listed)</span>}
      {receivedCount === 0 && !hasUnreported && <span class="quiet">nothing yet</span>}
    </p>
  );
}

/** Counts the records that a client's box does not list. */
function Omitted({ count, isAll }: { count: number; isAll: boolean }) {
  return count > 0 ? (
    <span class="quiet">{`${count} ${count === 1 ? "record" : "records"}${isAll ? "" : " and"} `}</span>
  ) : null;
}

function Results({ done: { results }, sent, terms }: { done: Activity; sent: SentRecord[]; terms: Terms }) {
  const latest = results.at(-1);
  // The errors of records have their own lines, which stay in later steps.
  const isRecordError = latest?.operation === "send" && latest.status === "failed";
  return (
    <>
      {latest && !isRecordError && <Result text={describe(latest, terms)} status={latest.status} />}
      {problems(sent).map((group, index) => (
        <p key={index} class={`stage-result stage-fate tone-${FATES[group.fate].tone}`}>
          <Icon name={FATES[group.fate].icon} /> {fateText(group)}
        </p>
      ))}
    </>
  );
}

function describe(outcome: ClientOutcome, terms: Terms): string {
  const hasEpoch = outcome.operation === "transaction" && outcome.producer_id !== null && terms.has("producer epoch");
  return outcome.summary + (hasEpoch ? ` (producer ${outcome.producer_id}, epoch ${outcome.producer_epoch})` : "");
}

const STATUSES = {
  succeeded: { icon: "check", tone: "good" },
  failed: { icon: "cross", tone: "bad" },
  info: { icon: "info", tone: "neutral" },
} as const;

function Result({ text, status }: { text: string; status: ClientOutcome["status"] }) {
  const { icon, tone } = STATUSES[status];
  return (
    <p class={`stage-result tone-${tone}`} title={text}>
      <Icon name={icon} /> {text}
    </p>
  );
}
