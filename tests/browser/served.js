// Follows a live cluster in the console's Brokers and Timeline tabs, and across a restart.
//
//   node served.js CHROMIUM KLAMM
//
// The last line of output starts with OK, or reports the failure.

import assert from "node:assert/strict";
import { browse, replica } from "./actions.js";
import { open_tab, post, serve } from "./console_actions.js";

const [chromium, klamm] = process.argv.slice(2);

const { child, http } = await serve(klamm);
await browse(chromium, /^(http:\/\/127\.0\.0\.1:|blob:)/, async (open, errors) => {
  const page = await open(http);
  const row = text => page.locator(".steps li", { hasText: text });
  await open_tab(page, "Timeline");
  await row("Initial state").waitFor();

  // Entries appear as events happen, and the latest is selected.
  await post(http, "/v1/steps", 'create-topic orders replicas="1,2,3"');
  await row("orders").waitFor();
  await post(http, "/v1/steps", "producer p acks=all\nproduce p a b");
  await row("produced 2 records to orders-0").waitFor();
  assert.equal((await replica(page, 1)).log, "epoch 0: a, b");

  // Messages between clients and brokers are shown, and an external client has its own box.
  await open_tab(page, "Brokers");
  await page.getByRole("list", { name: "Clients" }).getByText("client p", { exact: true }).waitFor();
  await page.locator(".playback summary").press("Enter");
  await page.locator(".message-list li", { hasText: "client p → broker 1: Produce" }).first().waitFor();
  // klamm's internal client, which created the topic, is not listed.
  assert.equal(await page.getByRole("list", { name: "Clients" }).getByText("klamm").count(), 0);

  // Pause the clock, so that only clicks change the state.
  await page.getByRole("button", { name: "Pause the clock" }).click();
  await page.getByRole("button", { name: "Pause the clock", pressed: true }).waitFor();
  await page.getByRole("button", { name: "Crash broker 1", exact: true }).click();
  await page.getByRole("button", { name: "Start broker 1", exact: true }).waitFor();
  // The controller fences a broker after 9 to 10.1 s.
  await page.getByRole("button", { name: "+10 s", exact: true }).click();
  await page.getByRole("button", { name: "+10 s", exact: true }).click();
  await open_tab(page, "Timeline");
  await row("crash 1").waitFor();
  await row("elected broker 2 as the leader of orders-0").waitFor();
  assert.equal((await replica(page, 2)).who, "2 leader");

  // The explanation is updated when the state changes.
  await open_tab(page, "Brokers");
  await page.getByRole("button", { name: "Explain orders-0" }).click();
  const reasons = page.locator(".why section", { has: page.getByRole("heading", { name: "Leader", exact: true }) });
  await reasons.getByText("Broker 2 is the leader of orders-0 in leader epoch 1.").waitFor();
  await page.getByRole("button", { name: "Crash broker 2", exact: true }).click();
  await reasons.getByText("Just now, broker 2 crashed.").waitFor();
  await page.getByRole("button", { name: "Start broker 2", exact: true }).click();
  await open_tab(page, "Timeline");
  await row("start 2").waitFor();

  // The entries survive a reload.
  await page.reload();
  await row("The console reconnected.").waitFor();

  // Earlier steps can be viewed, but only the latest can be explained.
  await row("produced 2 records to orders-0").getByRole("button").click();
  assert.equal((await replica(page, 1)).who, "1 leader");
  await page.getByRole("button", { name: "Explain orders-0" }).click();
  await page.getByText("A running cluster can only explain its current state.").waitFor();
  await page.keyboard.press("End");
  await page.getByRole("button", { name: "Follow the latest", pressed: true }).waitFor();

  // Without a controller, the topics are unknown, not absent.
  await open_tab(page, "Topics");
  await post(http, "/v1/clock/resume");
  await post(http, "/v1/steps", "crash 100");
  await page.getByText("Topics are unknown").waitFor();
  // The timeline shows the partitions for as long as a running broker knows them.
  await open_tab(page, "Timeline");
  await row("Node 100 crashed.").waitFor();
  assert.match((await replica(page, 2)).log, /^epoch 0: a, b/);
  await post(http, "/v1/steps", "crash 2 3");
  await page.getByText("All nodes are down").waitFor();

  // A new cluster replaces the stopped one.
  child.kill();
  await page.getByRole("status").getByText("The cluster is not responding.").waitFor();
  const again = await serve(klamm, ["--http", new URL(http).port]);
  assert.equal(again.http, http);
  await row("crash 1").waitFor({ state: "detached" });
  await page.getByRole("status").getByText("The cluster is not responding.").waitFor({ state: "detached" });
  again.child.kill();
  // The browser logs an error for each request that failed while the cluster was down.
  const others = errors.filter(problem => !/ERR_(CONNECTION_REFUSED|INCOMPLETE_CHUNKED_ENCODING|CONNECTION_RESET|EMPTY_RESPONSE)/.test(problem));
  errors.splice(0, errors.length, ...others);
});
// A cluster that is still running would keep this process alive.
process.exit();
