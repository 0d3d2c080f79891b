// A hook times out while it waits for its turn. `tests/scopes.test.js` checks that only its test fails.

import assert from "node:assert/strict";
import { Cluster } from "klamm";
import { afterAll, afterEach, beforeAll, beforeEach, describe, test } from "vitest";

let cluster;
const hasTurn = Promise.withResolvers();
const hasTimedOut = Promise.withResolvers();
beforeAll(async () => {
  cluster = await Cluster.start({ brokers: 1 });
});
afterAll(() => cluster.close());

describe.concurrent("owner", () => {
  test("keeps its fault", async (t) => {
    await cluster.forTest(t);
    const fault = await cluster.on("Produce").mayNotFire().drop();
    hasTurn.resolve();
    await hasTimedOut.promise;
    assert.equal(await fault.armed, true);
  });
});

describe.concurrent("waiter", () => {
  beforeAll(() => hasTurn.promise);
  beforeEach((t) => cluster.forTest(t), 50);
  afterEach((t) => cluster.restore(t));
  afterAll(() => hasTimedOut.resolve());
  test("times out", () => assert.fail("it ran without its turn"));
});

test("a later test gets its turn", async (t) => {
  await cluster.forTest(t);
  assert.equal(await cluster.broker(1).up, true);
});
