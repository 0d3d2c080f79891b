import assert from "node:assert/strict";
import { test } from "node:test";
import { diffLines, schemaLines } from "../src/schemas/diff.ts";

const SIGNS = { added: "+", removed: "-" };
const diff = (before, after) =>
  diffLines([...before], [...after])
    .map(({ text, change }) => (SIGNS[change] ?? "") + text.trim())
    .join(" ");
const avro = (schema) => schemaLines({ schema_type: "AVRO", schema: JSON.stringify(schema) });

test("JSON schemas are indented, and Protobuf keeps its lines", () => {
  assert.deepEqual(avro({ type: "int" }), ["{", '  "type": "int"', "}"]);
  assert.deepEqual(schemaLines({ schema_type: "PROTOBUF", schema: "message A {\n int32 a = 1;\n}\n" }), [
    "message A {",
    " int32 a = 1;",
    "}",
  ]);
});

test("only differing lines are marked, with removals before additions", () => {
  assert.equal(diff("ab", "ab"), "a b");
  assert.equal(diff("", "a"), "+a");
  assert.equal(diff("aa", "a"), "a -a");
  assert.equal(diff("abcde", "axcye"), "a -b +x c -d +y e");
});

test("a moved line is the only change", () => {
  assert.equal(diff("abcd", "bcda"), "-a b c d +a");
  assert.equal(diff("abcd", "dabc"), "+d a b c -d");
});

test("the comma before a new last entry is not a change", () => {
  assert.equal(diff(avro([1]), avro([1, 2])), "[ 1, +2 ]");
});

test("an inserted or removed field is marked from its opening to its closing brace", () => {
  const [two, three] = [[..."ac"], [..."abc"]].map((names) => avro(names.map((name) => ({ name }))));
  assert.equal(diff(two, three), '[ { "name": "a" }, +{ +"name": "b" +}, { "name": "c" } ]');
  assert.equal(diff(three, two), '[ { "name": "a" }, -{ -"name": "b" -}, { "name": "c" } ]');
});

test("a change that is too large to compare is shown as replaced", () => {
  const lines = (name) => [
    "first",
    ...Array.from({ length: 5000 }, (_, index) => (index === 9 ? "same" : name + index)),
    "last",
  ];
  const all = diffLines(lines("a"), lines("b"));
  const without = (hidden) => all.filter(({ change }) => change !== hidden).map(({ text }) => text);
  assert.deepEqual([without("added"), without("removed")], [lines("a"), lines("b")]);
  assert.deepEqual(
    all.filter(({ change }) => !change).map(({ text }) => text),
    ["first", "last"],
  );
});
