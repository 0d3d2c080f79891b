import assert from "node:assert/strict";
import { test } from "node:test";
import { cuts, faults } from "../src/model/faults.ts";
import { run, step, traceEvent } from "./builders.js";

const armed = (id, text) => traceEvent("FaultArmed", `fault #${id} armed: ${text}`);
const cut = (from, to, one_way = false) => ({ from: `node ${from}`, to: `node ${to}`, one_way });

test("a fault is active from when it is armed until it is healed", () => {
  const history = run([
    "settle",
    step("cut", { trace: [armed(1, "cut 1 <-> 2"), armed(10, "cut 1 -> 3")] }),
    step("send", { trace: [traceEvent("FaultFired", "fault #1 fired: held")] }),
    step("heal", { trace: [traceEvent("FaultHealed", "fault #1 healed")] }),
  ]);
  const both = ["cut 1 <-> 2", "cut 1 -> 3"];
  assert.deepEqual(
    [0, 1, 2, 3].map((at) => faults(history, at)),
    [[], both, both, ["cut 1 -> 3"]],
  );
});

test("pauses and one-time actions are not listed as active faults", () => {
  const trace = ["node 1: pause", "node 1: restart", "compact t-0", "rebalance group g"].map((text, id) =>
    armed(id, text),
  );
  assert.deepEqual(faults(run([step("a", { trace })]), 0), []);
});

test("a cut has one direction or both", () => {
  assert.deepEqual(cuts(["cut 1 <-> 100", "cut 2 -> 3, messages are lost"]), [cut(1, 100), cut(2, 3, true)]);
});

test("a network partition cuts the links between its groups, but not within them", () => {
  assert.deepEqual(cuts(["partition 1, 2 | 3 | 100, messages are lost"]), [
    cut(1, 3),
    cut(1, 100),
    cut(2, 3),
    cut(2, 100),
    cut(3, 100),
  ]);
});

test("other faults cut no link between nodes", () => {
  assert.deepEqual(cuts(["latency 1 <-> 2 +5ms", "cut clients <-> 1", "cut 1 -> client 2"]), []);
});
