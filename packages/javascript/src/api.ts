// The control API client.

import { type IncomingMessage, request } from "node:http";
import { createInterface } from "node:readline";
import { ClusterDeadError, type ErrorResponse, RefusedError, StartError } from "./errors.js";
import { sourceOf } from "./source.js";

type Query = Record<string, string | number | boolean | undefined>;

const TIMEOUT_VARIABLE = "KLAMM_TIMEOUT_SECONDS";
/** The requests whose duration the caller chooses. They run for as long as the cluster responds. */
const LONG_REQUESTS = ["/v1/steps", "/v1/steps/play", "/v1/clock/advance", "/v1/tests"];
/** The paths that write and wait for records. These requests have their own timeouts. */
const RECORD_REQUESTS = /\/(produce|poll|records\/clear)$/;

/** Returns the timeout of a call, in seconds. */
export function callTimeout(): number {
  const given = process.env[TIMEOUT_VARIABLE] || "60";
  if (/^\d+$/.test(given) && Number(given) >= 1 && Number(given) <= 86_400) return Number(given);
  throw new StartError(`${TIMEOUT_VARIABLE} is set to "${given}"; expected a whole number from 1 to 86400`);
}

/** The call that injected a fault. */
export interface Origin {
  /** Has the line of the test in its stack trace. */
  call: Error;
  /** Whether the test gave the step as scenario text. */
  isText: boolean;
  /** Returns whether the test has been skipped or has failed since. */
  isInterrupted: () => boolean;
}

/** The control API of a cluster. */
export class Api {
  /** The origin of each fault, by its ID. */
  readonly faultOrigins = new Map<number, Origin>();

  constructor(
    readonly address: string,
    private readonly status: () => Promise<string>,
    private readonly timeoutSeconds: number,
    /** Whether a failure writes a report, which shows the source line of each call. */
    private readonly reports = false,
  ) {}

  /** Sends a GET request. */
  get<T>(path: (string | number)[], query: Query = {}): Promise<T> {
    return this.#json("GET", path, query);
  }

  /** Sends a POST request. */
  post<T>(path: (string | number)[], body?: object): Promise<T> {
    return this.#json("POST", path, {}, body);
  }

  /** Sends a DELETE request. */
  delete<T>(path: (string | number)[]): Promise<T> {
    return this.#json("DELETE", path, {});
  }

  /** Sends a request and returns the raw response body. `source` is a line of the test. */
  async read(method: string, path: string[], body?: object, source?: string): Promise<Buffer> {
    return this.#read(await this.#send(method, path, {}, body, source));
  }

  /** Streams the values of a JSON Lines response. */
  async *lines<T>(path: (string | number)[], query: Query): AsyncGenerator<T, void, undefined> {
    const response = await this.#send("GET", path, query, undefined, undefined, true);
    try {
      for await (const line of createInterface({ input: response })) yield camel(JSON.parse(line)) as T;
    } finally {
      response.destroy();
    }
  }

  async #json<T>(method: string, path: (string | number)[], query: Query, body?: object): Promise<T> {
    return camel(await this.json(method, path, query, body)) as T;
  }

  /** Sends a request, and returns the response with the control API's own field names. */
  async json<T>(method: string, path: (string | number)[], query: Query, body?: object): Promise<T> {
    const source = this.reports && method !== "GET" ? sourceOf(new Error()) : undefined;
    const response = await this.#read(await this.#send(method, path, query, body, source));
    return JSON.parse(response.toString()) as T;
  }

  async #read(response: IncomingMessage): Promise<Buffer> {
    const parts: Buffer[] = [];
    try {
      for await (const part of response) parts.push(part as Buffer);
    } catch (error) {
      throw await this.#deadError(error);
    }
    return Buffer.concat(parts);
  }

  async #send(
    method: string,
    path: (string | number)[],
    query: Query,
    body?: object,
    source?: string,
    isStream = false,
  ): Promise<IncomingMessage> {
    const url = new URL(`/v1/${path.map(encodeURIComponent).join("/")}`, this.address);
    for (const [name, value] of Object.entries(query)) {
      if (value !== undefined) url.searchParams.set(name, String(value));
    }
    const isAboutRecords = method === "POST" && RECORD_REQUESTS.test(url.pathname);
    const isLong = LONG_REQUESTS.includes(url.pathname) || isAboutRecords || "timeout" in query;
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const headers = { "Content-Type": "application/json", ...(source && { "Klamm-Source": source }) };
      // Each request uses its own connection, without keep-alive.
      const outgoing = request(url, { method, agent: false, headers });
      let incoming: IncomingMessage | undefined;
      const fail = (error: Error) => (incoming ?? outgoing).destroy(error);
      const timeoutMs = this.timeoutSeconds * 1000;
      // The timeout of a socket is not affected by fake timers.
      outgoing.once("socket", (socket) => {
        socket.setTimeout(timeoutMs).on("timeout", () => {
          if (incoming === undefined && isLong) {
            this.get(["cluster"]).then(() => socket.setTimeout(timeoutMs), fail);
          } else {
            this.#timeoutError().then(fail);
          }
        });
      });
      outgoing.once("response", (response) => {
        incoming = response;
        // A stream is idle until the next event occurs, or until the caller reads on.
        if (isStream) response.socket.setTimeout(0);
        resolve(response);
      });
      outgoing.on("error", (error) => this.#deadError(error).then(reject));
      outgoing.end(body && JSON.stringify(body));
    });
    if ((response.statusCode ?? 500) < 400) return response;
    const failure = JSON.parse((await this.#read(response)).toString()) as ErrorResponse;
    if (failure.error === "CLUSTER_DEAD") throw new ClusterDeadError(`${failure.message}; ${await this.status()}`);
    throw RefusedError.of(failure);
  }

  async #timeoutError(): Promise<ClusterDeadError> {
    const within = `within ${this.timeoutSeconds} s (set ${TIMEOUT_VARIABLE} to wait longer)`;
    return new ClusterDeadError(`the cluster did not respond ${within}: ${await this.status()}`);
  }

  async #deadError(cause: unknown): Promise<ClusterDeadError> {
    if (cause instanceof ClusterDeadError) return cause;
    return new ClusterDeadError(`the cluster does not respond: ${await this.status()}; start a new cluster`, { cause });
  }
}

/** The fields that have a shorter name in the packages than in the control API. */
const FIELD_NAMES = new Map([
  ["log_start_offset", "logStart"],
  ["log_end_offset", "logEnd"],
]);

/** Converts object keys to camelCase, recursively. */
function camel(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(camel);
  if (typeof value !== "object" || value === null) return value;
  const name = (text: string) => text.replace(/_([a-z0-9])/g, (_, letter: string) => letter.toUpperCase());
  return Object.fromEntries(
    Object.entries(value).map(([key, part]) => [FIELD_NAMES.get(key) ?? name(key), camel(part)]),
  );
}
