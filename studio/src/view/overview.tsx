/** An overview of many partitions, with each log's leader epochs, end offset and high watermark. */

import { changesOf } from "../model/changes";
import { type Log, list, type Partition } from "../model/report";
import { COLOURS } from "./lane";
import { role } from "./partition";

interface Props {
  partitions: Partition[];
  previousOf: (partition: Partition) => Partition | undefined;
  /** The name of the partition that is shown in detail. */
  shown: string | undefined;
  onChoose: (name: string) => void;
}

export function Overview({ partitions, previousOf, shown, onChoose }: Props) {
  return (
    <ul class="partition-overview" aria-label="Partitions">
      {partitions.map((partition) => {
        const { name, leader, isr, replicas } = partition;
        const previous = previousOf(partition);
        const hasChanged = previous !== undefined && changesOf(previous, partition).length > 0;
        const logs = replicas.flatMap(({ log }) => (log ? [log] : []));
        const start = Math.min(...logs.map(({ start }) => start), Number.MAX_SAFE_INTEGER);
        const end = Math.max(...logs.map(({ end }) => end), 0);
        const isKnown = replicas.some(({ broker, log }) => broker === leader && log);
        return (
          <li key={name}>
            <button type="button" aria-pressed={name === shown} onClick={() => onChoose(name)}>
              <b class={hasChanged ? "changed" : ""}>{name}</b>
              <span class={leader === null ? "offline" : ""}>
                {leader === null ? "✗ no leader" : `leader ${leader}`}
              </span>
              <span class={isr.length < replicas.length ? "under-replicated" : ""}>
                {isr.length < replicas.length && "◆ "}ISR {list(isr)}
              </span>
              {end === 0 && <small>{isKnown ? "no records" : "log unknown"}</small>}
              {(end ? replicas : []).map(({ broker, log }) => (
                <span key={broker} class={`strip ${role(partition, broker).replaceAll(" ", "-")}`} aria-hidden="true">
                  {log && <Strip log={log} start={start} end={end} />}
                </span>
              ))}
              <span class="visually-hidden">
                log end offsets {replicas.map(({ log }) => log?.end ?? "unknown").join(", ")}
              </span>
            </button>
          </li>
        );
      })}
    </ul>
  );
}

function Strip({ log, start, end }: { log: Log; start: number; end: number }) {
  const percent = (offset: number) => `${(100 * (offset - start)) / Math.max(1, end - start)}%`;
  const first = log.records[0]?.offset ?? log.end;
  const epochStarts = log.records.filter(({ epoch }, index) => epoch !== log.records[index - 1]?.epoch);
  return (
    <>
      {first > log.start && (
        <i class="omitted" style={{ left: percent(log.start), right: `calc(100% - ${percent(first)})` }} />
      )}
      {epochStarts.map(({ offset, epoch }, index) => {
        const next = epochStarts[index + 1]?.offset ?? log.end;
        const span = { left: percent(offset), right: `calc(100% - ${percent(next)})` };
        return <i key={offset} class={`epoch-${epoch % COLOURS}`} style={span} />;
      })}
      <i class="mark hw" style={{ left: percent(log.high_watermark) }} />
    </>
  );
}
