import assert from "node:assert/strict";
import { test } from "node:test";
import { marksByLane, positions } from "../src/report/scale.ts";

const at = (...times) => times.map((start_ms) => ({ kind: "request", start_ms }));

/** Returns the marks of steps that are given as `[lane, x, rank]`, on a timeline of 100 pixels. */
function marks(...all) {
  const steps = all.map(([lane, x, rank = 0], id) => ({ id, lane, x, rank }));
  const lanes = marksByLane(
    steps,
    (index) => steps[index].x,
    100,
    ({ rank }) => rank,
  );
  return Object.fromEntries(
    [...lanes].map(([lane, marks]) => [lane, marks.map(({ step, ...mark }) => ({ id: step.id, ...mark }))]),
  );
}

test("simultaneous steps are spaced evenly from 0 to 1", () => {
  assert.deepEqual(positions(at(5, 5, 5, 5, 5)), [0, 0.25, 0.5, 0.75, 1]);
  assert.deepEqual(positions(at(900, 0, 0)), [0, 0.5, 1]);
});

test("a single step is at the end", () => {
  assert.deepEqual(positions(at(5)), [1]);
  assert.deepEqual(positions([]), []);
});

test("a wait of an hour gets more room, but less than ten times as much", () => {
  const [, middle] = positions(at(0, 0, 3_600_000));
  assert.ok(middle > 0.1 && middle < 0.5, String(middle));
});

test("actions, faults and findings get room for their labels after them", () => {
  for (const kind of ["action", "fault", "finding"])
    assert.ok(positions([{ kind, start_ms: 0 }, ...at(0, 0)])[1] > 0.5);
});

test("a mark has room until the next one of its lane, or the right edge", () => {
  assert.deepEqual(marks(["a", 10], ["b", 11], ["a", 40]), {
    a: [
      { id: 0, x: 10, room: 30, count: 1 },
      { id: 2, x: 40, room: 60, count: 1 },
    ],
    b: [{ id: 1, x: 11, room: 89, count: 1 }],
  });
});

test("overlapping steps share a mark that shows the first with the highest rank", () => {
  assert.deepEqual(marks(["a", 10, 0], ["a", 12, 2], ["a", 14, 2], ["a", 16, 1]), {
    a: [{ id: 1, x: 10, room: 90, count: 4 }],
  });
});

test("steps outside the visible range have no mark", () => {
  assert.deepEqual(marks(["a", -1], ["a", 0], ["a", 100], ["b", 101]), {
    a: [
      { id: 1, x: 0, room: 100, count: 1 },
      { id: 2, x: 100, room: 0, count: 1 },
    ],
  });
});
