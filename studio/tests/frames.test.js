import assert from "node:assert/strict";
import { test } from "node:test";
import { frames, NOT_OBSERVED } from "../src/course/frames.ts";
import { log, partition, run, state, step } from "./builders.js";

/** Builds a state from the log end offsets of three replicas, and the leader's high watermark. */
function cluster(ends, high_watermark, fields) {
  return state([
    partition(
      ends.map((end) => log("r ".repeat(end), { high_watermark })),
      fields,
    ),
  ]);
}

const RESPONSE = { to: null, delivery: "arrives", parts: [] };
const shot = (state, fields) => ({ at: 1, at_ms: 0, message: null, events: [], subject: null, state, ...fields });

/** Returns each frame as the log end offsets, the leader's high watermark and any result. */
function animate(shots, isObserved = true) {
  const last = step("produce p a", { client_results: ["acknowledged"], state: shots.at(-1).state });
  const history = run([step("producer p", { state: shots[0].state }), last]);
  const observed = isObserved ? { shots, subjects: new Map() } : NOT_OBSERVED;
  return frames(history, 0, 1, observed, ["t-0"]).map(({ state, finished }) => {
    const logs = state.partitions[0].replicas.map(({ log }) => log);
    return `${logs.map(({ end }) => end).join(" ")} hw=${logs[0].high_watermark}${finished ? " ack" : ""}`;
  });
}

/** Returns the shots of the append, the two copies and the commit of the record at an offset. */
function write(offset, fields) {
  const end = offset + 1;
  const ends = [
    [end, offset, offset],
    [end, end, offset],
    [end, end, end],
  ];
  const states = [...ends.map((one) => cluster(one, offset, fields)), cluster([end, end, end], end, fields)];
  return states.map((one) => shot(one, { at_ms: offset }));
}

const EMPTY = shot(cluster([0, 0, 0], 0));
const respond = (after) => ({ ...after, message: RESPONSE });

test("with acks=all, the acknowledgement follows the copies, which share a frame", () => {
  const shots = write(0);
  assert.deepEqual(animate([EMPTY, ...shots, respond(shots[3])]), ["1 0 0 hw=0", "1 1 1 hw=0", "1 1 1 hw=1 ack"]);
});

test("with acks=1, the acknowledgement follows the append and precedes the copies", () => {
  const [append, ...rest] = write(0);
  const expected = ["1 0 0 hw=0", "1 0 0 hw=0 ack", "1 1 1 hw=0 ack", "1 1 1 hw=1 ack"];
  assert.deepEqual(animate([EMPTY, append, respond(append), ...rest]), expected);
});

test("of many writes, the latest are shown, after an earlier change of the ISR", () => {
  const shots = [EMPTY, ...write(0)];
  for (let offset = 1; offset < 10; offset += 1) shots.push(...write(offset, { isr: [1, 2] }));
  const shown = animate([...shots, respond(shots.at(-1))]);
  assert.deepEqual(shown, [
    "2 1 1 hw=1",
    "9 9 9 hw=8",
    "9 9 9 hw=9",
    "10 9 9 hw=9",
    "10 10 10 hw=9",
    "10 10 10 hw=10 ack",
  ]);
});

test("a step whose messages are unknown shows only its end", () => {
  assert.deepEqual(animate([EMPTY, ...write(0)], false), ["1 1 1 hw=1 ack"]);
});
