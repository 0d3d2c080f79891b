import assert from "node:assert/strict";
import { test } from "node:test";
import { MARKER, recordLabel } from "../src/model/record_label.ts";

const label = (value) => recordLabel({ value, offset: 7 });

test("a value of up to ten characters is its own label", () => {
  for (const value of ["a", "abcdefghij", "🙂".repeat(10), "{}"]) assert.equal(label(value), value);
});

test("a longer value shows its trailing number, or else its end", () => {
  assert.equal(label("order-number-42"), "…42");
  assert.equal(label("abcdefghijk"), "…fghijk");
  assert.equal(label("🙂".repeat(11)), `…${"🙂".repeat(6)}`);
});

test("transaction markers and tombstones have names", () => {
  assert.deepEqual([MARKER, "(null)"].map(label), ["marker", "null"]);
  assert.equal(recordLabel({ value: "(marker)", offset: 3, marker: "abort" }), "abort");
});

test("an empty, binary or cut-off value shows the offset", () => {
  for (const value of ["", String.raw`a\x00`, "the start of a long val…"]) assert.equal(label(value), "#7");
});

test("JSON is labelled with its identifying field", () => {
  for (const name of ["id", "key", "order_id", "orderId", "orderID"])
    assert.equal(label(`{"status": "new", "${name}": 42}`), "42");
  assert.equal(label('{"id":"order-number-42"}'), "…42");
});

test("JSON without an identifier is labelled with its first field, or else the offset", () => {
  assert.equal(label('{"status":"new","paid":5,"monkey":6}'), "new");
  assert.equal(label('{"done":true}'), "#7");
});

test("a nested identifier does not label the record", () => {
  assert.equal(label('{"customer":{"id":1},"order":2}'), "2");
  assert.equal(label('{"text":"{{","id":3}'), "3");
});

test("JSON that is cut off is labelled only with complete fields", () => {
  assert.equal(label('{"id":12,"text":"abc…'), "12");
  assert.equal(label('{"id":12…'), "#7");
});
