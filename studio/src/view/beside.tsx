/** Shows another branch at the same time, and the differences from the current one. */

import { differences, type Beside as Other } from "../model/beside";
import { remembered } from "../model/memory";
import { type State, time } from "../model/report";
import type { Studio } from "../model/ways";
import { Picture } from "./picture";

interface Props {
  studio: Studio;
  state: State;
  other: Other;
  onChoose: (way: number) => void;
}

/** The maximum number of partitions drawn, and of records in each. */
const [MOST, SLOTS] = [3, 12];

export function Beside({ studio, state, other, onChoose }: Props) {
  const there = remembered(other.run, other.at);
  const row = other.run.steps[other.at];
  if (!there || !row) return null;
  const found = differences(state, there);
  const others = there.partitions.filter(({ name }) => found.some(({ what }) => what.startsWith(`${name}: `)));
  const way = `Branch ${other.way + 1}`;
  return (
    <section class="beside" aria-labelledby="beside-title">
      <h3 id="beside-title">
        {way} at the same time <small>{time(row.at_ms)}, after</small> <code>{row.text}</code>
      </h3>
      {studio.ways.length > 2 && (
        <label>
          Compare with{" "}
          <select value={other.way} onChange={(event) => onChoose(Number(event.currentTarget.value))}>
            {studio.ways.map((_, index) =>
              index === studio.way ? null : (
                <option key={index} value={index}>
                  branch {index + 1}
                </option>
              ),
            )}
          </select>
        </label>
      )}
      {found.length === 0 ? (
        <p>No differences.</p>
      ) : (
        <table class="differences">
          <thead>
            <tr>
              <th scope="col">Property</th>
              <th scope="col">Branch {studio.way + 1} (current)</th>
              <th scope="col">{way}</th>
            </tr>
          </thead>
          <tbody>
            {found.map(({ what, here, there }) => (
              <tr key={what}>
                <th scope="row">{what}</th>
                <td>{here}</td>
                <td class="changed">{there}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {others.slice(0, MOST).map((partition) => (
        <Picture
          key={partition.name}
          partition={partition}
          before={state.partitions.find(({ name }) => name === partition.name)}
          state={there}
          slots={SLOTS}
        />
      ))}
    </section>
  );
}
