import assert from "node:assert/strict";
import { test } from "node:test";
import { frames } from "../src/course/frames.ts";
import { log, partition, run, state, step } from "./builders.js";

const open = (values) => log(values, { high_watermark: 0 });
const ACKNOWLEDGED = { client_results: ['p: "a" acknowledged at offset 0'] };

/** Returns each frame of a write as the log end offsets, the leader's high watermark and any acknowledgement. */
function write(producer, send, logs) {
  const history = run([
    step(producer, { state: state([partition()]) }),
    step(send, { ...ACKNOWLEDGED, state: state([partition(logs)]) }),
  ]);
  return frames(history, 0, 1).map(({ state, finished }) => {
    const [leader, follower] = state.partitions[0].replicas.map(({ log }) => log);
    return `${leader.end} ${follower.end} hw=${leader.high_watermark}${finished ? " ack" : ""}`;
  });
}

test("with acks=1, the acknowledgement follows the append and precedes the copy", () => {
  const expected = ["1 0 hw=0", "1 0 hw=0 ack", "1 1 hw=0 ack", "1 1 hw=1 ack"];
  assert.deepEqual(write("producer p acks=1", "produce p a", [log("a"), open("a")]), expected);
  assert.deepEqual(write("producer p", "send p a acks=1", [log("a"), open("a")]), expected);
});

test("a record that no follower copies also arrives before its acknowledgement", () => {
  assert.deepEqual(write("producer p acks=1", "produce p a", [open("a"), log()]), ["1 0 hw=0", "1 0 hw=0 ack"]);
});

test("with acks=all, the acknowledgement follows the copy", () => {
  assert.deepEqual(write("producer p", "produce p a", [log("a"), open("a")]), ["1 0 hw=0", "1 1 hw=0", "1 1 hw=1 ack"]);
});

test("a result without an append is shown immediately", () => {
  assert.equal(write("producer p acks=1", "produce p a", [log(), log()]).length, 1);
});
