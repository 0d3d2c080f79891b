// Opens a recording, both embedded in an HTML report and as a file in the studio.
//
//   node recorded.js CHROMIUM KLAMM PAGE.html RECORDING
//
// In the recording, a client produces the records a and b, broker 1 crashes, and broker 2 is
// elected. The last line of output starts with OK, or reports the failure.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { browse, failure, replica, step } from "./actions.js";
import { branch, replicas, settled } from "./report_actions.js";

const [chromium, klamm, page_file, recording] = process.argv.slice(2);

// Write the recording's report, and add a test's name and failure message to it.
const said = `expected: <[${"tea, ".repeat(99)}]> but was: <[<b>tea</b>]>\n${"more\n".repeat(50)}the last line`;
const name = "tests/test_shop.py::test_orders_survive_the_loss_of_a_leader";
const html_file = `${recording}.html`;
execFileSync(klamm, ["view", recording, "--output", html_file], { env: { ...process.env, KLAMM_PAGE: page_file } });
const failed = json => JSON.stringify({ ...JSON.parse(json), name, said }).replaceAll("<", "\\u003c");
writeFileSync(html_file, readFileSync(html_file, "utf8").replace(/(?<=id="start">)[^<]*/, failed));

await browse(chromium, /^(file|blob):/, async open => {
  const page = await open(pathToFileURL(html_file).href);
  const rows = page.locator(".steps li");

  // Without findings, the report opens at the end.
  await settled(page);
  await page.getByText("No record of your clients was lost, duplicated, skipped or redelivered.").waitFor();
  assert.match(await page.locator(".report-message").innerText(), /^expected: <\[tea, .*…\s+but was: <\[<b>tea<\/b>\]>/);
  assert.deepEqual(await replicas(page), ["crashed: a, b", "leader: a, b", "in sync: a, b"]);

  // The cluster view opens at the same step and shows the failure message.
  await branch(page);
  assert.match(await failure(page), /_of_a_leader failed:\s+expected: <\[tea, .*…\s+but was: <\[<b>tea<\/b>\]>/);
  const { width, height } = page.viewportSize();
  await page.setViewportSize({ width: 390, height });
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), "the report must fit a phone's width");
  await page.setViewportSize({ width, height });
  const last = page.locator(".failure-message", { hasText: "the last line" }).locator("details pre");
  assert.equal(await last.isVisible(), false, "the full message starts collapsed");
  await page.locator(".failure-message summary").press("Enter");
  await last.waitFor();
  await page.locator(".failure-message summary").press("Enter");
  assert.equal((await replica(page, 1)).log, "epoch 0: a, b", "the crashed broker has its last known log");
  assert.equal((await replica(page, 2)).who, "2 leader");
  assert.equal((await replica(page, 2)).log, "epoch 0: a, b");

  // Start a branch in which broker 3 crashes instead of broker 1.
  await rows.filter({ hasText: "produced 2 records to orders-0" }).getByRole("button").click();
  await page.locator(".changes li", { hasText: "p produced 2 records to orders-0" }).waitFor();
  const left = await step(page);
  assert.equal((await replica(page, 1)).who, "1 leader");
  await page.getByRole("button", { name: "Crash broker 3", exact: true }).click();
  // The controller fences a broker after 9 to 10.1 s.
  for (const taken of [2, 3]) {
    await page.getByRole("button", { name: "+10 s", exact: true }).click();
    await page.locator(".steps li").nth(left + taken - 1).locator("[aria-current] code", { hasText: "advance 10s" }).waitFor();
  }
  assert.equal(await step(page), left + 3);
  assert.equal((await replica(page, 1)).who, "1 leader");
  assert.equal((await replica(page, 3)).who, "3 not in sync, down");
  assert.equal(await page.locator(".branch").count(), 2, "the recorded branch is kept");
  await page.getByRole("button", { name: "Explain orders-0" }).click();
  await page.locator(".why section", { hasText: "ISR" }).getByText(/ago, broker 3 crashed/).waitFor();

  // The report can open another file, and then return to the recording.
  await page.getByLabel("Recording or scenario file").setInputFiles({
    name: "mine.kdl",
    mimeType: "text/plain",
    buffer: Buffer.from('scenario "MINE" title="of my own"\ntopic t\ncrash 1\n'),
  });
  await page.getByRole("heading", { name: "of my own" }).waitFor();
  await page.getByRole("button", { name: `Back to ${name}` }).click();
  await page.locator(".steps [aria-current] code", { hasText: "advance 10s" }).waitFor();
  const other = await open(pathToFileURL(page_file).href);
  await other.getByLabel("Recording or scenario file").setInputFiles(recording);
  await other.locator(".steps li", { hasText: "End of recording" }).waitFor();
  await other.getByLabel("Recording or scenario file").setInputFiles({ name: "x.png", mimeType: "image/png", buffer: Buffer.from([137, 80, 78, 71, 255]) });
  await other.getByRole("alert").getByText("x.png is neither a recording nor a scenario.").waitFor();
});
rmSync(html_file);
