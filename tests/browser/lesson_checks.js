// Checks of the lesson in the studio's guide, as its author and a student use it. They run with the
// binary as the engine, and on the static site.

import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { hidden, reaches_step } from "./actions.js";
import { assertQuality, SMALL_LAPTOP } from "./quality.js";

// The test suite runs a copy of this directory.
const ROOT = process.env.WORKSPACE_ROOT ?? join(import.meta.dirname, "../..");
const GUIDE = readFileSync(join(ROOT, "docs/guides/studio.md"), "utf8");
const [, LESSON] = GUIDE.match(/```kdl\n(scenario "LESSON".*?)```/s);
// Predict needs an expectation that the author does not ask about.
const PREDICTABLE = '"Broker 3 fetches again."\nrelease-fetches; settle\nexpect { partition high-watermark=2; }\n';
const [, width, height] = GUIDE.match(/<iframe .*width="(\d+)" height="(\d+)"/).map(Number);

const button = (page, name) => page.getByRole("button", { name, exact: true });
const story = page => page.getByRole("region", { name: "Explanation" });
const messages = page => page.getByRole("region", { name: "Messages" });

/** `open` opens a page, and `studio` is the URL of the studio. */
export async function check_lesson(open, studio) {
  const page = await open(`${studio}#scenarios`, { viewport: SMALL_LAPTOP });
  const directory = mkdtempSync(join(tmpdir(), "klamm-lesson-"));
  try {
    await verdict_follows_the_animation(page);
    await link_keeps_the_message_and_predict(page);
    await handout_fits_its_frame(page, open, join(directory, "lesson.html"));
    await notes_are_not_html(page);
    await invalid_question_is_reported(page);
    await failed_run_opens_at_its_failure(page);
    await page.close();
  } finally {
    rmSync(directory, { recursive: true });
  }
}

function open_file(page, text) {
  const file = { name: "lesson.kdl", mimeType: "text/plain", buffer: Buffer.from(text) };
  return page.getByLabel("Recording or scenario file").setInputFiles(file);
}

async function verdict_follows_the_animation(page) {
  await open_file(page, LESSON + PREDICTABLE);
  await story(page).getByText("Step 1 of 4").waitFor();
  assert.equal(await story(page).locator("strong").innerText(), "committed");
  await button(page, "Next").click();
  await reaches_step(page, 2);
  assert.doesNotMatch(await page.getByRole("main").textContent(), /\[x\]|reads only up to|which is still in the ISR/);
  assert.deepEqual(await hidden(page, ".course-note, .course-question button"), []);

  // Record what the story shows while the stage is playing.
  await page.evaluate(() => {
    window.whilePlaying = new Set();
    new MutationObserver(() => {
      if (!document.querySelector(".stage[aria-busy=true]")) return;
      if (document.querySelector(".course-pending")) whilePlaying.add("choice");
      if (document.querySelector(".course-verdict")) whilePlaying.add("verdict");
    }).observe(document.body, { subtree: true, childList: true, attributes: true });
  });
  await button(page, "a and b").click();
  await page.locator(".course-verdict").waitFor();
  assert.deepEqual(await page.evaluate(() => [...whilePlaying]), ["choice"]);
  assert.match(await story(page).innerText(), /Not quite.*does not have it.*The answer: Only a.*which is still in the ISR/s);
  await assertQuality(page, "lesson");
}

async function link_keeps_the_message_and_predict(page) {
  await button(page, "Predict").click();
  await button(page, "Messages").click();
  await button(page, "Next message").click();
  await page.waitForURL(/message=1&/);
  await page.reload();
  await shows_message(page, 1);
}

async function shows_message(page, number) {
  await messages(page).getByText(`${number} of `).waitFor();
  await story(page).getByText("Step 3 of 4").waitFor();
  await page.locator("button[aria-pressed=true]", { hasText: "Predict" }).waitFor({ state: "attached" });
}

async function handout_fits_its_frame(page, open, file) {
  await button(page, "Export").click();
  const [download] = await Promise.all([page.waitForEvent("download"), button(page, "Save run as HTML").click()]);
  await download.saveAs(file);
  await button(page, "Close").click();

  const handout = await open(`${pathToFileURL(file)}?embed`, { viewport: { width, height }, offline: true });
  await shows_message(handout, 1);
  assert.deepEqual(await hidden(handout, ".stage-broker, .stage button, .course-note, .course-controls button"), []);
  await button(handout, "Next message").click();
  await handout.waitForURL(/message=2&/);
  await handout.reload();
  await shows_message(handout, 2);
  await button(handout, "Back").click();
  await button(handout, "Only a").click();
  await story(handout).getByText("Correct:").waitFor();
  await handout.close();
}

async function notes_are_not_html(page) {
  await open_file(page, LESSON.replace("Three brokers", "<u>Three</u> brokers").replace("Only `a`", "<u>Only</u> `a`"));
  await story(page).getByText("<u>Three</u> brokers").waitFor();
  await button(page, "Next").click();
  await button(page, "<u>Only</u> a").click();
  await story(page).getByText("Correct: <u>Only</u>").waitFor();
  assert.equal(await page.locator("u").count(), 0);
}

async function invalid_question_is_reported(page) {
  await open_file(page, LESSON.replace("[x]", "[ ]"));
  await story(page).getByRole("alert").getByText("The note on line 9: It has 0 correct choices.").waitFor();
}

async function failed_run_opens_at_its_failure(page) {
  await open_file(page, LESSON.replace("consumed billing a;", "consumed billing a b;"));
  await page.locator(".steps [aria-current]", { hasText: "consumed billing a b" }).waitFor();
  await page.locator(".failed-expectation").waitFor();
}
