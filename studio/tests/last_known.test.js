import assert from "node:assert/strict";
import { test } from "node:test";
import { withLastKnownLogs } from "../src/model/last_known.ts";
import { broker, controller, log, partition, run, state, step } from "./builders.js";

const history = (...states) => run(states.map((partitions) => step("", { state: state(partitions) })));
const logs = (run, at) =>
  withLastKnownLogs(run, at).partitions.flatMap(({ replicas }) => replicas.map(({ log }) => log));

test("a broker that is down shows its latest log before the selected step", () => {
  const steps = history(...[log("a"), log("a b"), null, log("a b c")].map((first) => [partition([first, log("a")])]));
  assert.deepEqual(logs(steps, 2), [log("a b"), log("a")]);
  assert.equal(steps.steps[2].state.partitions[0].replicas[0].log, null);
});

test("a log that was never seen is not taken from another broker or partition", () => {
  const steps = history([partition([null, log("a")]), partition([log("b")], { name: "t-1" })], [partition([null])]);
  assert.deepEqual(logs(steps, 1), [null]);
});

test("there is no state before the first step", () => {
  assert.equal(withLastKnownLogs(history([partition()]), -1), undefined);
});

test("a cluster in which no node is running shows its last known partitions and settings", () => {
  const known = partition([log("a")], { min_insync_replicas: 2, unclean_election: false });
  const unknown = partition([null], { min_insync_replicas: null, unclean_election: null });
  const steps = run([
    step("", { state: state([known], { brokers: [broker(1)] }) }),
    step("", { state: state([unknown], { brokers: [broker(1, "down")], controllers: [controller(100)] }) }),
    step("", { state: state([], { brokers: [broker(1, "down")] }) }),
    step("", { state: state([], { brokers: [broker(1)], controllers: [controller(100, { active: true })] }) }),
  ]);
  assert.deepEqual(withLastKnownLogs(steps, 1).partitions, [known]);
  assert.deepEqual(withLastKnownLogs(steps, 2).partitions, [known]);
  assert.deepEqual(withLastKnownLogs(steps, 3).partitions, []);
});
