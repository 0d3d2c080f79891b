/**
 * The history of a recorded run, as the crate `klamm-history` exports it. A moment is the index of
 * an instant at which something happened. Unlike a time, it is unique.
 */

import { fromBase64 } from "../engine/parts";
import type { RecordData } from "../record/payload";
import type { DecodedPayload, Subject } from "../schemas/subject";
import { type Changes, type Location, type Logs, logsAt, type PartitionLog, recordAt } from "./log_history";

export type { Logs, RecordPreview, Replica } from "./log_history";

export interface Point {
  moment: number;
  at_ms: number;
}

export interface Finding extends Point {
  kind: string;
  severity: "error" | "warning" | "note";
  /** The weakest delivery guarantee that is broken. */
  breaks: string | null;
  client: string | null;
  topic: string | null;
  partition: number | null;
  offsets: number[];
  count: number;
  record: string | null;
  message: string;
  cause: string | null;
  fault: { description: string; at_ms: number; event: number } | null;
  fix: string;
}

export interface ClusterEvent extends Point {
  id: number;
  kind: string;
  fault: boolean;
  topic: string | null;
  partition: number | null;
  sentence: string;
}

/** Consecutive records of one leader epoch. `to` is exclusive. */
export interface Span {
  topic: string;
  partition: number;
  from: number;
  to: number;
  leader_epoch: number;
}

export interface ClientRequest extends Point {
  id: number;
  end_moment: number | null;
  end_ms: number | null;
  client: string;
  broker: number;
  api: string;
  version: number;
  request: string;
  response: string;
  outcome: "pending" | "responded" | "damaged" | "no-response" | "closed-by-broker" | "closed-by-client";
  errors: string[];
  fault: string | null;
  routine: boolean;
  /** The records that were appended or fetched. */
  records: Span[];
  /** The fields of the request and of its response, unless they are omitted. */
  fields: Location | null;
}

export interface PartitionInfo {
  topic: string;
  partition: number;
  created: number;
  deleted: number | null;
  records: number;
  omitted_records: number;
}

export interface Overview {
  end: Point;
  /** The moments of the start and of the end of each action, and then the last one of earlier tests. */
  located: number[];
  findings: Finding[];
  incomplete: string | null;
  notes: string[];
  events: ClusterEvent[];
  omitted_events: number;
  /** For each node id, the reason that the node is down. */
  outages: Record<number, Changes<string | null>>;
  requests: ClientRequest[];
  omitted_requests: number;
  partitions: PartitionInfo[];
}

export interface RecordHistory {
  record: RecordData & { timestamp: number; timestamp_type: string };
  stored: { broker: number; added: Point; removed: Point | null }[];
  lost: Point | null;
  request: number | null;
}

/** The bytes of a key, value or header value. */
type Bytes = string | { base64: string } | null;

interface RecordDetails {
  key: Bytes;
  value: Bytes;
  key_decoded: DecodedPayload | null;
  value_decoded: DecodedPayload | null;
  headers: [string, Bytes][];
  timestamp: number;
  timestamp_type: string;
  stored: [number, Point, Point | null][];
  lost: Point | null;
  request: number | null;
}

/** Returns bytes in the control API's format: the text, and the base64 if they are not UTF-8. */
function textOf(bytes: Bytes): [string | null, string | null] {
  if (bytes === null || typeof bytes === "string") return [bytes, null];
  return [new TextDecoder().decode(fromBase64(bytes.base64)), bytes.base64];
}

export class History {
  readonly overview: Overview;
  readonly #parts = new Map<string, Promise<unknown>>();

  /** `readPart` returns the JSON of a named part. It is called once for each part that is needed. */
  constructor(
    overview: Overview,
    readonly subjects: Subject[],
    private readonly readPart: (name: string) => Promise<unknown>,
  ) {
    // What happened to records comes before what led to it, such as an eviction.
    const findings = overview.findings.toSorted((a, b) => Number(a.breaks === null) - Number(b.breaks === null));
    this.overview = { ...overview, findings };
  }

  /** Returns `limit` offsets of a partition's logs around an offset, or at their end. */
  async logs(partition: number, moment: number, around: number | null, limit: number): Promise<Logs> {
    return logsAt(await this.#log(partition), this.overview.outages, moment, around, limit);
  }

  async record(partition: number, offset: number, epoch: number): Promise<RecordHistory> {
    const found = recordAt(await this.#log(partition), offset, epoch);
    if (!found) throw new Error(`The partition has no record at offset ${offset} with leader epoch ${epoch}.`);
    const { stored, lost, request, ...content } = await this.#details<RecordDetails>(found.details);
    const [[key, key_base64], [value, value_base64]] = [textOf(content.key), textOf(content.value)];
    const headers = content.headers.map(([key, bytes]) => {
      const [value, value_base64] = textOf(bytes);
      return { key, value, value_base64 };
    });
    return {
      record: { ...content, key, key_base64, value, value_base64, headers },
      stored: stored.map(([broker, added, removed]) => ({ broker, added, removed })),
      lost,
      request,
    };
  }

  /** Returns the fields of a request and of its response, as text. */
  async fields({ fields }: ClientRequest): Promise<{ request: string; response: string | null }> {
    if (!fields) throw new Error("This run is long, so the report omits the fields of this request.");
    const [request, response] = await this.#details<[string, string | null]>(fields);
    return { request, response };
  }

  #log(partition: number): Promise<PartitionLog> {
    return this.#part(`log-${partition}`);
  }

  async #details<T>([chunk, index]: Location): Promise<T> {
    return (await this.#part<T[]>(`details-${chunk}`))[index] as T;
  }

  #part<T>(name: string): Promise<T> {
    if (!this.#parts.has(name)) this.#parts.set(name, this.readPart(name));
    return this.#parts.get(name) as Promise<T>;
  }
}
