import assert from "node:assert/strict";
import { test } from "node:test";
import { fetches, laggingFollowers, lagOf } from "../src/course/followers.ts";
import { broker, log, partition, state } from "./builders.js";

const BEHIND = partition([log("a b"), log("a b"), log("a")]);
const UP = [broker(1), broker(2), broker(3)];
const requests = (brokers, faults = [], shown = BEHIND) =>
  fetches(shown, state([shown], { brokers }), faults).map(
    ({ follower, leader, offset, problem }) => `${follower}>${leader} @${offset} ${problem ?? "ok"}`,
  );

test("each follower fetches from the leader at its own log end offset", () => {
  assert.deepEqual(requests(UP), ["2>1 @2 ok", "3>1 @1 ok"]);
  assert.deepEqual(requests(UP, [], { ...BEHIND, leader: null }), []);
});

test("a fetch is blocked by a hold or by a cut link to the leader, and by no other fault", () => {
  for (const fault of [
    "hold every Fetch request from node 3 to node 1",
    "hold the response to every Fetch request from node 3 to node 1",
    "cut 1 <-> 3",
    "cut 1 -> 3",
    "partition 1, 2 | 3",
  ]) {
    assert.deepEqual(requests(UP, [fault]), ["2>1 @2 ok", "3>1 @1 blocked"], fault);
  }
  assert.deepEqual(
    requests(UP, ["cut 2 <-> 3", "delay every Fetch request from node 3 to node 1 by 5ms"]),
    requests(UP),
  );
});

test("a leader that is down does not respond, and a follower that is down or paused sends nothing", () => {
  assert.deepEqual(requests([broker(1, "down"), broker(2), broker(3, "down")]), ["2>1 @2 no response"]);
  assert.deepEqual(requests(UP.with(1, { ...broker(2), paused: true })), ["3>1 @1 ok"]);
});

test("a follower lags only while it is in the ISR", () => {
  assert.deepEqual(laggingFollowers(BEHIND), [3]);
  assert.deepEqual(laggingFollowers({ ...BEHIND, isr: [1, 2] }), []);
});

test("the lag and the countdown are those of the engine's explanation", () => {
  const explanation = [
    "Replica 3 was last caught up 12 s ago.",
    "Unless replica 3 catches up, the leader will remove it from the ISR in 30.5 s, because it will have lagged for longer than replica.lag.time.max.ms (30 s).",
    "Replica 4 was last caught up 50 ms ago.",
    "Replica 5 was last caught up just now.",
  ];
  assert.deepEqual(
    [2, 3, 4, 5].map((follower) => lagOf(follower, explanation)),
    [null, { behind: 12, left: 30.5 }, { behind: 0.05, left: null }, { behind: 0, left: null }],
  );
});
