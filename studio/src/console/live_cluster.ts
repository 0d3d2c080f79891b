/** Follows the timeline of the running cluster, with the logs of a few selected partitions. */

import { useEffect, useState } from "preact/hooks";
import { lines } from "../engine/lines";
import type { ExplainQuery, Explanation, Message } from "../engine/step_details";
import { withExpectedErrors } from "../model/expected_errors";
import type { Run, TimelineEntry } from "../model/report";
import { query, request, send } from "./api";
import { savedTimeline, saveTimeline } from "./saved_timeline";

/** The number of partitions whose logs the browser receives. */
export const MAX_PARTITIONS = 12;
/** The maximum number of timeline entries, and of client ids. The oldest are dropped. */
const MAX_ENTRIES = 300;
const RECONNECT_MS = 500;
const RECONNECTED = "The console reconnected. Events while it was disconnected are not listed.";

/** A line of the timeline stream. */
type Line = TimelineEntry & { instance: string; messages: Message[] };

/** The partitions to follow: a page of one topic's, or of all if `topic` is empty. */
export interface Selection {
  topic: string;
  skip: number;
}

export class LiveCluster {
  run: Run = { id: "Live", title: "Events", version: null, variant: null, passed: true, steps: [], clients: [] };
  /** The latest requests and responses. */
  messages: Message[] = [];
  selection: Selection = { topic: "", skip: 0 };
  readonly listeners = new Set<() => void>();
  #connection: AbortController | undefined;
  /** The instance of the cluster that the entries belong to. */
  #instance: string | undefined;

  /** Follows the cluster until the next call or `stop`, and reconnects as needed. */
  async follow(selection: Selection): Promise<void> {
    this.stop();
    this.selection = selection;
    this.#connection = new AbortController();
    const { signal } = this.#connection;
    let isSameStream = this.run.steps.length > 0;
    while (!signal.aborted) {
      try {
        const { body } = await send("GET", this.#path({ follow: true, messages: true }), undefined, signal);
        let isFirst = true;
        for await (const line of body ? lines(body) : []) {
          const { instance, messages, ...entry }: Line = JSON.parse(line);
          if (isFirst) this.#attach(instance, entry, isSameStream);
          else this.#update([...this.run.steps, entry], messages);
          isFirst = false;
        }
      } catch {
        // The console's banner reports that the cluster is not responding.
      }
      isSameStream = false;
      await new Promise((done) => setTimeout(done, RECONNECT_MS));
    }
  }

  stop(): void {
    this.#connection?.abort();
  }

  /** Saves the timeline, so that the console continues it after a reload. */
  save(): void {
    if (this.#instance) saveTimeline(this.#instance, this.run.steps);
  }

  /** Runs lines of the scenario language, and adds them to the timeline. Throws if one fails. */
  async act(text: string): Promise<void> {
    const { steps } = await request<{ steps: TimelineEntry[] }>("POST", "/v1/steps", { steps: text });
    const last = steps.at(-1);
    // A client error is a result here, not a failure, because the user stated no expectation.
    const isClientError = last && withExpectedErrors(text, { steps } as Run) !== null;
    const failure = isClientError ? undefined : last?.failures[0];
    if (failure) throw new Error(`${failure.what}: expected ${failure.expected}, got ${failure.actual}`);
    // The entries returned for steps contain no records.
    const { state, at_ms } = await request<TimelineEntry>("GET", this.#path({}));
    const entries = steps.map((entry) => ({ ...entry, at_ms, state, passed: true, failures: [], trace: [] }));
    this.#update([...this.run.steps, ...entries], this.messages);
  }

  #path(options: Record<string, boolean>): string {
    return `/v1/timeline${query({ ...options, ...this.selection, limit: MAX_PARTITIONS })}`;
  }

  /** Handles the first entry of a stream, which has the current state. */
  #attach(instance: string, entry: TimelineEntry, isNewSelection: boolean): void {
    if (instance !== this.#instance) this.run = { ...this.run, steps: savedTimeline(instance), clients: [] };
    this.#instance = instance;
    const { steps } = this.run;
    const last = steps.at(-1);
    if (!last) this.#update([entry], []);
    else if (isNewSelection) this.#update(steps.with(-1, { ...last, state: entry.state }), this.messages);
    else this.#update([...steps, { ...entry, text: RECONNECTED }], []);
  }

  #update(steps: TimelineEntry[], messages: Message[]): void {
    const senders = messages.filter(({ from, to }) => from === null || to === null).map(({ client }) => client ?? "");
    const clients = [...new Set([...(this.run.clients ?? []), ...senders])];
    this.run = { ...this.run, steps: steps.slice(-MAX_ENTRIES), clients: clients.slice(-MAX_ENTRIES) };
    this.messages = messages;
    for (const listener of this.listeners) listener();
  }
}

/** Returns the cluster's timeline, and renders the component again whenever it changes. */
export function useRun(live: LiveCluster): Run {
  const [, setRun] = useState(live.run);
  useEffect(() => {
    const update = () => setRun(live.run);
    update();
    live.listeners.add(update);
    return () => void live.listeners.delete(update);
  }, [live]);
  return live.run;
}

/** Explains the cluster's current state, with one explanation per query. */
export async function explain(queries: ExplainQuery[]): Promise<Explanation[]> {
  const responses = queries.map((one) => request<{ sentences: Explanation }>("GET", `/v1/why${query(one)}`));
  return (await Promise.all(responses)).map(({ sentences }) => sentences);
}
