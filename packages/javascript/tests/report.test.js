// Tests of when reports are written, and of the fallbacks. `runners.test.js` covers the test
// runners.

import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Cluster } from "klamm";
import { reporting, startOf } from "./report.js";

/** The lines about the missing client and the seed, which these tests do not need. */
const DIAGNOSIS =
  /^klamm: clients: none.*\nklamm: guess\[no-client\].*\n(klamm: {3}.*\n)+klamm: set KLAMM_SEED=\d+ .*\n(klamm: set KLAMM_REPORT=1 .*\n)?/;

/** Writes a report with the given environment, and returns the stderr output after the diagnosis. */
async function report(t, environment, name, failure) {
  const before = { ...process.env };
  const { mock } = t.mock.method(process.stderr, "write", () => true);
  try {
    Object.assign(process.env, environment);
    const cluster = await Cluster.start({ brokers: 1 });
    await cluster.report(name, failure);
    await cluster.close();
    const output = mock.calls.map((call) => call.arguments[0]).join("");
    return output.replace(DIAGNOSIS, "");
  } finally {
    mock.restore();
    process.env = before;
  }
}

test("reports follow KLAMM_REPORT and CI", async (t) => {
  const { folder, environment } = reporting(t);
  for (const [KLAMM_REPORT, CI, isWanted] of [
    ["", "true", true],
    ["0", "true", false],
    ["", "", false],
    ["1", "false", true],
  ]) {
    const said = await report(t, { ...environment, KLAMM_REPORT, CI }, "../a/b", `\u001b[31m${"🍵".repeat(20_000)}`);
    assert.equal(said !== "", isWanted, said);
  }
  assert.deepEqual(readdirSync(folder), [".gitignore", "a-b-2.html", "a-b.html"]);
  const { name, said, overview } = startOf(join(folder, "a-b.html"));
  assert.deepEqual([name, said.slice(0, 2)], ["../a/b", "🍵"]);
  assert.ok(overview.end.moment > 0);
});

test("a recording is written when the HTML template is missing", async (t) => {
  const { folder, page, environment } = reporting(t);
  writeFileSync(page, "another");
  const file = join(folder, "größe.klamm");
  assert.equal(
    await report(t, environment, "größe"),
    `klamm: to view the cluster's history, run: klamm view ${file}\n`,
  );
  assert.match(readFileSync(file, "latin1"), /^KLAMMREC/);
});

test("a report write error is only logged", async (t) => {
  const { page, environment } = reporting(t);
  const said = await report(t, { ...environment, KLAMM_REPORT_DIR: page }, "t", Object.create(null));
  assert.match(said, /^klamm: failed to write the cluster report: .*\n$/);
});
