import assert from "node:assert/strict";
import { test } from "node:test";
import { compareBranches, differences } from "../src/model/compare.ts";
import { broker, controller, log, partition, reports, run, state, step } from "./builders.js";

/** Builds a branch from the text and time of each step. */
const branch = (parent, times) => ({
  from: parent === null ? null : { branch: parent, at: 0 },
  reports: reports(run(Object.entries(times).map(([text, at_ms]) => step(text, { at_ms })))),
});
const branches = [
  branch(null, { setup: 0, a: 100, b: 200, c: 300 }),
  branch(0, { setup: 0, w: 50, x: 200, y: 250, z: 900 }),
  branch(0, { setup: 0, other: 10 }),
  branch(1, { setup: 0, nested: 10 }),
];
const compare = (branch, at, chosen = null) => compareBranches({ branches, branch, run: 0, at }, chosen);
const only = (here, there) =>
  differences(state([here]), state([there])).find(({ what }) => what === "t-0: records only in this branch");

test("there is no comparison with one branch, or before the branches diverge", () => {
  assert.equal(compareBranches({ branches: [branches[0]], branch: 0, run: 0, at: 3 }, null), null);
  assert.equal(compare(1, 0), null);
});

test("the other branch is shown at its last step up to the same simulated time", () => {
  assert.deepEqual(
    [1, 2, 3, 4].map((at) => compare(1, at).at),
    [0, 2, 2, 3],
  );
  assert.equal(compare(1, 1).run, branches[0].reports.runs[0]);
});

test("a branch is compared with its parent, and the original with its latest child", () => {
  assert.equal(compare(3, 1).branch, 1);
  assert.equal(compare(0, 1).branch, 2);
});

test("a chosen branch is used unless it is the current one or does not exist", () => {
  assert.deepEqual(
    [2, 0, 3, 9].map((chosen) => compare(3, 1, chosen).branch),
    [2, 0, 1, 1],
  );
});

test("equal states have no differences, whatever the order of the ISR", () => {
  assert.deepEqual(differences(state([partition()]), state([partition(undefined, { isr: [2, 1] })])), []);
});

test("differences list nodes of either branch, leadership and logs", () => {
  const here = state([partition([null], { leader: null, leader_epoch: 1, isr: [], elr: [1] })], {
    brokers: [broker(1, "down")],
  });
  const there = state([partition([log("a b", { high_watermark: 1 })])], {
    brokers: [broker(1)],
    controllers: [controller(100)],
  });
  assert.deepEqual(Object.fromEntries(differences(here, there).map(({ what, here, there }) => [what, [here, there]])), {
    "Broker 1": ["down", "up"],
    "Controller 100": ["", "standby"],
    "t-0: leader": ["none", "1"],
    "t-0: leader epoch": ["1", "0"],
    "t-0: ISR": ["none", "1"],
    "t-0: ELR": ["1", "none"],
    "t-0: log of replica 1": ["unknown", "end offset 2, high watermark 1"],
  });
});

test("records are compared between the leaders of the two branches", () => {
  const { here, there } = only(partition([log("a b"), log("a")]), partition([log("a b"), log("a x")], { leader: 2 }));
  assert.deepEqual([here, there], ["b", "x"]);
});

test("at most eight differing records are listed", () => {
  const listed = (values) => only(partition([log(values)]), partition([log()]));
  assert.equal(listed("a b c d e f g h").here, "a, b, c, d, e, f, g, h");
  assert.equal(listed("a b c d e f g h i j").here, "a, b, c, d, e, f, g, h, 2 more");
  assert.equal(listed("a").there, "none");
});

test("branches that differ in their first step are compared from the start", () => {
  const branches = [branch(null, { a: 0 }), branch(0, { b: 0 })];
  assert.equal(compareBranches({ branches, branch: 1, run: 0, at: 0 }, null).at, 0);
});
