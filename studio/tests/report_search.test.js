import assert from "node:assert/strict";
import { test } from "node:test";
import { History } from "../src/report/history.ts";
import { findCarriers, findRecords, wordsOf } from "../src/report/search.ts";
import { overview, request } from "./builders.js";

/** Builds a history from partitions whose `records` are their details, in the order of their offsets. */
function history(partitions, requests = [], unwritten = []) {
  const parts = { "details-99": [unwritten] };
  const infos = partitions.map(({ records, ...info }, index) => {
    parts[`details-${index}`] = records.map((record) => ({ key: null, value: null, headers: [], ...record }));
    parts[`log-${index}`] = {
      records: records.map(({ key = null, marker }, offset) => {
        return { offset, leader_epoch: 0, key, value: "preview", marker, lost: null, details: [index, offset] };
      }),
    };
    return { topic: "t", partition: 0, created: 0, deleted: null, ...info, records: records.length };
  });
  return new History(overview({ partitions: infos, requests }), [], async (name) => parts[name]);
}

async function found(run, text, withInternal = false) {
  const matches = await findRecords(run, wordsOf(text), withInternal);
  return matches.map(({ partition, stored }) => `${partition}:${stored?.offset ?? "unwritten"}`);
}
const keyed = (...keys) => keys.map((key) => ({ key }));
const span = (from, to, fields) => ({ records: [{ topic: "t", partition: 0, from, to, leader_epoch: 0, ...fields }] });

test("a record is found by its key, whole value, decoded value, binary content or header", async () => {
  const records = [
    { key: "Tea" },
    { value: `${"x".repeat(500)} tea` },
    { value: { base64: "AA==" }, value_decoded: { json: '{"item":"tea"}' } },
    { value: { base64: btoa("\xfftea") } },
    { headers: [["item", "tea"]] },
    { key: "cake" },
    { key: "tea", marker: "commit" },
  ];
  const run = history([{ records }]);
  assert.deepEqual(await found(run, "TEA"), ["t-0:0", "t-0:1", "t-0:2", "t-0:3", "t-0:4"]);
  assert.deepEqual(await found(run, " tea  item "), ["t-0:2", "t-0:4"]);
});

test("a record whose key is the search comes first", async () => {
  assert.deepEqual(await found(history([{ records: keyed("k10", "k1") }]), "k1"), ["t-0:1", "t-0:0"]);
});

test("internal topics are searched only if they are selected", async () => {
  const run = history([{ topic: "__consumer_offsets", records: keyed("a") }]);
  assert.deepEqual([await found(run, "a"), await found(run, "a", true)], [[], ["__consumer_offsets-0:0"]]);
});

test("a record that was not written is found in its request", async () => {
  const rejected = request("Produce", 1, { unwritten: [99, 0] });
  const run = history(
    [],
    [rejected],
    keyed("first", "second").map((record) => ({ ...record, partition: "t-3" })),
  );
  assert.deepEqual(await found(run, "second"), ["t-3:unwritten"]);
  assert.equal((await findCarriers(run, "second")).get(rejected).key, "second");
});

test("a request matches every record of its batch, and no record of another epoch or topic", async () => {
  const requests = [
    request("Produce", 1, span(0, 3)),
    request("Fetch", 2, span(0, 2)),
    request("Fetch", 3, span(2, 4)),
    request("Fetch", 4, span(3, 4)),
    request("Produce", 5, span(0, 3, { leader_epoch: 1 })),
    request("Produce", 6, span(0, 3, { partition: 1 })),
    request("Produce", 20, span(0, 3)),
  ];
  const partitions = [{ records: keyed("a", "b", "c", "d"), deleted: 10 }];
  const carriers = await findCarriers(history(partitions, requests), "c");
  assert.deepEqual(
    [...carriers].map(([{ id }, { key }]) => `${id} ${key}`),
    ["1 c", "3 c"],
  );
});
