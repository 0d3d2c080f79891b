// Tests of the cluster API without third-party clients.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { inspect } from "node:util";
import * as klamm from "klamm";
import { Cluster, expected, kept, placed, step } from "klamm";

const folder = mkdtempSync(join(tmpdir(), "klamm-"));
after(() => rmSync(folder, { recursive: true }));

test("the transaction coordinator is found after it moves", async (t) => {
  const cluster = await Cluster.start({}, t);
  await cluster.run("producer p transactional-id=checkout\ntransaction p init");
  const before = await cluster.transactionCoordinator("checkout");
  await cluster.moveTransactionCoordinator("checkout");
  assert.notEqual(await cluster.transactionCoordinator("checkout"), before);
});

test("the crash of a combined node ends its controller", async (t) => {
  const cluster = await Cluster.start({ brokerIds: [11, 25], combined: true }, t);
  await cluster.broker(25).crash();
  assert.equal(await cluster.controller(101).up, false);
});

test("settings configure the cluster", async (t) => {
  const settings = { brokers: 2, controllers: 3, topics: ["a", "b:2:1"], racks: ["x", "y"], kafkaVersion: "3.6" };
  const cluster = await Cluster.start({ ...settings, config: { "min.insync.replicas": 2 } }, t);
  assert.equal(cluster.brokers.length, 2);
  assert.equal((await cluster.topic("b")).partitions.length, 2);
  assert.equal((await cluster.broker(2).state).rack, "y");
  assert.equal(await cluster.controller(102).up, true);
  await cluster.createTopic("c", { partitions: 3, replicationFactor: 2, config: { "retention.ms": 1000 } });
  assert.equal((await cluster.partition("c", 2)).replicas.length, 2);
  await cluster.deleteTopic("c");
  await assert.rejects(cluster.topic("c"), klamm.UnknownTopicOrPartitionError);
  assert.equal((await cluster.snapshot()).cluster.kafkaVersion, "3.6");
});

test("the clock can be paused, advanced and scaled", async (t) => {
  const cluster = await Cluster.start({ brokers: 1 }, t);
  await cluster.clock.pause();
  const before = await cluster.clock.elapsed;
  assert.equal(await cluster.clock.paused, true);
  await cluster.clock.advance("1h");
  await cluster.clock.advance("1.5s");
  const passed = (await cluster.clock.elapsed) - before;
  assert.ok(Math.abs(passed - 3_601_500) < 1, `${passed}`);
  await cluster.clock.scale(1000);
  await cluster.clock.resume();
  await cluster.waitUntil(async () => (await cluster.clock.elapsed) > before + passed + 2000);
});

test("nodes can be paused, stopped, crashed and restarted", async (t) => {
  const cluster = await Cluster.start({ topics: ["t:1:3"] }, t);
  const broker = cluster.broker(2);
  await broker.pause();
  assert.equal((await broker.state).state, "paused");
  await broker.resume();
  assert.equal((await broker.state).state, "up");
  const acts = { stop: false, start: true, restart: true, powerLoss: false };
  const later = { start: true, silentPowerLoss: false, restart: true, crash: false };
  for (const [act, up] of [...Object.entries(acts), ...Object.entries(later)]) {
    await broker[act]();
    assert.equal(await broker.up, up, act);
    // A crashed broker can register again once its previous session has expired.
    await cluster.clock.advance("10s");
  }
});

test("steps have methods", async (t) => {
  const cluster = await Cluster.start({ topics: ["t:1:3"] }, t);
  await cluster.step.producer("p", { acks: "all" });
  await cluster.step.produce("p", ["a b", "10s"], { to: "t-0", offset: 0 });
  await cluster.step.cut(1, [2, 3], { as: "cable", mayNotFire: true });
  await cluster.step.heal("cable");
  await cluster.step.at("5s", step.produce("p", "c", { to: "t-0" }));
  await cluster.step.createTopic("u", [placed.partition(0, { replicas: [3, 1] })]);
  assert.deepEqual((await cluster.partition("u", 0)).replicas, [3, 1]);
  await cluster.step.createTopic("v", { partitions: 2, config: { "retention.ms": 1000 } });
  await cluster.expect(expected.partition("t-0", { logEnd: 3, isr: [3, 2, 1] }), { within: "10s" });
  await cluster.expect([expected.log(1, ["a b", "10s", "c"], { of: "t-0" }), expected.topic("v", { partitions: 2 })]);
  const [record] = await cluster.records("t", 0, { from: 1, limit: 1 });
  assert.equal(record.value, "10s");
  await cluster.step.powerLoss(3, kept.survives("t-0", { below: 1 }));
  const rows = await cluster.run("start 3\nadvance 1s");
  assert.deepEqual(
    rows.map((row) => row.text),
    ["start 3", "advance 1s"],
  );
});

test("faults of steps have handles", async (t) => {
  const cluster = await Cluster.start({}, t);
  const [cut] = await cluster.faults.inject(step.cut(1, 100));
  await cluster.waitUntil(() => cut.fired);
  assert.ok((await cut.held) > 0);
  await cluster.faults.heal();
  assert.deepEqual([await cut.held, await cut.armed], [0, false]);
});

test("the trace returns past events and follows new ones", async (t) => {
  const cluster = await Cluster.start({ topics: ["t:1:3"] }, t);
  const { value: elected } = await cluster.trace({ kind: "LeaderElected", topic: "t" }).next();
  assert.equal(elected.node, 100);
  await cluster.broker(3).crash();
  for await (const event of cluster.trace({ kind: "NodeStopped", after: elected.id, follow: true })) {
    assert.equal(event.node, 3);
    break;
  }
});

test("a failed expectation reports the actual state", async (t) => {
  const cluster = await Cluster.start({ topics: ["orders:1:3"] }, t);
  const { leader } = await cluster.partition("orders", 0);
  const wrong = (leader % 3) + 1;
  await assert.rejects(cluster.expect(`partition orders-0 leader=${wrong}`), (error) => {
    assert.ok(error instanceof klamm.ExpectationError);
    assert.doesNotMatch(error.stack, /dist\/cluster/);
    assert.match(error.message, new RegExp(`expected  leader ${wrong}\n *actual    leader ${leader}`));
    assert.equal(error.steps.at(-1).passed, false);
    assert.doesNotMatch(inspect(error), /steps/);
    return true;
  });
  const late = cluster.expect(expected.partition("orders-0", { leader: wrong }), { within: "100ms" });
  await assert.rejects(late, /actual {4}leader/);
  const never = cluster.waitUntil(() => false, { timeout: "50ms" });
  await assert.rejects(never, /within 50ms\nnodes {2}1 up.*\norders-0/);
  const unknown = cluster.waitUntil(() => cluster.topic("no"), { timeout: "10ms" });
  await assert.rejects(unknown, /within 10ms: topic "no" does not exist/);
  await assert.rejects(
    cluster.waitUntil(() => leader.no.thing),
    TypeError,
  );
});

test("an unfired fault fails unless it is optional", async () => {
  const cluster = await Cluster.start({ topics: ["orders"] });
  await cluster.on("Produce").mayNotFire().drop();
  await cluster.end();
  await cluster.on("Produce").topic("orders").first(2).delayResponse("1s");
  await assert.rejects(cluster[Symbol.asyncDispose](), /never fired/);
  await assert.rejects(async () => cluster.topic("orders"), klamm.ClusterDeadError);
});

test("an unfired fault names the line that injected it", async (t) => {
  const cluster = await Cluster.start({ topics: ["orders"] }, t);
  await cluster.on("Produce").mayNotFire().drop();
  const line = Number(/test\.js:(\d+)/.exec(new Error().stack)[1]);
  await cluster.on("Produce").drop();
  await cluster.run([step.disk(1, { error: "read" })]);
  await cluster.run("settle\nfault JoinGroup do=drop");
  await cluster.on("Produce").mayNotFire().drop();
  const lines = (await cluster.end().catch((error) => error.message)).split("\n");
  const at = (offset) => `, injected at ${import.meta.filename}:${line + offset}`;
  assert.equal(lines[0], `fault (drop every Produce request)${at(1)}`);
  assert.match(lines[1], /mayNotFire\(\)/);
  assert.ok(lines[3].endsWith(`)${at(2)}`), lines[3]);
  // The test has written this step in scenario syntax.
  assert.ok(lines[6].endsWith(`) of line 2${at(3)}`), lines[6]);
  assert.match(lines[7], /may-not-fire=#true/);
});

test("errors of typed calls do not refer to scenario text", async (t) => {
  const cluster = await Cluster.start({ topics: ["orders:1:1"] }, t);
  await assert.rejects(cluster.on("Prodce").drop(), { message: /^unknown Kafka API .*`Produce`\?$/ });
  await assert.rejects(cluster.expect(expected.partition("orders-0", { leaderEpoch: 7 })), /✗ orders-0/);
  await assert.rejects(cluster.loseUnreplicatedRecords("orders", 0), /✗ crash the leader/);
});

test("a scenario's steps run", async (t) => {
  const cluster = await Cluster.start({ topics: ["t"] }, t);
  const file = join(folder, "file.kdl");
  writeFileSync(file, '"A leader dies."\ncrash 1\nadvance 10s\nexpect { broker 1 up=#false; }\n');
  await cluster.scenario(file);
  writeFileSync(file, "cluster brokers=1\n");
  await assert.rejects(cluster.scenario(file), (error) => {
    assert.ok(error instanceof klamm.InvalidStepsError);
    assert.match(error.message, /klamm scenario run/);
    assert.equal(error.errors[0].line, 1);
    return true;
  });
});

test("invalid input is rejected and the cluster keeps running", async (t) => {
  const cluster = await Cluster.start({ topics: ["orders"] }, t);
  const rejected = async (pending, kind, message) => {
    await assert.rejects(pending, (error) => error instanceof kind && message.test(error.message));
  };
  await rejected(cluster.partition("order", 0), klamm.UnknownTopicOrPartitionError, /did you mean "orders"/);
  await rejected(cluster.createTopic("orders"), klamm.TopicAlreadyExistsError, /already exists/);
  await rejected(cluster.createTopic("a b"), klamm.InvalidTopicError, /a b/);
  await rejected(cluster.run("crsh 1"), klamm.InvalidStepsError, /did you mean `crash`/);
  await rejected(cluster.on("Prodce").drop(), klamm.InvalidStepsError, /did you mean `Produce`/);
  await rejected(cluster.clock.advance("soon"), klamm.InvalidRequestError, /a number with a unit/);
  await rejected(cluster.broker(100).crash(), klamm.BrokerIdNotRegisteredError, /known IDs: 1, 2, 3/);
  await rejected(cluster.group("nobody"), klamm.GroupIdNotFoundError, /nobody/);
  await rejected(cluster.metric("LeadersCount"), klamm.MetricNotFoundError, /did you mean "LeaderCount"/);
  assert.equal(await cluster.metric("LeaderCount"), 1);
  assert.equal(await cluster.broker(1).up, true);
});

test("a failed start reports the cause", async (t) => {
  const first = await Cluster.start({ brokers: 1 }, t);
  const port = Number(first.bootstrapServers.split(":")[1]);
  await assert.rejects(Cluster.start({ brokers: 1, port }), /in use/);
  await assert.rejects(Cluster.start({ kafkaVersion: "3.99" }), klamm.StartError);
  const { KLAMM, PATH } = process.env;
  t.after(() => Object.assign(process.env, { KLAMM, PATH }));
  process.env.KLAMM = process.execPath;
  await assert.rejects(Cluster.start(), klamm.StartError);
  process.env.KLAMM = join(folder, "nothing");
  await assert.rejects(Cluster.start(), /KLAMM is set to .* not an executable file/);
  delete process.env.KLAMM;
  process.env.PATH = folder;
  await assert.rejects(Cluster.start(), klamm.BinaryNotFoundError);
});

test("a version mismatch emits a warning", async (t) => {
  const server = createServer((_, response) => response.end('{"klamm_version": "99.0.0", "passed": true}')).listen(
    0,
    "127.0.0.1",
  );
  await once(server, "listening");
  const other = join(folder, "other");
  const ready = JSON.stringify({ bootstrap: "", http: `http://127.0.0.1:${server.address().port}`, pid: 0 });
  writeFileSync(other, `#!/bin/sh\necho '${ready}'\nexec sleep 60\n`, { mode: 0o755 });
  const { KLAMM } = process.env;
  t.after(() => Object.assign(process.env, { KLAMM }));
  process.env.KLAMM = other;
  const warned = once(process, "warning");
  await Cluster.start({}, t);
  t.after(() => server.close());
  const [warning] = await warned;
  assert.match(warning.message, /other is version 99\.0\.0, and this package is/);
});

test("a killed cluster throws ClusterDeadError", async () => {
  const cluster = await Cluster.start({ brokers: 1 });
  const [{ pid }] = [cluster.serve.ready];
  process.kill(pid, "SIGKILL");
  await assert.rejects(
    cluster.waitUntil(async () => !(await cluster.broker(1).up)),
    /exited with SIGKILL/,
  );
  await assert.rejects(cluster.close(), klamm.ClusterDeadError);
});

test("a cluster ends with a process that is killed", async (t) => {
  const program =
    'import { Cluster } from "klamm"; const cluster = await Cluster.start({ brokers: 1 });' +
    "console.log(cluster.serve.ready.pid); setInterval(() => {}, 1000);";
  const options = { stdio: ["ignore", "pipe", "inherit"], cwd: import.meta.dirname };
  const child = spawn(process.execPath, ["--input-type=module", "--eval", program], options);
  const [pid] = await once(child.stdout, "data");
  child.kill("SIGKILL");
  const other = await Cluster.start({ brokers: 1 }, t);
  await other.waitUntil(() => !isRunning(Number(pid)));
});

/** Returns whether a process is running. A zombie does not count. */
function isRunning(pid) {
  try {
    return !readFileSync(`/proc/${pid}/stat`, "utf8").includes(") Z ");
  } catch {
    return false;
  }
}

test("the proxy injects faults in front of another cluster", async (t) => {
  const upstream = await Cluster.start({ brokers: 2, topics: ["t:1:2"] }, t);
  const cluster = await Cluster.start({ upstream: upstream.bootstrapServers }, t);
  const rejected = await cluster.on("Produce").topic("t").nth(1).error("NOT_LEADER_OR_FOLLOWER");
  await cluster.run("producer p retries=3\nproduce p a");
  assert.equal(await rejected.fired, 1);
  assert.equal((await upstream.records("t", 0)).length, 1);
  await assert.rejects(cluster.broker(1).crash(), klamm.RefusedError);
  await assert.rejects(Cluster.start({ upstream: upstream.bootstrapServers, brokers: 1 }, t), klamm.StartError);
});

test("waitUntil ends if a check never settles, and rejects generators", { timeout: 30_000 }, async (t) => {
  const cluster = await Cluster.start({ brokers: 1 }, t);
  const pending = cluster.waitUntil(() => new Promise(() => {}), { timeout: "10ms" });
  await assert.rejects(pending, /within 10ms: the promise that it returned is still pending/);
  await assert.rejects(
    cluster.waitUntil(() => cluster.trace({ kind: "NodeStopped" })),
    /returned a generator/,
  );
  assert.throws(() => cluster.broker(null), /the partition has no leader/);
});

test("fast mode allows short heartbeat intervals", async (t) => {
  const cluster = await Cluster.start({ fast: true }, t);
  await cluster.run("alter-config group=g consumer.heartbeat.interval.ms=200 error=NONE");
});
