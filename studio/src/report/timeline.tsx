/** The timeline: a lane for the test, one for each client, and one for the cluster. */

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { Card, Icon, type IconName } from "../ui";
import { count, place, seconds, shortNames } from "./format";
import { carries } from "./highlight";
import type { Finding } from "./history";
import { marksByLane, positions } from "./scale";
import { CLUSTER, laneName, laneOf, type Step, TEST } from "./steps";

/** The room at the left and at the right end of the axis, in pixels. */
const [LEFT, RIGHT] = [12, 16];
/** The minimum distance between two times on the axis, in pixels. */
const TICK_DISTANCE = 96;
/** The room that a mark needs in addition to its label, in pixels. */
const MARK_PADDING = 34;
/** The maximum width of a label, in pixels. A longer one would look like a duration. */
const MAX_LABEL_WIDTH = 272;
/** The number of lanes that fit without scrolling. */
const VISIBLE_LANES = 6;

const px = (pixels: number): string => `${pixels}px`;

const ruler = document.createElement("canvas").getContext("2d");

/** Returns the longest of a step's labels that fits completely, if one does. */
function fittingLabel({ label, shortLabel }: Step, room: number, font: string): string | undefined {
  if (!ruler) return undefined;
  ruler.font = font;
  const limit = Math.min(room - MARK_PADDING, MAX_LABEL_WIDTH);
  return [label, shortLabel].find((text) => text && ruler.measureText(text).width <= limit);
}

/** Returns the font of the labels, in the bold weight that some of them have. */
function labelFont(track: Element | null): string {
  const { fontSize = "12px", fontFamily = "sans-serif" } = track ? getComputedStyle(track) : {};
  return `600 ${fontSize} ${fontFamily}`;
}

const ICONS: Partial<Record<Step["kind"], IconName>> = { fault: "bolt", finding: "warning", end: "cross" };

/** The symbol of a step. Its shape shows the kind, so that color is not the only cue. */
export function StepSymbol({ step }: { step: Step }) {
  const isFailed = step.kind === "request" && step.tone === "bad";
  const icon = isFailed ? "cross" : step.kind === "end" && step.tone !== "bad" ? "check" : ICONS[step.kind];
  return (
    <span class={`report-symbol report-symbol-${icon ? "icon" : step.kind} tone-${step.tone}`}>
      {icon && <Icon name={icon} />}
    </span>
  );
}

interface Props {
  steps: Step[];
  lanes: string[];
  selected: Step;
  /** The index of the selected step, or of the last step before it. */
  index: number;
  finding: Finding | null;
  onSelect: (step: Step) => void;
  onMove: (by: 1 | -1) => void;
  actions: ComponentChildren;
}

export function Timeline({ steps, lanes, selected, index, finding, onSelect, onMove, actions }: Props) {
  const axis = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => setWidth(axis.current?.clientWidth ?? 0));
    if (axis.current) observer.observe(axis.current);
    return () => observer.disconnect();
  }, []);
  const names = useMemo(() => shortNames(lanes.map(laneName)), [lanes]);
  const longest = [...names.values()].reduce((longest, { length }) => Math.max(longest, length), 0);
  const culprit = finding && laneOf(finding, lanes);
  const scroller = useRef<HTMLDivElement>(null);
  const followed = selected.lane === TEST || selected.lane === CLUSTER ? culprit : selected.lane;
  useLayoutEffect(() => {
    const [element, rows] = [scroller.current, scroller.current?.querySelectorAll("li")];
    const [height, at] = [rows?.[0]?.offsetHeight ?? 0, followed === CLUSTER ? -1 : lanes.indexOf(followed ?? "")];
    if (!element || at < 0) return;
    // The axis and up to two pinned lanes cover each end.
    const top = at * height - element.scrollTop;
    if (top < 2 * height || top > element.clientHeight - 4 * height) element.scrollTop = (at - 2.5) * height;
  }, [followed, lanes]);
  const [zoom, setZoom] = useState(1);
  const all = useMemo(() => positions(steps), [steps]);
  // The visible part only moves when the selection leaves it, so that a click does not shift it.
  const view = useRef({ from: 0, zoom });
  const cursor = all[index] ?? 0;
  if (view.current.zoom !== zoom || cursor < view.current.from || cursor > view.current.from + 1 / zoom) {
    view.current = { from: Math.max(0, Math.min(1 - 1 / zoom, cursor - 0.5 / zoom)), zoom };
  }
  const { from } = view.current;
  const x = (at: number) => LEFT + ((all[at] ?? 0) - from) * zoom * (width - LEFT - RIGHT);
  const isRelated = (step: Step) => Boolean(step.request && carries(step.request, finding));
  const rank = (step: Step) => {
    if (step.id === selected.id) return 5;
    if (step.kind === "finding" || step.kind === "end") return 4;
    return step.tone === "bad" ? 3 : isRelated(step) ? 2 : 1;
  };
  const font = labelFont(axis.current);
  const marks = marksByLane(steps, x, width, rank);
  const [ticks, faults]: [{ x: number; text: string }[], Set<number>] = [[], new Set()];
  for (const [at, step] of steps.entries()) {
    if (x(at) < 0 || x(at) > width) continue;
    if (step.kind === "fault") faults.add(Math.round(x(at)));
    const [last, text] = [ticks.at(-1), seconds(step.start_ms)];
    const hasRoom = !last || (x(at) - last.x >= TICK_DISTANCE && last.text !== text);
    if (hasRoom && x(at) < width - 56) ticks.push({ x: x(at), text });
  }
  return (
    <Card class="report-timeline" flush>
      <div class="report-toolbar">
        <h2>Timeline</h2>
        {lanes.length > VISIBLE_LANES && <span class="quiet">{count(lanes.length - 2, "client")}</span>}
        <div class="button-group">
          <button type="button" class="small" aria-label="Previous step" onClick={() => onMove(-1)}>
            <Icon name="back" />
          </button>
          <button type="button" class="small" aria-label="Next step" onClick={() => onMove(1)}>
            <Icon name="next" />
          </button>
        </div>
        <p class="report-now" role="status">
          <span>
            <time>{seconds(selected.at_ms)}</time> {selected.request && <b>{laneName(selected.lane)} </b>}
            {selected.text}
            {selected.source && <span class="quiet"> ({place(selected.source)})</span>}
          </span>
        </p>
        <div class="button-group">
          <button
            type="button"
            class="small"
            aria-label="Zoom out"
            disabled={zoom === 1}
            onClick={() => setZoom(zoom / 3)}
          >
            −
          </button>
          <button
            type="button"
            class="small"
            aria-label="Zoom in"
            disabled={zoom * 6 > steps.length}
            onClick={() => setZoom(zoom * 3)}
          >
            +
          </button>
        </div>
        {actions}
      </div>
      <div ref={scroller} class="report-lanes" style={{ "--name-length": longest }}>
        <div class="report-lane report-axis">
          <span class="quiet" title="Steps are spaced evenly, and long waits are shortened.">
            Cluster time
          </span>
          <div ref={axis} class="report-track">
            {ticks.map((tick) => (
              <span key={tick.x} class="report-tick" style={{ left: px(tick.x) }} aria-hidden="true">
                {tick.text}
              </span>
            ))}
            <input
              type="range"
              class="visually-hidden"
              aria-label="Step"
              aria-valuetext={`${index + 1} of ${steps.length}`}
              min={0}
              max={steps.length - 1}
              value={index}
              onInput={({ currentTarget }) => onSelect(steps[currentTarget.valueAsNumber] ?? selected)}
            />
          </div>
        </div>
        <ul aria-label="Lanes">
          {lanes.map((lane) => (
            <li key={lane} class="report-lane" data-culprit={(lane === culprit && lane !== CLUSTER) || undefined}>
              <span class={lane === TEST || lane === CLUSTER ? "eyebrow" : "report-lane-name"} title={laneName(lane)}>
                {names.get(laneName(lane))}
              </span>
              {/* The list of steps has the same content for keyboards and screen readers. */}
              <div class="report-track" aria-hidden="true">
                {[...faults].map((left) => (
                  <span key={left} class="report-fault-line" style={{ left: px(left) }} />
                ))}
                <span class="report-cursor" style={{ left: px(x(index)) }} />
                {marks.get(lane)?.map(({ step, x, room, count: merged }) => (
                  // biome-ignore lint/a11y: a shortcut for the pointer; the list of steps has the buttons
                  <span
                    key={step.id}
                    class={`report-mark report-mark-${step.kind} tone-${step.tone}`}
                    data-related={isRelated(step) || undefined}
                    data-selected={step.id === selected.id || undefined}
                    style={{ left: px(x), maxWidth: px(Math.max(20, room - 3)) }}
                    title={`${seconds(step.start_ms)}: ${step.text}${merged > 1 ? ` (and ${count(merged - 1, "more step")})` : ""}`}
                    onClick={() => onSelect(step)}
                  >
                    <StepSymbol step={step} />
                    <span class="report-mark-label">{fittingLabel(step, room, font)}</span>
                  </span>
                ))}
              </div>
            </li>
          ))}
        </ul>
      </div>
    </Card>
  );
}
