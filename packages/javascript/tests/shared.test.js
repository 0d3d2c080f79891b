// Tests of clusters that several tests share.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { start } from "./clients.js";
import { reporting } from "./report.js";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const jest = JSON.stringify({ rootDir: ROOT, testMatch: ["**/tests/shared/jest.cjs"], transform: {} });
const RUNNERS = {
  node: ["--test", "tests/shared/node.js"],
  vitest: ["node_modules/vitest/vitest.mjs", "run", "--config", "tests/shared/vitest.config.js"],
  jest: ["node_modules/jest/bin/jest.js", "--cache=false", "--config", jest],
};

for (const [runner, args] of Object.entries(RUNNERS)) {
  test(`${runner} checks and restores a shared cluster after each test`, (t) => {
    const { folder, environment } = reporting(t);
    const env = { ...process.env, ...environment, NODE_TEST_CONTEXT: undefined, NO_COLOR: "1", FORCE_COLOR: undefined };
    const run = spawnSync(process.execPath, args, { cwd: ROOT, env, encoding: "utf8" });
    const output = run.stdout + run.stderr;
    assert.match(output, /it never fired/, output);
    assert.match(output, /pass 1\n|1 passed/, output);
    assert.match(output, /fail 2\n|2 failed/, output);
    const files = readdirSync(folder).filter((file) => file !== ".gitignore");
    const reports = files.map((file) => /-(\w+)\.\w+$/.exec(file)[1]);
    assert.deepEqual(reports.sort(), ["fails", "unfired"]);
  });
}

test("reset keeps only the startup state", async (t) => {
  const { cluster, producer } = await start(t, { topics: ["t:1:3"] });
  await cluster.run("producer p\nproduce p old\ncreate-topic more partitions=1\ncrash 2");
  await cluster.on("Produce").drop();
  await assert.rejects(cluster.reset(), /never fired/);
  await assert.rejects(cluster.topic("more"), /more/);
  await (await producer())("t", "new");
  assert.deepEqual(
    (await cluster.records("t", 0)).map((record) => record.value),
    ["new"],
  );
});
