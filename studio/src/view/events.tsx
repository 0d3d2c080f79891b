/** The state changes and trace events of a step, with their causes. */

import { useState } from "preact/hooks";
import { causes } from "../model/causes";
import { hasMark } from "../model/marks";
import { isInternal, type Run, type TimelineEntry, type TraceEvent, time } from "../model/report";

/** The number of events shown initially. */
const MAX_EVENTS = 12;

export function Events({ run, entry, changed }: { run: Run; entry: TimelineEntry; changed: string[] }) {
  const results = [...entry.client_results, ...(entry.record_changes ?? []).map(({ text }) => text)];
  const isEmpty = !entry.failures.length && !changed.length && !entry.trace.length && !results.length;
  return (
    <section class="events">
      {isEmpty && (
        <>
          <h3>State changes</h3>
          <p class="quiet">Nothing changed in this step.</p>
        </>
      )}
      <Failures entry={entry} />
      {results.length > 0 && (
        <>
          <h3>Client activity</h3>
          <ul class="changes">
            {results.map((text) => (
              <li key={text}>{text}</li>
            ))}
          </ul>
        </>
      )}
      {changed.length > 0 && (
        <>
          <h3>State changes</h3>
          <ul class="changes">
            {changed.map((text) => (
              <li key={text}>{text}</li>
            ))}
          </ul>
        </>
      )}
      {entry.trace.length > 0 && <Trace key={entry.trace[0]?.id} run={run} events={entry.trace} />}
    </section>
  );
}

/** Shows the expectations that failed in a step. */
export function Failures({ entry }: { entry: TimelineEntry }) {
  return (
    <>
      {entry.failures.map((failure) => (
        <div key={failure.what} class="failed-expectation">
          <b>{failure.what}</b>
          <pre>expected {failure.expected}</pre>
          <pre>actual {failure.actual}</pre>
          {failure.why?.split("\n").map((reason) => (
            <p key={reason}>{reason}</p>
          ))}
        </div>
      ))}
    </>
  );
}

/** Returns the events to show initially. Traffic only gets the room that the other events leave. */
function firstEvents(events: TraceEvent[]): TraceEvent[] {
  const isTraffic = ({ replication }: TraceEvent) =>
    replication?.log_end !== undefined || replication?.high_watermark !== undefined;
  const rank = (event: TraceEvent) => (hasMark(event) ? 0 : isTraffic(event) ? 2 : 1);
  const chosen = new Set(events.toSorted((one, other) => rank(one) - rank(other)).slice(0, MAX_EVENTS));
  return events.filter((event) => chosen.has(event));
}

function Trace({ run, events }: { run: Run; events: TraceEvent[] }) {
  const [all, setAll] = useState(false);
  const shown = all ? events : firstEvents(events.filter((event) => !isInternal(event)));
  return (
    <>
      <h3>Trace events</h3>
      <ol class="trace">
        {shown.map((event) => (
          <Event key={event.id} run={run} event={event} />
        ))}
      </ol>
      {shown.length < events.length && (
        <button type="button" onClick={() => setAll(true)}>
          Show all {events.length}
        </button>
      )}
    </>
  );
}

function Event({ run, event }: { run: Run; event: TraceEvent }) {
  const [isExpanded, setExpanded] = useState(false);
  const { chain, older } = isExpanded ? causes(run, event) : { chain: [], older: false };
  const changes = isExpanded ? run.steps.flatMap(({ changes }) => changes ?? []) : [];
  const reason = changes.find((change) => change.event === event.id)?.text;
  return (
    <li>
      <EventSentence event={event} />{" "}
      {(event.cause !== null || event.kind === "LogTruncated") && (
        <button
          type="button"
          aria-expanded={isExpanded}
          aria-label={`Why: ${event.sentence}`}
          onClick={() => setExpanded(!isExpanded)}
        >
          Why?
        </button>
      )}
      {isExpanded && (
        <ol class="causes" aria-label="Causes, earliest first">
          {older && <li>The root cause occurred before the first step.</li>}
          {chain.slice(0, -1).map((cause) => (
            <li key={cause.id}>
              <EventSentence event={cause} />
            </li>
          ))}
          <li>
            <b>
              <EventSentence event={event} />
            </b>
          </li>
        </ol>
      )}
      {reason && <p class="quiet">{reason}</p>}
    </li>
  );
}

function EventSentence({ event }: { event: TraceEvent }) {
  return (
    <span title={event.text}>
      <small>{time(event.at_ms)}</small> {event.sentence}
    </span>
  );
}
