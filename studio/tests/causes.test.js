import assert from "node:assert/strict";
import { test } from "node:test";
import { causes } from "../src/model/causes.ts";
import { run, step, traceEvent } from "./builders.js";

const event = (id, cause) => traceEvent("Event", "", { id, cause });

test("the chain leads from the root cause to the event, across steps", () => {
  const [root, unrelated, middle, last] = [event(0, null), event(1, null), event(2, 0), event(3, 2)];
  const history = run([step("a", { trace: [root, unrelated] }), step("b", { trace: [middle, last] })]);
  assert.deepEqual(causes(history, last), { chain: [root, middle, last], older: false });
  assert.deepEqual(causes(history, root), { chain: [root], older: false });
});

test("a chain that starts before the first step is marked as older", () => {
  const trace = [event(5, 4), event(6, 5)];
  assert.deepEqual(causes(run([step("a", { trace })]), trace[1]), { chain: trace, older: true });
});
