import assert from "node:assert/strict";
import { test } from "node:test";
import { restartNote } from "../src/course/restart.ts";
import { broker, log, partition, state } from "./builders.js";

const CHECKPOINT = "The high watermark restarts from its last checkpoint.";
const cluster = (first, high_watermark) => state([partition([log("a b", { high_watermark })])], { brokers: [first] });
const DOWN = cluster(broker(1, "down"), 2);
const noteOf = (now, before, showsHighWatermark = true) => restartNote(now.brokers[0], now, before, showsHighWatermark);

test("a starting broker explains its high watermark, once the course has introduced it", () => {
  const starting = cluster({ ...broker(1), waiting: true }, 0);
  assert.equal(noteOf(starting, starting), `Not serving yet. ${CHECKPOINT}`);
  assert.equal(noteOf(starting, DOWN, false), "Not serving yet.");
});

test("a serving broker has a note only if a restart has lowered its high watermark", () => {
  assert.equal(noteOf(cluster(broker(1), 0), DOWN), CHECKPOINT);
  assert.equal(noteOf(cluster(broker(1), 2), DOWN), null);
  assert.equal(noteOf(cluster(broker(1), 0), cluster(broker(1), 2)), null);
});
