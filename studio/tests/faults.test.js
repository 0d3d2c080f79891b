import assert from "node:assert/strict";
import { test } from "node:test";
import { troubles } from "../src/course/troubles.ts";
import { faultLines } from "../src/model/faults.ts";
import { controller, cut, run, state, step } from "./builders.js";

const lines = (fields) => faultLines(run([step("", { state: state([], fields) })]), 0);

test("a pause is not listed, and omitted faults are counted", () => {
  const faults = [cut(1, 2), { kind: "pause", text: "node 1: pause", node: 1 }];
  assert.deepEqual(lines({ faults }), ["cut"]);
  assert.deepEqual(lines({ faults, omitted_faults: 2 }), ["cut", "2 more that were injected earlier"]);
});

test("a broker has a badge for each cut link and for a skewed clock", () => {
  const faults = [cut(1, 100), cut(2, 3, true), { kind: "wall-clock", node: 3, offset_ms: -1500 }];
  const cluster = state([], { faults, controllers: [controller(100)] });
  assert.deepEqual(
    [1, 2, 3].map((id) => troubles(id, cluster)),
    [["Cut off from the controller"], [], ["Unreachable for broker 2", "Wall clock -1.5 s"]],
  );
});
