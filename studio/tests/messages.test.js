import assert from "node:assert/strict";
import { test } from "node:test";
import { animation, clusterTime, summarize } from "../src/model/messages.ts";
import { message } from "./builders.js";

const times = (count, build) => Array.from({ length: count }, (_, index) => build(index));

test("a step without messages has an empty animation", () => {
  assert.deepEqual(animation([]), { transits: [], length: 0, clock: [] });
  assert.equal(clusterTime(animation([]), 0), 0);
});

test("within one instant, a node sends only after it has received", () => {
  const instant = { arrives_ms: 0 };
  const { transits, length } = animation([
    message("p", 1, 0, instant),
    message(1, "p", 0, instant),
    message(2, 3, 0, instant),
  ]);
  const [request, response, unrelated] = transits;
  assert.deepEqual([request.from, request.to], ["client p", "node 1"]);
  assert.ok(request.arrives > request.leaves);
  assert.equal(response.leaves, request.arrives);
  assert.equal(unrelated.leaves, request.leaves);
  assert.equal(length, response.arrives);
});

test("a message arrives before its recipient sends at the time of arrival", () => {
  const [response, request] = animation([message(2, 1, 5), message(1, 2, 0, { arrives_ms: 5 })]).transits;
  assert.ok(response.leaves >= request.arrives);
});

test("idle time is shortened, but a longer wait is still longer", () => {
  const pause = (ms) => {
    const [first, second] = animation([message(1, 2, 0), message(3, 4, ms)]).transits;
    return second.leaves - first.arrives;
  };
  assert.ok(pause(10) > 0);
  assert.ok(pause(3_600_000) > pause(10));
  assert.ok(pause(3_600_000) < 1000);
});

test("identical messages that leave together travel as one", () => {
  const { transits } = animation([
    message(1, 2, 0),
    message(1, 2, 0),
    message(1, 2, 0, { api: "Produce" }),
    message(1, 2, 50),
  ]);
  assert.deepEqual(
    transits.map(({ api, count }) => [api, count]),
    [
      ["Fetch", 2],
      ["Produce", 1],
      ["Fetch", 1],
    ],
  );
});

test("held and lost messages are animated to their end", () => {
  for (const delivery of ["held", "lost"]) {
    const { transits, length } = animation([message(1, 2, 0, { delivery, arrives_ms: null })]);
    assert.equal(transits[0].delivery, delivery);
    assert.ok(length > 0 && length === transits[0].arrives);
  }
});

test("repeated messages are dropped to fit five seconds, but a rare one is kept", () => {
  const heartbeats = times(300, (index) => message(1 + (index % 3), 100, index * 500));
  const { transits, length } = animation([...heartbeats, message("p", 1, 200_000, { api: "Produce" })]);
  assert.ok(length <= 5000);
  assert.ok(transits.length > 4, "there is time for more than one message of each kind");
  assert.equal(transits.at(-1).api, "Produce");
});

test("many different messages are all shown within eight seconds", () => {
  const shown = animation(times(50, (index) => message(index, index + 1, index * 10)));
  assert.equal(shown.transits.length, 50);
  for (const end of [shown.length, shown.transits.at(-1).arrives, shown.clock.at(-1).animation])
    assert.equal(Math.round(end), 8000);
});

test("cluster time is interpolated during a flight, and stops at both ends", () => {
  const shown = animation([message(1, 2, 1000, { arrives_ms: 1010 })]);
  assert.deepEqual(
    [-1, 0, 0.5, 1, 2].map((part) => clusterTime(shown, part * shown.length)),
    [1000, 1000, 1005, 1010, 1010],
  );
});

test("the summary counts every message of a kind, in order of first occurrence", () => {
  const all = [
    message("p", 1, 3),
    ...times(20, (index) => message(2, 1, 5 + index)),
    message("q", 1, 30),
    message(2, 1, 40, { delivery: "lost" }),
  ];
  assert.deepEqual(
    summarize(all).map(({ from, count, first_ms }) => [from, count, first_ms]),
    [
      ["client p", 1, 3],
      ["node 2", 20, 5],
      ["client q", 1, 30],
      ["node 2", 1, 40],
    ],
  );
});
