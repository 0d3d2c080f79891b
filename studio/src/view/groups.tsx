/** The consumer groups, with their assignments, committed offsets and lag. */

import type { Group, StepDetails } from "../engine/step_details";
import type { Store } from "../studio";
import { Why } from "./why";

interface TopicPartition {
  topic: string;
  partition: number;
}

const nameOf = ({ topic, partition }: TopicPartition) => `${topic}-${partition}`;

interface Props {
  details: StepDetails;
  why: Store["why"];
}

export function Groups({ details, why }: Props) {
  if (!details.groups.length) return null;
  return (
    <section class="groups" aria-label="Groups">
      {details.groups.map((group) => (
        <div key={group.id}>
          <Table group={group} />
          <Why
            name={`group ${group.id}`}
            queries={{ [group.state]: { group: group.id } }}
            state={details}
            explain={why}
          />
        </div>
      ))}
    </section>
  );
}

function Table({ group }: { group: Group }) {
  const { id, kind, state, generation, coordinator, members, offsets } = group;
  const partitions = [...offsets, ...members.flatMap(({ assigned }) => assigned)];
  const names = [...new Set(partitions.map(nameOf))].sort(new Intl.Collator("en", { numeric: true }).compare);
  const lags = new Map(names.map((name) => [name, lagOf(group, name)]));
  const most = Math.max(1, ...[...lags.values()].map((value) => value ?? 0));
  return (
    <table>
      <caption>
        <b>Group {id}</b> {state}, generation {generation}{" "}
        <small>
          {kind}, coordinated by broker {coordinator}, {members.length === 1 ? "1 member" : `${members.length} members`}
        </small>
      </caption>
      {names.length > 0 && (
        <>
          <thead>
            <tr>
              {["Partition", "Owner", "Committed", "Lag"].map((name) => (
                <th key={name} scope="col">
                  {name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {names.map((name) => {
              const currentLag = lags.get(name);
              return (
                <tr key={name}>
                  <th scope="row">{name}</th>
                  <td>{ownersOf(group, name) || "unassigned"}</td>
                  <td class="number">{committedOf(group, name) ?? "none"}</td>
                  <td class="number">
                    {currentLag === undefined ? "" : currentLag}
                    <i class="lag" aria-hidden="true" style={{ width: `${(4 * (currentLag ?? 0)) / most}rem` }} />
                  </td>
                </tr>
              );
            })}
          </tbody>
        </>
      )}
    </table>
  );
}

function ownersOf({ members }: Group, name: string): string {
  const owners = members.filter(({ assigned }) => assigned.some((topicPartition) => nameOf(topicPartition) === name));
  return owners.map(({ client_id }) => client_id).join(", ");
}

function committedOf({ offsets }: Group, name: string): number | undefined {
  return offsets.find((topicPartition) => nameOf(topicPartition) === name)?.offset;
}

function lagOf({ lags }: Group, name: string): number | undefined {
  return lags?.find((topicPartition) => nameOf(topicPartition) === name)?.remaining ?? undefined;
}
