import assert from "node:assert/strict";
import { test } from "node:test";
import { producerSettings } from "../src/play/steps.ts";
import { startTrafficSteps, stopTrafficSteps } from "../src/play/traffic.ts";
import { partition, run, state, step } from "./builders.js";

const after = (...steps) => ({ run: run(steps), at: steps.length - 1, text: "" });
const declaration = `producer traffic ${producerSettings("all")}`;

test("traffic reuses its producer only if it has the same acks", () => {
  assert.equal(startTrafficSteps(after(declaration), "t-0", "all"), "load traffic to=t-0 every=1s prefix=t");
  assert.equal(
    startTrafficSteps(after(declaration), "t-0", "1"),
    `producer traffic2 ${producerSettings("1")}\nload traffic2 to=t-0 every=1s prefix=u`,
  );
});

test("traffic goes to every partition of the topic", () => {
  const place = after(step(declaration, { state: state([partition(), partition([], { name: "t-1" })]) }));
  assert.equal(startTrafficSteps(place, "t-1", "all"), "load traffic topic=t every=1s prefix=t");
});

test("only the loads that run at the selected step are stopped", () => {
  const place = after("load p", "load q during=1s", "end-load p");
  assert.equal(stopTrafficSteps({ ...place, at: 1 }), "end-load p wait=#false");
  assert.equal(stopTrafficSteps(place), null);
});
