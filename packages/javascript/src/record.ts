// Converts the records of the control API to those that a test reads.

import { DecodeError } from "./errors.js";
import type { FullRecord } from "./state.js";

/** A record as the control API returns it. */
export interface RecordResponse {
  partition: number;
  offset: number;
  leader_epoch: number;
  control: boolean;
  timestamp: number;
  timestamp_type: FullRecord["timestampType"];
  key: string | null;
  key_base64: string | null;
  value: string | null;
  value_base64: string | null;
  headers?: { key: string; value: string | null; value_base64: string | null }[];
  decoded_key?: string | null;
  decoded_value?: string | null;
  key_error?: string | null;
  value_error?: string | null;
}

type Part = "key" | "value";

/** A key or a value. Only one of its forms is stored until the test reads the bytes of a text. */
class Data {
  #bytes: Buffer | undefined;

  constructor(
    /** The text, or null if the data is binary. */
    readonly text: string | null,
    base64: string | null,
    /** The decoded data, if it has a schema id. */
    readonly json?: string | null,
    /** The reason why data with a schema id cannot be decoded. */
    readonly error?: string | null,
  ) {
    if (base64 !== null) this.#bytes = Buffer.from(base64, "base64");
  }

  get bytes(): Buffer {
    this.#bytes ??= Buffer.from(this.text ?? "");
    return this.#bytes;
  }
}

const DATA = { key: Symbol("key"), value: Symbol("value") };

function dataOf(record: FullRecord, part: Part): Data | null {
  return Reflect.get(record, DATA[part]);
}

function getter(read: (record: FullRecord) => unknown, enumerable = false): PropertyDescriptor {
  return {
    enumerable,
    get(this: FullRecord) {
      return read(this);
    },
  };
}

// A record is a plain object, so that it is deeply equal to an object literal. All records share these accessors.
const ACCESSORS = Object.entries({
  keyBytes: getter((record) => dataOf(record, "key")?.bytes ?? null),
  valueBytes: getter((record) => dataOf(record, "value")?.bytes ?? null),
  decodedKey: getter((record) => decode(record, "key")),
  decodedValue: getter((record) => decode(record, "value")),
  header: { value: header },
});
const BINARY_ACCESSORS = { key: binaryAccessors("key"), value: binaryAccessors("value") };

function binaryAccessors(part: Part): PropertyDescriptorMap {
  return {
    [part]: getter((record) => dataOf(record, part)?.bytes.toString(), true),
    [`${part}Base64`]: getter((record) => dataOf(record, part)?.bytes.toString("base64"), true),
  };
}

/** Converts a record of the control API. */
export function toRecord(response: RecordResponse): FullRecord {
  const record = { offset: response.offset, leaderEpoch: response.leader_epoch, control: response.control };
  defineData(record, "key", toData(response.key, response.key_base64, response.decoded_key, response.key_error));
  const value = toData(response.value, response.value_base64, response.decoded_value, response.value_error);
  defineData(record, "value", value);
  const headers = (response.headers ?? []).map(({ key, value, value_base64 }) => ({
    key,
    value: toData(value, value_base64)?.bytes ?? null,
  }));
  Object.defineProperty(record, "partition", { value: response.partition });
  Object.defineProperty(record, "timestamp", { value: response.timestamp });
  Object.defineProperty(record, "timestampType", { value: response.timestamp_type });
  Object.defineProperty(record, "headers", { value: headers });
  for (const [name, accessor] of ACCESSORS) Object.defineProperty(record, name, accessor);
  return record as FullRecord;
}

function toData(text: string | null, base64: string | null, json?: string | null, error?: string | null): Data | null {
  if (text === null && base64 === null) return null;
  return new Data(base64 === null ? text : null, base64, json, error);
}

function defineData(record: Record<string, unknown>, part: Part, data: Data | null): void {
  Object.defineProperty(record, DATA[part], { value: data });
  if (data?.text === null) {
    Object.defineProperties(record, BINARY_ACCESSORS[part]);
  } else {
    record[part] = data?.text ?? null;
    record[part === "key" ? "keyBase64" : "valueBase64"] = null;
  }
}

function header(this: FullRecord, name: string): string | null {
  return this.headers.findLast(({ key }) => key === name)?.value?.toString() ?? null;
}

function decode(record: FullRecord, part: Part): unknown {
  const data = dataOf(record, part);
  if (data === null) return null;
  if (data.json) return parseJson(data.json);
  if (data.error || data.text === null) {
    const reason = data.error || "it is binary, and has no schema id of the cluster's Schema Registry";
    const position = `at offset ${record.offset} of partition ${record.partition}`;
    throw new DecodeError(`cannot decode the ${part} ${position}: ${reason}; use ${part}Bytes to read its bytes`);
  }
  try {
    return parseJson(data.text);
  } catch {
    return data.text;
  }
}

/** Parses JSON. An integer that a number cannot represent exactly becomes a bigint. */
function parseJson(text: string): unknown {
  const mayHaveUnsafeInteger = /\d{16}/.test(text);
  if (!mayHaveUnsafeInteger) return JSON.parse(text);
  return JSON.parse(text, (_key, value: unknown, context?: { source?: string }) => {
    const source = context?.source ?? "";
    return /^-?\d+$/.test(source) && !Number.isSafeInteger(value) ? BigInt(source) : value;
  });
}
