// Uses the web UI of a binary that was built without the WebAssembly engine.
//
//   node plain.js CHROMIUM KLAMM
//
// The last line of output starts with OK, or reports the failure.

import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { broker, browse, open_details, step } from "./actions.js";
import { open_tab, post, serve, serve_file } from "./console_actions.js";
import { assertQuality } from "./quality.js";
import { branch, replicas, settled } from "./report_actions.js";

const [chromium, klamm] = process.argv.slice(2);
const url = file => pathToFileURL(file).href;
const directory = mkdtempSync(join(tmpdir(), "klamm-plain-"));
const { child, http, bootstrap } = await serve(klamm, ["--http", "0", "--report", "--topic", "orders:1:3"]);

await browse(chromium, /^(file:|blob:|http:\/\/127\.0\.0\.1:)/, async open => {
  await consoleWorks(await open(http));
  await reportWorks(open);
  await scenarioResultsWork(open);
  await lostRecordStaysMarked(open);
});
child.kill();
rmSync(directory, { recursive: true });

async function namesTheCommand(page, command) {
  await page.getByRole("heading", { name: "This view needs a running klamm" }).waitFor();
  assert.equal(await page.locator("main pre:visible").innerText(), command);
}

async function consoleWorks(page) {
  await open_tab(page, "Brokers");
  await page.getByLabel("Scenario step").fill("hold-fetches");
  assert.match(await page.locator(".help pre").innerText(), /hold-fetches/);
}

async function reportWorks(open) {
  await post(http, "/v1/steps", "lose-ack orders");
  execFileSync(klamm, ["produce", "--bootstrap-server", bootstrap, "--acks", "1", "orders"], { input: "tea\n" });
  const body = JSON.stringify({ name: "orders", message: "expected one order" });
  const html = await (await fetch(`${http}/v1/report`, { method: "POST", body })).text();
  const [file, truncated] = ["report", "truncated"].map(name => join(directory, `${name}.html`));
  writeFileSync(file, html);

  const page = await open(url(file));
  await settled(page);
  assert.match(await page.getByRole("list", { name: "Findings" }).innerText(), /tea/);
  assert.equal((await replicas(page))[0], "leader: [tea duplicate], [tea duplicate]");
  await page.getByRole("link", { name: "Branch from here" }).click();
  await namesTheCommand(page, "klamm view --serve FILE");
  await assertQuality(page, "a branch without an engine");
  await page.getByRole("link", { name: "Back to the report" }).click();
  await settled(page);

  const served = await open(await serve_file(klamm, file));
  await branch(served);
  await served.getByRole("button", { name: "Crash broker 1", exact: true }).click();
  await served.getByRole("button", { name: "Start broker 1", exact: true }).waitFor();
  await served.close();

  // The findings do not depend on the parts at the end of the file, and their absence is reported.
  writeFileSync(truncated, html.slice(0, html.indexOf('<script type="text/plain" id="part-')));
  const partial = await open(url(truncated));
  assert.match(await partial.getByRole("list", { name: "Findings" }).innerText(), /tea/);
  await partial.getByRole("alert").getByText("The file is incomplete").waitFor();
}

async function scenarioResultsWork(open) {
  const [scenario, file] = ["a.kdl", "a.html"].map(name => join(directory, name));
  writeFileSync(scenario, 'scenario "A"\ntopic t replicas="1,2,3"\nproducer p\nproduce p a\nexpect { partition leader=2; }\n');
  assert.equal(spawnSync(klamm, ["scenario", "run", scenario, "--html", file]).status, 1);
  assert.ok(!readFileSync(file, "utf8").includes('<script type="text/plain" id="engine">'));
  const page = await open(url(file));
  await page.locator(".steps [aria-current]", { hasText: "expect" }).waitFor();
  assert.equal((await broker(page, 1)).log, "epoch 0: a");
  assert.match(await page.locator(".failed-expectation").innerText(), /expected leader 2\s+actual leader 1/);
  assert.equal(await page.getByRole("button", { name: /^Crash/ }).count(), 0, "a finished run has no actions");
  await page.keyboard.press("Home");
  assert.equal(await step(page), 1);
  await page.getByRole("link", { name: "Free play" }).click();
  await namesTheCommand(page, "klamm studio");
}

async function lostRecordStaysMarked(open) {
  const [scenario, file] = ["lost.kdl", "lost.html"].map(name => join(directory, name));
  writeFileSync(scenario, `scenario "LOST"
topic orders replicas="1,2,3"
producer shop acks=1
produce shop kept; settle
hold-fetches 2 3; advance 1s
produce shop gone
crash 1; release-fetches; advance 15s
start 1; advance 5s; advance 5s
`);
  execFileSync(klamm, ["view", scenario, "--output", file]);
  for (const address of [url(file), await serve_file(klamm, scenario)]) {
    const page = await open(address, { reducedMotion: "reduce" });
    await page.locator(".steps [aria-current]").waitFor();
    assert.equal(await step(page), 1, "a scenario that passes opens at its first step");
    await page.keyboard.press("End");
    const producer = page.getByRole("listitem", { name: "shop", exact: true });
    await producer.getByText('"gone" acknowledged, then lost').waitFor();
    assert.deepEqual(await producer.locator(".lost").allInnerTexts(), ["gone"]);
    await open_details(page, "Explain");
    const explanation = await page.locator(".play-details .callout").innerText();
    assert.match(explanation, /"gone" was acknowledged to shop at offset 1, and then lost.*elected broker 2/s);
    await open_details(page, "Steps");
    await page.locator(".steps li", { hasText: "Crash broker 1" }).getByRole("button").click();
    await producer.locator(".lost").waitFor({ state: "detached" });
    await page.close();
  }
}
