// Tests of the supported test runners: a failed expectation fails the test with its message and
// writes a report.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { reporting, startOf } from "./report.js";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const jest = JSON.stringify({ rootDir: ROOT, testMatch: ["**/tests/runners/jest.cjs"], transform: {} });
const RUNNERS = {
  node: ["--test", "tests/runners/node.js"],
  vitest: ["node_modules/vitest/vitest.mjs", "run", "--config", "tests/runners/vitest.config.js", "runners/vitest.js"],
  jest: ["node_modules/jest/bin/jest.js", "--cache=false", "--config", jest],
};

for (const [runner, args] of Object.entries(RUNNERS)) {
  test(runner, (t) => {
    const { folder, environment } = reporting(t);
    // Unset NODE_TEST_CONTEXT, or the nested run would report its results to this one.
    const env = { ...process.env, ...environment, NODE_TEST_CONTEXT: undefined, NO_COLOR: "1", FORCE_COLOR: undefined };
    const run = spawnSync(process.execPath, args, { cwd: ROOT, env, encoding: "utf8" });
    const output = run.stdout + run.stderr;
    assert.equal(run.status, 1, output);
    assert.match(output, /expected {2}partitions 7\n.*actual {4}partitions 1/, output);
    // The runner prints this as part of the error, because klamm does not write it to stderr.
    assert.match(output, /klamm: fault at .*: broker 2 crashed/, output);
    assert.match(output, /it never fired/, output);
    assert.match(output, /pass 1\n|1 passed/, output);
    assert.match(output, /fail 2\n|2 failed/, output);
    const failures = { "expects-too-much": /partitions 7/, "has-a-fault-that-never-fires": /never fired/ };
    const left = Object.keys(failures).map(
      (name) => `tests-runners-${runner}-${runner === "jest" ? "cjs" : "js"}-${name}.html`,
    );
    assert.deepEqual(readdirSync(folder).sort(), [".gitignore", ...left]);
    for (const [at, failure] of Object.values(failures).entries()) {
      const file = join(folder, left[at]);
      assert.match(startOf(file).said, failure);
      assert.match(startOf(file).rerun.command.join(" "), /tests.runners.\w+\.c?js/);
      assert.ok(output.includes(`klamm: the cluster report was written to ${file}`), output);
    }
  });
}
