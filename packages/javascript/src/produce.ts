// Produces records without a Kafka client.

import { types } from "node:util";
import type { Api } from "./api.js";

/** The parts of a new record other than its value. */
export interface ProduceOptions {
  key?: unknown;
  /** The headers by name, or as pairs, which can repeat a name. */
  headers?: Record<string, unknown> | Iterable<readonly [string, unknown]>;
  partition?: number;
  /** The subject of the value's schema. The default is `TOPIC-value`, if the Schema Registry has it. */
  subject?: string;
  /** The version of that subject. The default is the latest. */
  version?: number;
}

/** A record for `produceAll`, with the arguments of `produce`. */
export class NewRecord {
  constructor(
    readonly value: unknown,
    readonly options: ProduceOptions = {},
  ) {}
}

/** The position at which a record was written. */
export interface RecordMetadata {
  partition: number;
  offset: number;
}

/** Writes values or `NewRecord`s, and returns their positions. */
export async function produceAll(api: Api, topic: string, records: Iterable<unknown>): Promise<RecordMetadata[]> {
  if (typeof records === "string" || isBinary(records) || !isIterable(records)) {
    throw new TypeError("produceAll takes an array of records, but got one value; put it in an array, or call produce");
  }
  const body = { records: Array.from(records, toRequest) };
  const written = await api.json<{ records: RecordMetadata[] }>("POST", ["topics", topic, "produce"], {}, body);
  return written.records;
}

/** Converts a value or a `NewRecord` to a record of the control API. */
function toRequest(record: unknown): object {
  if (!(record instanceof NewRecord)) return field("value", record);
  const { key = null, headers = [], partition, subject, version, ...unknown } = record.options;
  const [unknownOption] = Object.keys(unknown);
  if (unknownOption !== undefined) {
    throw new TypeError(`unknown option ${unknownOption}; use key, headers, partition, subject or version`);
  }
  const pairs = isIterable(headers) ? [...headers] : Object.entries(headers);
  const hasSchema = subject !== undefined || version !== undefined;
  return {
    ...field("key", key),
    ...field("value", record.value),
    headers: pairs.map(([name, value]) => ({ key: name, ...field("value", value ?? null) })),
    partition,
    value_schema: hasSchema ? { subject, version } : undefined,
  };
}

function field(name: "key" | "value", data: unknown): Record<string, string> {
  if (data === null) return {};
  if (data === undefined) throw new TypeError("the value of a record is undefined; pass null for a tombstone");
  if (typeof data === "string") return { [name]: data };
  if (!isBinary(data)) return { [name]: JSON.stringify(data, toPlainData) };
  const bytes = ArrayBuffer.isView(data)
    ? Buffer.from(data.buffer, data.byteOffset, data.byteLength)
    : Buffer.from(data);
  return { [`${name}_base64`]: bytes.toString("base64") };
}

/** Converts or rejects the values that `JSON.stringify` would drop or distort. */
function toPlainData(this: Record<string, unknown>, name: string, value: unknown): unknown {
  if (typeof value === "bigint") return Reflect.get(JSON, "rawJSON")(String(value));
  if (types.isMap(value)) return Object.fromEntries(value);
  if (types.isSet(value)) return [...value];
  if (value instanceof NewRecord) {
    throw new TypeError("a NewRecord cannot be a key or a value; pass it to produceAll in an array");
  }
  // `value` is the result of `toJSON`, which a Buffer has.
  const unsupported = describeUnsupported(this[name]);
  if (unsupported === undefined) return value;
  throw new TypeError(
    `cannot convert ${unsupported}${name && ` in the field ${name}`} to JSON; use objects, arrays, strings, ` +
      "finite numbers and booleans, or serialize the whole key or value to a Buffer",
  );
}

function describeUnsupported(value: unknown): string | undefined {
  if (isBinary(value)) return "bytes";
  if (types.isPromise(value)) return "a promise";
  if (typeof value === "function" || typeof value === "symbol") return `a ${typeof value}`;
  return typeof value === "number" && !Number.isFinite(value) ? String(value) : undefined;
}

/** Does not use `instanceof`, because Jest gives each test file its own classes. */
function isBinary(value: unknown): value is ArrayBufferView | ArrayBufferLike {
  return ArrayBuffer.isView(value) || types.isAnyArrayBuffer(value);
}

function isIterable<T>(value: Iterable<T> | object): value is Iterable<T> {
  return Symbol.iterator in Object(value);
}
