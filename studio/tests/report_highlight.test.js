import assert from "node:assert/strict";
import { test } from "node:test";
import { carries, covers, labelOf } from "../src/report/highlight.ts";
import { finding, request } from "./builders.js";

const PARTITION = { topic: "t", partition: 0 };
const SPAN = { ...PARTITION, from: 2, to: 4, leader_epoch: 1 };
const about = (kind) => finding(kind, 10, { offsets: [3] });

test("a finding labels only its own offsets of its own partition", () => {
  const label = (partition, offset) =>
    labelOf(about("record-duplicated"), { topic: "t", partition }, { offset, lost: null });
  assert.deepEqual([label(0, 3), label(0, 2), label(1, 3)], ["duplicate", null, null]);
});

test("a lost record and the record that took its offset do not share a label", () => {
  const labels = (kind) => [5, null].map((lost) => labelOf(about(kind), PARTITION, { offset: 3, lost }));
  assert.deepEqual(labels("record-lost"), ["lost", null]);
  assert.deepEqual(labels("records-redelivered"), [null, "redelivered"]);
});

test("a span covers its leader epoch's offsets, excluding its end", () => {
  assert.deepEqual(
    [1, 2, 3, 4].map((offset) => covers(SPAN, PARTITION, offset)),
    [false, true, true, false],
  );
  assert.equal(covers(SPAN, PARTITION, 2, 0), false);
});

test("a producer's finding highlights Produce requests, and a consumer's highlights fetches", () => {
  const highlighted = (kind) =>
    ["Produce", "Fetch"].filter((api) => carries(request(api, 1, { records: [SPAN] }), about(kind)));
  assert.deepEqual(["record-lost", "records-redelivered", "weak-acks"].map(highlighted), [["Produce"], ["Fetch"], []]);
});

test("a request that reuses the offset of a lost record is not highlighted", () => {
  assert.equal(carries(request("Produce", 11, { records: [SPAN] }), about("record-lost")), false);
});

test("a request is highlighted if any of its partitions has the record", () => {
  assert.equal(
    carries(request("Produce", 10, { records: [{ ...SPAN, partition: 1 }, SPAN] }), about("record-lost")),
    true,
  );
  assert.equal(carries(request("Produce"), about("record-lost")), false);
});
