import assert from "node:assert/strict";
import { test } from "node:test";
import { fetches, laggingFollowers, lagOf } from "../src/course/followers.ts";
import { broker, cut, log, partition, state } from "./builders.js";

const BEHIND = partition([log("a b"), log("a b"), log("a")]);
const UP = [broker(1), broker(2), broker(3)];
const requests = (brokers, faults = [], shown = BEHIND) =>
  fetches(shown, state([shown], { brokers, faults })).map(
    ({ follower, leader, offset, problem }) => `${follower}>${leader} @${offset} ${problem ?? "ok"}`,
  );

test("each follower fetches from the leader at its own log end offset", () => {
  assert.deepEqual(requests(UP), ["2>1 @2 ok", "3>1 @1 ok"]);
  assert.deepEqual(requests(UP, [], { ...BEHIND, leader: null }), []);
});

test("a fetch is blocked by a hold or by a cut link to the leader, and by no other fault", () => {
  const hold = (leader, holds) => ({ kind: "hold-fetches", follower: 3, leader, holds });
  for (const fault of [hold(1, "requests"), hold(1, "responses"), cut(1, 3), cut(1, 3, true)]) {
    assert.deepEqual(requests(UP, [fault]), ["2>1 @2 ok", "3>1 @1 blocked"], JSON.stringify(fault));
  }
  assert.deepEqual(requests(UP, [cut(2, 3), hold(2, "requests"), { kind: "other" }]), requests(UP));
});

test("a leader that has restarted does not respond before the controller admits it", () => {
  assert.deepEqual(requests(UP.with(0, { ...broker(1), waiting: true })), ["2>1 @2 no response", "3>1 @1 no response"]);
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
    { text: "A sentence without a fact." },
    { fact: { kind: "lagging", replica: 3, for_ms: 12_000 } },
    { fact: { kind: "leaves-isr", replica: 3, in_ms: 30_500 } },
    { fact: { kind: "lagging", replica: 4, for_ms: 50 } },
    { fact: { kind: "unknown", replica: 4, in_ms: 9_000 } },
    { fact: { kind: "lagging", replica: 5, for_ms: 0 } },
  ];
  assert.deepEqual(
    [2, 3, 4, 5].map((follower) => lagOf(follower, explanation)),
    [null, { behind: 12, left: 30.5 }, { behind: 0.05, left: null }, { behind: 0, left: null }],
  );
});
