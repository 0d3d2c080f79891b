// Tests that inject a fault which never fires, for any runner. KLAMM_TEST_CASE selects one.

module.exports = (Cluster, { test, beforeAll, afterAll, afterEach }) => {
  const start = (t) => Cluster.start({ brokers: 1 }, t);
  const inject = (cluster) => cluster.on("Produce").drop();
  let shared;
  const cases = {
    "never closed": () => test("one", async () => void (await inject(await start()))),
    "never closed, from a hook": () => {
      beforeAll(async () => void (await inject(await start())));
      test("one", () => {});
    },
    disposed: () =>
      test("one", async () => {
        const cluster = await start();
        await inject(cluster);
        await cluster[Symbol.asyncDispose]();
      }),
    "own error": () =>
      test("one", async () => {
        await inject(await start());
        throw new Error("its own error");
      }),
    "own error while disposed": () =>
      test("one", async () => {
        const cluster = await start();
        try {
          await inject(cluster);
          throw new Error("its own error");
        } finally {
          await cluster[Symbol.asyncDispose]();
        }
      }),
    "fired in a later test": () => {
      test("injects", async () => {
        shared = await Cluster.start({ brokers: 1, topics: ["t"] });
        await shared.on("Produce").delay("1ms");
      });
      test("fires", async () => void (await shared.run("producer p\nproduce p a")));
    },
    skipped: () => {
      beforeAll(async () => {
        shared = await start();
      });
      afterEach((t) => shared.restore(t));
      afterAll(() => shared.close());
      const clusters = { "with a context": start, "never closed": () => start(), shared: () => shared };
      for (const [name, clusterOf] of Object.entries(clusters)) {
        test(name, async (t) => {
          await inject(await clusterOf(t));
          t.skip();
        });
      }
    },
  };
  cases[process.env.KLAMM_TEST_CASE]();
};
