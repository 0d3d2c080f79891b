// Checks that the console tells the truth while the cluster fails.
//
//   node console_failures.js BROWSER KLAMM [SCREENSHOT_DIRECTORY]
//
// The last line of output starts with OK, or reports the failure.

import assert from "node:assert/strict";
import { browse, hidden, SERVED } from "./actions.js";
import { expect_rows, open_tab, post, serve } from "./console_actions.js";

const [browser, klamm, screenshot_directory] = process.argv.slice(2);
const VALUE = 4;
const button = (page, name) => page.getByRole("button", { name, exact: true });

const { child, http } = await serve(klamm, ["--http", "0", "--broker-ids", "11,25,27", "--topic", "orders:1:3"]);
const steps = text => post(http, "/v1/steps", text);
const produce = (...values) => post(http, "/v1/topics/orders/produce", JSON.stringify({ records: values.map(value => ({ value })) }));
const get = async path => (await fetch(http + path)).json();

await browse(browser, SERVED, async (open, errors) => {
  const page = await open(`${http}/#messages?topic=orders`, { viewport: { width: 1280, height: 800 } });
  await replaced_records_are_not_shown(page);
  await text_of_an_open_record_is_found(page);
  await unacknowledged_record_may_be_written(page);
  await controls_act_once_on_the_real_nodes(page);
  await election_is_not_displaced_by_traffic(page);
  await group_without_a_coordinator_still_exists(page);
  await stopped_nodes_serve_nothing(page);
  // The browser logs an error for each request that the server rejects, and for the stream that a reset ends.
  errors.splice(0, errors.length, ...errors.filter(error => !/Failed to load resource/.test(error)));
});
child.kill();

async function look(page, name) {
  if (screenshot_directory) await page.screenshot({ path: `${screenshot_directory}/${name}.png` });
}

async function replaced_records_are_not_shown(page) {
  await produce("a", "b");
  await expect_rows(page, "Records", [VALUE], ["b", "a"]);
  await post(http, "/v1/reset", "{}");
  await produce("c", "d");
  await expect_rows(page, "Records", [VALUE], ["d", "c"]);
  await steps("recreate-topic orders");
  await produce("e", "f");
  await expect_rows(page, "Records", [VALUE], ["f", "e"]);
  await post(http, "/v1/records/clear", "{}");
  await produce('{"id":7}', '{"id":8}');
  await expect_rows(page, "Records", [VALUE], ['{"id":8}', '{"id":7}']);
}

async function text_of_an_open_record_is_found(page) {
  await page.getByRole("button", { name: "offset 2" }).click();
  const [, line] = (await page.locator(".record-view pre").innerText()).split("\n");
  assert.equal(line.trim(), '"id": 7');
  await page.getByLabel(/^Text/).and(page.locator("input")).fill(line);
  await page.keyboard.press("Enter");
  await expect_rows(page, "Records", [VALUE], ['{"id":7}']);
}

async function unacknowledged_record_may_be_written(page) {
  const { leader, isr } = (await get("/v1/topics/orders/partitions")).items[0];
  for (const fault of ["lose-ack orders", `hold-fetches ${isr.find(id => id !== leader)}; advance 1s`]) {
    await steps(fault);
    await button(page, "Produce record").click();
    await button(page, "Produce").click();
    await page.getByRole("alert").getByText("The record may have been written").waitFor();
    await look(page, "produce");
    await button(page, "Cancel").click();
  }
  await steps("heal");
}

async function controls_act_once_on_the_real_nodes(page) {
  await open_tab(page, "Brokers");
  await button(page, "Cut link").click();
  await page.getByRole("button", { name: "Heal cut 11 <-> 25" }).click();

  await page.getByLabel("Scenario step").fill("crash 99");
  await button(page, "Run").evaluate(button => button.scrollIntoView({ block: "center" }));
  await button(page, "Run").click();
  await page.locator(".error-banner").waitFor();
  await look(page, "error");
  assert.deepEqual(await hidden(page, ".error-banner"), []);
  await button(page, "Close").click();

  // The second click comes after the button has changed.
  const actions = [];
  page.on("request", request => request.url().endsWith("/v1/steps") && actions.push(request.url()));
  await button(page, "Crash broker 27").hover();
  await page.mouse.down();
  await page.mouse.up();
  await button(page, "Start broker 27").dispatchEvent("click", { detail: 2 });
  await button(page, "Start broker 27").click();
  await button(page, "Crash broker 27").waitFor();
  assert.equal(actions.length, 2);
  await steps("settle");
}

async function election_is_not_displaced_by_traffic(page) {
  await open_tab(page, "Timeline");
  await steps("consumer reader group=billing; subscribe reader orders; poll reader within=30s");
  const { leader } = (await get("/v1/topics/orders/partitions")).items[0];
  await steps(`producer shop; load shop every=10ms; crash ${leader}; advance 12s; end-load shop`);
  await page.locator(".steps li:last-child", { hasText: "Clients produced" }).waitFor();
  await page.locator(".steps button", { has: page.locator(".sign.election") }).last().click();
  await page.getByRole("button", { name: /^Why: .*orders-0/ }).first().click();
  await page.getByRole("list", { name: "Causes" }).getByText(`Node ${leader} crashed`).waitFor();
  await page.locator(".trace").getByText(`fenced broker ${leader}`).waitFor();
  await look(page, "timeline");
  await steps(`start ${leader}; settle`);
}

async function group_without_a_coordinator_still_exists(page) {
  await page.goto(`${http}/#groups?group=billing`);
  await page.getByText("coordinated by broker").waitFor();
  await post(http, "/v1/clock/pause");
  await steps(`crash ${(await get("/v1/groups/billing")).coordinator}`);
  await page.getByRole("alert").getByText("coordinator is unavailable").waitFor();
  assert.equal((await get("/v1/groups/billing/lag")).error, "COORDINATOR_NOT_AVAILABLE");
  await look(page, "group");
  await page.goto(`${http}/#groups`);
  await page.getByText("Some groups may be missing").waitFor();
}

async function stopped_nodes_serve_nothing(page) {
  const { nodes } = (await get("/v1/overview")).cluster;
  await steps(`crash ${nodes.filter(({ state }) => state !== "down").map(({ id }) => id).join(" ")}`);
  await open_tab(page, "Messages");
  await page.getByText("All nodes are down").waitFor();
  assert.equal(await page.getByRole("tab", { name: "Groups" }).innerText(), "Groups", "the number is unknown");
  await look(page, "down");
}
