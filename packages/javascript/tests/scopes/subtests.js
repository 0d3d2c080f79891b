// Subtests and hooks of node:test on a shared cluster. `tests/scopes.test.js` checks their results.

import assert from "node:assert/strict";
import { after, before, beforeEach, describe, test } from "node:test";
import { Cluster } from "klamm";

let cluster;
const values = async () => (await cluster.waitForRecords("t", 0)).map((record) => record.value);
before(async () => {
  cluster = await Cluster.start({ brokers: 1, topics: ["t"] });
});
beforeEach((t) => cluster.forTest(t));
after(() => cluster.close());

describe("parents", { concurrency: true }, () => {
  for (const parent of ["a", "b"]) {
    test(parent, { concurrency: true }, async (t) => {
      await cluster.produce("t", parent);
      const fault = await cluster.on("DeleteGroups").mayNotFire().drop();
      const subtest = (name) =>
        t.test(name, async () => {
          await cluster.produce("t", name);
          assert.deepEqual(await values(), [parent, name]);
        });
      await Promise.all([subtest("one"), subtest("two")]);
      assert.deepEqual((await values()).sort(), [parent, "one", "two"]);
      assert.equal(await fault.armed, true);
    });
  }
});

let isClientClosed = false;
test("unfired", async (t) => {
  t.after(() => {
    isClientClosed = true;
  });
  await cluster.on("DeleteGroups").drop();
});

test("times out", { timeout: 1_000 }, async (t) => {
  await t.test("with its subtest", async () => {
    await cluster.broker(1).crash();
    await new Promise(() => {});
  });
});

test("last", async () => {
  assert.equal(isClientClosed, true);
  assert.equal(await cluster.broker(1).up, true);
  assert.deepEqual(await values(), []);
});
