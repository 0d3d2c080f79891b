import assert from "node:assert/strict";
import { test } from "node:test";
import { readings } from "../src/model/metrics.ts";
import { metric } from "./builders.js";

const reading = (name, now, before, elapsedMs) =>
  readings([metric(name, now)], before ? [metric(name, before)] : [], elapsedMs)[0];
const rate = (now, before, elapsedMs) => reading("MessagesInPerSec", now, before, elapsedMs).value;

test("only watched metrics have a reading", () => {
  assert.deepEqual(readings([metric("BrokerState", { 1: 3 })], []), []);
});

test("the previous value is shown only if it changed", () => {
  const was = (before) => reading("UnderReplicatedPartitions", { 1: 2 }, before).was;
  assert.deepEqual([{ 1: 0 }, { 1: 2 }, null].map(was), ["0", null, null]);
});

test("a health metric alarms when it is above 0, and other metrics never do", () => {
  assert.equal(reading("UnderReplicatedPartitions", { 1: 0 }).alarms, false);
  assert.equal(reading("UnderReplicatedPartitions", { 1: 1 }).alarms, true);
  assert.equal(reading("kafka_consumergroup_lag", { 1: 1 }).alarms, false);
});

test("brokers' values are added, but a value that each controller reports counts once", () => {
  assert.equal(reading("UnderReplicatedPartitions", { 1: 2, 2: 3 }).value, "5");
  assert.equal(reading("OfflinePartitionsCount", { 100: 2, 101: 2, 102: 0 }).value, "2");
  assert.equal(reading("UncleanLeaderElectionsPerSec", { 100: 1, 101: 1 }, { 100: 0, 101: 0 }, 1000).value, "1/s");
});

test("request time is that of the slowest broker's Produce requests", () => {
  const of = (request, value) => ({ node: 1, tags: { request }, value });
  const totalTime = (...series) => readings([{ ...metric("TotalTimeMs", {}), series }], []);
  const [{ name, value }] = totalTime(of("Produce", 2), of("Produce", 7.65432), of("Fetch", 500));
  assert.deepEqual([name, value], ["TotalTimeMs,request=Produce", "7.654 ms"]);
  assert.deepEqual(totalTime(of("Fetch", 500)), []);
});

test("a counter is shown as its increase per second, with its total", () => {
  const { value, total, was } = reading("MessagesInPerSec", { 1: 1010, 2: 5 }, { 1: 1000, 2: 0 }, 2000);
  assert.deepEqual([value, total, was], ["7.5/s", "1,015", null]);
});

test("a rate is measured over at least one second", () => {
  assert.equal(rate({ 1: 3 }, { 1: 0 }, 2), "3/s");
  assert.equal(rate({ 1: 3 }, { 1: 0 }, 0), "3/s");
});

test("a rate is unknown without an earlier sample and its time", () => {
  assert.equal(rate({ 1: 3 }, null, 1000), "");
  assert.equal(rate({ 1: 3 }, { 1: 0 }, undefined), "");
});

test("a node that restarts, stops or appears causes no spike or negative rate", () => {
  assert.equal(rate({ 1: 4 }, { 1: 100 }, 1000), "4/s");
  assert.equal(rate({ 2: 6 }, { 1: 100, 2: 5 }, 1000), "1/s");
  assert.equal(rate({ 1: 100, 2: 6 }, { 2: 5 }, 1000), "1/s");
});
