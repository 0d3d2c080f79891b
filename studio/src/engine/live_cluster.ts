/** A live cluster, followed through its control API while real clients use it. */

import { clampSelection, createStudio, type Studio } from "../model/branches";
import { withExpectedErrors } from "../model/expected_errors";
import type { Diagnostic, Run, TimelineEntry } from "../model/report";
import { RejectedError } from "./error";
import { lines } from "./lines";
import type { Source } from "./source";
import {
  type ExplainQuery,
  type Explanation,
  type Group,
  type Message,
  type Metric,
  NO_DETAILS,
  type StepDetails,
} from "./step_details";

const NAME = "Running cluster";
/** The maximum number of timeline entries. The oldest are dropped. */
const MAX_ENTRIES = 500;
/** The reconnect delay in milliseconds. */
const RECONNECT_MS = 500;

/** An update from the live cluster. */
export interface LiveUpdate {
  entries: TimelineEntry[];
  /** The connection error, or null while connected. */
  error: string | null;
}

export class LiveCluster implements Source {
  readonly isText = false;
  /** The ids of all clients seen so far. */
  readonly clients = new Set<string>();
  #entries: TimelineEntry[] = [];
  /** The details of each entry, captured while it was the latest. */
  #detailsCache = new WeakMap<TimelineEntry, Promise<StepDetails>>();
  #pendingDetails: Promise<StepDetails> | null = null;
  #onUpdate: (update: LiveUpdate) => void = () => {};

  /** Follows the cluster until the signal is aborted, reconnecting as needed. */
  async follow(onUpdate: (update: LiveUpdate) => void, signal: AbortSignal): Promise<void> {
    this.#onUpdate = onUpdate;
    while (!signal.aborted) {
      let found = false;
      try {
        const response = await fetch("/v1/timeline?follow=true&messages=true", { signal });
        if (!response.ok || !response.body) throw await responseError(response);
        for await (const line of lines(response.body)) {
          const { messages, ...entry }: TimelineEntry & { messages: Message[] } = JSON.parse(line);
          // Time went backward, so a new cluster is running at this address.
          if (!found && entry.at_ms < (this.#entries.at(-1)?.at_ms ?? 0)) {
            this.#entries = [];
            this.clients.clear();
          }
          found = true;
          this.#add(entry, messages);
        }
      } catch (error) {
        if (signal.aborted) return;
        if (error instanceof RejectedError) onUpdate({ entries: this.#entries, error: error.message });
      }
      if (!found) onUpdate({ entries: this.#entries, error: "The cluster is not responding. Reconnecting…" });
      await new Promise((done) => setTimeout(done, RECONNECT_MS));
    }
  }

  async act(studio: Studio, line: string): Promise<Studio> {
    if (studio.at < this.#entries.length - 1) {
      throw new Error("A live cluster cannot be rewound. Go to the last step (End) to run an action.");
    }
    const { steps } = await fetchJson<{ steps: TimelineEntry[] }>("/v1/steps", line);
    const last = steps.at(-1);
    // A client error is a result here, not a failure, because the user stated no expectation.
    const isClientError = last && withExpectedErrors(line, { steps } as Run) !== null;
    const failure = isClientError ? undefined : last?.failures[0];
    if (failure) throw new Error(`${failure.what}: expected ${failure.expected}, got ${failure.actual}`);
    // The entries returned for steps contain no records.
    const { state, at_ms }: TimelineEntry = JSON.parse(await text("/v1/timeline"));
    for (const entry of steps) this.#add({ ...entry, at_ms, state, passed: true, failures: [], trace: [] });
    return {
      ...(applyUpdate(studio, this, { entries: this.#entries, error: null }) ?? studio),
      at: this.#entries.length - 1,
    };
  }

  stepDetails({ branches, branch, run }: Studio, at: number): Promise<StepDetails> {
    const entry = branches[branch]?.reports.runs[run]?.steps[at];
    return (entry && this.#detailsCache.get(entry)) ?? Promise.resolve(NO_DETAILS);
  }

  async why(studio: Studio, queries: ExplainQuery[]): Promise<Explanation[]> {
    if (studio.at < this.#entries.length - 1) {
      throw new Error("A live cluster can only explain its current state. Go to the last step (End).");
    }
    const responses = queries.map((query) =>
      fetchJson<{ sentences: { text: string }[] }>(`/v1/why?${new URLSearchParams(Object.entries(query))}`),
    );
    return (await Promise.all(responses)).map(({ sentences }) => sentences.map(({ text }) => text));
  }

  /** Adds a timeline entry. A step's messages arrive with the following entry. */
  #add(entry: TimelineEntry, messages: Message[] = []): void {
    this.#entries = [...this.#entries, entry].slice(-MAX_ENTRIES);
    for (const { from, to, client } of messages) if (from === null || to === null) this.clients.add(client ?? "");
    // Entries that arrive while a request is in flight share its response.
    this.#pendingDetails ??= fetchDetails().finally(() => {
      this.#pendingDetails = null;
    });
    this.#detailsCache.set(
      entry,
      this.#pendingDetails.then((known) => ({ ...known, messages })),
    );
    this.#onUpdate({ entries: this.#entries, error: null });
  }
}

/**
 * Applies an update to the studio. If the latest step was selected, the selection follows the new
 * latest step.
 */
export function applyUpdate(studio: Studio | null, source: LiveCluster, { entries, error }: LiveUpdate): Studio | null {
  const notes = error ? [error] : [];
  const clients = [...source.clients];
  const run: Run = { id: NAME, title: "Live", version: null, variant: null, passed: true, steps: entries, clients };
  const branch = { text: "", reports: { passed: true, runs: [run] } };
  if (!studio)
    return entries.length ? createStudio({ source, name: NAME, notes }, branch, 0, entries.length - 1) : null;
  const before = studio.branches[0]?.reports.runs[0]?.steps ?? [];
  const here = before[studio.at];
  const isNewest = !here || studio.at === before.length - 1;
  return clampSelection({
    ...studio,
    notes,
    branches: [{ ...branch, from: null }],
    at: isNewest ? entries.length - 1 : entries.indexOf(here),
  });
}

async function fetchDetails(): Promise<StepDetails> {
  try {
    const [metrics, groups] = await Promise.all([fetchJson<Metric[]>("/v1/metrics"), fetchJson<Group[]>("/v1/groups")]);
    return { messages: [], metrics, groups };
  } catch {
    return NO_DETAILS;
  }
}

async function text(path: string, body?: string): Promise<string> {
  const request = body === undefined ? {} : { method: "POST", body, headers: { "Content-Type": "text/plain" } };
  const response = await fetch(path, request);
  if (!response.ok) throw await responseError(response);
  return response.text();
}

async function fetchJson<T>(path: string, body?: string): Promise<T> {
  return JSON.parse(await text(path, body));
}

async function responseError(response: Response): Promise<RejectedError> {
  const { message, errors } = (await response.json()) as { message: string; errors?: Diagnostic[] };
  return errors ? new RejectedError("Invalid input:", errors) : new RejectedError(message);
}
