/** A partition's records as a table, for values that are too long for the diagram. */

import { useState } from "preact/hooks";
import type { Partition } from "../model/report";
import type { Scale } from "./lane";

export function Records({ partition, scale }: { partition: Partition; scale: Scale }) {
  const [isOpen, setOpen] = useState(false);
  const { replicas } = partition;
  const last = scale.from + scale.slots;
  const all = replicas.flatMap(({ log }) => log?.records ?? []).map(({ offset }) => offset);
  const offsets = [...new Set(all)].filter((offset) => offset >= scale.from && offset < last).sort((a, b) => a - b);
  if (!offsets.length) return null;
  return (
    <details class="records" open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>Records as a table</summary>
      {isOpen && (
        <table>
          <thead>
            <tr>
              <th scope="col">Offset</th>
              {replicas.map(({ broker }) => (
                <th key={broker} scope="col">
                  Replica {broker}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {offsets.map((offset) => (
              <tr key={offset}>
                <th scope="row">{offset}</th>
                {replicas.map(({ broker, log }) => {
                  const record = log?.records.find((record) => record.offset === offset);
                  return (
                    <td key={broker}>
                      {record && (
                        <>
                          {record.value} <small>epoch {record.epoch}</small>
                        </>
                      )}
                    </td>
                  );
                })}
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </details>
  );
}
