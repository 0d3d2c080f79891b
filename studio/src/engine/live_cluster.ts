/** A live cluster, followed through its control API while real clients use it. */

import { begin, clampSelection, type Studio } from "../model/branches";
import { withExpectedErrors } from "../model/expected_errors";
import type { Diagnostic, Row, Run } from "../model/report";
import { RejectedError } from "./error";
import { lines } from "./lines";
import { type Explanation, type Group, type Message, type Metric, type Moment, type Question, UNKNOWN } from "./moment";
import type { Source } from "./source";

const NAME = "Running cluster";
/** The maximum number of timeline entries. The oldest are dropped. */
const MAX_ROWS = 500;
/** The reconnect delay in milliseconds. */
const RECONNECT_MS = 500;

/** An update from the live cluster. */
export interface LiveUpdate {
  rows: Row[];
  /** The connection error, or null while connected. */
  error: string | null;
}

export class LiveCluster implements Source {
  readonly isText = false;
  /** The ids of all clients seen so far. */
  readonly clients = new Set<string>();
  #rows: Row[] = [];
  /** The details of each entry, captured while it was the latest. */
  #moments = new WeakMap<Row, Promise<Moment>>();
  #pendingMoment: Promise<Moment> | null = null;
  #onUpdate: (followed: LiveUpdate) => void = () => {};

  /** Follows the cluster until the signal is aborted, reconnecting as needed. */
  async follow(onUpdate: (followed: LiveUpdate) => void, signal: AbortSignal): Promise<void> {
    this.#onUpdate = onUpdate;
    while (!signal.aborted) {
      let found = false;
      try {
        const response = await fetch("/v1/timeline?follow=true&messages=true", { signal });
        if (!response.ok || !response.body) throw await responseError(response);
        for await (const line of lines(response.body)) {
          const { messages, ...row }: Row & { messages: Message[] } = JSON.parse(line);
          // Time went backward, so a new cluster is running at this address.
          if (!found && row.at_ms < (this.#rows.at(-1)?.at_ms ?? 0)) {
            this.#rows = [];
            this.clients.clear();
          }
          found = true;
          this.#add(row, messages);
        }
      } catch (error) {
        if (signal.aborted) return;
        if (error instanceof RejectedError) onUpdate({ rows: this.#rows, error: error.message });
      }
      if (!found) onUpdate({ rows: this.#rows, error: "The cluster is not responding. Reconnecting…" });
      await new Promise((done) => setTimeout(done, RECONNECT_MS));
    }
  }

  async act(studio: Studio, line: string): Promise<Studio> {
    if (studio.at < this.#rows.length - 1) {
      throw new Error("A live cluster cannot be rewound. Go to the last step (End) to run an action.");
    }
    const { steps } = await fetchJson<{ steps: Row[] }>("/v1/steps", line);
    const last = steps.at(-1);
    // A client error is a result here, not a failure, because the user stated no expectation.
    const isClientError = last && withExpectedErrors(line, { steps } as Run) !== null;
    const failure = isClientError ? undefined : last?.failures[0];
    if (failure) throw new Error(`${failure.what}: expected ${failure.expected}, got ${failure.actual}`);
    // The entries returned for steps contain no records.
    const { state, at_ms }: Row = JSON.parse(await text("/v1/timeline"));
    for (const row of steps) this.#add({ ...row, at_ms, state, held: true, failures: [], trace: [] });
    return { ...(followed(studio, this, { rows: this.#rows, error: null }) ?? studio), at: this.#rows.length - 1 };
  }

  moment({ branches, branch, run }: Studio, at: number): Promise<Moment> {
    const row = branches[branch]?.reports.runs[run]?.steps[at];
    return (row && this.#moments.get(row)) ?? Promise.resolve(UNKNOWN);
  }

  async why(studio: Studio, questions: Question[]): Promise<Explanation[]> {
    if (studio.at < this.#rows.length - 1) {
      throw new Error("A live cluster can only explain its current state. Go to the last step (End).");
    }
    const responses = questions.map((question) =>
      fetchJson<{ sentences: { text: string }[] }>(`/v1/why?${new URLSearchParams(Object.entries(question))}`),
    );
    return (await Promise.all(responses)).map(({ sentences }) => sentences.map(({ text }) => text));
  }

  /** Adds a timeline entry. A step's messages arrive with the following entry. */
  #add(row: Row, messages: Message[] = []): void {
    this.#rows = [...this.#rows, row].slice(-MAX_ROWS);
    for (const { from, to, client } of messages) if (from === null || to === null) this.clients.add(client ?? "");
    // Entries that arrive while a request is in flight share its response.
    this.#pendingMoment ??= moment().finally(() => {
      this.#pendingMoment = null;
    });
    this.#moments.set(
      row,
      this.#pendingMoment.then((known) => ({ ...known, messages })),
    );
    this.#onUpdate({ rows: this.#rows, error: null });
  }
}

/**
 * Applies an update to the studio. If the latest step was selected, the selection follows the new
 * latest step.
 */
export function followed(studio: Studio | null, source: LiveCluster, { rows, error }: LiveUpdate): Studio | null {
  const notes = error ? [error] : [];
  const clients = [...source.clients];
  const run: Run = { id: NAME, title: "Live", version: null, variant: null, held: true, steps: rows, clients };
  const branch = { text: "", reports: { held: true, runs: [run] } };
  if (!studio) return rows.length ? begin({ source, name: NAME, notes }, branch, 0, rows.length - 1) : null;
  const before = studio.branches[0]?.reports.runs[0]?.steps ?? [];
  const here = before[studio.at];
  const isNewest = !here || studio.at === before.length - 1;
  return clampSelection({
    ...studio,
    notes,
    branches: [{ ...branch, from: null }],
    at: isNewest ? rows.length - 1 : rows.indexOf(here),
  });
}

async function moment(): Promise<Moment> {
  try {
    const [metrics, groups] = await Promise.all([fetchJson<Metric[]>("/v1/metrics"), fetchJson<Group[]>("/v1/groups")]);
    return { messages: [], metrics, groups };
  } catch {
    return UNKNOWN;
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
  const { message, mistakes } = (await response.json()) as { message: string; mistakes?: Diagnostic[] };
  return mistakes ? new RejectedError("Invalid input:", mistakes) : new RejectedError(message);
}
