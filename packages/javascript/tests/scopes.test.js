// Tests of the scopes in which tests take turns on a shared cluster.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { Cluster } from "klamm";
import { reporting } from "./report.js";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const JEST = { rootDir: ROOT, testMatch: ["**/tests/scopes/jest.cjs"], transform: {}, testTimeout: 60_000 };
/** The arguments with which each runner runs a file, and writes its results as JSON. */
const RUNNERS = {
  node: (file, results) => [
    "--test",
    "--test-reporter=./tests/scopes/node-reporter.js",
    `--test-reporter-destination=${results}`,
    `tests/scopes/${file}.js`,
  ],
  vitest: (file, results) => [
    "node_modules/vitest/vitest.mjs",
    "run",
    "--config=tests/scopes/vitest.config.js",
    "--reporter=json",
    `--outputFile=${results}`,
    `${file}.js`,
  ],
  jest: (_file, results) => [
    "node_modules/jest/bin/jest.js",
    "--cache=false",
    `--config=${JSON.stringify(JEST)}`,
    "--json",
    `--outputFile=${results}`,
  ],
};

/** Runs a file, and returns the number of passed tests, the messages of the failed ones, and the reports. */
function run(t, runner, file) {
  const { folder, environment } = reporting(t);
  const results = join(folder, "../results.json");
  const env = { ...process.env, ...environment, NODE_TEST_CONTEXT: undefined };
  const options = { cwd: ROOT, env, encoding: "utf8", timeout: 120_000 };
  const { status, stdout, stderr } = spawnSync(process.execPath, RUNNERS[runner](file, results), options);
  assert.equal(status, 1, stdout + stderr);
  const tests = JSON.parse(readFileSync(results, "utf8")).testResults[0].assertionResults;
  const failed = tests.filter(({ status }) => status === "failed");
  return {
    passed: tests.filter(({ status }) => status === "passed").length,
    failures: Object.fromEntries(failed.map(({ fullName, failureMessages }) => [fullName, failureMessages.join("\n")])),
    reports: () => readdirSync(folder).filter((file) => file !== ".gitignore"),
  };
}

function assertFailed(failures, names) {
  assert.deepEqual(Object.keys(failures).sort(), names.sort(), JSON.stringify(failures, null, 2));
}

for (const runner of Object.keys(RUNNERS)) {
  test(`${runner} gives each test its own records and faults`, (t) => {
    const { passed, failures, reports } = run(t, runner, runner);
    const suites = ["serial", "hooks", "concurrent"];
    assertFailed(
      failures,
      suites.flatMap((suite) => [`${suite} fails`, `${suite} unfired`]),
    );
    for (const suite of suites) {
      assert.match(failures[`${suite} unfired`], /it never fired/);
      assert.match(failures[`${suite} fails`], /on purpose.*klamm: /s);
      assert.doesNotMatch(failures[`${suite} fails`], /ExpectationError/);
    }
    assert.equal(passed, 10);
    const reported = reports().map((file) => /-(\w+)-(\w+)\.\w+$/.exec(file).slice(1).join(" "));
    assert.deepEqual(reported.sort(), Object.keys(failures).sort());
  });
}

test("subtests are inner tests, and a failed test passes its turn on", (t) => {
  const { passed, failures } = run(t, "node", "subtests");
  assertFailed(failures, ["unfired", "times out", "times out with its subtest"]);
  assert.equal(passed, 7);
});

test("a hook that times out before its turn leaves the running test alone", (t) => {
  const { passed, failures } = run(t, "vitest", "vitest-timeout");
  assertFailed(failures, ["waiter times out"]);
  assert.doesNotMatch(failures["waiter times out"], /without its turn/);
  assert.equal(passed, 2);
});

test("restore and reset end a test that has no context", async (t) => {
  const cluster = await Cluster.start({ brokers: 1, topics: ["t"] }, t);
  await cluster.forTest();
  await cluster.produce("t", "earlier");
  await assert.rejects(cluster.forTest(), /the previous test has not ended/);
  await cluster.on("DeleteGroups").drop();
  await assert.rejects(cluster.restore(), /never fired/);

  await cluster.forTest();
  assert.deepEqual(await cluster.waitForRecords("t", 0), []);
  await cluster.reset();

  await cluster.forTest();
  assert.deepEqual(await cluster.records("t", 0), []);
});
