// Tests that share a cluster through `forTest`, for any runner. `tests/scopes.test.js` checks their results.

const assert = require("node:assert/strict");

/** The timeout of a hook or test that waits for others. */
const TIMEOUT_MS = 120_000;

module.exports = (Cluster, { describe, test, concurrently, beforeAll, afterAll, beforeEach, afterEach }) => {
  let cluster;
  const values = async () => (await cluster.waitForRecords("t", 0)).map((record) => record.value);
  const seesOnlyItsOwnRecord = (value) => async () => {
    assert.equal((await cluster.partition("t", 0)).isr.length, 3);
    await cluster.produce("t", value);
    assert.deepEqual(await values(), ["fixture", value]);
  };
  const injectUnfired = async () => void (await cluster.on("DeleteGroups").drop());
  const fail = async () => {
    await injectUnfired();
    await cluster.failOver("t", 0);
    assert.fail("on purpose");
  };

  beforeAll(async () => {
    cluster = await Cluster.start({ topics: ["t:1:3"] });
    await cluster.produce("t", "fixture");
  }, TIMEOUT_MS);
  beforeEach((t) => cluster.forTest(t), TIMEOUT_MS);
  afterAll(() => cluster.close());

  describe("serial", () => {
    test("first", seesOnlyItsOwnRecord("first"));
    test("fails", fail);
    test("unfired", injectUnfired);
    test("second", seesOnlyItsOwnRecord("second"));
    test("includes earlier tests", async () => {
      await cluster.includeEarlierTests();
      assert.deepEqual(await values(), ["fixture", "first", "second"]);
    });
    test("keeps its scope after a restore", async () => {
      await cluster.restore();
      await seesOnlyItsOwnRecord("restored")();
    });
  });

  describe("hooks", () => {
    beforeEach((t) => cluster.forTest(t), TIMEOUT_MS);
    afterEach((t) => cluster.restore(t), TIMEOUT_MS);
    test("fails", fail);
    test("unfired", injectUnfired);
    test("next", seesOnlyItsOwnRecord("next"));
  });

  const concurrent = {
    outage: async () => {
      for (const broker of [1, 2, 3]) await cluster.broker(broker).crash();
      await assert.rejects(cluster.waitForRecords("t", 2, { timeout: "200ms" }), { error: "TIMEOUT" });
      assert.equal(await cluster.broker(1).up, false);
    },
    unfired: injectUnfired,
    fails: fail,
    // More tests than the runners start together by default.
    ...Object.fromEntries([1, 2, 3, 4].map((n) => [`bystander ${n}`, seesOnlyItsOwnRecord(`bystander ${n}`)])),
  };
  concurrently("concurrent", concurrent, () => cluster.forTest());
};
