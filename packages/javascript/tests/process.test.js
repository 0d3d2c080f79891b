// Tests of the klamm process: timeouts, warnings and signals.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { test } from "node:test";
import { Cluster, ExpectationError } from "klamm";

/** Starts a cluster with the given value of `KLAMM_TIMEOUT_SECONDS`. */
function startWithTimeout(seconds, t) {
  process.env.KLAMM_TIMEOUT_SECONDS = seconds;
  return Cluster.start({ brokers: 1 }, t).finally(() => delete process.env.KLAMM_TIMEOUT_SECONDS);
}

test("a call to a frozen process times out", { timeout: 30_000 }, async (t) => {
  const cluster = await startWithTimeout("1", t);
  process.kill(cluster.serve.ready.pid, "SIGSTOP");
  try {
    // On a busy machine, the process can still respond before the signal stops it.
    const isStopped = () => /^\s*T/.test(spawnSync("ps", ["-o", "stat=", "-p", `${cluster.serve.ready.pid}`]).stdout);
    const deadline = Date.now() + 10_000;
    while (!isStopped()) assert.ok(Date.now() < deadline, "the process did not stop");
    const calls = [cluster.snapshot(), cluster.run("advance 1s"), cluster.clock.advance("1s")];
    await Promise.all(calls.map((call) => assert.rejects(call, /ClusterDeadError: .*did not respond within 1 s/)));
  } finally {
    process.kill(cluster.serve.ready.pid, "SIGCONT");
  }
});

test("a step may take longer than the timeout", async (t) => {
  const cluster = await startWithTimeout("1", t);
  await assert.rejects(cluster.expect("broker 1 up=#false", { within: "1500ms" }), ExpectationError);
});

test("an invalid timeout is rejected", async (t) => {
  await assert.rejects(startWithTimeout("1m", t), /KLAMM_TIMEOUT_SECONDS is set to "1m"/);
});

test("startup warnings are emitted, and later ones are printed", { timeout: 30_000 }, async (t) => {
  const warning = once(process, "warning");
  const { mock } = t.mock.method(process.stderr, "write", () => true);
  const cluster = await Cluster.start({ brokers: 1, config: { "num.io.threads": 3 } }, t);
  assert.match(String(await warning), /^KlammWarning: .*num\.io\.threads/);
  const [host, port] = cluster.bootstrapServers.split(":");
  connect(Number(port), host)
    .on("error", () => {})
    .end(Buffer.alloc(8, 0xff));
  const log = () => mock.calls.map((call) => String(call.arguments[0])).filter((line) => line.startsWith("klamm: "));
  await cluster.waitUntil(() => log().length);
  assert.match(log()[0], /invalid request/);
});

test("Ctrl-C does not stop the cluster", () => {
  const program = `
    import { Cluster } from "klamm";
    // Like a debugger, handle the signal that the terminal sends to the process group.
    process.on("SIGINT", () => {});
    const cluster = await Cluster.start({ brokers: 1 });
    process.kill(-process.pid, "SIGINT");
    await cluster.waitUntil(async () => (await cluster.clock.elapsed) > 500);
    await cluster.close();`;
  const options = { cwd: import.meta.dirname, detached: true, encoding: "utf8" };
  const run = spawnSync(process.execPath, ["--input-type=module", "--eval", program], options);
  assert.equal(run.status, 0, run.stderr);
});

test("legacy behaviors reach the binary", async () => {
  await assert.rejects(Cluster.start({ legacyBehavior: ["els=on"] }), /unknown legacy behavior "els"/);
});
