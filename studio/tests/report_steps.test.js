import assert from "node:assert/strict";
import { test } from "node:test";
import {
  CLUSTER,
  currentTest,
  indexOf,
  laneName,
  lanesOf,
  openingOf,
  requestStep,
  stepsOf,
  TEST,
} from "../src/report/steps.ts";
import { clusterEvent, finding, overview, request } from "./builders.js";

function steps(fields, { start = {}, shown = {} } = {}) {
  const history = overview(fields);
  return stepsOf(start, history, lanesOf(history), { internal: false, empty: false, earlier: false, ...shown });
}
/** Returns the labels of all steps before the end of the run. */
const labels = (fields, options) =>
  steps(fields, options)
    .slice(0, -1)
    .map(({ label }) => label);
const action = (text, traceEvents = 0, source = null) => ({
  text,
  source,
  start: [10, traceEvents],
  end: [20, traceEvents],
});

test("the lanes are the test, each client in order of its first request, and the cluster", () => {
  const requests = ["shop", "klamm", "", "test", "shop"].map((client) => request("Produce", 1, { client }));
  const lanes = lanesOf(overview({ requests }));
  assert.deepEqual(lanes.map(laneName), ["Test", "shop", "(no client.id)", "test", "Cluster"]);
  assert.equal(new Set(lanes).size, 5);
});

test("within a moment, a request precedes its events, their findings and the test's next action", () => {
  const history = {
    located: [5, 6],
    findings: [finding("record-lost", 5)],
    events: [clusterEvent("Later", 6), clusterEvent("Elected", 5)],
    requests: [request("Produce", 5)],
  };
  assert.deepEqual(labels(history, { start: { actions: [action("crash 1")] } }), [
    "Produce",
    "Elected",
    "Record lost",
    "crash 1",
    "Later",
  ]);
});

test("an action shows its source line and the state after it", () => {
  const actions = [action("settle"), action("crash 1", 0, { code: "cluster.crash(1)" })];
  const { text, lane, moment, start_ms, at_ms } = steps({ located: [1, 2, 3, 4] }, { start: { actions } })[1];
  assert.deepEqual([text, lane, moment, start_ms, at_ms], ["cluster.crash(1)", TEST, 4, 10, 20]);
});

test("the last step is the failure, or the end of a recording without a test", () => {
  const last = (start) => {
    const { text, tone } = steps({ findings: [finding("lag-left", 100)] }, { start }).at(-1);
    return [text, tone];
  };
  assert.deepEqual(last({}), ["End of the recording", "neutral"]);
  assert.deepEqual(last({ said: "", source: { code: "assert ok" } }), ["Test failed: assert ok", "bad"]);
});

test("a Produce request is placed when it is sent, and a Fetch when its response arrives", () => {
  assert.equal(requestStep(request("Produce", 3)).moment, 3);
  for (const api of ["Fetch", "ShareFetch"]) assert.equal(requestStep(request(api, 3)).moment, 4);
  assert.equal(requestStep(request("Fetch", 3, { outcome: "pending", end_moment: null, end_ms: null })).moment, 3);
});

test("a request's step shows its response or its error", () => {
  const text = (api, fields) => requestStep(request(api, 1, { request: "t-0", ...fields })).text;
  assert.equal(text("Produce", { response: "offset 0" }), "Produce t-0 → offset 0");
  assert.equal(text("Produce", { errors: ["NOT_ENOUGH_REPLICAS"] }), "Produce t-0 → NOT_ENOUGH_REPLICAS");
  assert.equal(text("Fetch", { response: "2 records" }), "Fetch 2 records");
});

test("routine and setup requests are steps only if they fail or a fault applies", () => {
  const all = (fields) => ({
    requests: [request("Heartbeat", 1, { routine: true, ...fields }), request("SyncGroup", 2, fields)],
  });
  assert.deepEqual(labels(all({})), []);
  assert.deepEqual(labels(all({ errors: ["UNKNOWN_MEMBER_ID"] })), ["Heartbeat", "SyncGroup"]);
  assert.deepEqual(labels(all({ fault: "delay" })), ["Heartbeat", "SyncGroup"]);
});

test("klamm's own requests and expected errors are not steps", () => {
  const requests = [
    request("Produce", 1, { client: "klamm" }),
    request("JoinGroup", 2, { errors: ["MEMBER_ID_REQUIRED"] }),
  ];
  assert.deepEqual(labels({ requests }), []);
});

test("a request that wrote records is a step even without a response", () => {
  assert.deepEqual(labels({ requests: [request("Produce", 1, { outcome: "no-response", records: [{}] })] }), [
    "Produce",
  ]);
});

test("events of empty partitions and internal topics are hidden until selected, except faults", () => {
  const partitions = [
    { topic: "t", partition: 0, records: 1 },
    { topic: "t", partition: 1, records: 0 },
    { topic: "__consumer_offsets", partition: 0, records: 1 },
  ];
  const events = [
    clusterEvent("Used", 1, { topic: "t", partition: 0 }),
    clusterEvent("Empty", 2, { topic: "t", partition: 1 }),
    clusterEvent("Internal", 3, { topic: "__consumer_offsets", partition: 0 }),
    clusterEvent("Created", 4, { topic: "__consumer_offsets" }),
    clusterEvent("Fault", 5, { topic: "__consumer_offsets", partition: 0, fault: true }),
  ];
  const visible = (shown) => labels({ partitions, events }, { shown });
  assert.deepEqual(visible({}), ["Used", "Fault"]);
  assert.deepEqual(visible({ empty: true }), ["Used", "Empty", "Fault"]);
  assert.deepEqual(visible({ internal: true }), ["Used", "Internal", "Created", "Fault"]);
});

test("events of one kind at one moment share a step, but each stopped node has its own", () => {
  const events = ["Elected", "NodeStopped", "Elected", "NodeStopped", "Elected"].map((kind) => clusterEvent(kind, 1));
  const texts = steps({ events: [...events, clusterEvent("Elected", 2, { at_ms: 101 })] }).map(({ text }) => text);
  assert.deepEqual(texts.slice(0, -1), ["Elected. 2 more like this.", "NodeStopped.", "NodeStopped.", "Elected."]);
});

test("faults that are injected within milliseconds share a step", () => {
  const events = [0, 1, 500].map((at_ms, moment) => clusterEvent("FaultArmed", moment, { at_ms }));
  assert.equal(labels({ events }).length, 2);
});

test("an event's label is its sentence", () => {
  assert.deepEqual(labels({ events: [clusterEvent("Fenced", 1, { sentence: "The controller fenced broker 1." })] }), [
    "The controller fenced broker 1",
  ]);
});

test("a finding is in its client's lane, and one about configuration is not a step", () => {
  const findings = [
    finding("weak-acks"),
    finding("record-lost", 1, { client: "shop" }),
    finding("lag-left", 2, { severity: "warning" }),
  ];
  const shown = steps({ findings, requests: [request("Produce")] }).filter(({ kind }) => kind === "finding");
  assert.deepEqual(
    shown.map(({ lane, tone }) => [laneName(lane), tone]),
    [
      ["shop", "bad"],
      [laneName(CLUSTER), "warn"],
    ],
  );
});

test("the actions of earlier tests are hidden until selected", () => {
  const start = { since: 7, actions: [action("earlier", 6), action("current", 7)] };
  assert.deepEqual(labels({}, { start }), ["current"]);
  assert.deepEqual(labels({}, { start, shown: { earlier: true } }), ["earlier", "current"]);
});

test("the current test has what happened after earlier tests, unless that is nothing", () => {
  const [events, requests] = [
    [clusterEvent("A", 5), clusterEvent("B", 6)],
    [request("Produce", 4), request("Produce", 7)],
  ];
  const current = currentTest({ since: 9 }, overview({ located: [1, 2, 5], events, requests }));
  assert.deepEqual([current.events, current.requests], [[events[1]], [requests[1]]]);
  assert.equal(currentTest({ since: 9 }, overview({ located: [7], events, requests })), null);
  assert.equal(currentTest({}, overview({ located: [0], events, requests })), null);
});

test("a step that is not listed selects the last one before it", () => {
  const listed = steps({ requests: [request("Produce", 1), request("Produce", 1, { id: 2 }), request("Produce", 9)] });
  assert.equal(indexOf(listed, listed[0]), 0);
  assert.equal(indexOf(listed, requestStep(request("Heartbeat", 5))), 1);
});

test("the report opens with the first finding of any severity, at its step if the logs can show it", () => {
  const opening = (...findings) => {
    const { step, finding } = openingOf(steps({ findings }), overview({ findings }));
    return [finding?.kind, step.label];
  };
  const [note, lost] = [{ severity: "note" }, finding("record-lost")];
  assert.deepEqual(opening(finding("acl-denied", 2, note), lost), ["acl-denied", "ACL denied"]);
  assert.deepEqual(opening(finding("new", 2, { ...note, partition: null }), lost), ["new", "End of the recording"]);
  assert.deepEqual(opening(finding("weak-acks", 2, note)), [undefined, "End of the recording"]);
});

test("a repeated rejection is one step until a request of that kind succeeds", () => {
  const rejected = (moment) => request("Produce", moment, { errors: ["NOT_ENOUGH_REPLICAS"], records: [] });
  const requests = [
    rejected(1),
    request("OffsetCommit", 2),
    rejected(3),
    rejected(4),
    request("Produce", 5),
    rejected(6),
  ];
  assert.deepEqual(labels({ requests }), ["Produce ×3", "OffsetCommit", "Produce", "Produce"]);
  assert.match(steps({ requests })[0].text, /2 more Produce requests failed like this/);
});

test("the firings of one fault share a step, whose label is the fault's effect", () => {
  const fired = (moment, id) =>
    clusterEvent("FaultFired", moment, { fault: true, fired: { id, effect: `held ${id}` } });
  assert.deepEqual(labels({ events: [fired(1, 7), fired(2, 7), fired(3, 8)] }), ["Held 7", "Held 8"]);
});
