// Checks that lessons and free play keep what their user has chosen, and reveal nothing too early.
//
//   node lessons.js BROWSER KLAMM [SCREENSHOT_DIRECTORY]
//
// The last line of output starts with OK, or reports the failure.

import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { broker, browse, hidden, open_details, reaches_step, stage_settled } from "./actions.js";
import { serve_course } from "./console_actions.js";
import { SMALL_LAPTOP } from "./quality.js";

const [browser, klamm, screenshot_directory] = process.argv.slice(2);
const button = (page, name) => page.getByRole("button", { name, exact: true });
const story = page => page.getByRole("region", { name: "Explanation" });

const LOSS = `scenario LOSS title="A loss"
topic t replicas="1,2,3"
producer p acks=1
"The cluster is ready."
produce p p1; settle
"p2 is lost."
hold-fetches 2 3; advance 1s; produce p p2; crash 1; heal; settle
"""
Predict: Does it return?
- [ ] Yes
  It is truncated.
- [x] No
  It is truncated.

Broker 1 has truncated it.
"""
start 1; settle
expect { lost p2; }
`;

const course = await serve_course(klamm);
const directory = mkdtempSync(join(tmpdir(), "klamm-lessons-"));
await browse(browser, /^(http:\/\/127\.0\.0\.1:|blob:|file:)/, async open => {
  const page = await open(`${course}#scenarios`, { viewport: SMALL_LAPTOP, reducedMotion: "reduce" });
  await loss_is_marked_and_explained(page);
  await export_has_the_edit_and_no_answers(page, open);
  await lesson_without_captions_is_played_step_by_step(page);
  await free_play_is_kept_and_linked(page, open);
  await tasks_show_their_subject(page);
  await nothing_is_covered(page);
});
rmSync(directory, { recursive: true });

async function look(page, name) {
  if (screenshot_directory) await page.screenshot({ path: `${screenshot_directory}/${name}.png` });
}

async function loss_is_marked_and_explained(page) {
  const file = { name: "loss.kdl", mimeType: "text/plain", buffer: Buffer.from(LOSS) };
  await page.getByLabel("Recording or scenario file").setInputFiles(file);
  await button(page, "Next").click();
  await reaches_step(page, 2);
  await page.locator(".stage-clients").getByText('"p2" acknowledged, then lost').waitFor();
  await look(page, "lost");

  await button(page, "Yes").click();
  await story(page).getByText("Not quite").waitFor();
  await button(page, "Back").click();
  await button(page, "No").click();
  await story(page).getByText("Correct:").waitFor();

  await button(page, "Show steps").click();
  await open_details(page, "Explain");
  await page.getByText("Because of acks=1, the leader did not wait for its followers, and no follower had it.").waitFor();
  await button(page, "Show lesson").click();
}

async function export_has_the_edit_and_no_answers(page, open) {
  await button(page, "Export").click();
  await page.getByLabel("Scenario", { exact: true }).fill(LOSS.replace("[x]", "[ ]"));
  await button(page, "Save run as HTML").click();
  await page.getByText("Cannot save the run. The note on line 8: It has 0 correct choices.").waitFor();
  await page.getByLabel("Scenario", { exact: true }).fill(LOSS.replace("is ready", "is edited"));
  const [download] = await Promise.all([page.waitForEvent("download"), button(page, "Save run as HTML").click()]);
  await download.saveAs(join(directory, "loss.html"));
  await button(page, "Close").click();

  const handout = await open(`${pathToFileURL(join(directory, "loss.html"))}`, { viewport: SMALL_LAPTOP, reducedMotion: "reduce" });
  await story(handout).getByText("The cluster is edited.").waitFor();
  for (const name of ["Next", "Yes", "Restart", "Next", "No", "Restart", "Show steps"]) await button(handout, name).click();
  await handout.locator(".steps").getByText("Predict: Does it return?").waitFor();
  assert.doesNotMatch(await handout.locator(".steps").innerText(), /truncated|lost p2/);
  await look(handout, "steps");
  await handout.close();
}

async function lesson_without_captions_is_played_step_by_step(page) {
  for (const [file, steps] of [["idempotence/IDM-04-epoch-bump", 5], ["application/APP-06-unexpected-records", 5]]) {
    await page.goto(`${course}#lesson=scenarios/${file}.kdl`);
    await page.getByRole("heading", { level: 2 }).getByText(file.startsWith("idem") ? "new epoch" : "tombstone").waitFor();
    await story(page).getByText(`Step 1 of ${steps}`).waitFor();
    await button(page, "Next").click();
    await reaches_step(page, 2);
    await look(page, file.split("/")[1]);
  }
  // It has no expectation that a question can be about.
  assert.equal(await button(page, "Predict").count(), 0);
}

async function free_play_is_kept_and_linked(page, open) {
  await page.getByRole("link", { name: "Free play" }).click();
  await button(page, "Pause time").click();
  await page.getByText("More actions").click();
  await page.getByLabel("Scenario step").fill('produce shop mine; create-topic wide partitions=3; advance 60s');
  await button(page, "Run").click();
  await page.getByRole("combobox", { name: "Partition", exact: true }).selectOption("wide-2");
  await open_details(page, "Chart");
  const end = await page.locator(".stage-time").innerText();
  await page.getByRole("slider", { name: "Time in the chart" }).click();
  await page.locator(".stage-time", { hasNotText: end }).waitFor();
  await page.waitForURL(/partition=wide-2.*time=/);
  await stage_settled(page);
  const heading = await page.locator(".stage-heading").innerText();

  const linked = await open(page.url(), { viewport: SMALL_LAPTOP });
  await stage_settled(linked);
  assert.equal(await linked.getByRole("combobox", { name: "Partition", exact: true }).inputValue(), "wide-2");
  assert.equal(await linked.locator(".stage-heading").innerText(), heading);
  await linked.close();

  await page.getByRole("link", { name: "Course" }).click();
  await page.reload();
  await page.getByRole("link", { name: "Free play" }).first().click();
  await page.getByRole("combobox", { name: "Partition", exact: true }).selectOption("orders-0");
  assert.match((await broker(page, 1)).log, /mine/);
}

async function tasks_show_their_subject(page) {
  const subjects = { "share-groups": "1 delivery", transactions: "last stable offset", controller: "controllers are running" };
  for (const [chapter, subject] of Object.entries(subjects)) {
    await page.goto(`${course}#chapter=${chapter}&part=99`);
    await page.locator(".course-actions button:not([aria-disabled=true])").first().click();
    await page.locator("[aria-label=Task][aria-busy=false] + .stage[aria-busy=false]").waitFor();
    await page.locator(".stage-cluster").getByText(subject).first().waitFor();
    await look(page, `task-${chapter}`);
  }
}

async function nothing_is_covered(page) {
  await page.goto(`${course}#chapter=controller&step=7&message=10`);
  await page.getByRole("region", { name: "Messages" }).getByText("10 of").waitFor();
  await look(page, "controller");
  assert.deepEqual(await hidden(page, ".stage-broker, .stage-playback, .stage-footer button"), []);
  await page.goto(`${course}#chapter=isr`);
  await reaches_step(page, 1);
  await look(page, "isr");
  const is_cut_off = titles => titles.some(title => title.scrollWidth > title.clientWidth);
  assert.equal(await page.locator(".course-part-title").evaluateAll(is_cut_off), false);
}
