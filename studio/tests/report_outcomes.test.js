import assert from "node:assert/strict";
import { test } from "node:test";
import { totalsOf } from "../src/report/outcomes.ts";

test("failures that do not fail the exploration are counted apart", () => {
  const failed = (failure, caused_by) => ({ verdict: "failed", failure, caused_by });
  const runs = [
    { verdict: "passed" },
    failed(0, "application"),
    failed(0, "application"),
    failed(null, "application"),
    failed(null, "own-client"),
    { ...failed(null, "own-client"), exit_code: 2 },
  ];
  assert.deepEqual(
    totalsOf(runs).map(({ total, name }) => `${total} ${name}`),
    ["2 Failed", "1 Undecided", "1 Caused by the test", "1 Accepted", "1 Passed"],
  );
});
