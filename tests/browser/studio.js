// Tests the studio with mouse and keyboard: the gallery, a lesson with predictions, and free play.
//
//   node studio.js CHROMIUM KLAMM MINE.kdl
//
// Writes the exported scenario to MINE.kdl. The last line of output starts with OK, or reports the
// failure.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { broker, browse, open_details, reaches_step, SERVED, stage_settled, step } from "./actions.js";
import { serve_course } from "./console_actions.js";
import { assertQuality } from "./quality.js";

const [chromium, klamm, mine] = process.argv.slice(2);

await browse(chromium, SERVED, async open => {
  const page = await open(await serve_course(klamm));
  await searches_the_gallery(page);
  await follows_a_lesson(page);
  await time_runs_in_free_play(page, open);
  await runs_actions(page);
  const text = await page.getByRole("textbox", { name: "Scenario", exact: true }).inputValue();
  writeFileSync(mine, text);
  await has_a_link(page, open);
});

async function searches_the_gallery(page) {
  await page.getByRole("link", { name: "Scenarios" }).click();
  const tiles = page.getByRole("list", { name: "Scenarios" }).getByRole("listitem");
  await tiles.first().waitFor();
  assert.equal(await tiles.count(), JSON.parse(await page.locator("#lessons").textContent()).length);
  const search = page.getByRole("searchbox", { name: "Search scenarios" });
  await search.fill("<b>unknown</b>");
  await page.getByText("No scenario contains every word of “<b>unknown</b>”.").waitFor();

  await search.fill("zombie");
  await page.getByRole("button", { name: /^Transactions/ }).click();
  await tiles.filter({ hasNotText: "TXN-" }).first().waitFor({ state: "detached" });
  await assertQuality(page, "gallery");
  await tiles.filter({ hasText: "TXN-01" }).getByRole("link").click();
  await page.locator(".course-bar h2", { hasText: "fences the old one" }).waitFor();
  await page.goBack();
  assert.equal(await search.inputValue(), "zombie", "the back button returns to the search");
  await search.fill("acks=1 failover");
}

async function follows_a_lesson(page) {
  const title = "acks=1: an acknowledged record is lost on failover";
  await page.getByRole("link", { name: title }).press("Enter");
  await page.locator(".course-bar h2", { hasText: title }).waitFor();
  await reaches_step(page, 1);
  await page.getByRole("button", { name: "Predict" }).click();
  const question = page.getByRole("group", { name: /^Predict/ });
  let lesson_step = 1;
  for (; !(await question.isVisible()); await reaches_step(page, ++lesson_step)) await page.keyboard.press("ArrowRight");

  // The outcome is hidden until it is reached.
  assert.doesNotMatch(await page.getByRole("main").textContent(), /truncates its log/);

  // Ten records were sent.
  assert.ok((await question.innerText()).includes("produce p count=10"), "the upcoming steps are listed");
  await question.getByRole("button", { name: "0", exact: true }).press("Enter");
  await reaches_step(page, lesson_step + 1);
  assert.match(await page.locator(".course-verdict").innerText(), /^Not quite. You chose: 0.*The answer: 10/s);
  assert.deepEqual(await broker(page, 1), {
    who: "Leader, In ISR",
    log: `epoch 0: ${Array.from({ length: 10 }, (_, n) => `r${n}`).join(", ")}`,
    end: "10",
    high_watermark: "10",
    follower: "",
  });
  assert.match(await page.getByRole("listitem", { name: "p", exact: true }).innerText(), /Sent\s+2 records and\s+r2\s.*r9/s);

  await page.getByRole("button", { name: "Show steps" }).click();
  await page.locator(".steps .expectation [aria-current]").waitFor();
  const result_step = await step(page);
  await page.getByRole("button", { name: "Step back" }).click();
  assert.equal(await step(page), result_step - 1);
  await page.keyboard.press("ArrowLeft");
  assert.equal(await step(page), result_step - 2);
  await page.keyboard.press("Home");
  assert.equal(await step(page), 1);
  await page.keyboard.press("End");
  assert.equal(await step(page), 25);
  assert.equal((await broker(page, 2)).who, "Leader, In ISR");

  await page.keyboard.press("Home");
  await page.getByRole("button", { name: "Play the steps" }).click();
  await page.locator(".steps li:nth-child(3) [aria-current]").waitFor();
  await page.getByRole("button", { name: "Pause the steps" }).click();
}

// A crash is followed by an election without any further click.
async function time_runs_in_free_play(page, open) {
  await page.getByRole("link", { name: "Free play" }).click();
  await page.getByRole("heading", { name: "Your own cluster" }).waitFor();
  await page.getByRole("button", { name: "Crash broker 1", exact: true }).click();
  await page.locator(".stage-partition", { hasText: "Leader broker 2" }).waitFor();
  await page.getByRole("button", { name: "Pause time" }).click();

  // The wait is a single step, and running the scenario from the start has the same result.
  assert.match((await steps(page)).slice(-2).join("; "), /^Crash broker 1; Wait \d+ s$/);
  const other = await open(page.url());
  await other.setViewportSize(page.viewportSize());
  await stage_settled(other);
  assert.equal(await other.locator(".stage").innerText(), await page.locator(".stage").innerText());
  await other.close();
  assert.doesNotMatch(await page.getByRole("main").innerText(), /\b(send|crash|advance) \w|PerSec|Controller \d/);
  await assertQuality(page, "free play");
}

function steps(page) {
  return page.locator(".steps li button").evaluateAll(all => all.map(step => step.firstChild.textContent));
}

async function runs_actions(page) {
  await page.emulateMedia({ reducedMotion: "reduce" });
  // Each click adds a step.
  const click = async (name, hasText) => {
    await page.getByRole("button", { name, exact: true }).click();
    await page.locator(".steps [aria-current]", { hasText }).waitFor();
  };
  await page.getByRole("button", { name: "New cluster" }).click();
  await page.locator(".steps li", { hasText: "Crash broker 1" }).waitFor({ state: "detached" });
  await page.getByRole("button", { name: "Pause time" }).click();
  const first_step = await step(page);

  // With the followers cut off, the leader's log grows but the high watermark does not.
  await page.getByText("More actions").click();
  await click("Cut link", "Cut the link between broker 1 and broker 2");
  await page.getByLabel("to node").selectOption("3");
  await click("Cut link", "Cut the link between broker 1 and broker 3");
  await click("Send a record", "shop sends c");
  const { end, high_watermark } = await broker(page, 1);
  assert.deepEqual([end, high_watermark], ["3", "2"]);

  // A stalled high watermark can be explained.
  await open_details(page, "Explain");
  const reasons = page.locator(".why section", { hasText: /^High watermark/ });
  await reasons.getByText("have not replicated offset 2 yet").waitFor();
  await reasons.getByText("was injected: cut 1 <-> 3").waitFor();
  await assertQuality(page, "explanation");
  await open_details(page, "Steps");

  // The leader crashes, and the election has a cause. The second click does not wait for the first
  // to finish.
  await page.getByRole("button", { name: "Crash broker 1", exact: true }).click();
  await click("+30 s", "Wait 30 s");
  assert.match((await broker(page, 2)).who, /^Leader, In ISR/);
  await open_details(page, "Events");
  const elected = page.locator(".trace > li", { hasText: "elected broker 2 as the leader of orders-0" });
  await elected.getByRole("button", { name: /^Why/ }).click();
  assert.ok((await elected.locator(".causes li").count()) > 1, "an election has a cause");
  await open_details(page, "Steps");

  // Go back and start a second branch. The first is kept.
  const last = await step(page);
  await page.locator(".steps [aria-current]").focus();
  for (let at = last; at > first_step; at -= 1) await page.keyboard.press("ArrowLeft");
  assert.equal(await step(page), first_step);
  await page.keyboard.press("n");
  assert.equal(await step(page), first_step + 1, "the link is cut");
  await page.keyboard.press("ArrowLeft");
  await page.getByLabel("Node to shut down or pause").selectOption("3");
  await click("Pause", "Pause broker 3");
  assert.equal((await broker(page, 3)).who, "Paused, Follower, In ISR");
  await click("Crash broker 1", "Crash broker 1");
  await page.getByLabel("Scenario step").fill('produce shop "<i>late</i>"');
  await click("Run", "late");
  assert.equal(await branch_count(page), 2);
  assert.deepEqual((await steps(page)).slice(first_step), ["Pause broker 3", "Crash broker 1", "shop sends <i>late</i>"]);
  assert.equal(await page.locator("i", { hasText: "late" }).count(), 0, "record values must be escaped");
  await page.getByRole("button", { name: "Export", exact: true }).click();
}

function branch_count(page) {
  return page.getByLabel("Branch", { exact: true }).locator("option").count();
}

// The URL contains the full state, so another browser shows the same.
async function has_a_link(page, open) {
  const other = await open(page.url());
  await stage_settled(other);
  assert.equal(await step(other), await step(page));
  assert.deepEqual(await steps(other), await steps(page));
  assert.equal(await branch_count(other), 2, "both branches are restored");
}
