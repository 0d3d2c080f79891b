import assert from "node:assert/strict";
import { test } from "node:test";
import { line, openBlocks } from "../src/model/kdl.ts";

test("a line has a keyword, arguments and properties in any order", () => {
  assert.deepEqual(line('  replica 1 log-end=3 2 min.isr="1, 2";'), {
    keyword: "replica",
    args: ["1", "2"],
    props: new Map([
      ["log-end", "3"],
      ["min.isr", "1, 2"],
    ]),
  });
});

test("a quoted argument keeps its spaces, braces and equals signs, and loses its escapes", () => {
  assert.deepEqual(line(String.raw`send "a=b {c}" "\"x\" \\" ""`).args, ["a=b {c}", '"x" \\', ""]);
});

test("an empty line has no keyword", () => {
  assert.deepEqual(line(" "), { keyword: "", args: [], props: new Map() });
});

test("open blocks are counted, and never negative", () => {
  assert.deepEqual(["", "a {\nb {", "a { b {} ", "a {}", "}"].map(openBlocks), [0, 2, 1, 0, 0]);
});

test("braces in strings, notes and comments do not open a block", () => {
  for (const text of ['"{"', String.raw`"\"{"`, '"""\na " {\n"""', "// {", "/* a\n{ */"]) {
    assert.equal(openBlocks(`${text}\nexpect {`), 1, text);
  }
  assert.equal(openBlocks('send "a//b" {'), 1);
});
