import assert from "node:assert/strict";
import { test } from "node:test";
import { clients, externalClients, freshRecord, SHARED_BOX } from "../src/model/clients.ts";
import { note, outcome, run, step } from "./builders.js";

const ids = (count) => Array.from({ length: count }, (_, index) => `c${index}`);
const boxes = (clients, declared = []) => externalClients(run([], { clients }), declared);

test("a client appears at the step that declares it", () => {
  const history = run(["producer p acks=1 retries=2", note("consumer lag grows"), "crash 1", "share-consumer s"]);
  assert.deepEqual(clients(history, 2), [{ name: "p", role: "producer", settings: "acks=1 retries=2", results: [] }]);
  assert.deepEqual(clients(history, 3)[1], { name: "s", role: "share-consumer", settings: "", results: [] });
});

test("a result belongs to its client, and stays visible only while time advances", () => {
  const send = step("send p2 a", { client_outcomes: [outcome("p2", "send")], client_results: ["acknowledged"] });
  const results = (next, at) =>
    clients(run(["producer p", "producer p2", send, next]), at).map(({ results }) => results);
  assert.deepEqual(results("crash 1", 2), [[], ["acknowledged"]]);
  assert.deepEqual(results("advance 1s", 3), [[], ["acknowledged"]]);
  assert.deepEqual(results("crash 1", 3), [[], []]);
});

test("external clients exclude declared clients and klamm's own", () => {
  assert.deepEqual(boxes(["klamm", "p", "shop", ""], [{ name: "p" }]), [
    { place: "client shop", name: "client shop", ids: "" },
    { place: "client ", name: "unnamed client", ids: "" },
  ]);
  assert.deepEqual(boxes(undefined), []);
});

test("more than five external clients share a box that lists up to 50 ids", () => {
  assert.equal(boxes(ids(5)).length, 5);
  assert.deepEqual(boxes([...ids(5), ""]), [
    { place: SHARED_BOX, name: "6 clients", ids: "c0, c1, c2, c3, c4, (no client id)" },
  ]);
  assert.match(boxes(ids(50))[0].ids, /c48, c49$/);
  assert.match(boxes(ids(51))[0].ids, /c49, …$/);
});

test("a fresh record has the first name that the scenario does not use", () => {
  assert.equal(freshRecord("crash 1"), "a");
  assert.equal(freshRecord('send p a "b"\nconsumer c'), "d");
  assert.equal(freshRecord(`${[..."abcdefghijklmnopqrstuvwxyz"].join(" ")} a1`), "b1");
});

test("a result is not shown before its step", () => {
  const send = step("send p a", { client_outcomes: [outcome("p", "send")], client_results: ["acknowledged"] });
  assert.deepEqual(clients(run(["producer p", send]), 0)[0].results, []);
});
