/** The Groups tab: the list of groups, with their state and lag. */

import { useState } from "preact/hooks";
import { Badge, Callout, Card, EmptyState, Table } from "../ui";
import { type Lag, type Page, query } from "./api";
import { count, lagRange } from "./format";
import { Columns, LoadError, PAGE_SIZE, Pager } from "./parts";
import { usePoll } from "./poll";
import { link } from "./route";

interface GroupSummary extends Lag {
  id: string;
  kind: string;
  state: string;
  members: number;
}

export function GroupsTab({ isIncomplete }: { isIncomplete: boolean }) {
  const [selection, setSelection] = useState({ contains: "", skip: 0 });
  const { data, error } = usePoll<Page<GroupSummary>>(
    `/v1/overview/groups${query({ ...selection, limit: PAGE_SIZE })}`,
  );
  return (
    <>
      <div class="row">
        <input
          type="search"
          aria-label="Filter groups"
          placeholder="Filter groups"
          value={selection.contains}
          onInput={(event) => setSelection({ contains: event.currentTarget.value, skip: 0 })}
        />
      </div>
      <LoadError error={error} />
      {isIncomplete && (
        <Callout tone="warn" role="status" title="Some groups may be missing">
          Partitions of <code>__consumer_offsets</code> are offline, so their groups have no coordinator.
        </Callout>
      )}
      {data && (data.total > 0 || !isIncomplete) && (
        <Card flush>
          {data.total > 0 ? (
            <GroupTable groups={data.items} />
          ) : selection.contains ? (
            <EmptyState title="No matching groups">No group id contains “{selection.contains}”.</EmptyState>
          ) : (
            <EmptyState title="No groups yet">
              A group appears when a consumer with a <code>group.id</code> subscribes or commits an offset.
            </EmptyState>
          )}
          <LagNote lags={data.items} />
          <Pager
            items="groups"
            total={data.total}
            skip={selection.skip}
            onSkip={(skip) => setSelection({ ...selection, skip })}
          />
        </Card>
      )}
    </>
  );
}

function GroupTable({ groups }: { groups: GroupSummary[] }) {
  return (
    <Table label="Groups">
      <Columns names={["Group", "State", "Type", "Members#", "Lag#"]} />
      <tbody>
        {groups.map(({ id, kind, state, members, ...lag }) => (
          <tr key={id}>
            <th scope="row" class="console-name">
              {id ? <a href={link("groups", { group: id })}>{id}</a> : <i>empty id</i>}
            </th>
            <td>
              <GroupState state={state} />
            </td>
            <td>{kind}</td>
            <td class="numeric">{count(members)}</td>
            <td class="numeric">{lagRange(lag)}</td>
          </tr>
        ))}
      </tbody>
    </Table>
  );
}

/** Explains the ranges among the lags, if there are any. */
export function LagNote({ lags }: { lags: Lag[] }) {
  const hasRange = (lag: Lag) => (lag.max_remaining ?? 0) > (lag.remaining ?? lag.known_remaining ?? 0);
  if (!lags.some(hasRange)) return null;
  return (
    <p class="console-footer quiet">
      The lag of a partition is unknown if it has no committed offset, or one after its end. The upper bound counts all
      of its records.
    </p>
  );
}

export function GroupState({ state }: { state: string }) {
  return <Badge tone={state === "Stable" ? "good" : state === "Empty" ? "neutral" : "warn"}>{state}</Badge>;
}
