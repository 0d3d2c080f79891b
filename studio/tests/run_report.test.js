import assert from "node:assert/strict";
import { test } from "node:test";
import { controllerStatus, isInternal, list, runName, runTitle, time } from "../src/model/report.ts";
import { controller, run, traceEvent } from "./builders.js";

const [SECOND, MINUTE, HOUR] = [1000, 60_000, 3_600_000];

test("a time is in seconds below two minutes, and then in its two largest units", () => {
  assert.deepEqual([0, 1, 1500, 119 * SECOND].map(time), ["+0 s", "+0.001 s", "+1.5 s", "+119 s"]);
  assert.deepEqual([2 * MINUTE, 2 * MINUTE + 5500].map(time), ["+2 min", "+2 min 5.5 s"]);
  assert.deepEqual([HOUR, 47 * HOUR + 59 * MINUTE, 48 * HOUR, 75 * HOUR].map(time), [
    "+1 h 0 min",
    "+47 h 59 min",
    "+2 d 0 h",
    "+3 d 3 h",
  ]);
});

test("node ids are listed in numeric order without changing the input", () => {
  assert.equal(list(Object.freeze([100, 2, 1])), "1, 2, 100");
  assert.equal(list([]), "none");
});

test("a controller that is down or paused is not shown as active", () => {
  const all = [{ up: false, active: true }, { paused: true, active: true }, { active: true }, {}];
  assert.deepEqual(
    all.map((fields) => controllerStatus(controller(100, fields))),
    ["down", "paused", "active", "standby"],
  );
});

test("a run's title has its id once", () => {
  assert.equal(runTitle(run([], { id: "A-1", title: "loss" })), "A-1: loss");
  assert.equal(runTitle(run([], { id: "A-1", title: "A-1 loss" })), "A-1 loss");
});

test("a run is named after its Kafka version and variant", () => {
  const all = [{ version: "4.1", variant: "elr" }, { variant: "elr" }, {}];
  assert.deepEqual(
    all.map((fields) => runName(run([], fields))),
    ["Kafka 4.1, elr", "elr", ""],
  );
});

test("an event is internal only if Kafka itself writes its topic", () => {
  assert.deepEqual(
    ["__consumer_offsets", "__transaction_state", "__audit", null].map((topic) =>
      isInternal(traceEvent("", "", { topic })),
    ),
    [true, true, false, false],
  );
});

test("seconds that round up to 60 carry into the minutes", () => {
  assert.deepEqual([3 * MINUTE - 10, HOUR - 10].map(time), ["+3 min", "+1 h 0 min"]);
});
