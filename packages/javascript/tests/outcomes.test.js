// An unfired fault fails a test that would pass, even without a test context, and no other test.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const jest = JSON.stringify({ rootDir: ROOT, testMatch: ["**/tests/outcomes/jest.cjs"], transform: {} });
const RUNNERS = {
  node: ["--test", "tests/outcomes/node.js"],
  vitest: ["node_modules/vitest/vitest.mjs", "run", "--config", "tests/runners/vitest.config.js", "outcomes/vitest.js"],
  jest: ["node_modules/jest/bin/jest.js", "--cache=false", "--config", jest],
};
const UNFIRED = /injected at .*cases\.cjs.*it never fired/s;
// The lookahead excludes an excerpt of the source.
const OWN_ERROR = /its own error(?!")/;
const ALL = Object.keys(RUNNERS);
const CASES = [
  { name: "never closed", runners: ALL, failure: UNFIRED },
  { name: "never closed, from a hook", runners: ALL, failure: UNFIRED },
  { name: "disposed", runners: ["vitest", "jest"], failure: UNFIRED },
  { name: "own error", runners: ALL, failure: OWN_ERROR, absent: UNFIRED },
  // node:test prints both parts of the SuppressedError of `await using`.
  { name: "own error while disposed", runners: ["vitest", "jest"], failure: OWN_ERROR },
  { name: "fired in a later test", runners: ["node"] },
  // Jest cannot skip a test that has started.
  { name: "skipped", runners: ["node", "vitest"], absent: UNFIRED },
];

for (const { name, runners, failure, absent } of CASES) {
  for (const runner of runners) {
    test(`${runner}: ${name}`, () => {
      // Unset NODE_TEST_CONTEXT, or the nested run would report its results to this one.
      const env = { ...process.env, NODE_TEST_CONTEXT: undefined, NO_COLOR: "1", FORCE_COLOR: undefined };
      Object.assign(env, { KLAMM_REPORT: "0", KLAMM_TEST_CASE: name });
      const run = spawnSync(process.execPath, RUNNERS[runner], { cwd: ROOT, env, encoding: "utf8" });
      const output = run.stdout + run.stderr;
      assert.equal(run.status, failure ? 1 : 0, output);
      if (failure) assert.match(output, failure);
      if (absent) assert.doesNotMatch(output, absent);
    });
  }
}
