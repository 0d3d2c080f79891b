/** The partitions at the selected moment, or the records that a search has found. */

import { useState } from "preact/hooks";
import { isInternalTopic } from "../model/topics";
import { EmptyState } from "../ui";
import { count } from "./format";
import { inPartition, isSamePartition } from "./highlight";
import type { Finding, History } from "./history";
import { Matches } from "./matches";
import { PartitionLogs } from "./partition_logs";
import { RecordDetails } from "./record_details";
import type { Match, RecordKey } from "./search";
import { isShown, requestStep, type Shown, type Step } from "./steps";

/** The number of partitions to show at first, and to add with each click. */
const PAGE = 8;

interface Props {
  history: History;
  step: Step;
  finding: Finding | null;
  shown: Shown;
  search: string;
  onSearch: (search: string) => void;
  onSelect: (step: Step) => void;
}

export function Logs({ history, step, finding, shown, search, onSearch, onSelect }: Props) {
  const [opened, setOpened] = useState<RecordKey | null>(null);
  // The record whose history led to a step stays in view at that step.
  const [followed, setFollowed] = useState<{ record: RecordKey | null; step: Step } | null>(null);
  const follow = (to: Step) => {
    setFollowed({ record: opened, step: to });
    onSearch("");
    onSelect(to);
  };
  const open = (match: Match) => ("stored" in match ? setOpened(match.stored) : onSelect(requestStep(match.request)));
  return (
    <div class="report-logs stack">
      {search.trim() ? (
        <Matches history={history} search={search} withInternal={shown.internal} onOpen={open} />
      ) : (
        <Partitions
          {...{ history, step, finding, shown }}
          followed={followed?.step === step ? followed.record : null}
          onOpen={setOpened}
        />
      )}
      {opened && <RecordDetails history={history} of={opened} onSelect={follow} onClose={() => setOpened(null)} />}
    </div>
  );
}

interface PartitionsProps extends Pick<Props, "history" | "step" | "finding" | "shown"> {
  followed: RecordKey | null;
  onOpen: (record: RecordKey) => void;
}

function Partitions({ history, step, finding, shown, followed, onOpen }: PartitionsProps) {
  const [limit, setLimit] = useState(PAGE);
  const [filter, setFilter] = useState("");
  const all = history.overview.partitions.map((info, index) => ({ info, index }));
  const existing = all.filter(
    ({ info }) =>
      (isShown(info, shown) || inPartition(finding, info)) &&
      info.created <= step.moment &&
      step.moment < (info.deleted ?? Infinity),
  );
  const rank = ({ info, index }: (typeof all)[number]) =>
    (followed?.partition === index ? 16 : 0) +
    (step.request?.records.some((span) => isSamePartition(span, info)) ? 8 : 0) +
    (inPartition(finding, info) ? 4 : 0) +
    (finding?.topic === info.topic ? 2 : 0) +
    (isInternalTopic(info.topic) ? 0 : 1);
  const matching = existing
    .filter(({ info }) => `${info.topic}-${info.partition}`.includes(filter.trim()))
    .sort((a, b) => rank(b) - rank(a));
  return (
    <>
      {(existing.length > PAGE || filter) && (
        <input
          type="search"
          aria-label="Filter partitions"
          placeholder={`Filter ${count(existing.length, "partition")}`}
          value={filter}
          onInput={({ currentTarget }) => setFilter(currentTarget.value)}
        />
      )}
      {matching.slice(0, limit).map(({ info, index }) => (
        <PartitionLogs
          key={index}
          {...{ history, info, index, step, finding, onOpen }}
          followed={followed?.partition === index ? followed.offset : undefined}
        />
      ))}
      {matching.length > limit && (
        <button type="button" onClick={() => setLimit(limit + PAGE)}>
          Show more partitions ({matching.length - limit} left)
        </button>
      )}
      {matching.length === 0 && (
        <div class="card">
          <EmptyState title={filter ? "No partition matches the filter" : "No partition has records at this step"}>
            Select another step, or show empty partitions and internal topics.
          </EmptyState>
        </div>
      )}
    </>
  );
}
