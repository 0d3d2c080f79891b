// Reads the records of a partition or a topic.

import type { Api } from "./api.js";
import type { Time } from "./line.js";
import { type RecordResponse, toRecord } from "./record.js";
import type { FullRecord } from "./state.js";

/** The number of records to fetch per request. */
const PAGE_SIZE = 1_000;

/** The selection of records. */
export type RecordsOptions = { broker?: number; from?: number; limit?: number };

/** The options of a wait for records. */
export interface WaitForRecordsOptions {
  /**
   * Counts and returns only the records that meet this condition. It is called once for each record, and its error
   * ends the wait.
   */
  where?: (record: FullRecord) => unknown;
  /** The default is 30 seconds. */
  timeout?: Time;
}

/** The records that a wait has not seen yet. */
interface Page {
  records: RecordResponse[];
  cursor: string;
  complete: boolean;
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
    const page = await api.json<RecordResponse[]>("GET", path, { ...options, from, limit: options.limit ?? PAGE_SIZE });
    for (const record of page) records.push(toRecord(record));
    if (options.limit !== undefined || page.length < PAGE_SIZE) return records;
  }
}

/** Fetches the committed records of all partitions that meet a condition, once there are at least `count`. */
export async function waitForRecords(
  api: Api,
  topic: string,
  count: number,
  options: WaitForRecordsOptions,
): Promise<FullRecord[]> {
  if (typeof options !== "object") {
    throw new TypeError(`the options of waitForRecords are a ${typeof options}; pass { where, timeout }`);
  }
  const { where, timeout = "30s" } = options;
  const matches: FullRecord[] = [];
  let cursor: string | undefined;
  for (;;) {
    const request = { count, matched: matches.length, has_condition: where !== undefined, timeout, cursor };
    const page = await api.json<Page>("POST", ["topics", topic, "poll"], {}, request);
    for (const response of page.records) {
      const record = toRecord(response);
      if (where === undefined || (await where(record))) matches.push(record);
    }
    cursor = page.cursor;
    if (page.complete && matches.length >= count) {
      return matches.sort((left, right) => left.partition - right.partition || left.offset - right.offset);
    }
  }
}
