/** Explains the sends that are waiting or have failed. */

import { clients } from "../model/clients";
import { fateText, grouped, type RecordGroup, sentRecords } from "../model/fates";
import { quoted } from "../model/losses";
import type { Run } from "../model/report";
import { Callout } from "../ui";

/** Returns the waiting and failed sends after step `at`, with one group for each explanation. */
export function unsuccessfulSends(run: Run, at: number): RecordGroup[] {
  const sent = clients(run, at).flatMap(({ name }) => sentRecords(run, name, at));
  return grouped(
    sent.filter(({ fate }) => fate === "waiting" || fate === "failed"),
    ({ result }) => `${result.producer} ${result.reason ?? result.error} ${result.may_be_written}`,
  );
}

export function Sends({ sends }: { sends: RecordGroup[] }) {
  const waiting = sends.filter(({ fate }) => fate === "waiting");
  const failed = sends.filter(({ fate }) => fate === "failed");
  return (
    <>
      {waiting.length > 0 && (
        <Callout tone="warn" title="Waiting sends">
          {waiting.map(({ names, result }, index) => (
            <p key={index}>{`${quoted(names)} of ${result.producer}: ${result.reason}`}</p>
          ))}
        </Callout>
      )}
      {failed.length > 0 && (
        <Callout tone="bad" title="Failed sends">
          {failed.map((group, index) => (
            <p key={index}>{`${group.result.producer}: ${fateText(group)}.`}</p>
          ))}
          {failed.some(({ result }) => result.may_be_written) && (
            <p>An error does not undo a write. If a leader has appended a record, consumers can still receive it.</p>
          )}
        </Callout>
      )}
    </>
  );
}
