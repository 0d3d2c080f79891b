import assert from "node:assert/strict";
import { test } from "node:test";
import { bytesOf, formatJson, hexDump, isBinary, isJson, payload, preview } from "../src/record/payload.ts";

const formatted = (json) =>
  formatJson(json)
    .map(({ text }) => text)
    .join("");

test("a null value has no payload, but an empty one does", () => {
  assert.equal(payload(null), null);
  assert.equal(payload("").text, "");
});

test("the bytes are the base64 field if there is one, and otherwise the text in UTF-8", () => {
  assert.deepEqual([...bytesOf(payload("é"))], [0xc3, 0xa9]);
  assert.deepEqual([...bytesOf(payload("?", "/wA="))], [0xff, 0x00]);
});

test("invalid UTF-8 and control characters are binary, but tabs and line breaks are not", () => {
  assert.deepEqual([payload("?", "/w=="), payload("a\0"), payload("é\t\r\n")].map(isBinary), [true, true, false]);
});

test("only valid objects and arrays are JSON", () => {
  assert.deepEqual([' {"a":1}', "[]", "1", '"a"', "{a:1}", ""].map(isJson), [true, true, false, false, false, false]);
});

test("JSON is indented as by JSON.stringify", () => {
  const value = { a: [1, { b: null }, [], {}], 'c"{': "x, y: [\\", d: -1.5 };
  assert.equal(formatted(JSON.stringify(value)), JSON.stringify(value, null, 2));
  assert.equal(formatted("[ \n ]"), "[]");
});

test("formatting keeps large numbers, the order of keys and duplicate keys", () => {
  assert.equal(
    formatted('{"2":9007199254740993,"1":1.0,"1":0}'),
    '{\n  "2": 9007199254740993,\n  "1": 1.0,\n  "1": 0\n}',
  );
});

test("keys, strings and literals are distinguished", () => {
  const kinds = formatJson('{"a":"b","c":true}').map(({ kind }) => kind);
  assert.deepEqual(
    kinds.filter((kind) => kind !== "punctuation"),
    ["key", "string", "key", "literal"],
  );
});

test("deep nesting does not produce quadratic output", () => {
  const json = "[".repeat(2000) + "]".repeat(2000);
  assert.ok(formatted(json).length < 100 * json.length);
});

test("a hex dump has 16 bytes per line, with aligned columns", () => {
  assert.deepEqual(hexDump(new TextEncoder().encode("0123456789abcdef\0 ~\x7f")).split("\n"), [
    "000000  30 31 32 33 34 35 36 37 38 39 61 62 63 64 65 66  0123456789abcdef",
    "000010  00 20 7e 7f                                      . ~.",
  ]);
  assert.equal(hexDump(new Uint8Array()), "");
});

test("a preview is one line of decoded JSON, hex or text", () => {
  assert.equal(preview(payload("\0", null, { json: '{"a":1}' })), '{"a":1}');
  assert.equal(preview(payload("\0a", null, { json: null, error: "unknown schema" })), "0x 00 61");
  assert.equal(preview(payload("a\n  b")), "a b");
});

test("a preview ends with an ellipsis only if it omits something", () => {
  const short = (...fields) => preview(payload(...fields), 6);
  assert.deepEqual([short("abcdef"), short("abcdefg")], ["abcdef", "abcdef…"]);
  assert.deepEqual([short("\0a"), short("\0ab")], ["0x 00 61", "0x 00 61…"]);
  assert.deepEqual(
    ["[1,22]", "[1,222]"].map((json) => short("", null, { json })),
    ["[1,22]", "[1,222…"],
  );
});
