/** The client for the engine that runs klamm's brokers for the course, free play and branches. */

import type { Diagnostic, Reports, TimelineEntry } from "../model/report";
import { type Connection, retryIfStopped, StoppedError } from "./connection";
import { RejectedError } from "./error";
import type { Lookup, LookupQuery, Playback } from "./playback";
import { ServedConnection, servedUrl } from "./served";
import type { ExplainQuery, Explanation, Group, Message, Metric, StepDetails } from "./step_details";
import type { Subject } from "./subject";
import { embeddedModule, WasmConnection } from "./wasm";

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

/** Returns whether the page has an engine. A file that a plain Cargo build of klamm wrote does not. */
export const hasEngine = (): boolean => servedUrl() !== null || document.getElementById("engine") !== null;

function connect(): Connection {
  const url = servedUrl();
  if (url !== null) return new ServedConnection(url);
  const module = embeddedModule();
  if (module !== null) return new WasmConnection(module);
  throw new Error("This file has no engine. Open it with `klamm view --serve FILE`.");
}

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
  lookup(query: LookupQuery): Promise<Lookup | null>;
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

/** An engine that has stopped is replaced, and gets the state that a request needs again. */
export class Engine {
  readonly #connect: () => Connection;
  #connection: Connection | undefined;
  /** The recording that is loaded in the engine. */
  #recording: Recording | undefined;

  constructor(open = connect) {
    this.#connect = open;
  }

  /** Runs a scenario. `omitted` counts the first entries of each run that are those of the scenario `base`. */
  run(text: string, base?: string): Promise<Reports & { omitted?: number[] }> {
    return this.#request({ op: "run", name: "studio.kdl", text, base });
  }

  /**
   * Returns the messages, metrics and groups of a scenario step. `run` and `step` are zero-based.
   */
  stepDetails(text: string, run: number, step: number): Promise<StepDetails> {
    return this.#request<StepDetails>({ op: "moment", text, run, step });
  }

  /** Returns the messages and local events of a scenario step, for these partitions. */
  playback(text: string, run: number, step: number, partitions: string[], subject?: Subject): Promise<Playback> {
    return this.#request<Playback>({ op: "playback", text, run, step, partitions, subject });
  }

  async keywords(): Promise<Keyword[]> {
    return (await this.#request<{ words: Keyword[] }>({ op: "words" })).words;
  }

  /** Replays a recording. */
  async replay(recording: Recording): Promise<Replayed> {
    const replayed = await this.#request<Replayed>({ op: "replay", ...recording }, REPLAY_TIMEOUT_MS);
    this.#recording = recording;
    return replayed;
  }

  /** Forks the recorded cluster at a timeline entry. The fork is closed when `use` finishes. */
  forked<T>(recording: Recording, step: number, messages: boolean, use: (fork: Fork) => Promise<T>): Promise<T> {
    return retryIfStopped(async () => {
      // The engine holds one recording at a time, and loses it when it stops.
      if (this.#connection?.isClosed || this.#recording !== recording) await this.replay(recording);
      return using(await this.#open({ op: "fork", step, messages }, REPLAY_TIMEOUT_MS), use);
    });
  }

  /**
   * Opens a cluster in the state after the given number of steps. It is closed when `use` finishes.
   */
  opened<T>(place: Place, use: (fork: Fork) => Promise<T>): Promise<T> {
    return retryIfStopped(async () => using(await this.open(place), use));
  }

  /** Opens a cluster like `opened`, for a caller that closes it and handles a `StoppedError`. */
  open(place: Place): Promise<Session> {
    return this.#open({ op: "open", ...place, skip: place.steps }, TIMEOUT_MS);
  }

  async #open(request: object, timeoutMs: number): Promise<Session> {
    // A session's id is valid only in the engine that opened it.
    const connection = this.#current();
    const { session, messages = [] } = await send<{ session: number; messages?: Message[] }>(
      connection,
      request,
      timeoutMs,
    );
    const why = async (query: ExplainQuery): Promise<Explanation> => {
      const { sentences } = await send<{ sentences: Explanation }>(connection, { op: "why", session, ...query });
      return sentences;
    };
    const close = async () => {
      try {
        await send(connection, { op: "close", session });
      } catch (error) {
        if (!(error instanceof StoppedError)) throw error;
      }
    };
    return {
      messages,
      play: (text) => send(connection, { op: "play", session, text, messages: true }),
      inspect: () => send(connection, { op: "look", session }),
      why: (queries) => Promise.all(queries.map(why)),
      lookup: async ({ partition, broker, offset }) => {
        const request = { op: "lookup", session, partition, broker, offset };
        return (await send<{ lookup: Lookup | null }>(connection, request)).lookup;
      },
      close,
    };
  }

  /** Sends a request that does not depend on earlier ones. */
  #request<T>(request: object, timeoutMs = TIMEOUT_MS): Promise<T> {
    return retryIfStopped(() => send<T>(this.#current(), request, timeoutMs));
  }

  #current(): Connection {
    if (!this.#connection || this.#connection.isClosed) {
      this.#connection = this.#connect();
      this.#recording = undefined;
    }
    return this.#connection;
  }
}

async function send<T>(connection: Connection, request: object, timeoutMs = TIMEOUT_MS): Promise<T> {
  const response = await connection.send(request, timeoutMs);
  const { error, errors, panicked } = response as { error?: string; errors?: Diagnostic[]; panicked?: boolean };
  if (panicked) connection.close();
  if (error && errors) throw new RejectedError("Invalid input:", errors);
  if (error) throw new Error(error);
  return response as T;
}

async function using<T>(session: Session, use: (fork: Fork) => Promise<T>): Promise<T> {
  try {
    return await use(session);
  } finally {
    await session.close();
  }
}
