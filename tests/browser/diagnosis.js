// Diagnoses failed tests from their reports, as a developer would.
//
//   node diagnosis.js CHROMIUM DIRECTORY [SCREENSHOT_DIRECTORY]
//
// The directory has the reports of packages/python/tests/failing_shop.py, and those of an
// exploration of its passing test. The last line of output starts with OK, or reports the failure.

import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { browse } from "./actions.js";
import { assertQuality, SCREENS, screenshots } from "./quality.js";
import { assertOnFirstScreen, replicas, selectedStep, selectStep, settled } from "./report_actions.js";

const [chromium, directory, screenshotDirectory] = process.argv.slice(2);

await browse(chromium, /^(about|data|file|blob):/, async open => {
  const page = await open("about:blank");
  await page.setViewportSize(SCREENS.laptop);
  for (const [name, check] of [
    ["test_no_order_is_lost.html", lostRecord],
    ["test_no_order_is_written_twice.html", duplicate],
    ["test_each_order_is_billed_once.html", redelivery],
    ["test_compressed_order_is_written_once.html", compressed],
    ["test_transaction_is_committed.html", openTransaction],
    ["test_compressed_order_is_written_once.html", unknownFinding],
    ["test_markup_stays_text", markup],
    ["test_later_on_a_shared_cluster.html", sharedCluster],
    ["explore.html", exploration],
  ]) {
    const file = readdirSync(directory).find(file => file.includes(name));
    assert.ok(file, `${directory} has no report named ${name}`);
    await page.goto(pathToFileURL(join(directory, file)).href);
    await check(page);
  }
});

async function inspect(page, name) {
  if (screenshotDirectory) await screenshots(page, join(screenshotDirectory, name));
  await assertQuality(page, name);
}

/** Asserts that the first screen has the assertion, names the record and the cause, and shows the record. */
async function firstScreen(page, { assertion, record, cause }) {
  await settled(page);
  await assertOnFirstScreen(page.locator(".report-source", { hasText: assertion }));
  const facts = page.getByRole("list", { name: "Findings" }).getByRole("definition");
  assert.equal(await facts.nth(0).innerText(), record);
  assert.match(await facts.nth(1).innerText(), cause);
  for (const shown of [facts.nth(0), facts.nth(1), page.locator(".report-record[data-highlighted]").first()]) {
    await assertOnFirstScreen(shown);
  }
  assert.deepEqual(await page.locator(".report-partition h3").allInnerTexts(), ["orders-0"]);
  assert.doesNotMatch(await page.locator("main").innerText(), /__consumer_offsets|orders-[1-5]/);
  assert.equal(await page.getByRole("button", { name: /^Crash/ }).count(), 0);
}

async function compressed(page) {
  await settled(page);
  const records = page.locator(".report-record[data-highlighted]");
  assert.match(await records.first().innerText(), /customer-1.*book book/s);
  assert.doesNotMatch(await page.locator("main").innerText(), /diverge/i);
}

async function openTransaction(page) {
  await settled(page);
  assert.equal((await replicas(page))[0], "leader: customer-7, [first open transaction], [second open transaction], customer-9 blocked");
  await page.getByText("▼ last stable offset 1: blocked by an open transaction of checkout").waitFor();
  await assertOnFirstScreen(page.locator(".report-stable th"));
  const lanes = page.getByRole("list", { name: "Lanes" }).locator("li > :first-child");
  await assertOnFirstScreen(lanes.filter({ hasText: "billing-1" }));
  await page.getByRole("list", { name: "Findings" }).getByRole("button", { name: /Transaction left open/ }).click();
  await page.locator("[data-culprit]", { hasText: "producer-8" }).waitFor();
  await page.locator(".report-lanes").evaluate(element => element.scrollTo(0, 0));
  for (const name of ["Test", "checkout-ser…rder-producer-8", "Cluster"]) {
    await assertOnFirstScreen(lanes.filter({ hasText: name }));
  }

  // The second record of a batch is found among the records, and in the requests.
  await page.getByLabel("Find records").fill("SECOND");
  const matches = page.getByRole("region", { name: "Matching records" }).locator("tbody tr");
  await matches.waitFor();
  assert.match(await matches.innerText(), /^orders-0\s+2\s+second\s+book$/);
  await inspect(page, "search");
  await matches.getByRole("button").press("Enter");
  await page.getByRole("dialog").getByRole("button", { name: "Go to step" }).first().click();
  await settled(page);
  assert.match(await selectedStep(page), /Produce first and 1 more/);
  await page.getByRole("tab", { name: /^Requests/ }).click();
  await page.getByLabel("Filter requests").fill("second");
  await page.getByRole("row", { name: /Produce second ?first and 1 more/ }).waitFor();
}

/** Puts a note of a later release in front of a report's findings. */
async function unknownFinding(page) {
  const html = readFileSync(fileURLToPath(page.url()), "utf8");
  const [, json] = html.match(/<script type="application\/json" id="start">(.*?)<\/script>/);
  const start = JSON.parse(json);
  const nulls = Object.fromEntries(Object.keys(start.overview.findings[0]).map(field => [field, null]));
  const texts = { kind: "tls-surprise", severity: "note", message: "possibly TLS", cause: "ssl.protocol is old", fix: "" };
  start.overview.findings.unshift({ ...nulls, ...texts, offsets: [], moment: 0, at_ms: 0 });
  const file = join(directory, "unknown.html");
  writeFileSync(file, html.replace(json, () => JSON.stringify(start)));
  await page.goto(pathToFileURL(file).href);
  await settled(page);
  const findings = page.getByRole("list", { name: "Findings" }).getByRole("listitem");
  assert.match(await findings.first().innerText(), /^TLS surprise\s.*possibly TLS.*\sCause\sssl\.protocol is old\.$/s);
  await findings.getByRole("button", { name: /Record duplicated/ }).click();
  await findings.getByText("Usual fix").waitFor();
  await assertOnFirstScreen(findings.getByText("ssl.protocol is old."));
}

async function lostRecord(page) {
  await firstScreen(page, {
    assertion: "assert bill(klamm) == [1, 2, 3]",
    record: 'key=customer-3 value={"order": 3, "item": "book"}',
    cause: /^acks=1 does not wait for replication, and broker \d became the leader without the data/,
  });
  const replicated = "customer-1, customer-2";
  const afterElection = [`crashed: ${replicated}, [customer-3 lost]`, `leader: ${replicated}`, `in sync: ${replicated}`];
  assert.deepEqual(await replicas(page), afterElection);
  const lanes = page.getByRole("list", { name: "Lanes" }).getByRole("listitem");
  assert.deepEqual(await lanes.locator("> :first-child").allTextContents(), ["Test", "shop", "billing-1", "Cluster"]);
  await inspect(page, "lost");

  // The timeline has the test's line that crashed the broker, and the crash.
  await lanes.first().getByTitle("klamm.broker(leader).crash()").click();
  assert.match(await selectedStep(page), /klamm\.broker\(leader\)\.crash\(\) \(failing_shop\.py:\d+\)/);
  assert.equal(await lanes.last().locator(".report-mark-fault").and(page.getByTitle(/crashed/)).count(), 1);

  // Step back with the keyboard to the write, and to before it.
  await page.locator(".report-steps [aria-current]").focus();
  for (let left = 10; !(await selectedStep(page)).includes("Produce customer-3"); left -= 1) {
    assert.ok(left > 0, "no step produces customer-3");
    await page.keyboard.press("ArrowUp");
  }
  await settled(page);
  assert.deepEqual(await replicas(page), [`leader: ${replicated}, [customer-3 lost later]`, `in sync: ${replicated}`, `in sync: ${replicated}`]);
  await page.keyboard.press("ArrowLeft");
  await settled(page);
  assert.equal((await replicas(page))[0], `leader: ${replicated}`);

  // Selecting the finding returns to its moment.
  await page.getByRole("list", { name: "Findings" }).getByRole("button", { name: /Record lost/ }).press("Enter");
  await settled(page);
  assert.deepEqual(await replicas(page), afterElection);
  const lost = page.getByRole("button", { name: /^customer-3 lost/ });
  await lost.press("Enter");
  const history = page.getByRole("list", { name: "History of the record" });
  assert.match(await history.innerText(), /shop sent it to broker (\d): acknowledged.*Broker \1 appended it.*It was lost/s);
  await inspect(page, "record");
  await page.keyboard.press("Escape");
  await page.waitForFunction(() => document.activeElement.matches(".report-record"));

  await page.keyboard.press("End");
  assert.match(await selectedStep(page), /Test failed: assert bill/);
  await page.getByLabel("Empty partitions").check();
  await page.getByRole("heading", { name: "orders-5" }).waitFor();
  await page.getByLabel("Empty partitions").uncheck();
  await page.getByLabel("Internal topics").check();
  await page.getByRole("heading", { name: /^__consumer_offsets-/ }).first().waitFor();

  await page.getByRole("link", { name: "Branch from here" }).click();
  await page.getByRole("link", { name: "Back to the report" }).click();
  assert.ok(await page.getByLabel("Internal topics").isChecked(), "the report keeps its state");
}

async function duplicate(page) {
  assert.match(await page.locator(".report-rerun").innerText(), /pytest .*klamm scenario from \S+_twice\.html/s);
  await firstScreen(page, {
    assertion: "assert bill(klamm) == [1, 2, 3]",
    record: 'key=customer-2 value={"order": 2, "item": "book"}',
    cause: /^The first attempt was written, but the producer received no response .* not idempotent/,
  });
  assert.equal((await replicas(page))[0], "leader: customer-1, [customer-2 duplicate], [customer-2 duplicate]");

  await page.getByRole("tab", { name: "Steps and logs" }).press("ArrowRight");
  const table = page.getByRole("region", { name: "Requests", exact: true });
  const column = number => table.locator(`tbody td:nth-child(${number})`).allInnerTexts();
  await table.waitFor();
  assert.ok(!(await column(4)).includes("Metadata"), "routine requests are hidden");
  await page.getByLabel("Routine requests").check();
  await table.getByRole("button", { name: "Metadata" }).first().waitFor();
  await page.getByLabel("Routine requests").uncheck();
  await table.getByRole("button", { name: /^Client/ }).press("Enter");
  assert.equal((await column(2))[0], "billing-1");
  await table.getByRole("button", { name: /^Client/ }).press("Enter");
  assert.equal((await column(2))[0], "shop");
  await table.getByRole("button", { name: /^Time/ }).click();

  await table.locator("tr[data-related]").getByRole("button").first().press("Enter");
  const fields = page.getByRole("region", { name: "Fields of the request and its response" });
  await fields.getByText("The client received no response.").waitFor();
  assert.match(await fields.innerText(), /wrote 1 record to orders-0 at offset 1\..*acks: -1/s);
  await inspect(page, "requests");
  await page.getByLabel("Filter requests").fill("produce customer-2");
  await page.locator(".report-requests[aria-busy=false]").waitFor();
  assert.deepEqual((await column(6)).map(text => text.replace(/\s+/g, " ").trim()), ["Connection closed fault: closed the connection after handling the request", "OK"]);
  assert.deepEqual(await column(7), ["", "orders-0 offset 2"]);
  await page.getByLabel("Filter requests").fill("no such text");
  await page.getByText("No request matches").waitFor();
}

async function redelivery(page) {
  await firstScreen(page, {
    assertion: "assert billed == [1, 2, 3]",
    record: 'key=customer-2 value={"order": 2, "item": "book"}',
    cause: /^The commit of offset 2 by billing-1 failed with ILLEGAL_GENERATION/,
  });
  assert.equal((await replicas(page))[0], "leader: customer-1, [customer-2 redelivered], customer-3");
  assert.match(await page.locator(".report-committed").innerText(), /Group billing\s+▲ committed offset 1/);
  if (screenshotDirectory) await screenshots(page, join(screenshotDirectory, "redelivery"));
  await selectStep(page, "Test failed");
  assert.match(await page.locator(".report-committed").innerText(), /committed offset 3/);

  await page.getByRole("tab", { name: /^Requests/ }).click();
  await page.getByLabel("Errors only").check();
  await page.getByLabel("API", { exact: true }).selectOption("OffsetCommit");
  await page.getByLabel("Client", { exact: true }).selectOption("billing-1");
  const rejected = page.getByRole("row", { name: /orders-0 offset 2 \(group billing\)/ });
  assert.match(await rejected.innerText(), /ILLEGAL_GENERATION/);
  await rejected.click();
  await page.getByText("error_code: 22 (ILLEGAL_GENERATION)").waitFor();
}

async function markup(page) {
  const text = '</script><b id="markup">bold</b><img src="data:," onerror="document.title=1">';
  const staysText = async (...selectors) => {
    for (const selector of selectors) await page.locator(selector, { hasText: text }).first().waitFor();
    assert.equal(await page.locator("#markup, img").count(), 0);
    assert.ok((await page.title()).includes(text));
  };
  await settled(page);
  await page.keyboard.press("End");
  await staysText(".report-name", ".report-message", ".report-excerpt", ".report-step", ".report-record", ".report-committed");
  await page.locator(".report-lane-name", { hasText: text.slice(0, 11) }).waitFor();
  await page.locator(".report-step code", { hasText: '# </script><b id="markup">' }).waitFor();
  await inspect(page, "markup");
  await page.locator(".report-record").first().click();
  await staysText("dialog");
  await page.keyboard.press("Escape");
  await page.getByRole("tab", { name: /^Requests/ }).click();
  await page.getByRole("button", { name: "OffsetCommit" }).first().click();
  await page.locator(".report-fields pre", { hasText: "</script><b id=" }).waitFor();
  await staysText(".report-requests td");
}

async function sharedCluster(page) {
  await settled(page);
  // The duplicate belongs to the earlier test.
  await page.getByText("No findings", { exact: true }).waitFor();
  await page.getByRole("list", { name: "Facts of the run" }).getByText("Clients: shop.").waitFor();
  const lanes = page.getByRole("list", { name: "Lanes" }).locator("li > :first-child");
  assert.deepEqual(await lanes.allTextContents(), ["Test", "shop", "Cluster"]);
  assert.equal(await page.locator(".report-step", { hasText: "lose_ack" }).count(), 0);
  await page.getByLabel("Earlier tests").check();
  await page.locator(".report-step", { hasText: "lose_ack" }).waitFor();
  assert.deepEqual(await lanes.allTextContents(), ["Test", "earlier", "shop", "Cluster"]);
}

async function exploration(page) {
  await page.getByRole("heading", { name: "FAILED under 1 of 2 faults" }).waitFor();
  const table = page.getByRole("region", { name: "Faults and their outcomes" });
  const rows = (await table.getByRole("row").allInnerTexts()).map(row => row.replace(/\s+/g, " ").trim());
  assert.match(rows[1], /^Failure 1 The Produce request of shop for orders-0 offset 0 was handled, but its response was lost. Then/);
  assert.match(rows[2], /^Passed The Produce request of shop for orders-0 offset 0 was rejected/);
  const [card, list] = await Promise.all([page.locator(".report-exploration-failure"), table].map(part => part.boundingBox()));
  assert.ok(card.y < list.y);
  await inspect(page, "exploration");
  await table.getByRole("link", { name: "Failure 1" }).press("Enter");
  await page.locator(".report-record[data-highlighted]").first().waitFor();
  assert.equal((await replicas(page))[0], "leader: [customer-1 duplicate], [customer-1 duplicate]");
  assert.match(await page.title(), /test_passes_until_it_is_explored under lose-response@Produce/);
  const rerun = await page.locator(".report-rerun").innerText();
  assert.match(rerun, /Replay token:/);
  assert.doesNotMatch(rerun, /Rerun with:/, "the seed alone does not inject the fault");
  await page.getByRole("link", { name: "Exploration overview" }).click();
  await table.waitFor();
}
