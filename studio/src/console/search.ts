/** Searches a topic in the server. The browser keeps only one page of records. */

import { useEffect, useRef, useState } from "preact/hooks";
import { type FoundRecord, request, topicPath } from "./api";
import { optionalNumber, optionalTime } from "./fields";
import { PAGE_SIZE } from "./parts";
import { pause } from "./poll";
import type { Params } from "./route";

/** The interval between checks for new records, in milliseconds. */
const TAIL_INTERVAL_MS = 300;
const RETRY_MS = 1000;
/** The size to which the server truncates keys and values. It fills a row in any script. */
const PREVIEW_BYTES = 2048;

interface SearchResult {
  records: FoundRecord[];
  next: string | null;
  end: string;
  /** Changes when the records of an earlier search may be gone. */
  generation: string;
  scanned: number;
  unavailable: { partition: number; message: string }[];
}

export interface ResultPage extends SearchResult {
  /** The duration of the search. It is null once new records have been added to the page. */
  elapsedMs: number | null;
}

export interface Search {
  page: ResultPage | null;
  error: string | null;
  isLoading: boolean;
  /** The zero-based number of the page. */
  index: number;
  hasNext: boolean;
  next: () => void;
  previous: () => void;
  /** Searches again, from the first page. */
  restart: () => void;
}

/** Converts the console's URL parameters to the body of a search request. */
function conditions(params: Params): object {
  const until = optionalTime(params.until);
  return {
    key: params.key,
    contains: params.text,
    partition: optionalNumber(params.partition),
    from_offset: optionalNumber(params.from),
    to_offset: optionalNumber(params.to),
    from_timestamp: optionalTime(params.after),
    // The field has a precision of one second.
    to_timestamp: until === undefined ? undefined : until + 999,
    order: params.order,
    limit: PAGE_SIZE,
    truncate: PREVIEW_BYTES,
  };
}

/** Searches `topic`. While `isLive` is set, the first page receives new matches as they arrive. */
export function useSearch(topic: string, params: Params, isLive: boolean): Search {
  const [cursors, setCursors] = useState<string[]>([]);
  const [state, setState] = useState<Pick<Search, "page" | "error" | "isLoading">>({
    page: null,
    error: null,
    isLoading: true,
  });
  const isTailing = useRef(false);
  isTailing.current = isLive && cursors.length === 0;
  const search = (position: { cursor?: string; since?: string }, signal?: AbortSignal) => {
    // The console must keep showing the readable records while replication is blocked.
    const body = { ...conditions(params), ...position, wait: false };
    return request<SearchResult>("POST", `${topicPath(topic)}/search`, body, signal);
  };

  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    const load = async (): Promise<ResultPage> => {
      const started = performance.now();
      return { ...(await search({ cursor: cursors.at(-1) }, signal)), elapsedMs: performance.now() - started };
    };
    const tail = async (page: ResultPage): Promise<ResultPage> => {
      const added = await search({ since: page.end }, signal);
      const hasMoved = added.end !== page.end;
      const mayHaveEndedTransaction = hasMoved && page.records.some(({ transaction }) => transaction === "open");
      const isReadableAgain = added.unavailable.length < page.unavailable.length;
      if (added.generation !== page.generation || mayHaveEndedTransaction || isReadableAgain) return load();
      return hasMoved || added.unavailable.length > page.unavailable.length ? prepend(added, page) : page;
    };
    (async () => {
      setState((state) => ({ ...state, isLoading: true }));
      let page: ResultPage | null = null;
      while (!signal.aborted) {
        try {
          const latest: ResultPage = !page ? await load() : isTailing.current ? await tail(page) : page;
          if (latest !== page && !signal.aborted) setState({ page: latest, error: null, isLoading: false });
          page = latest;
        } catch (error) {
          if (!signal.aborted) setState({ page: null, error: (error as Error).message, isLoading: false });
          page = null;
        }
        await pause(page ? TAIL_INTERVAL_MS : RETRY_MS);
      }
    })();
    return () => controller.abort();
  }, [cursors]);

  const { page } = state;
  const next = async () => {
    if (!page || state.isLoading) return;
    // After new records were added, the page ends earlier than the original search did.
    const exact = page.elapsedMs === null ? await search({ cursor: page.end }).catch(() => null) : page;
    if (exact?.next) setCursors([...cursors, exact.next]);
  };
  return {
    ...state,
    index: cursors.length,
    hasNext: Boolean(page?.next),
    next,
    previous: () => setCursors(cursors.slice(0, -1)),
    restart: () => setCursors([]),
  };
}

/** Returns a record with all of its data, which it loads if the search truncated it. */
export function useWholeRecord(topic: string, found: FoundRecord): { record?: FoundRecord; error?: string } {
  const { partition, offset, truncated } = found;
  const [loaded, setLoaded] = useState<{ record?: FoundRecord; error?: string }>({});
  useEffect(() => {
    if (!truncated) return;
    const controller = new AbortController();
    const position = { partition, from_offset: offset, to_offset: offset, wait: false };
    request<SearchResult>("POST", `${topicPath(topic)}/search`, position, controller.signal).then(
      ({ records: [record], unavailable }) =>
        setLoaded(record ? { record } : { error: unavailable[0]?.message ?? "it is no longer in the log" }),
      (error: Error) => setLoaded({ error: error.message }),
    );
    return () => controller.abort();
  }, [topic, partition, offset, truncated]);
  return truncated ? loaded : { record: found };
}

/** Adds newer records to the front of a page, and drops those that no longer fit. */
function prepend(added: SearchResult, page: ResultPage): ResultPage {
  // If `added` has another page, the old records would not follow its last one.
  const records = added.next ? added.records : [...added.records, ...page.records];
  return {
    ...added,
    records: records.slice(0, PAGE_SIZE),
    next: added.next ?? (records.length > PAGE_SIZE ? added.end : page.next),
    scanned: page.scanned + added.scanned,
    elapsedMs: added.records.length > 0 ? null : page.elapsedMs,
  };
}
