// Reads the records of a partition or a topic.

import type { Api } from "./api.js";
import type { Time } from "./line.js";
import type { FullRecord, StoredRecord } from "./state.js";

/** The number of records to fetch per request. */
const PAGE_SIZE = 1_000;

/** The selection of records. */
export type RecordsOptions = { broker?: number; from?: number; limit?: number };

interface RecordResponse extends StoredRecord, Pick<FullRecord, "partition" | "timestamp" | "timestampType"> {
  headers?: { key: string; value: string | null; valueBase64: string | null }[];
}

/** Fetches the selected records, in as many requests as it takes. */
export async function readRecords(
  api: Api,
  topic: string,
  partition: number,
  options: RecordsOptions,
): Promise<FullRecord[]> {
  const path = ["topics", topic, "partitions", partition, "records"];
  const records: FullRecord[] = [];
  for (let { from } = options; ; from = (records.at(-1)?.offset ?? 0) + 1) {
    const page = await api.get<RecordResponse[]>(path, { ...options, from, limit: options.limit ?? PAGE_SIZE });
    for (const record of page) records.push(toRecord(record));
    if (options.limit !== undefined || page.length < PAGE_SIZE) return records;
  }
}

/** Fetches the committed records of all partitions, once there are at least `count`. */
export async function waitForRecords(api: Api, topic: string, count: number, timeout: Time): Promise<FullRecord[]> {
  const records = await api.get<RecordResponse[]>(["topics", topic, "committed-records"], { count, timeout });
  return records.map(toRecord);
}

function toRecord({ partition, timestamp, timestampType, headers = [], ...record }: RecordResponse): FullRecord {
  const details = {
    partition,
    timestamp,
    timestampType,
    headers: headers.map(({ key, value, valueBase64 }) => ({ key, value: exactBytes(value, valueBase64) })),
    keyBytes: exactBytes(record.key, record.keyBase64),
    valueBytes: exactBytes(record.value, record.valueBase64),
  };
  for (const [name, value] of Object.entries(details)) Object.defineProperty(record, name, { value });
  return record as FullRecord;
}

function exactBytes(text: string | null, encoded: string | null): Buffer | null {
  if (encoded !== null) return Buffer.from(encoded, "base64");
  return text === null ? null : Buffer.from(text);
}
