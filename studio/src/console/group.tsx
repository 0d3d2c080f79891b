/** One group: its members, their assignments, and its lag in each partition. */

import { useState } from "preact/hooks";
import type { Group } from "../engine/step_details";
import { Card, EmptyState, Table } from "../ui";
import { Why } from "../view/why";
import { groupPath, type Lag, NOT_RESPONDING, type Page, query } from "./api";
import { count, lagRange } from "./format";
import { GroupState, LagNote } from "./groups";
import { explain } from "./live_cluster";
import { Columns, DetailTitle, LoadError, PAGE_SIZE, Pager } from "./parts";
import { usePoll } from "./poll";
import { ResetOffsets } from "./reset_offsets";
import { link } from "./route";

interface PartitionLag extends Lag {
  topic: string;
  partition: number;
  committed: number | null;
  high_watermark: number | null;
  unsubscribed: boolean;
  member: string | null;
}

/** The number of partitions that are listed per member and topic. */
const MAX_LISTED = 24;

export function GroupDetails({ id }: { id: string }) {
  const [skip, setSkip] = useState(0);
  const [isResetting, setResetting] = useState(false);
  const { data, error } = usePoll<Group>(groupPath(id));
  // The last response no longer applies if the group or its coordinator is gone.
  const group = error && error !== NOT_RESPONDING ? undefined : data;
  const lags = usePoll<Page<PartitionLag>>(
    `${groupPath(id)}/lag${query({ all_partitions: true, skip, limit: PAGE_SIZE })}`,
  );
  return (
    <>
      <DetailTitle parent={["Groups", link("groups")]} name={id}>
        {group && (
          <>
            <GroupState state={group.state} />
            <span class="quiet">
              {group.kind} group, generation {group.generation}, coordinated by broker {group.coordinator}
            </span>
            <span class="spacer" />
            <button type="button" onClick={() => setResetting(true)}>
              Reset offsets
            </button>
          </>
        )}
      </DetailTitle>
      <LoadError error={error} />
      {group && <Members group={group} />}
      {group && lags.data && (
        <Card title="Offsets" level={3} flush>
          {lags.data.total > 0 ? (
            <LagTable partitions={lags.data.items} group={group} />
          ) : (
            <EmptyState title="No committed offsets" />
          )}
          <LagNote lags={lags.data.items} />
          <Pager items="partitions" total={lags.data.total} skip={skip} onSkip={setSkip} />
        </Card>
      )}
      {group && isResetting && <ResetOffsets group={group} onReset={lags.reload} onClose={() => setResetting(false)} />}
    </>
  );
}

function Members({ group }: { group: Group }) {
  const [skip, setSkip] = useState(0);
  const { id, state, members } = group;
  return (
    <Card title="Members" level={3} flush>
      {members.length > 0 ? (
        <Table label="Members">
          <Columns names={["Client", "Member id", "Assignment"]} />
          <tbody>
            {members.slice(skip, skip + PAGE_SIZE).map(({ id, client_id, assigned }) => (
              <tr key={id}>
                <th scope="row" class="console-name">
                  {client_id}
                </th>
                <td class="mono console-name">{id}</td>
                <td class="console-name">{describeAssignment(assigned)}</td>
              </tr>
            ))}
          </tbody>
        </Table>
      ) : (
        <p class="console-inset quiet">The group has no members, so its offsets can be reset.</p>
      )}
      <Pager items="members" total={members.length} skip={skip} onSkip={setSkip} />
      <div class="console-footer">
        <Why name={`group ${id}`} queries={{ [state]: { group: id } }} state={group} explain={explain} />
      </div>
    </Card>
  );
}

function describeAssignment(assigned: Group["members"][number]["assigned"]): string {
  const topics = [...new Set(assigned.map(({ topic }) => topic))].map((name) => {
    const indexes = assigned.filter(({ topic }) => topic === name).map(({ partition }) => partition);
    const rest = indexes.length > MAX_LISTED ? ` and ${count(indexes.length - MAX_LISTED)} more` : "";
    const listed = indexes.toSorted((one, other) => one - other).slice(0, MAX_LISTED);
    return `${name}: ${listed.join(", ")}${rest}`;
  });
  return topics.join("; ") || "none";
}

function LagTable({ partitions, group }: { partitions: PartitionLag[]; group: Group }) {
  const most = Math.max(1, ...partitions.map(({ max_remaining }) => max_remaining ?? 0));
  return (
    <Table label="Offsets">
      <Columns names={["Partition", "Client", "Committed#", "High watermark#", "Lag#"]} />
      <tbody>
        {partitions.map(({ topic, partition, committed, high_watermark, member, unsubscribed, ...lag }) => (
          <tr key={`${topic} ${partition}`}>
            <th scope="row" class="console-name">
              <a
                href={link("messages", {
                  topic,
                  partition: `${partition}`,
                  from: `${committed ?? ""}`,
                  order: "oldest",
                })}
                title="Messages from the committed offset"
              >
                {topic}-{partition}
              </a>
            </th>
            <td class="console-name">
              {group.members.find(({ id }) => id === member)?.client_id ?? (
                <span class="quiet">{unsubscribed ? "unsubscribed" : "unassigned"}</span>
              )}
            </td>
            <td class="numeric">{count(committed)}</td>
            <td class="numeric">{count(high_watermark)}</td>
            <td class="numeric console-lag">
              <i style={{ width: `${(5 * (lag.max_remaining ?? 0)) / most}rem` }} /> {lagRange(lag)}
            </td>
          </tr>
        ))}
      </tbody>
    </Table>
  );
}
