/** A live cluster, followed through its control API while real clients use it. */

import { mended } from "../model/mend";
import type { Mistake, Row, Run } from "../model/report";
import { begin, type Studio, within } from "../model/ways";
import { lines } from "./lines";
import { type Group, type Message, type Metric, type Moment, type Question, type Reasons, UNKNOWN } from "./moment";
import { Refused } from "./refused";
import type { Source } from "./source";

const NAME = "Running cluster";
/** The maximum number of timeline entries. The oldest are dropped. */
const MOST = 500;
/** The reconnect delay in milliseconds. */
const PAUSE = 500;

/** An update from the live cluster. */
export interface Followed {
  rows: Row[];
  /** The connection error, or null while connected. */
  trouble: string | null;
}

export class Served implements Source {
  readonly isText = false;
  /** The ids of all clients seen so far. */
  readonly clients = new Set<string>();
  #rows: Row[] = [];
  /** The details of each entry, captured while it was the latest. */
  #moments = new WeakMap<Row, Promise<Moment>>();
  #asked: Promise<Moment> | null = null;
  #tell: (followed: Followed) => void = () => {};

  /** Follows the cluster until the signal is aborted, reconnecting as needed. */
  async follow(tell: (followed: Followed) => void, signal: AbortSignal): Promise<void> {
    this.#tell = tell;
    while (!signal.aborted) {
      let found = false;
      try {
        const answer = await fetch("/v1/rows?follow=true&messages=true", { signal });
        if (!answer.ok || !answer.body) throw await refusal(answer);
        for await (const line of lines(answer.body)) {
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
        if (error instanceof Refused) tell({ rows: this.#rows, trouble: error.message });
      }
      if (!found) tell({ rows: this.#rows, trouble: "The cluster is not responding. Reconnecting…" });
      await new Promise((done) => setTimeout(done, PAUSE));
    }
  }

  async act(studio: Studio, line: string): Promise<Studio> {
    if (studio.at < this.#rows.length - 1) {
      throw new Error("A live cluster cannot be rewound. Go to the last step (End) to run an action.");
    }
    const { steps } = await ask<{ steps: Row[] }>("/v1/steps", line);
    const last = steps.at(-1);
    // A client error is a result here, not a failure, because the user stated no expectation.
    const isNews = last && mended(line, { steps } as Run) !== null;
    const failure = isNews ? undefined : last?.failures[0];
    if (failure) throw new Error(`${failure.what}: expected ${failure.expected}, got ${failure.actual}`);
    // The entries returned for steps contain no records.
    const { state, at_ms }: Row = JSON.parse(await text("/v1/rows"));
    for (const row of steps) this.#add({ ...row, at_ms, state, held: true, failures: [], trace: [] });
    return { ...(followed(studio, this, { rows: this.#rows, trouble: null }) ?? studio), at: this.#rows.length - 1 };
  }

  moment({ ways, way, run }: Studio, at: number): Promise<Moment> {
    const row = ways[way]?.reports.runs[run]?.steps[at];
    return (row && this.#moments.get(row)) ?? Promise.resolve(UNKNOWN);
  }

  async why(studio: Studio, questions: Question[]): Promise<Reasons[]> {
    if (studio.at < this.#rows.length - 1) {
      throw new Error("A live cluster can only explain its current state. Go to the last step (End).");
    }
    const answers = questions.map((question) =>
      ask<{ sentences: { text: string }[] }>(`/v1/why?${new URLSearchParams(Object.entries(question))}`),
    );
    return (await Promise.all(answers)).map(({ sentences }) => sentences.map(({ text }) => text));
  }

  /** Adds a timeline entry. A step's messages arrive with the following entry. */
  #add(row: Row, messages: Message[] = []): void {
    this.#rows = [...this.#rows, row].slice(-MOST);
    for (const { from, to, client } of messages) if (from === null || to === null) this.clients.add(client ?? "");
    // Entries that arrive while a request is in flight share its response.
    this.#asked ??= moment().finally(() => {
      this.#asked = null;
    });
    this.#moments.set(
      row,
      this.#asked.then((known) => ({ ...known, messages })),
    );
    this.#tell({ rows: this.#rows, trouble: null });
  }
}

/**
 * Applies an update to the studio. If the latest step was selected, the selection follows the new
 * latest step.
 */
export function followed(studio: Studio | null, source: Served, { rows, trouble }: Followed): Studio | null {
  const notes = trouble ? [trouble] : [];
  const clients = [...source.clients];
  const run: Run = { id: NAME, title: "Live", version: null, variant: null, held: true, steps: rows, clients };
  const way = { text: "", reports: { held: true, runs: [run] } };
  if (!studio) return rows.length ? begin({ source, name: NAME, notes }, way, 0, rows.length - 1) : null;
  const before = studio.ways[0]?.reports.runs[0]?.steps ?? [];
  const here = before[studio.at];
  const isNewest = !here || studio.at === before.length - 1;
  return within({
    ...studio,
    notes,
    ways: [{ ...way, from: null }],
    at: isNewest ? rows.length - 1 : rows.indexOf(here),
  });
}

async function moment(): Promise<Moment> {
  try {
    const [metrics, groups] = await Promise.all([ask<Metric[]>("/v1/metrics"), ask<Group[]>("/v1/groups")]);
    return { messages: [], metrics, groups };
  } catch {
    return UNKNOWN;
  }
}

async function text(path: string, body?: string): Promise<string> {
  const request = body === undefined ? {} : { method: "POST", body, headers: { "Content-Type": "text/plain" } };
  const answer = await fetch(path, request);
  if (!answer.ok) throw await refusal(answer);
  return answer.text();
}

async function ask<T>(path: string, body?: string): Promise<T> {
  return JSON.parse(await text(path, body));
}

async function refusal(answer: Response): Promise<Refused> {
  const { message, mistakes } = (await answer.json()) as { message: string; mistakes?: Mistake[] };
  return mistakes ? new Refused("Invalid input:", mistakes) : new Refused(message);
}
