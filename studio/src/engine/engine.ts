/** The client for the WebAssembly engine that runs klamm's brokers in the browser. */

import type { Mistake, Reports, Row } from "../model/report";
import type { Group, Message, Metric, Moment, Question, Reasons } from "./moment";
import { Refused } from "./refused";

/** A keyword of the scenario language. */
export interface Word {
  name: string;
  place: string;
  live: boolean;
  args: { name: string; is: string; count: string }[];
  props: { name: string; is: string; doc: string }[];
  doc: string;
  example: string;
}

/** The request timeout in milliseconds, counted from when the engine starts the request. */
const PATIENCE = 20_000;
/** The timeout for requests that replay a recording. */
const PATIENCE_WITH_RECORDINGS = 120_000;

type Waiting = { done: (answer: unknown) => void; fail: (error: Error) => void; patience: number; timer?: number };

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
  play(text: string): Promise<{ rows: Row[]; messages: Message[] }>;
  look(): Promise<{ metrics: Metric[]; groups: Group[] }>;
  why(questions: Question[]): Promise<Reasons[]>;
}

export class Engine {
  #worker: Worker | undefined;
  #waiting = new Map<number, Waiting>();
  #last = 0;
  /** The recording that is loaded in the engine. */
  #recording: Recording | undefined;

  run(text: string): Promise<Reports> {
    return this.#ask<Reports>({ op: "run", name: "studio.kdl", text });
  }

  /**
   * Returns the messages, metrics and groups of a scenario step. `run` and `step` are zero-based.
   */
  moment(text: string, run: number, step: number): Promise<Moment> {
    return this.#ask<Moment>({ op: "moment", text, run, step });
  }

  /** Replays a recording. */
  async replay(recording: Recording): Promise<Replayed> {
    const request = { op: "replay", ...recording };
    const played = await this.#ask<Replayed>(request, PATIENCE_WITH_RECORDINGS);
    this.#recording = recording;
    return played;
  }

  /** Forks the recorded cluster at a timeline entry. The fork is closed when `use` finishes. */
  async forked<T>(recording: Recording, step: number, messages: boolean, use: (fork: Fork) => Promise<T>): Promise<T> {
    // The engine holds one recording at a time, and loses it when terminated.
    if (this.#recording !== recording) await this.replay(recording);
    return this.#use({ op: "fork", step, messages }, PATIENCE_WITH_RECORDINGS, use);
  }

  /**
   * Opens a cluster in the state after the given number of steps. It is closed when `use` finishes.
   */
  opened<T>(place: { text: string; run: number; steps: number }, use: (fork: Fork) => Promise<T>): Promise<T> {
    return this.#use({ op: "open", ...place }, PATIENCE, use);
  }

  async #use<T>(request: object, patience: number, use: (fork: Fork) => Promise<T>): Promise<T> {
    const { session, messages = [] } = await this.#ask<{ session: number; messages?: Message[] }>(request, patience);
    const why = async (question: Question): Promise<Reasons> => {
      const { sentences } = await this.#ask<{ sentences: { text: string }[] }>({ op: "why", session, ...question });
      return sentences.map(({ text }) => text);
    };
    try {
      return await use({
        messages,
        play: (text) => this.#ask({ op: "play", session, text, messages: true }),
        look: () => this.#ask({ op: "look", session }),
        why: (questions) => Promise.all(questions.map(why)),
      });
    } finally {
      await this.#ask({ op: "close", session });
    }
  }

  async words(): Promise<Word[]> {
    return (await this.#ask<{ words: Word[] }>({ op: "words" })).words;
  }

  async #ask<T>(request: object, patience = PATIENCE): Promise<T> {
    this.#worker ??= this.#start();
    const id = ++this.#last;
    const answer = await new Promise<unknown>((done, fail) => {
      this.#waiting.set(id, { done, fail, patience });
      this.#worker?.postMessage({ id, request });
    });
    const { error, mistakes, panicked } = answer as { error?: string; mistakes?: Mistake[]; panicked?: boolean };
    if (panicked) this.#recording = undefined;
    if (error && mistakes) throw new Refused("Invalid input:", mistakes);
    if (error) throw new Error(error);
    return answer as T;
  }

  #start(): Worker {
    const program = JSON.parse(document.getElementById("worker")?.textContent ?? '""');
    const url = URL.createObjectURL(new Blob([program], { type: "text/javascript" }));
    const worker = new Worker(url);
    worker.postMessage({ module: document.getElementById("engine")?.textContent });
    worker.addEventListener("message", ({ data }: MessageEvent<{ id: number; answer?: unknown }>) => {
      const waiting = this.#waiting.get(data.id);
      if (!waiting) return;
      if (!("answer" in data)) {
        // The engine has just started this request. Startup and queueing do not count toward the
        // timeout.
        waiting.timer = window.setTimeout(() => this.#giveUp(waiting.patience), waiting.patience);
        return;
      }
      this.#waiting.delete(data.id);
      window.clearTimeout(waiting.timer);
      waiting.done(data.answer);
    });
    return worker;
  }

  /** Terminates the worker after a timeout. The next request starts a new one. */
  #giveUp(patience: number): void {
    this.#worker?.terminate();
    this.#worker = undefined;
    this.#recording = undefined;
    for (const { fail, timer } of this.#waiting.values()) {
      window.clearTimeout(timer);
      fail(new Error(`Timed out after ${patience / 1000} seconds. Simulate less time or run fewer steps.`));
    }
    this.#waiting.clear();
  }
}
