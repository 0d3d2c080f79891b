/** The log of each replica of a partition, with one column per offset. */

import { useCallback, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Badge, Callout, Card, Icon } from "../ui";
import { count } from "./format";
import { covers, inPartition, isSamePartition, labelOf, OUTPUT_LOST } from "./highlight";
import type { Finding, History, Logs, Outage, PartitionInfo, Replica, ReplicaRecord } from "./history";
import { useLoaded } from "./loaded";
import type { RecordKey } from "./search";
import type { Step } from "./steps";

/** The number of offsets to show. */
const OFFSETS = 24;

const OUTAGES: Record<Outage, string> = { shutdown: "stopped", crash: "crashed", "power-loss": "lost power" };

interface Props {
  history: History;
  info: PartitionInfo;
  index: number;
  step: Step;
  finding: Finding | null;
  /** The offset to keep in view. */
  followed: number | undefined;
  onOpen: (record: RecordKey) => void;
}

export function PartitionLogs({ history, info, index, step, finding, followed, onOpen }: Props) {
  const name = `${info.topic}-${info.partition}`;
  const spans = step.request?.records.filter((span) => isSamePartition(span, info)) ?? [];
  // An offset that the user chose applies until the selection changes.
  const [chosen, setChosen] = useState<{ offset: number; step: Step } | null>(null);
  const ofFinding = inPartition(finding, info)?.offsets[0];
  const around = (chosen?.step === step ? chosen.offset : undefined) ?? followed ?? spans[0]?.from ?? ofFinding ?? null;
  const load = useCallback(
    () => history.logs(index, step.moment, around, OFFSETS),
    [history, index, step.moment, around],
  );
  const { value: logs, error, isStale } = useLoaded(load);
  const scroller = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const element = scroller.current;
    if (!element || !logs || isStale) return;
    const column = element.querySelector<HTMLElement>(`[data-offset="${around}"]`);
    const head = element.querySelector("th")?.offsetWidth ?? 0;
    const margin = column ? Math.max(0, element.clientWidth - head - 2 * column.offsetWidth) / 2 : 0;
    element.scrollLeft = column ? column.offsetLeft - head - margin : element.scrollWidth;
  }, [logs, around, isStale]);
  if (error)
    return (
      <Callout tone="bad" role="alert" title={`Cannot show ${name}`}>
        {error}
      </Callout>
    );
  if (!logs) return null;

  const offsets = Array.from({ length: logs.to - logs.from }, (_, at) => logs.from + at);
  const cell = (replica: Replica, offset: number) => {
    const record = replica.records.find((record) => record.offset === offset);
    const epoch = record?.leader_epoch ?? 0;
    return (
      <td key={offset}>
        {record && (
          <RecordButton
            record={record}
            label={labelOf(finding, info, record)}
            moment={step.moment}
            isCarried={spans.some((span) => covers(span, info, offset, epoch))}
            isCommitted={logs.high_watermark === null || offset < logs.high_watermark}
            isBlocked={logs.blocked !== null && offset >= logs.blocked.offset}
            onClick={() => onOpen({ partition: index, offset, epoch })}
          />
        )}
      </td>
    );
  };
  return (
    <Card
      class="report-partition"
      level={3}
      flush
      title={name}
      actions={
        <>
          <span class="quiet">
            {logs.leader === null ? "No leader" : `Leader epoch ${logs.leader_epoch}`}
            {logs.high_watermark !== null && `, high watermark ${logs.high_watermark}`}
            {logs.blocked && `, last stable offset ${logs.blocked.offset}`}
          </span>
          <Pager name={name} logs={logs} onGo={(offset) => setChosen({ offset, step })} />
        </>
      }
    >
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users must be able to scroll the logs */}
      <section ref={scroller} class="table-scroll" aria-label={`Logs of ${name}`} aria-busy={isStale} tabIndex={0}>
        <table>
          <thead>
            <tr>
              <th scope="col">Offset</th>
              {offsets.map((offset) => (
                <th key={offset} scope="col" data-offset={offset}>
                  {offset}
                </th>
              ))}
              <td />
            </tr>
          </thead>
          <tbody>
            {logs.blocked && (
              <Pointer
                class="report-stable"
                name="read_committed"
                logs={logs}
                offset={logs.blocked.offset}
                arrow="▼"
                text={`last stable offset ${logs.blocked.offset}: blocked by an open transaction${logs.blocked.transaction ? ` of ${logs.blocked.transaction}` : ""}`}
              />
            )}
            {logs.replicas.map((replica) => (
              <tr key={replica.broker}>
                <th scope="row">
                  Broker {replica.broker} <Role replica={replica} leader={logs.leader} />
                </th>
                {offsets.map((offset) => cell(replica, offset))}
                <td class="quiet">{logEnd(replica, logs)}</td>
              </tr>
            ))}
            {logs.committed.map(({ group, offset }) => (
              <Pointer
                key={group}
                class="report-committed"
                name={`Group ${group}`}
                logs={logs}
                offset={offset}
                text={`committed offset ${offset}`}
              />
            ))}
          </tbody>
        </table>
      </section>
      {info.omitted_records > 0 && (
        <p class="report-note quiet">The first {count(info.omitted_records, "record")} are omitted to save memory.</p>
      )}
    </Card>
  );
}

interface PointerProps {
  class: string;
  name: string;
  logs: Logs;
  offset: number;
  arrow?: string;
  text: string;
}

/** A row that points at an offset, if that is among the columns. */
function Pointer({ class: kind, name, logs: { from, to }, offset, arrow = "▲", text }: PointerProps) {
  const isInView = from <= offset && offset <= to;
  const column = isInView ? offset : to;
  return (
    <tr class={`report-pointer ${kind}`}>
      <th scope="row" title={name}>
        <div class="truncate">{name}</div>
      </th>
      {column > from && <td colSpan={column - from} />}
      <td colSpan={to - column + 1}>{isInView ? `${arrow} ${text}` : text}</td>
    </tr>
  );
}

/** Describes the end of a replica's log, unless its last record is visible. */
function logEnd({ log_end_offset: end }: Replica, { start, from, to }: Logs): string {
  if (end === null) return "no log yet";
  if (end === start) return "empty";
  return end > to || end <= from ? `log end offset ${end}` : "";
}

function Role({ replica: { broker, down, in_sync }, leader }: { replica: Replica; leader: number | null }) {
  if (down) {
    const hint = down === "power-loss" ? " Records that were not flushed can be missing after its restart." : "";
    return (
      <span title={`This is the log that the broker had when it stopped.${hint}`}>
        <Badge tone="bad">
          {broker === leader && "leader, "}
          {OUTAGES[down]}
        </Badge>
      </span>
    );
  }
  if (broker === leader) return <Badge tone="accent">leader</Badge>;
  return in_sync ? <Badge>in sync</Badge> : <Badge tone="warn">not in sync</Badge>;
}

interface RecordProps {
  record: ReplicaRecord;
  /** The selected finding's word for the record. */
  label: string | null;
  moment: number;
  /** Whether the selected request wrote or fetched the record. */
  isCarried: boolean;
  isCommitted: boolean;
  /** Whether the record is at or above the last stable offset. */
  isBlocked: boolean;
  onClick: () => void;
}

function RecordButton({
  record: { key, value, marker, lost, state },
  label,
  moment,
  isCarried,
  isCommitted,
  isBlocked,
  onClick,
}: RecordProps) {
  const ofTransaction = state === "open" ? "open transaction" : (state ?? (isBlocked && !marker ? "blocked" : null));
  const badge = lost === null ? (label ?? ofTransaction) : lost > moment ? "lost later" : "lost";
  return (
    <button
      type="button"
      class="report-record"
      data-highlighted={label ? true : undefined}
      data-carried={isCarried || undefined}
      data-uncommitted={!isCommitted || undefined}
      title={isCommitted ? undefined : "At or above the high watermark, so not yet visible to consumers"}
      onClick={onClick}
    >
      <span class="report-record-key">
        {marker || key === null ? <i>{marker ? `${marker} marker` : "no key"}</i> : <b class="truncate">{key}</b>}
        {badge && <Badge tone={lost === null && label !== OUTPUT_LOST ? "warn" : "bad"}>{badge}</Badge>}
      </span>
      {marker || value === null ? (
        <i>{marker ? "control record" : "null"}</i>
      ) : (
        <span class="truncate">{value || '""'}</span>
      )}
      {!isCommitted && <span class="visually-hidden">not below the high watermark</span>}
    </button>
  );
}

function Pager({
  name,
  logs: { start, end, from, to },
  onGo,
}: {
  name: string;
  logs: Logs;
  onGo: (offset: number) => void;
}) {
  if (end - start <= OFFSETS) return null;
  return (
    <>
      <input
        type="number"
        class="small"
        aria-label={`Go to an offset of ${name}`}
        placeholder={`${start} to ${end - 1}`}
        onChange={({ currentTarget: { valueAsNumber } }) => Number.isSafeInteger(valueAsNumber) && onGo(valueAsNumber)}
      />
      <div class="button-group">
        <button
          type="button"
          class="small"
          aria-label={`Earlier records of ${name}`}
          disabled={from <= start}
          onClick={() => onGo(Math.max(start, from - OFFSETS / 2))}
        >
          <Icon name="back" />
        </button>
        <button
          type="button"
          class="small"
          aria-label={`Later records of ${name}`}
          disabled={to >= end}
          onClick={() => onGo(Math.min(end - 1, to + OFFSETS / 2))}
        >
          <Icon name="next" />
        </button>
      </div>
    </>
  );
}
