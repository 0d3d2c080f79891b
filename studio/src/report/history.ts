/**
 * The history of a recorded run, as the crate `klamm-diagnosis` exports it. A moment is the index of
 * an instant at which something happened. Unlike a time, it is unique.
 */

import { fromBase64 } from "../engine/parts";
import type { RecordData } from "../record/payload";
import type { DecodedPayload, Subject } from "../schemas/subject";
import {
  type Changes,
  type Location,
  type Logs,
  logsAt,
  type Outage,
  type PartitionLog,
  recordAt,
  type StoredRecord,
} from "./log_history";

export type { Logs, Outage, RecordPreview, Replica, ReplicaRecord } from "./log_history";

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
  group: string | null;
  transactional_id: string | null;
  topic: string | null;
  partition: number | null;
  offsets: number[];
  count: number;
  record: string | null;
  message: string;
  cause: string | null;
  fault: { description: string; at_ms: number; event: number } | null;
  fix: string;
  /** Whether most runs with this evidence are healthy. */
  is_weak?: boolean;
  /** The findings about the same cause in each partition, including this one. */
  siblings?: Finding[];
}

export interface ClusterEvent extends Point {
  id: number;
  kind: string;
  fault: boolean;
  /** The fault that fired in this event, and what it did. */
  fired: { id: number; effect: string } | null;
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
  /** The offsets of an OffsetCommit request. */
  commits?: { group: string; topic: string; partition: number; offset: number }[];
  /** The fields of the request and of its response, unless they are omitted. */
  fields: Location | null;
  /** The records that the broker did not append. */
  unwritten?: Location;
}

/** The start of a record that a broker received and did not append. */
export interface UnwrittenRecord {
  partition: string;
  key: string | null;
  value: string | null;
}

/** A record, and its key, value and headers as text in lower case. */
export interface Searchable<T> {
  record: T;
  text: string;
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
  /** The findings, with the most important one first. */
  findings: Finding[];
  /** Lines about the clients, topics and groups, if no finding is a likely cause. */
  facts: string[] | null;
  incomplete: string | null;
  notes: string[];
  events: ClusterEvent[];
  omitted_events: number;
  /** For each node id, the reason that the node is down. */
  outages: Record<number, Changes<Outage | null>>;
  requests: ClientRequest[];
  omitted_requests: number;
  partitions: PartitionInfo[];
}

export interface RecordHistory {
  record: RecordData & { timestamp: number; timestamp_type: string };
  stored: { broker: number; added: Point; removed: Point | null }[];
  lost: Point | null;
  request: number | null;
  transaction?: string;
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

function searchText({ key, value, key_decoded, value_decoded, headers }: RecordDetails): string {
  const text = (bytes: Bytes) => textOf(bytes)[0];
  const parts = [key_decoded?.json ?? text(key), value_decoded?.json ?? text(value)];
  return [...parts, ...headers.map(([name, bytes]) => `${name}=${text(bytes) ?? ""}`)].join("\n").toLowerCase();
}

export class History {
  readonly #parts = new Map<string, Promise<unknown>>();
  readonly #searchable = new Map<number, Promise<Searchable<StoredRecord>[]>>();

  /** `readPart` returns the JSON of a named part. It is called once for each part that is needed. */
  constructor(
    readonly overview: Overview,
    readonly subjects: Subject[],
    private readonly readPart: (name: string) => Promise<unknown>,
  ) {
    const premature = overview.findings.filter(({ kind }) => kind === "committed-before-ack");
    for (const finding of premature) finding.siblings = premature.filter(({ group }) => group === finding.group);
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
      transaction: found.transaction,
    };
  }

  /** Returns the fields of a request and of its response, as text. */
  async fields({ fields }: ClientRequest): Promise<{ request: string; response: string | null }> {
    if (!fields) throw new Error("This run is long, so the report omits the fields of this request.");
    const [request, response] = await this.#details<[string, string | null]>(fields);
    return { request, response };
  }

  /** Returns every record that a partition ever had, except markers. */
  searchable(partition: number): Promise<Searchable<StoredRecord>[]> {
    const load = async () => {
      const records = (await this.#log(partition)).records.filter(({ marker }) => !marker);
      const chunks: RecordDetails[][] = [];
      for (const chunk of new Set(records.map(({ details }) => details[0]))) {
        chunks[chunk] = await this.#part(`details-${chunk}`);
      }
      return records.map((record) => {
        const [chunk, index] = record.details;
        return { record, text: searchText(chunks[chunk]?.[index] as RecordDetails) };
      });
    };
    const records = this.#searchable.get(partition) ?? load();
    this.#searchable.set(partition, records);
    return records;
  }

  /** Returns the records of a Produce request that the broker did not append. */
  async unwritten({ unwritten }: ClientRequest): Promise<Searchable<UnwrittenRecord>[]> {
    const records = unwritten ? await this.#details<UnwrittenRecord[]>(unwritten) : [];
    return records.map((record) => ({ record, text: [record.key, record.value].join("\n").toLowerCase() }));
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
