import assert from "node:assert/strict";
import { test } from "node:test";
import { troubles } from "../src/course/troubles.ts";
import { readSteps, sendSteps, stepText } from "../src/play/steps.ts";
import { controller, cut, run, state } from "./builders.js";

const end = (steps, fields) => ({ run: run(steps, fields), at: steps.length - 1, text: steps.join("\n") });
const withControllers = (...ids) => state([], { controllers: ids.map((id) => controller(id)) });

test("a record is sent by a producer that has the selected acks and no transactions", () => {
  const place = end(["producer txn transactional-id=x", "producer safe", "producer fast acks=1", "send safe a"]);
  assert.equal(sendSteps(place, "t-0", "all"), "send safe b to=t-0");
  assert.equal(sendSteps(place, "t-0", "1"), "send fast b to=t-0");
});

test("a missing client is declared with a name that no other client has", () => {
  const place = end(["producer sender", "consumer c group=g"], { clients: ["sender2"] });
  assert.equal(sendSteps(place, "t-0", "1"), "producer sender3 acks=1 java-defaults=#true\nsend sender3 a to=t-0");
  assert.equal(readSteps(place, "t-0"), "consumer reader\nconsume reader t-0");
});

test("a step is described only if the description omits nothing", () => {
  const described = {
    "send shop a b to=t-0 error=DISCONNECTED": "shop sends a, b to t-0",
    "hold-fetches 3 2 may-not-fire=#true": "Block the fetches of brokers 2, 3",
    "crash 100": "Crash controller 100",
    "advance 10s": "Wait 10 s",
    "producer p acks=1 java-defaults=#true": "Add the producer p with acks=1",
    "load p to=t-0 every=1s prefix=t": "p sends a record to t-0 every second",
    "end-load p wait=#false": "p stops sending",
    "alter-config t min.insync.replicas=1 a.b=#true": "Configure t: min.insync.replicas=1, a.b=true",
    "elect preferred t-0": "Elect the preferred leader of t-0",
    "elect unclean t-0": "Elect an unclean leader of t-0",
    "alter-config broker=1 a.b=1": null,
    "load p during=5s": null,
    "send shop count=5": null,
    "cut 1 2 3": null,
    "heal left": null,
    constructor: null,
  };
  for (const [text, expected] of Object.entries(described)) {
    assert.equal(stepText(text, withControllers(100)), expected, text);
  }
});

test("a broker's badge names the controller that it is cut off from, and the direction of a cut", () => {
  assert.deepEqual(troubles(1, { ...withControllers(100), faults: [cut(100, 1)] }), ["Cut off from the controller"]);
  assert.deepEqual(troubles(1, { ...withControllers(100, 101), faults: [cut(1, 101)] }), [
    "Cut off from controller 101",
  ]);
  assert.deepEqual(troubles(1, { ...withControllers(100), faults: [cut(2, 1, true)] }), ["Unreachable for broker 2"]);
});
