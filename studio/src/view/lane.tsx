/**
 * A replica's log: one box per record, with lines at the log end offset, high watermark and last
 * stable offset.
 */

import { truncatedRecords } from "../model/changes";
import type { Log, LogRecord } from "../model/report";

/** The width of a record in pixels. Must match the style sheet. */
export const SLOT = 40;

/** The visible offset range, shared by all replicas of a partition. */
export interface Scale {
  from: number;
  slots: number;
}

/** The value that the engine reports for a transaction marker. */
const MARKER = "(marker)";

/** The number of colors for leader epochs. */
export const COLOURS = 6;

export function Lane({ log, was, scale }: { log: Log; was: Log | undefined; scale: Scale }) {
  const isShown = ({ offset }: LogRecord) => offset >= scale.from && offset < scale.from + scale.slots;
  const known = new Set(was?.records.map(({ offset, epoch }) => `${offset}@${epoch}`));
  // Records older than the previous step's first reported record are not new.
  const first = was?.records[0]?.offset ?? was?.end ?? 0;
  const records = log.records.filter(isShown);
  const taken = new Set(records.map(({ offset }) => offset));
  const cut = was ? truncatedRecords(was, log).filter((record) => isShown(record) && !taken.has(record.offset)) : [];
  const box = (record: LogRecord, more: string) => (
    <span
      key={record.offset}
      class={`record epoch-${record.epoch % COLOURS} ${more}`}
      style={{ left: `${(record.offset - scale.from) * SLOT}px` }}
      title={`${record.value}, offset ${record.offset}, epoch ${record.epoch}`}
    >
      {record.value === MARKER ? "end" : record.value}
      <small>e{record.epoch}</small>
    </span>
  );
  const line = (name: string, offset: number) =>
    offset >= scale.from &&
    offset <= scale.from + scale.slots && (
      <span key={name} class={`mark ${name}`} style={{ left: `${(offset - scale.from) * SLOT}px` }} />
    );
  return (
    <>
      <div class="log" aria-hidden="true" style={{ width: `${scale.slots * SLOT}px` }}>
        {records.map((record) => {
          const isNew = was && record.offset >= first && !known.has(`${record.offset}@${record.epoch}`);
          return box(record, `${isNew ? "new" : ""} ${record.offset >= log.high_watermark ? "open" : ""}`);
        })}
        {cut.map((record) => box(record, "cut"))}
        {log.last_stable_offset !== log.high_watermark && line("lso", log.last_stable_offset)}
        {line("leo", log.end)}
        {line("hw", log.high_watermark)}
      </div>
      <span class="visually-hidden">{describe(log)}</span>
    </>
  );
}

/** The number of records described to screen readers. */
const LAST = 20;

function describe({ records, high_watermark, last_stable_offset }: Log): string {
  if (!records.length) return "no records";
  const shown = records.slice(-LAST);
  const earlier = records.length - shown.length;
  const descriptions = shown.map(({ value, offset, epoch }, index) => {
    const isNext = shown[index - 1]?.epoch !== epoch;
    return `${isNext ? `epoch ${epoch}: ` : ""}${value}${offset >= high_watermark ? " (above the high watermark)" : ""}`;
  });
  const stable = last_stable_offset === high_watermark ? "" : `; last stable offset ${last_stable_offset}`;
  return `${earlier ? `${earlier} earlier records, then ` : ""}${descriptions.join(", ")}${stable}`;
}
