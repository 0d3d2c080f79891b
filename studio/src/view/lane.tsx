/**
 * A replica's log: one box per record, with lines at the log end offset, high watermark and last
 * stable offset.
 */

import { truncatedRecords } from "../model/changes";
import { type Column, consecutive, isFold, lineOf, slotOf } from "../model/columns";
import { MARKER, recordKey, recordLabel } from "../model/record_label";
import type { Log, LogRecord } from "../model/report";

/** The minimum width of a record in pixels. */
export const SLOT = 40;

/** The visible offset range, shared by all replicas of a partition. */
export interface Scale {
  from: number;
  slots: number;
  /** The width of a record in pixels, if it is not `SLOT`. */
  width?: number;
  /** Replaces `from` if some offsets are folded. */
  columns?: Column[];
}

/** Returns the record width in pixels that fits the longest label of the latest `count` records. */
export function slotWidth(logs: (Log | null)[], count: number): number {
  const lengths = logs.flatMap((log) => log?.records.slice(-count).map((record) => recordLabel(record).length) ?? []);
  const character = 0.45 * Number.parseFloat(getComputedStyle(document.documentElement).fontSize);
  return Math.max(SLOT, Math.ceil(Math.max(0, ...lengths) * character) + 10);
}

/** The number of colors for leader epochs. */
export const COLOURS = 6;

/** The parts of a lane to leave out, because the course has not introduced them yet. */
type Hidden = Partial<Record<"end" | "highWatermark" | "lastStableOffset" | "epochs", boolean>>;

/** Further lines in a record's box, in place of its leader epoch. */
export interface RecordNote {
  lines: string[];
  tone?: "neutral" | "good" | "warn" | "bad";
  hidesLabel?: boolean;
}

interface Props {
  log: Log;
  was: Log | undefined;
  scale: Scale;
  hidden?: Hidden;
  /** The label of the high watermark. */
  label?: string | undefined;
  note?: ((record: LogRecord) => RecordNote | undefined) | undefined;
  /** Returns whether retention or compaction has removed an offset. */
  isRemoved?: (offset: number) => boolean;
}

export function Lane({ log, was, scale, hidden = {}, label, note, isRemoved }: Props) {
  const columns = scale.columns ?? consecutive(scale.from, scale.slots);
  const isOpen = ({ offset }: LogRecord) => !hidden.highWatermark && offset >= log.high_watermark;
  const width = scale.width ?? SLOT;
  const isShown = ({ offset }: LogRecord) => slotOf(columns, offset) >= 0;
  const known = new Set(was?.records.map(({ offset, epoch }) => `${offset}@${epoch}`));
  // Records older than the previous step's first reported record are not new.
  const first = was?.records[0]?.offset ?? was?.end ?? 0;
  const records = log.records.filter(isShown);
  const taken = new Set(records.map(({ offset }) => offset));
  const cut = was ? truncatedRecords(was, log).filter((record) => isShown(record) && !taken.has(record.offset)) : [];
  const box = (record: LogRecord, more: string) => {
    const { lines = [], tone, hidesLabel } = note?.(record) ?? {};
    const colour = tone ? `noted tone-${tone}` : `epoch-${hidden.epochs ? 0 : record.epoch % COLOURS}`;
    return (
      <span
        key={recordKey(record)}
        data-record={recordKey(record)}
        data-marker={record.value === MARKER || undefined}
        class={`record ${colour} ${more}`}
        style={{ left: `${slotOf(columns, record.offset) * width}px` }}
        title={`${valueText(record)}, offset ${record.offset}${hidden.epochs ? "" : `, epoch ${record.epoch}`}`}
      >
        {!hidesLabel && recordLabel(record)}
        {!hidden.epochs && !note && <small>e{record.epoch}</small>}
        {lines.map((text) => (
          <em key={text}>{text}</em>
        ))}
      </span>
    );
  };
  const line = (name: string, offset: number, text?: string) => {
    const slot = lineOf(columns, offset);
    return (
      slot >= 0 && (
        <span key={name} class={`mark ${name}`} style={{ left: `${slot * width}px`, "--along": slot / columns.length }}>
          {text && <span class="mark-label">{text}</span>}
        </span>
      )
    );
  };
  const placeholder = (column: Column, slot: number) => {
    const style = { left: `${slot * width}px` };
    const isGone = isFold(column) ? column.last < log.start : isRemoved?.(column.first) && !taken.has(column.first);
    if (isGone)
      return (
        <span key={`removed ${column.first}`} class="record removed" style={style}>
          ×
        </span>
      );
    const hasFoldedRecords = isFold(column) && column.first < log.end;
    return (
      hasFoldedRecords && (
        <span key={`fold ${column.first}`} class="record folded" style={style}>
          …
        </span>
      )
    );
  };
  return (
    <>
      <div class="log" aria-hidden="true" style={{ width: `${scale.slots * width}px`, "--slot": `${width}px` }}>
        {columns.map(placeholder)}
        {records.map((record) => {
          const isNew = was && record.offset >= first && !known.has(`${record.offset}@${record.epoch}`);
          return box(record, `${isNew ? "new" : ""} ${isOpen(record) ? "open" : ""}`);
        })}
        {cut.map((record) => box(record, "cut"))}
        {!hidden.lastStableOffset &&
          log.last_stable_offset !== log.high_watermark &&
          line("lso", log.last_stable_offset)}
        {!hidden.end && line("leo", log.end)}
        {!hidden.highWatermark && line("hw", log.high_watermark, label)}
      </div>
      <span class="visually-hidden">{describe(log, hidden, note)}</span>
    </>
  );
}

/** The number of records described to screen readers. */
const LAST = 20;

const valueText = ({ value, marker }: LogRecord): string => (marker ? `(${marker})` : value);

function describe({ records, high_watermark, last_stable_offset }: Log, hidden: Hidden, note: Props["note"]): string {
  if (!records.length) return "no records";
  const shown = records.slice(-LAST);
  const earlier = records.length - shown.length;
  const descriptions = shown.map((record, index) => {
    const { offset, epoch } = record;
    const { lines, hidesLabel } = note?.(record) ?? {};
    const value = valueText(record) + (lines && !hidesLabel ? ` (${lines.join(", ")})` : "");
    const isOpen = !hidden.highWatermark && offset >= high_watermark;
    const isNext = !hidden.epochs && shown[index - 1]?.epoch !== epoch;
    return `${isNext ? `epoch ${epoch}: ` : ""}${value}${isOpen ? " (above the high watermark)" : ""}`;
  });
  const stable =
    hidden.lastStableOffset || last_stable_offset === high_watermark
      ? ""
      : `; last stable offset ${last_stable_offset}`;
  return `${earlier ? `${earlier} earlier records, then ` : ""}${descriptions.join(", ")}${stable}`;
}
