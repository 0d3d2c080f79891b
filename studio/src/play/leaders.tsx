/** The leaders of a topic: a row for each broker, and a column for each partition. */

import { NodeButtons } from "../course/stage_buttons";
import type { Broker, Partition } from "../model/report";
import { Badge, Icon } from "../ui";
import { ROLE_NAMES, roleOf } from "./roles";

interface Props {
  brokers: Broker[];
  partitions: Partition[];
  /** Runs scenario steps. Null for a run that cannot be continued. */
  act: ((steps: string) => void) | null;
}

const preferredLeader = ({ replicas }: Partition) => replicas[0]?.broker;

export function Leaders({ brokers, partitions, act }: Props) {
  const displaced = partitions.filter((partition) => partition.leader !== preferredLeader(partition));
  const electable = displaced.filter((partition) =>
    brokers.some(({ id, up }) => up && id === preferredLeader(partition) && partition.isr.includes(id)),
  );
  return (
    <div class="play-leaders">
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users must be able to scroll the table */}
      <section class="table-scroll" aria-label="Leaders" tabIndex={0}>
        <table>
          <thead>
            <tr>
              <th scope="col">★ preferred leader</th>
              {partitions.map(({ name, leader }) => (
                <th key={name} scope="col">
                  {name} {leader === null && <Badge tone="bad">No leader</Badge>}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {brokers.map((broker) => (
              <tr key={broker.id} class={broker.up ? "" : "down"}>
                <th scope="row">
                  <div class="play-leaders-broker">
                    <b>
                      <Icon name="server" /> Broker {broker.id}
                    </b>
                    <p class="row">
                      <Badge tone="accent">
                        Leads {partitions.filter(({ leader }) => leader === broker.id).length}
                      </Badge>
                      {!broker.up && <Badge tone="bad">Down</Badge>}
                      {broker.up && broker.paused && <Badge tone="warn">Paused</Badge>}
                    </p>
                    {act && <NodeButtons kind="broker" node={broker} act={act} />}
                  </div>
                </th>
                {partitions.map((partition) => (
                  <td key={partition.name}>
                    <Role partition={partition} broker={broker.id} />
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </section>
      <div class="row play-leaders-balance">
        <p>
          <b>
            Preferred leaders lead {partitions.length - displaced.length} of {partitions.length} partitions.
          </b>
          <span class="quiet">By default, the controller elects in-sync preferred leaders every 5 minutes.</span>
        </p>
        {act && (
          <>
            <button
              type="button"
              class="small"
              disabled={!electable.length}
              onClick={() => act(electable.map(({ name }) => `elect preferred ${name}`).join("\n"))}
            >
              Elect preferred leaders
            </button>
            <button type="button" class="small" onClick={() => act("advance 300s")}>
              Wait 5 min
            </button>
          </>
        )}
      </div>
    </div>
  );
}

function Role({ partition, broker }: { partition: Partition; broker: number }) {
  if (!partition.replicas.some((replica) => replica.broker === broker)) {
    return <span class="visually-hidden">No replica</span>;
  }
  const role = roleOf(partition, broker);
  return (
    <span class={`play-role ${role}`}>
      {preferredLeader(partition) === broker && (
        <span role="img" aria-label="Preferred leader">
          ★
        </span>
      )}
      {ROLE_NAMES[role]}
    </span>
  );
}
