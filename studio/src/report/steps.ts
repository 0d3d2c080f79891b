/** The steps of a report: the test's actions, the clients' requests and the cluster's events, in order. */

import type { RecordedStart, SourceLine } from "../engine/start";
import { isInternalTopic } from "../model/topics";
import type { Tone } from "../ui";
import { clientName, count, seconds, status, title } from "./format";
import { isConfiguration } from "./highlight";
import type { ClientRequest, ClusterEvent, Finding, Overview, PartitionInfo, Point } from "./history";

/** Something that happened. `moment` and `at_ms` select the state to show for it. */
export interface Step extends Point {
  id: string;
  kind: "action" | "request" | "event" | "fault" | "finding" | "end";
  /** The position among all steps: a moment, and a fraction for the order within it. */
  order: number;
  /** The time at which the step started. */
  start_ms: number;
  /** `TEST`, `CLUSTER`, or the lane of a client. */
  lane: string;
  /** A few words for the timeline, and fewer for when those do not fit. */
  label: string;
  shortLabel?: string;
  text: string;
  tone: Tone;
  source?: SourceLine | null;
  request?: ClientRequest;
  finding?: Finding;
}

export const [TEST, CLUSTER] = ["test", "cluster"];
const CLIENT = "client:";
/** The `client.id` of klamm's own requests. */
const KLAMM = "klamm";

export const laneName = (lane: string): string =>
  lane.startsWith(CLIENT) ? clientName(lane.slice(CLIENT.length)) : title(lane);

/** What the user has chosen to see in addition to the application's records. */
export interface Shown {
  internal: boolean;
  empty: boolean;
  /** The steps of earlier tests on the same cluster. */
  earlier: boolean;
}

/** Returns the events and requests after those of earlier tests, or null if there is nothing to hide. */
export function currentTest({ since }: RecordedStart, overview: Overview): Overview | null {
  const isCurrent = ({ moment }: Point) => moment > (overview.located.at(-1) ?? 0);
  const [events, requests] = [overview.events.filter(isCurrent), overview.requests.filter(isCurrent)];
  return since && events.length + requests.length > 0 ? { ...overview, events, requests } : null;
}

export const isShown = ({ topic, records }: PartitionInfo, shown: Shown): boolean =>
  (shown.internal || !isInternalTopic(topic)) && (shown.empty || records > 0);

/** Returns whether a request is noise: klamm's own, or one that only keeps a client running. */
export const isRoutine = (request: ClientRequest): boolean =>
  request.client === KLAMM || (request.routine && !request.fault && status(request).tone !== "bad");

/** The requests that are only listed in the table, unless they fail. */
const SETUP = ["ListOffsets", "OffsetForLeaderEpoch", "SyncGroup"];

export function requestStep(request: ClientRequest): Step {
  const { id, api, client, end_moment, end_ms } = request;
  const { text, tone } = status(request);
  // A fetch waits for records, so what matters is its response.
  const isLate = api.endsWith("Fetch") && end_moment !== null && end_ms !== null;
  const [moment, at_ms] = isLate ? [end_moment, end_ms] : [request.moment, request.at_ms];
  const subject = api === "Fetch" && request.response ? request.response : request.request;
  const result = tone === "good" ? (api === "Fetch" ? "" : request.response) : text;
  return {
    id: `request-${id}`,
    kind: "request",
    order: moment + (isLate ? 0.2 : 0),
    moment,
    at_ms,
    start_ms: at_ms,
    lane: CLIENT + client,
    label: api,
    text: `${api} ${subject}`.trim() + (result ? ` → ${result}` : ""),
    tone: tone === "bad" ? "bad" : "info",
    request,
  };
}

/** Returns a step for each request. Those of a client that are rejected with one error, again and again, share one. */
function requestSteps(requests: ClientRequest[]): Step[] {
  const groups: ClientRequest[][] = [];
  const rejected = new Map<string, ClientRequest[]>();
  for (const request of requests) {
    const key = JSON.stringify([request.client, request.api]);
    const group = rejected.get(key);
    const isRejected = request.errors.length > 0 && request.records.length === 0;
    if (isRejected && group?.[0]?.errors.join() === request.errors.join()) group.push(request);
    else {
      groups.push([request]);
      rejected.set(key, isRejected ? (groups.at(-1) ?? []) : []);
    }
  }
  return groups.flatMap(([first, ...others]) => {
    const [step, last] = [first && requestStep(first), others.at(-1)];
    if (!step || !last) return step ?? [];
    const more = `${count(others.length, `more ${last.api} request`)} failed like this, until ${seconds(last.at_ms)}`;
    return {
      ...step,
      label: `${last.api} ×${others.length + 1}`,
      shortLabel: `×${others.length + 1}`,
      text: `${step.text}; ${more}`,
    };
  });
}

/** Returns the lane of a finding's client, or the cluster's. */
export const laneOf = ({ client }: Finding, lanes: string[]): string =>
  lanes.find((lane) => lane.startsWith(CLIENT) && laneName(lane) === client) ?? CLUSTER;

function toneOfNote(finding: Finding): Tone {
  if (finding.kind === "committed-before-ack") return "bad";
  return isConfiguration(finding) || finding.is_weak ? "neutral" : "info";
}

export function findingStep(finding: Finding, index: number, lanes: string[]): Step {
  const { moment, at_ms, kind, message, severity } = finding;
  return {
    id: `finding-${index}`,
    kind: "finding",
    order: moment + 0.3,
    moment,
    at_ms,
    start_ms: at_ms,
    lane: laneOf(finding, lanes),
    label: title(kind),
    text: message,
    tone: ({ error: "bad", warning: "warn", note: toneOfNote(finding) } as const)[severity],
    finding,
  };
}

/** Returns an event's label. That of a fault has only its effect. */
function labelOf({ fired, sentence }: ClusterEvent): string {
  const text = fired?.effect ?? sentence.replace(/\.$/, "");
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** One step of a test can inject or heal several faults, each at its own moment. */
const isFaultChange = ({ kind }: ClusterEvent): boolean => kind.startsWith("Fault");

/** Returns a step for each event. Events of one kind that occur together share one, as do the firings of a fault. */
function eventSteps(events: ClusterEvent[]): Step[] {
  const groups: ClusterEvent[][] = [];
  const latest = new Map<string, ClusterEvent[]>();
  for (const event of events) {
    const group = latest.get(event.kind) ?? [];
    const first = group[0];
    const isRepeated = event.fired !== null && first?.fired?.id === event.fired.id;
    const isTogether =
      isRepeated || first?.moment === event.moment || (first && isFaultChange(event) && event.at_ms - first.at_ms < 5);
    if (isTogether && event.kind !== "NodeStopped") group.push(event);
    else {
      groups.push([event]);
      latest.set(event.kind, groups.at(-1) ?? []);
    }
  }
  return groups.flatMap(([first, ...others]) => {
    if (!first) return [];
    const { id, moment, at_ms, fault, sentence } = first;
    return {
      id: `event-${id}`,
      kind: fault ? "fault" : "event",
      order: moment + 0.1,
      moment,
      at_ms,
      start_ms: at_ms,
      lane: CLUSTER,
      label: labelOf(first),
      shortLabel: fault ? "Fault" : title(first.kind.replace(/(?<=[a-z])(?=[A-Z])/g, "-").toLowerCase()),
      text: others.length ? `${sentence} ${others.length} more like this.` : sentence,
      tone: fault ? "bad" : "neutral",
    } satisfies Step;
  });
}

function actionSteps({ actions = [] }: RecordedStart, { located }: Overview): Step[] {
  return actions.map(({ text, label, source, start, end }, index) => ({
    id: `action-${index}`,
    kind: "action",
    order: (located[2 * index] ?? 0) + 0.5,
    moment: located[2 * index + 1] ?? 0,
    at_ms: end[0],
    start_ms: start[0],
    lane: TEST,
    label: source?.code || text,
    shortLabel: label,
    text: source?.code || text,
    tone: "accent",
    source,
  }));
}

/** Returns the lanes: the test, each client in the order of its first request, and the cluster. */
export function lanesOf({ requests }: Overview): string[] {
  const clients = new Set(requests.map(({ client }) => client).filter((client) => client !== KLAMM));
  return [TEST, ...[...clients].map((client) => CLIENT + client), CLUSTER];
}

/** Returns the steps in order. The last one is the end of the run. */
export function stepsOf(start: RecordedStart, overview: Overview, lanes: string[], shown: Shown): Step[] {
  const names = (partitions: PartitionInfo[]) => partitions.map(({ topic, partition }) => `${topic}-${partition}`);
  const visible = new Set(names(overview.partitions.filter((partition) => isShown(partition, shown))));
  const events = overview.events.filter(({ fault, topic, partition }) => {
    if (fault || topic === null) return true;
    return partition === null ? shown.internal || !isInternalTopic(topic) : visible.has(`${topic}-${partition}`);
  });
  const requests = overview.requests.filter((request) => {
    const isSetup = SETUP.includes(request.api) || status(request).tone === "neutral";
    return (
      !isRoutine(request) && (request.fault || request.records.length || status(request).tone === "bad" || !isSetup)
    );
  });
  const findings = overview.findings.map((finding, index) => findingStep(finding, index, lanes));
  const label = start.said === undefined ? "End of the recording" : "Test failed";
  const end: Step = {
    id: "end",
    kind: "end",
    order: overview.end.moment + 0.9,
    ...overview.end,
    start_ms: overview.end.at_ms,
    lane: TEST,
    label,
    text: start.source?.code ? `${label}: ${start.source.code}` : label,
    tone: start.said === undefined ? "neutral" : "bad",
    source: start.source,
  };
  const steps = [
    ...actionSteps(start, overview).filter(
      (_, at) => shown.earlier || (start.actions?.[at]?.start[1] ?? 0) >= (start.since ?? 0),
    ),
    ...requestSteps(requests),
    ...eventSteps(events),
    ...findings.filter(({ finding }) => finding && !isConfiguration(finding)),
    end,
  ];
  return steps.sort((a, b) => a.order - b.order);
}

/**
 * Returns the first finding that may be a cause, and the step to open. A note without a
 * partition has nothing to show in the logs, so the report opens at the end, as without findings.
 */
export function openingOf(steps: Step[], { findings }: Overview): { step: Step; finding: Finding | null } {
  const finding = findings.find((finding) => !isConfiguration(finding) && !finding.is_weak) ?? null;
  const hasMoment = finding && (finding.severity !== "note" || finding.partition !== null);
  return { step: steps.find((step) => hasMoment && step.finding === finding) ?? (steps.at(-1) as Step), finding };
}

/** Returns the index of a step or, if it is not in the list, of the last step before it. */
export function indexOf(steps: Step[], step: Step): number {
  const index = steps.findIndex(({ id }) => id === step.id);
  return index >= 0 ? index : steps.findLastIndex(({ order }) => order <= step.order);
}
