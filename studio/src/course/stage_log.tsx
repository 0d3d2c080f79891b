/** A replica's log on the stage: its offsets, records, segments and figures. */

import { type Column, columns, isFold, lineOf } from "../model/columns";
import type { Terms } from "../model/playback";
import { recordLabel } from "../model/record_label";
import { type Leadership, type Log, list, type Partition, type Segment, type State } from "../model/report";
import { Badge } from "../ui";
import { Lane, type Scale } from "../view/lane";
import type { LogNotes, Pointer } from "./subject_notes";

/** The number of offsets in a short log. A longer one has as many as fit. */
const SLOTS = 8;

/** The length of a label above which records have a smaller font. */
const SHORT_LABEL = 3;

/** The space that a broker needs next to its log, in rem: side by side, and stacked on a narrow stage. */
const [WIDE_MARGIN, NARROW_MARGIN] = [28.5, 4];

/** The part of the wide margin that a log's figures take. */
const FIGURES = 9;

/** The part of the narrow margin that the arrows between replicas take. */
const ARROWS = 1.5;

/** The stage width in rem below which a log is under its broker's name. */
const NARROW = 46;

export const rem = (): number => Number.parseFloat(getComputedStyle(document.documentElement).fontSize);

export const isNarrow = (stageWidth: number): boolean => stageWidth < NARROW * rem();

/** How the logs are drawn. */
export interface LogLayout {
  /** The width of the stage in pixels. */
  width: number;
  showsSegments: boolean;
  showsFigures: boolean;
  /** Whether a broker has too little width for its name next to its log. */
  isStacked: boolean;
  /** Whether the logs have all their records. Those of a recording have only the latest. */
  isComplete: boolean;
}

type StageScale = Required<Scale> & { hasLongLabels: boolean };

/** Returns the offsets that fit: the latest, including truncated ones, and those at each log's lines. */
export function scale(
  { name, replicas }: Partition,
  before: State,
  layout: LogLayout,
  notes: LogNotes | null,
): StageScale {
  const narrow = layout.isStacked;
  // The segments' names and the notes can use the space of figures that are not shown.
  const wideMargin = (layout.showsSegments || notes) && !layout.showsFigures ? WIDE_MARGIN - FIGURES : WIDE_MARGIN;
  const narrowMargin = replicas.length === 1 && notes ? NARROW_MARGIN - ARROWS : NARROW_MARGIN;
  const space = layout.width - rem() * (narrow ? narrowMargin : wideMargin);
  const earlier = before.partitions.find((one) => one.name === name)?.replicas ?? [];
  const current = replicas.flatMap(({ log }) => log ?? []);
  const logs = [...current, ...earlier.flatMap(({ log }) => log ?? [])];
  // An active segment without records needs a column too.
  const end = Math.max(0, ...logs.map(({ end }) => end)) + (layout.showsSegments ? 1 : 0);
  const latest = logs.flatMap(({ records }) => records.slice(-2 * SLOTS));
  const longest = Math.max(1, ...latest.filter(({ marker }) => !marker).map((record) => recordLabel(record).length));
  const hasLongLabels = longest > SHORT_LABEL;
  // A character is 0.6 times as wide as the font size in the style sheet.
  const character = 0.6 * rem() * (hasLongLabels ? 0.75 : narrow ? 0.8125 : 1.125);
  const offsetWidth = 0.5 * rem() * (String(end).length + 2);
  // A marker and a note have a small font.
  const smallText = Math.max(notes?.longestLine ?? 0, ...latest.map(({ marker }) => marker?.length ?? 0));
  const textWidth = Math.max(longest * character, smallText * rem() * (narrow ? 0.35 : 0.45));
  const least = Math.ceil(Math.max(textWidth + (narrow ? 9 : 15), offsetWidth));
  const slots = Math.max(2, Math.min(Math.max(SLOTS, end), 2 * SLOTS, Math.floor(space / least)));
  const lines = current.flatMap((log) => [log.high_watermark, log.end]);
  lines.push(...(notes?.pointers.map(({ offset }) => offset) ?? []));
  if (layout.showsSegments) {
    const boundaries = current.flatMap(({ start, segments }) => [start, segments?.at(-1)?.base_offset ?? 0]);
    lines.push(...boundaries.filter((offset) => offset > 0));
  }
  const shown = columns(end, lines, slots);
  const width = Math.max(shown.length > slots ? 1 : least, Math.min(5 * rem(), Math.floor(space / shown.length)));
  return { from: shown[0]?.first ?? 0, slots: shown.length, width, columns: shown, hasLongLabels };
}

interface Props {
  /** The partition's name, if the broker has several. */
  name: string | null;
  log: Log;
  was: Log | undefined;
  /** Whether the broker acts as the leader. */
  leads: boolean;
  leadership: Leadership | null;
  scale: StageScale;
  layout: LogLayout;
  notes: LogNotes | null;
  terms: Terms;
}

export function StageLog({ name, log, was, leads, leadership, scale, layout, notes, terms }: Props) {
  const hidden = {
    end: !terms.has("log end offset"),
    highWatermark: !terms.has("high watermark"),
    lastStableOffset: !terms.has("last stable offset"),
    epochs: !terms.has("leader epoch") || notes !== null || !layout.showsFigures,
  };
  const figure = (name: string, value: (log: Log) => number) => (
    <div>
      <dt>{name}</dt>
      <dd class={was && value(was) !== value(log) ? "changed" : ""}>{value(log)}</dd>
    </div>
  );
  const known = terms.has("fetch offset") ? leadership : null;
  const firstListed = layout.isComplete ? log.start : (log.records[0]?.offset ?? log.end);
  const isRemoved = (offset: number) => offset < log.start || (offset >= firstListed && offset < log.end);
  const label = leads ? highWatermarkLabel(log, known) : undefined;
  const owners = notes?.owners?.join(", ");
  const classes = [scale.hasLongLabels && "stage-long-labels", notes?.record && "stage-noted"];
  return (
    <>
      <div class={classes.filter(Boolean).join(" ")} style={{ "--slot": `${scale.width}px` }}>
        {(name || notes?.owners) && (
          <p class="stage-replica-name">
            {name}{" "}
            {notes?.owners && (
              <Badge tone={owners ? "good" : "neutral"}>{owners ? `Assigned to ${owners}` : "Not assigned"}</Badge>
            )}
          </p>
        )}
        {layout.showsSegments && <Segments segments={log.segments ?? []} scale={scale} />}
        <span class="offsets" aria-hidden="true">
          {scale.columns.map((column, slot) => (
            <i key={slot} title={isFold(column) ? `offsets ${column.first} to ${column.last}` : undefined}>
              {terms.has("offset") && (isFold(column) ? "…" : column.first)}
            </i>
          ))}
        </span>
        <Lane
          log={log}
          was={was}
          scale={scale}
          hidden={hidden}
          label={label}
          note={notes?.record}
          isRemoved={isRemoved}
        />
        {notes && notes.pointers.length > 0 && <Pointers pointers={notes.pointers} scale={scale} />}
      </div>
      {layout.showsFigures && (
        <dl class="stage-figures">
          {figure("Log end offset", ({ end }) => end)}
          {!hidden.highWatermark && figure("High watermark", ({ high_watermark }) => high_watermark)}
          {known?.followers.map(({ broker, offset, holds_back }) => (
            <div key={broker} class={holds_back ? "stage-known holds-back" : "stage-known"}>
              <dt title="The offset of this follower's last fetch">Broker {broker} is at</dt>
              <dd>{offset ?? "?"}</dd>
              {holds_back && <dd class="visually-hidden">and holds back the high watermark</dd>}
            </div>
          ))}
        </dl>
      )}
    </>
  );
}

/** Labels offsets under a log, each on its own line. */
function Pointers({ pointers, scale }: { pointers: Pointer[]; scale: StageScale }) {
  return (
    <ul class="stage-pointers" style={{ width: `${scale.slots * scale.width}px` }}>
      {pointers.map(({ offset, text, tone }, row) => {
        const slot = lineOf(scale.columns, offset);
        return (
          <li
            key={row}
            class={`tone-${tone}`}
            style={{ left: `${slot * scale.width}px`, "--row": row, "--along": slot / scale.slots }}
          >
            <span class="mark-label">{text}</span>
          </li>
        );
      })}
    </ul>
  );
}

function highWatermarkLabel(log: Log, leadership: Leadership | null): string {
  if (leadership?.stalled && log.high_watermark < log.end) return "high watermark: ISR too small";
  const slowest = leadership?.followers.filter(({ holds_back }) => holds_back).map(({ broker }) => broker) ?? [];
  if (slowest.length === 0) return "high watermark";
  return `high watermark waits for ${slowest.length > 1 ? "brokers" : "broker"} ${list(slowest)}`;
}

/** Consecutive columns that are in the same segment, or in none or several. */
interface Span {
  segment: Segment | undefined;
  slots: number;
}

function spans(segments: Segment[], shown: Column[]): Span[] {
  const segmentOf = (offset: number) => segments.findLast(({ base_offset }) => base_offset <= offset);
  const found: Span[] = [];
  for (const { first, last } of shown) {
    const segment = segmentOf(first) === segmentOf(last) ? segmentOf(first) : undefined;
    const previous = found.at(-1);
    if (previous && previous.segment === segment) previous.slots += 1;
    else found.push({ segment, slots: 1 });
  }
  return found;
}

function Segments({ segments, scale }: { segments: Segment[]; scale: StageScale }) {
  const character = 0.6 * 0.75 * rem();
  return (
    <ul class="stage-segments" aria-label="Segments">
      {spans(segments, scale.columns).map(({ segment, slots }, index) => {
        const width = slots * scale.width;
        if (!segment) return <li key={index} aria-hidden="true" style={{ width: `${width}px` }} />;
        const isActive = segment === segments.at(-1);
        const fits = (text: string) => text.length * character + 10 <= width;
        const names = [segment.file, segment.file.replace(/^0+(?=\d)/, "…")];
        const texts = isActive ? [...names.map((name) => `${name} (active)`), ...names] : names;
        const title = isActive ? `${segment.file} (active)` : segment.file;
        return (
          <li
            key={index}
            class={isActive ? "stage-segment active" : "stage-segment"}
            style={{ width: `${width}px` }}
            title={title}
          >
            {texts.find(fits) ?? segment.base_offset}
          </li>
        );
      })}
    </ul>
  );
}
