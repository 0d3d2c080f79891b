// The control API client.

import { type IncomingMessage, request } from "node:http";
import { createInterface } from "node:readline";
import { ClusterDeadError, type Refusal, RefusedError } from "./errors.js";

type Query = Record<string, string | number | boolean | undefined>;

/** The control API of a cluster. */
export class Api {
  constructor(
    readonly address: string,
    private readonly status: () => Promise<string>,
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

  /** Sends a request and returns the raw response body. */
  async read(method: string, path: string[], body?: object): Promise<Buffer> {
    return this.#read(await this.#send(method, path, {}, body));
  }

  /** Streams the values of a JSON Lines response. */
  async *lines<T>(path: (string | number)[], query: Query): AsyncGenerator<T, void, undefined> {
    const response = await this.#send("GET", path, query);
    try {
      for await (const line of createInterface({ input: response })) yield camel(JSON.parse(line)) as T;
    } finally {
      response.destroy();
    }
  }

  async #json<T>(method: string, path: (string | number)[], query: Query, body?: object): Promise<T> {
    const response = await this.#read(await this.#send(method, path, query, body));
    return camel(JSON.parse(response.toString())) as T;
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

  async #send(method: string, path: (string | number)[], query: Query, body?: object): Promise<IncomingMessage> {
    const url = new URL(`/v1/${path.map(encodeURIComponent).join("/")}`, this.address);
    for (const [name, value] of Object.entries(query)) {
      if (value !== undefined) url.searchParams.set(name, String(value));
    }
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      // Each request uses its own connection, without keep-alive.
      const outgoing = request(url, { method, agent: false, headers: { "Content-Type": "application/json" } });
      outgoing.once("response", resolve).once("error", (error) => this.#deadError(error).then(reject));
      outgoing.end(body && JSON.stringify(body));
    });
    if ((response.statusCode ?? 500) < 400) return response;
    const failure = JSON.parse((await this.#read(response)).toString()) as Refusal;
    if (failure.error === "CLUSTER_DEAD") throw new ClusterDeadError(`${failure.message}; ${await this.status()}`);
    throw RefusedError.of(failure);
  }

  async #deadError(cause: unknown): Promise<ClusterDeadError> {
    return new ClusterDeadError(`the cluster does not respond: ${await this.status()}; start a new cluster`, { cause });
  }
}

/** Converts object keys to camelCase, recursively. */
function camel(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(camel);
  if (typeof value !== "object" || value === null) return value;
  const name = (text: string) => text.replace(/_([a-z0-9])/g, (_, letter: string) => letter.toUpperCase());
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [name(key), camel(part)]));
}
