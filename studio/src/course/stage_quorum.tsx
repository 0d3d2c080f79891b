/** The controllers as replicas of the metadata log, with their epochs and votes. */

import type { QuorumRecord, Voter } from "../engine/subject";
import { consecutive } from "../model/columns";
import type { Shot, Terms } from "../model/playback";
import { type Controller, controllerStatus, type Log } from "../model/report";
import { Badge } from "../ui";
import { Lane, type RecordNote } from "../view/lane";
import { isNarrow, rem } from "./stage_log";
import { messageAt, receives } from "./stage_message";

/** The width of a metadata record, and the space next to a log on a wide and on a narrow stage, in rem. */
const [SLOT, WIDE_MARGIN, NARROW_MARGIN] = [4.75, 18, 1.5];

interface Props {
  controllers: Controller[];
  voters: Voter[];
  /** The width of the stage in pixels. */
  width: number;
  shot: Shot | undefined;
  terms: Terms;
}

export function StageQuorum({ controllers, voters, width, shot, terms }: Props) {
  const space = width / rem() - (isNarrow(width) ? NARROW_MARGIN : WIDE_MARGIN);
  const slots = Math.max(2, Math.floor(space / SLOT));
  const from = Math.max(0, ...voters.map(({ log_end }) => log_end - slots));
  const scale = { from, slots, width: SLOT * rem() };
  const running = controllers.filter(({ up }) => up).length;
  const majority = running > controllers.length / 2 ? "a majority" : "no majority";
  const hasActive = controllers.some(({ active }) => active);
  return (
    <>
      <p class="stage-heading">
        <span>
          <b>{`${running} of ${controllers.length}`}</b> controllers are running: <b>{majority}</b>
        </span>
        {!hasActive && <Badge tone="bad">No active controller</Badge>}
      </p>
      <ul class="stage-quorum" aria-label="Controllers">
        {controllers.map((controller) => {
          const { id, up, active } = controller;
          const voter = voters.find((one) => one.id === id);
          const classes = ["stage-broker", active && "leader", !up && "down", receives(shot, id) && "receiver"];
          return (
            <li key={id} class={classes.filter(Boolean).join(" ")} aria-label={`Controller ${id}`}>
              <div class="stage-broker-name">
                <b>Controller {id}</b>
                <p class="row">
                  <Badge tone={!up ? "bad" : active ? "good" : "neutral"}>{status(controller, voter)}</Badge>
                  {voter && <Badge>Epoch {voter.epoch}</Badge>}
                  {voter && voter.voted_for !== null && (
                    <Badge tone="info">Voted for {voter.voted_for === id ? "itself" : voter.voted_for}</Badge>
                  )}
                </p>
              </div>
              {voter && (
                <div class="stage-noted" style={{ "--slot": `${scale.width}px` }}>
                  <span class="offsets" aria-hidden="true">
                    {consecutive(from, slots).map(({ first }) => (
                      <i key={first}>{first}</i>
                    ))}
                  </span>
                  <Lane
                    log={metadataLog(voter)}
                    was={undefined}
                    scale={scale}
                    hidden={{ end: true, highWatermark: voter.high_watermark === null, lastStableOffset: true }}
                    label={active ? "high watermark of the metadata log" : undefined}
                    note={({ offset }) => recordNote(voter.records.find((record) => record.offset === offset))}
                  />
                </div>
              )}
              {shot && <p class="stage-follower">{messageAt(shot, id, terms)}</p>}
            </li>
          );
        })}
      </ul>
    </>
  );
}

function status(controller: Controller, voter: Voter | undefined): string {
  const isAsking = voter?.state === "Prospective" || voter?.state === "Candidate";
  return isAsking ? "asks for votes" : controllerStatus(controller);
}

function metadataLog({ records, log_end, high_watermark }: Voter): Log {
  const committed = high_watermark ?? 0;
  return {
    start: 0,
    end: log_end,
    high_watermark: committed,
    last_stable_offset: committed,
    records: records.map((record) => ({ offset: record.offset, epoch: record.epoch, value: lines(record).join(" ") })),
  };
}

const recordNote = (record: QuorumRecord | undefined): RecordNote | undefined =>
  record && { lines: lines(record), hidesLabel: true };

function lines(record: QuorumRecord): string[] {
  switch (record.kind) {
    case "new-epoch":
      return [`epoch ${record.epoch}`, "begins"];
    case "fence":
    case "unfence":
      return [record.kind, `broker ${record.broker}`];
    case "partition":
      return record.leader === null ? ["partition", "changes"] : [`broker ${record.leader}`, "leads"];
    case "other":
      return (record.name.match(/[A-Z][a-z]*/g) ?? []).slice(0, -1).map((word) => word.toLowerCase());
  }
}
