/** The table of the clients' requests, and the fields of the selected one. */

import { useCallback, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { Badge, Callout, Card, EmptyState, Icon, SortHeader, Table } from "../ui";
import { clientName, count, duration, hasFailed, seconds, shortNames, status } from "./format";
import { carries } from "./highlight";
import type { ClientRequest, Finding, History, Overview } from "./history";
import { useLoaded } from "./loaded";
import { findCarriers, type Match, wordsOf } from "./search";
import { isRoutine, requestStep, type Step } from "./steps";

/** The number of requests per page. */
const PAGE = 100;

const elapsed = ({ at_ms, end_ms }: ClientRequest): number => (end_ms ?? Infinity) - at_ms;

/** The columns, with the value that each is sorted by. */
const COLUMNS = {
  Time: ({ id }) => id,
  Client: ({ client }) => client,
  Broker: ({ broker }) => broker,
  API: ({ api }) => api,
  Request: ({ request }) => request,
  Status: (request) => status(request).text,
  Response: ({ response }) => response,
  Duration: elapsed,
} satisfies Record<string, (request: ClientRequest) => string | number>;
type Column = keyof typeof COLUMNS;

export interface Query {
  text: string;
  /** Null for all clients. An empty string is the id of a client that has none. */
  client: string | null;
  api: string;
  onlyFailed: boolean;
  /** Whether to list the requests that only keep a client running, such as heartbeats. */
  withRoutine: boolean;
  column: Column;
  descending: boolean;
}

export const DEFAULT_QUERY: Query = {
  text: "",
  client: null,
  api: "",
  onlyFailed: false,
  withRoutine: false,
  column: "Time",
  descending: false,
};

/** For each word of a filter, the requests that carried a record with it. */
type Carriers = Map<ClientRequest, Match>[];

function search(requests: ClientRequest[], query: Query, carriers: Carriers | undefined): ClientRequest[] {
  const words = wordsOf(query.text);
  const hasWords = (row: ClientRequest) => {
    const text = [row.client, row.api, row.request, status(row).text, row.response, row.fault].join(" ").toLowerCase();
    return words.every((word, at) => text.includes(word) || carriers?.[at]?.has(row));
  };
  // A user who searches for something expects to find it, even if it is routine.
  const withRoutine = query.withRoutine || query.api || query.onlyFailed || words.length > 0;
  const found = requests.filter(
    (request) =>
      (withRoutine || !isRoutine(request) || (query.client === "klamm" && request.client === "klamm")) &&
      (query.client === null || request.client === query.client) &&
      (!query.api || request.api === query.api) &&
      (!query.onlyFailed || hasFailed(request)) &&
      (words.length === 0 || hasWords(request)),
  );
  const keyed = found.map((request) => ({ request, key: COLUMNS[query.column](request) }));
  keyed.sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0) * (query.descending ? -1 : 1));
  return keyed.map(({ request }) => request);
}

interface Props {
  history: History;
  overview: Overview;
  step: Step;
  finding: Finding | null;
  query: Query;
  onQuery: (query: Query) => void;
  onSelect: (step: Step) => void;
}

export function Requests({ history, overview, step, finding, query, onQuery, onSelect }: Props) {
  const { requests, omitted_requests } = overview;
  const load = useCallback(
    () => Promise.all(wordsOf(query.text).map((word) => findCarriers(history, word))),
    [history, query.text],
  );
  const { value: loaded, error, isStale } = useLoaded(load);
  const carriers = isStale ? undefined : loaded;
  const found = useMemo(() => search(requests, query, carriers), [requests, query, carriers]);
  const names = useMemo(() => shortNames(requests.map(({ client }) => clientName(client))), [requests]);
  // The table follows the timeline, until the user turns the page.
  const [chosen, setChosen] = useState<{ page: number; step: Step; found: ClientRequest[] } | null>(null);
  const isByTime = query.column === "Time" && !query.descending;
  const nearest = isByTime ? found.findLastIndex(({ moment }) => moment <= step.moment) : -1;
  const current = step.request && found.includes(step.request) ? found.indexOf(step.request) : nearest;
  const isChosen = chosen?.step === step && chosen.found === found;
  const page = isChosen ? chosen.page : Math.floor(Math.max(0, current) / PAGE);
  const rows = found.slice(page * PAGE, (page + 1) * PAGE);
  const root = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const scroller = root.current?.querySelector(".table-scroll");
    const row = scroller?.querySelector("tbody")?.rows[current - page * PAGE];
    if (!scroller) return;
    const top = (row?.offsetTop ?? 0) - scroller.scrollTop;
    if (top < 32 || top > scroller.clientHeight - 32)
      scroller.scrollTop = (row?.offsetTop ?? 0) - scroller.clientHeight / 2;
  }, [current, page]);
  const sort = (column: Column) =>
    onQuery({ ...query, column, descending: column === query.column && !query.descending });
  return (
    <div ref={root} class="report-requests" aria-busy={isStale}>
      <Card flush>
        <Filters requests={requests} query={query} onQuery={onQuery} />
        {error && (
          <Callout tone="bad" role="alert" title="Cannot search the records">
            {error}
          </Callout>
        )}
        {rows.length === 0 && isStale && query.text ? (
          <EmptyState title="Searching the records…" />
        ) : rows.length === 0 ? (
          <EmptyState title={requests.length ? "No request matches" : "No client sent a request"}>
            {requests.length
              ? "Change the filters, or include routine requests."
              : "Check the clients' bootstrap servers."}
          </EmptyState>
        ) : (
          <Table label="Requests">
            <thead>
              <tr>
                {(Object.keys(COLUMNS) as Column[]).map((column) => (
                  <SortHeader
                    key={column}
                    numeric={["Time", "Broker", "Duration"].includes(column)}
                    direction={column !== query.column ? null : query.descending ? "descending" : "ascending"}
                    onSort={() => sort(column)}
                  >
                    {column}
                  </SortHeader>
                ))}
              </tr>
            </thead>
            <tbody>
              {rows.map((request) => (
                <Row
                  key={request.id}
                  request={request}
                  client={names.get(clientName(request.client))}
                  match={carriers?.map((ofWord) => ofWord.get(request)).find(Boolean)}
                  isSelected={request === step.request}
                  isRelated={carries(request, finding)}
                  onSelect={() => onSelect(requestStep(request))}
                />
              ))}
            </tbody>
          </Table>
        )}
        <div class="report-toolbar report-footer">
          <span class="quiet spacer">
            {found.length.toLocaleString("en")} of {count(requests.length, "request")}
            {omitted_requests > 0 && `. ${count(omitted_requests, "routine or older request")} omitted to save memory.`}
          </span>
          {found.length > PAGE && (
            <>
              <span class="quiet">
                Page {page + 1} of {Math.ceil(found.length / PAGE)}
              </span>
              <div class="button-group">
                <button
                  type="button"
                  class="small"
                  aria-label="Previous page"
                  disabled={page === 0}
                  onClick={() => setChosen({ page: page - 1, step, found })}
                >
                  <Icon name="back" />
                </button>
                <button
                  type="button"
                  class="small"
                  aria-label="Next page"
                  disabled={(page + 1) * PAGE >= found.length}
                  onClick={() => setChosen({ page: page + 1, step, found })}
                >
                  <Icon name="next" />
                </button>
              </div>
            </>
          )}
        </div>
      </Card>
      {step.request && <Fields history={history} request={step.request} />}
    </div>
  );
}

function Filters({ requests, query, onQuery }: { requests: ClientRequest[] } & Pick<Props, "query" | "onQuery">) {
  const [clients, apis] = useMemo(() => {
    const distinct = (values: string[]) => [...new Set(values)].sort();
    return [distinct(requests.map(({ client }) => client)), distinct(requests.map(({ api }) => api))];
  }, [requests]);
  const set = (change: Partial<Query>) => onQuery({ ...query, ...change });
  return (
    <div class="report-toolbar">
      <input
        type="search"
        class="small"
        aria-label="Filter requests"
        placeholder="Filter by record, topic or error"
        value={query.text}
        onInput={({ currentTarget }) => set({ text: currentTarget.value })}
      />
      <select
        class="small"
        aria-label="Client"
        value={query.client === null ? -1 : clients.indexOf(query.client)}
        onChange={({ currentTarget }) => set({ client: clients[Number(currentTarget.value)] ?? null })}
      >
        <option value={-1}>All clients</option>
        {clients.map((client, index) => (
          <option key={client} value={index}>
            {clientName(client)}
          </option>
        ))}
      </select>
      <select
        class="small"
        aria-label="API"
        value={query.api}
        onChange={({ currentTarget }) => set({ api: currentTarget.value })}
      >
        <option value="">All APIs</option>
        {apis.map((api) => (
          <option key={api}>{api}</option>
        ))}
      </select>
      <label class="report-check">
        <input type="checkbox" checked={query.onlyFailed} onChange={() => set({ onlyFailed: !query.onlyFailed })} />
        Errors only
      </label>
      <label class="report-check" title="Heartbeats, metadata requests, empty fetches and klamm's own requests">
        <input type="checkbox" checked={query.withRoutine} onChange={() => set({ withRoutine: !query.withRoutine })} />
        Routine requests
      </label>
    </div>
  );
}

interface RowProps {
  request: ClientRequest;
  /** The short form of the client's name. */
  client: string | undefined;
  /** A record of the request that matches the filter. */
  match: Match | undefined;
  isSelected: boolean;
  /** Whether the request wrote or fetched a record of the selected finding. */
  isRelated: boolean;
  onSelect: () => void;
}

function Row({ request, client, match, isSelected, isRelated, onSelect }: RowProps) {
  const record = match && (match.key ?? match.value);
  const { text, tone } = status(request);
  return (
    <tr
      class={isSelected ? "clickable selected" : "clickable"}
      data-related={isRelated || undefined}
      onClick={onSelect}
    >
      <td class="numeric">{seconds(request.at_ms)}</td>
      <td title={request.client}>{client}</td>
      <td class="numeric">{request.broker}</td>
      <td>
        {/* The click reaches the row. */}
        <button type="button" class="report-link" aria-current={isSelected || undefined}>
          {request.api}
        </button>
      </td>
      <td class="report-text report-wide" title={request.request}>
        {record && !request.request.startsWith(`${record} `) && <mark class="report-match truncate">{record}</mark>}
        {request.request}
      </td>
      <td>
        <Badge tone={tone}>{text}</Badge>{" "}
        {request.fault && (
          <Badge tone="warn">
            <Icon name="bolt" /> fault: {request.fault}
          </Badge>
        )}
      </td>
      <td class="report-text" title={request.response}>
        {request.response}
      </td>
      <td class="numeric">{request.end_ms === null ? "" : duration(elapsed(request))}</td>
    </tr>
  );
}

function Fields({ history, request }: { history: History; request: ClientRequest }) {
  const { value, error, isStale } = useLoaded(useCallback(() => history.fields(request), [history, request]));
  const { text, tone } = status(request);
  const written = request.api === "Produce" ? request.records : [];
  return (
    <Card
      class="report-fields"
      level={3}
      title={`${request.api} v${request.version}`}
      actions={<Badge tone={tone}>{text}</Badge>}
      flush
    >
      <section
        class="table-scroll"
        aria-label="Fields of the request and its response"
        aria-busy={isStale}
        // biome-ignore lint/a11y/noNoninteractiveTabindex: keyboard users must be able to scroll the fields
        tabIndex={0}
      >
        {error && <Callout tone="bad">{error}</Callout>}
        {written.map(({ topic, partition, from, to }) => (
          <p key={`${topic}-${partition}`}>
            Broker {request.broker} wrote {count(to - from, "record")} to {topic}-{partition} at offset {from}.
          </p>
        ))}
        <h4 class="eyebrow">Request</h4>
        <pre>{value?.request}</pre>
        <h4 class="eyebrow">Response</h4>
        {value?.response === null ? <p>The client received no response.</p> : <pre>{value?.response}</pre>}
      </section>
    </Card>
  );
}
