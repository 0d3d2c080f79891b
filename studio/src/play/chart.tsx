/** The chart of a partition over time. It is also a slider, which selects a moment. */

import { useMemo, useRef, useState } from "preact/hooks";
import { list, type Partition, type Run, time } from "../model/report";
import { Legend, sample } from "../view/legend";
import { ChartPlot, fractionOf, percent } from "./chart_plot";
import { type Period, partitionHistory } from "./partition_history";

const SECOND_MS = 1000;

/** The period that the zoomed chart shows. */
const ZOOM_MS = 60_000;

/** The time that selects the last step, even if several steps end at the same time. */
const LATEST = Number.POSITIVE_INFINITY;

interface Props {
  /** The complete run, which may continue after the selected moment. */
  run: Run;
  /** The partition at the selected moment. */
  partition: Partition;
  atMs: number;
  /** Whether the run has a scenario, so that a moment inside a wait can be shown. */
  isScenario: boolean;
  onSelect: (atMs: number) => Promise<unknown>;
}

export function Chart({ run, partition, atMs, isScenario, onSelect }: Props) {
  const history = useMemo(() => partitionHistory(run, partition.name), [run, partition.name]);
  const [isZoomed, setZoomed] = useState(false);
  const { requestedMs, request } = useLatestRequest(onSelect);
  const startMs = history.leaderAndIsr[0]?.atMs ?? 0;
  const endMs = run.steps.at(-1)?.at_ms ?? 0;
  if (endMs <= startMs) return <p class="quiet">The chart appears when time has passed.</p>;

  const cursorMs = Math.min(requestedMs ?? atMs, endMs);
  const whole = { fromMs: startMs, toMs: endMs };
  const canZoom = endMs - startMs > ZOOM_MS;
  const period = isZoomed && canZoom ? zoomed(whole, cursorMs) : whole;
  const select = (ms: number) => request(ms >= endMs ? LATEST : Math.max(startMs, ms));
  const onClick = (event: MouseEvent) => {
    const { left, width } = (event.currentTarget as HTMLElement).getBoundingClientRect();
    select(period.fromMs + ((event.clientX - left) / width) * (period.toMs - period.fromMs));
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const earlierMs = previousMoment(run, cursorMs, isScenario);
    const targets: Record<string, number> = {
      ArrowLeft: earlierMs,
      ArrowDown: earlierMs,
      ArrowRight: cursorMs + SECOND_MS,
      ArrowUp: cursorMs + SECOND_MS,
      PageDown: history.leaderAndIsr.findLast((change) => change.atMs <= earlierMs)?.atMs ?? startMs,
      PageUp: history.leaderAndIsr.find((change) => change.atMs > cursorMs)?.atMs ?? endMs,
      Home: startMs,
      End: endMs,
    };
    const target = targets[event.key];
    if (target === undefined || event.altKey || event.ctrlKey || event.metaKey) return;
    // The page's own shortcuts use the same keys.
    event.stopPropagation();
    event.preventDefault();
    select(target);
  };
  return (
    <div class="play-chart">
      <div class="row">
        <h3>
          {partition.name} at {time(atMs)}
        </h3>
        {canZoom && (
          <button
            type="button"
            class="small"
            title="Show one minute"
            aria-pressed={isZoomed}
            onClick={() => setZoomed(!isZoomed)}
          >
            Zoom
          </button>
        )}
        <button type="button" class="small" disabled={atMs >= endMs} onClick={() => select(endMs)}>
          Latest
        </button>
      </div>
      <div
        class="play-chart-slider"
        role="slider"
        tabIndex={0}
        aria-label={`Time in the chart of ${partition.name}`}
        aria-valuemin={startMs / SECOND_MS}
        aria-valuemax={endMs / SECOND_MS}
        aria-valuenow={atMs / SECOND_MS}
        aria-valuetext={`${time(atMs)}: ${describe(partition)}`}
        aria-busy={requestedMs !== null}
        title="Click to go to a moment. ← and → move by a second, Page Up and Page Down to a change."
        onClick={onClick}
        onKeyDown={onKeyDown}
      >
        <ChartPlot history={history} period={period} />
        <i class="play-chart-cursor" style={{ left: percent(fractionOf(period, cursorMs)) }} />
      </div>
      <Legend
        label="Legend of the chart"
        entries={[
          [sample("play-chart-broker", "n"), "log end offset of broker n"],
          [sample("play-chart-area-symbol"), "below the high watermark"],
          [sample("play-chart-change-symbol"), "the leader or the ISR changes"],
        ]}
      />
    </div>
  );
}

/** Loads one moment at a time, and skips the moments that a later request has replaced, as when a key repeats. */
function useLatestRequest(load: Props["onSelect"]) {
  const [requestedMs, setRequestedMs] = useState<number | null>(null);
  const latest = useRef<number | null>(null);
  const request = async (atMs: number) => {
    const isLoading = latest.current !== null;
    latest.current = atMs;
    setRequestedMs(atMs);
    if (isLoading) return;
    let loaded: number;
    do {
      loaded = latest.current;
      await load(loaded);
    } while (loaded !== latest.current);
    latest.current = null;
    setRequestedMs(null);
  };
  return { requestedMs, request };
}

/** Returns the minute that includes `atMs`. Minutes are counted from the end, so a click does not move the chart. */
function zoomed(whole: Period, atMs: number): Period {
  const minutes = Math.floor((whole.toMs - atMs) / ZOOM_MS) + 1;
  const fromMs = Math.max(whole.fromMs, whole.toMs - minutes * ZOOM_MS);
  return { fromMs, toMs: fromMs + ZOOM_MS };
}

/** Returns the previous second of a scenario's wait, or else the end of the previous step. */
function previousMoment({ steps }: Run, atMs: number, isScenario: boolean): number {
  const previous = steps.findLastIndex((entry) => entry.at_ms < atMs);
  const previousMs = steps[previous]?.at_ms ?? 0;
  const isWaiting = isScenario && steps[previous + 1]?.text.startsWith("advance ");
  return isWaiting ? Math.max(previousMs, atMs - SECOND_MS) : previousMs;
}

function describe({ leader, isr, replicas }: Partition): string {
  const highWatermark = replicas.find(({ broker }) => broker === leader)?.log?.high_watermark ?? "unknown";
  const logEnds = replicas.map(({ broker, log }) => `${log?.end ?? "unknown"} on broker ${broker}`);
  return `leader ${leader ?? "none"}; ISR ${list(isr)}; high watermark ${highWatermark}; log end offset ${logEnds.join(", ")}`;
}
