/** The drawing of the chart: the offsets, and under them a bar with the roles of each replica. */

import { time } from "../model/report";
import { type PartitionHistory, type Period, type Sample, valueAt, within } from "./partition_history";
import { ROLE_NAMES } from "./roles";

/** The size of the plot's coordinate system. The style sheet stretches it to the available space. */
const SIZE = 1000;

/** The number of series colors in the style sheet. */
const COLORS = 6;

export const percent = (fraction: number): string => `${100 * fraction}%`;

export const fractionOf = ({ fromMs, toMs }: Period, atMs: number): number => (atMs - fromMs) / (toMs - fromMs);

interface Props {
  history: PartitionHistory;
  period: Period;
}

export function ChartPlot({ history, period }: Props) {
  const highWatermark = within(history.highWatermark, period);
  const replicas = history.replicas.map(({ broker, logEnd, roles }, index) => ({
    broker,
    logEnd: within(logEnd, period),
    roles: within(roles, period),
    color: `var(--series-${(index % COLORS) + 1})`,
  }));
  const { low, high, ticks } = offsetAxis([...highWatermark, ...replicas.flatMap(({ logEnd }) => logEnd)]);
  const x = (atMs: number) => fractionOf(period, atMs);
  const y = (offset: number) => (high - offset) / (high - low);
  const scaled = (fraction: number) => Math.round(SIZE * fraction);
  const path = ([first, ...rest]: Sample<number>[]) => {
    if (!first) return "";
    const steps = rest.map(({ atMs, value }) => `H${scaled(x(atMs))}V${scaled(y(value))}`);
    return `M${scaled(x(first.atMs))} ${scaled(y(first.value))}${steps.join("")}H${SIZE}`;
  };
  return (
    <>
      <div class="play-chart-offsets">
        {ticks.map((offset) => (
          <div key={offset} class="play-chart-tick" style={{ top: percent(y(offset)) }}>
            <span>{offset}</span>
          </div>
        ))}
        <svg viewBox={`0 0 ${SIZE} ${SIZE}`} preserveAspectRatio="none" aria-hidden="true">
          {highWatermark[0] && (
            <path
              class="play-chart-committed"
              d={`${path(highWatermark)}V${SIZE}H${scaled(x(highWatermark[0].atMs))}z`}
            />
          )}
          {within(history.leaderAndIsr, period)
            .slice(1)
            .map(({ atMs }) => (
              <path key={atMs} class="play-chart-change" d={`M${scaled(x(atMs))} 0V${SIZE}`} />
            ))}
        </svg>
        {replicas.map(({ broker, logEnd, color }, index) => (
          <svg
            key={broker}
            class="play-chart-line"
            style={{ "--rank": index - (replicas.length - 1) / 2 }}
            viewBox={`0 0 ${SIZE} ${SIZE}`}
            preserveAspectRatio="none"
            aria-hidden="true"
          >
            <path d={path(logEnd)} stroke={color} />
          </svg>
        ))}
        {replicas.map(({ broker, logEnd, color }, index) =>
          labelPositions(index, replicas.length).map((position) => {
            const offset = valueAt(logEnd, period.fromMs + position * (period.toMs - period.fromMs));
            if (offset === undefined) return null;
            const style = { color, left: percent(position), top: percent(y(offset)) };
            return (
              <b key={`${broker} ${position}`} class="play-chart-broker" style={style}>
                {broker}
              </b>
            );
          }),
        )}
      </div>
      {replicas.map(({ broker, roles, color }) => (
        <div key={broker} class="play-chart-roles">
          <b class="play-chart-broker" style={{ color }}>
            {broker}
          </b>
          {roles.map(({ atMs, value }, index) => (
            <span
              key={atMs}
              class={`play-role ${value}`}
              title={`Broker ${broker}: ${ROLE_NAMES[value]}`}
              style={{ left: percent(x(atMs)), right: percent(1 - x(roles[index + 1]?.atMs ?? period.toMs)) }}
            >
              <span>{ROLE_NAMES[value]}</span>
            </span>
          ))}
        </div>
      ))}
      <div class="play-chart-times">
        <span>{time(period.fromMs)}</span>
        <span>{time(period.toMs)}</span>
      </div>
    </>
  );
}

/** Returns where a line has its broker's id, as fractions of the width. The lines take turns. */
function labelPositions(index: number, lines: number): number[] {
  const rounds = lines > 3 ? 2 : 3;
  return Array.from({ length: rounds }, (_, round) => (round * lines + index + 0.5) / (rounds * lines));
}

/** Returns an axis with round numbers that includes every sample. */
function offsetAxis(samples: Sample<number>[]): { low: number; high: number; ticks: number[] } {
  let min = samples[0]?.value ?? 0;
  let max = min;
  for (const { value } of samples) {
    min = Math.min(min, value);
    max = Math.max(max, value);
  }
  const leastInterval = Math.max(1, (max - min) / 5);
  const magnitude = 10 ** Math.floor(Math.log10(leastInterval));
  const interval = magnitude * ([1, 2, 5].find((factor) => factor * magnitude >= leastInterval) ?? 10);
  const low = interval * Math.max(0, Math.ceil(min / interval) - 1);
  const high = max + Math.max(1, interval / 4);
  const ticks: number[] = [];
  for (let offset = low; offset <= high; offset += interval) ticks.push(offset);
  return { low, high, ticks };
}
