/** The client for the WebAssembly engine that runs klamm's brokers in the browser. */

import type { Diagnostic, Reports, TimelineEntry } from "../model/report";
import { RejectedError } from "./error";
import type { ExplainQuery, Explanation, Group, Message, Metric, StepDetails } from "./step_details";

/** A keyword of the scenario language. */
export interface Keyword {
  name: string;
  place: string;
  live: boolean;
  args: { name: string; is: string; count: string }[];
  props: { name: string; is: string; doc: string }[];
  doc: string;
  example: string;
}

/** The request timeout in milliseconds, counted from when the engine starts the request. */
const TIMEOUT_MS = 20_000;
/** The timeout for requests that replay a recording. */
const REPLAY_TIMEOUT_MS = 120_000;

/** The command that installs a klamm binary with the engine, in a checkout. */
export const INSTALL_COMMAND = "cargo xtask install";

/** Returns whether this file has the engine. A plain Cargo build of klamm does not. */
export const hasEngine = (): boolean => document.getElementById("engine") !== null;

type PendingRequest = {
  done: (response: unknown) => void;
  fail: (error: Error) => void;
  timeoutMs: number;
  timer?: number;
};

/** A named recording in base64, optionally gzipped. */
export interface Recording {
  name: string;
  recording: string;
  /** The text of the last timeline entry, if not the default. */
  ends?: string;
}

export interface Replayed extends Reports {
  /** Warnings about missing data or divergence from the recording. */
  notes: string[];
  /** The ids of all clients that sent a request. */
  clients: string[];
}

/** A copy of a cluster at some step, which continues independently. */
export interface Fork {
  /** The messages since the previous timeline entry, if requested. */
  messages: Message[];
  play(text: string): Promise<{ rows: TimelineEntry[]; messages: Message[] }>;
  inspect(): Promise<{ metrics: Metric[]; groups: Group[] }>;
  why(queries: ExplainQuery[]): Promise<Explanation[]>;
}

/** A fork that stays open until it is closed. */
export interface Session extends Fork {
  close(): Promise<void>;
}

/** The state of a scenario's run after the given number of steps. */
interface Place {
  text: string;
  run: number;
  steps: number;
}

export class Engine {
  #worker: Worker | undefined;
  #pending = new Map<number, PendingRequest>();
  #last = 0;
  /** The recording that is loaded in the engine. */
  #recording: Recording | undefined;

  run(text: string): Promise<Reports> {
    return this.#request<Reports>({ op: "run", name: "studio.kdl", text });
  }

  /**
   * Returns the messages, metrics and groups of a scenario step. `run` and `step` are zero-based.
   */
  stepDetails(text: string, run: number, step: number): Promise<StepDetails> {
    return this.#request<StepDetails>({ op: "moment", text, run, step });
  }

  /** Replays a recording. */
  async replay(recording: Recording): Promise<Replayed> {
    const request = { op: "replay", ...recording };
    const replayed = await this.#request<Replayed>(request, REPLAY_TIMEOUT_MS);
    this.#recording = recording;
    return replayed;
  }

  /** Forks the recorded cluster at a timeline entry. The fork is closed when `use` finishes. */
  async forked<T>(recording: Recording, step: number, messages: boolean, use: (fork: Fork) => Promise<T>): Promise<T> {
    // The engine holds one recording at a time, and loses it when terminated.
    if (this.#recording !== recording) await this.replay(recording);
    return this.#use({ op: "fork", step, messages }, REPLAY_TIMEOUT_MS, use);
  }

  /**
   * Opens a cluster in the state after the given number of steps. It is closed when `use` finishes.
   */
  opened<T>(place: Place, use: (fork: Fork) => Promise<T>): Promise<T> {
    return this.#use({ op: "open", ...place }, TIMEOUT_MS, use);
  }

  /** Opens a cluster like `opened`, for a caller that closes it. */
  open(place: Place): Promise<Session> {
    return this.#open({ op: "open", ...place }, TIMEOUT_MS);
  }

  async #use<T>(request: object, timeoutMs: number, use: (fork: Fork) => Promise<T>): Promise<T> {
    const session = await this.#open(request, timeoutMs);
    try {
      return await use(session);
    } finally {
      await session.close();
    }
  }

  async #open(request: object, timeoutMs: number): Promise<Session> {
    const { session, messages = [] } = await this.#request<{ session: number; messages?: Message[] }>(
      request,
      timeoutMs,
    );
    const why = async (query: ExplainQuery): Promise<Explanation> => {
      const { sentences } = await this.#request<{ sentences: { text: string }[] }>({ op: "why", session, ...query });
      return sentences.map(({ text }) => text);
    };
    return {
      messages,
      play: (text) => this.#request({ op: "play", session, text, messages: true }),
      inspect: () => this.#request({ op: "look", session }),
      why: (queries) => Promise.all(queries.map(why)),
      close: () => this.#request({ op: "close", session }),
    };
  }

  async keywords(): Promise<Keyword[]> {
    return (await this.#request<{ words: Keyword[] }>({ op: "words" })).words;
  }

  async #request<T>(request: object, timeoutMs = TIMEOUT_MS): Promise<T> {
    if (!hasEngine()) {
      throw new Error(`This needs the WebAssembly engine. Install klamm with \`${INSTALL_COMMAND}\` to get it.`);
    }
    this.#worker ??= this.#start();
    const id = ++this.#last;
    const response = await new Promise<unknown>((done, fail) => {
      this.#pending.set(id, { done, fail, timeoutMs });
      this.#worker?.postMessage({ id, request });
    });
    const { error, errors, panicked } = response as { error?: string; errors?: Diagnostic[]; panicked?: boolean };
    if (panicked) this.#recording = undefined;
    if (error && errors) throw new RejectedError("Invalid input:", errors);
    if (error) throw new Error(error);
    return response as T;
  }

  #start(): Worker {
    const program = JSON.parse(document.getElementById("worker")?.textContent ?? '""');
    const url = URL.createObjectURL(new Blob([program], { type: "text/javascript" }));
    const worker = new Worker(url);
    worker.postMessage({ module: document.getElementById("engine")?.textContent });
    worker.addEventListener("message", ({ data }: MessageEvent<{ id: number; response?: unknown }>) => {
      const pending = this.#pending.get(data.id);
      if (!pending) return;
      if (!("response" in data)) {
        // The engine has just started this request. Startup and queueing do not count toward the
        // timeout.
        pending.timer = window.setTimeout(() => this.#abort(pending.timeoutMs), pending.timeoutMs);
        return;
      }
      this.#pending.delete(data.id);
      window.clearTimeout(pending.timer);
      pending.done(data.response);
    });
    return worker;
  }

  /** Terminates the worker after a timeout. The next request starts a new one. */
  #abort(timeoutMs: number): void {
    this.#worker?.terminate();
    this.#worker = undefined;
    this.#recording = undefined;
    for (const { fail, timer } of this.#pending.values()) {
      window.clearTimeout(timer);
      fail(new Error(`Timed out after ${timeoutMs / 1000} seconds. Simulate less time or run fewer steps.`));
    }
    this.#pending.clear();
  }
}
