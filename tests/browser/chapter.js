// Completes one chapter of the course with the mouse. It needs no emulation, so it runs in Firefox too.
//
//   node chapter.js BROWSER KLAMM
//
// The last line of output starts with OK, or reports the failure.

import assert from "node:assert/strict";
import { browse, hidden, reaches_step, SERVED } from "./actions.js";
import { serve_course } from "./console_actions.js";
import { SMALL_LAPTOP } from "./quality.js";

const [browser, klamm] = process.argv.slice(2);
const CHAPTER = "faults";

await browse(browser, SERVED, async open => {
  const page = await open(`${await serve_course(klamm)}#chapter=${CHAPTER}`, { viewport: SMALL_LAPTOP });
  const story = page.locator(".course-story");
  const { scenes, task } = JSON.parse(await page.locator("#course").textContent()).find(({ name }) => name === CHAPTER);
  for (const scene of scenes) {
    await story.getByRole("heading", { name: scene.title }).waitFor();
    for (const [index, { question }] of scene.beats.entries()) {
      if (question) await page.locator(".course-question button").nth(question.choices.findIndex(({ isCorrect }) => isCorrect)).click();
      else if (index > 0) await story.getByRole("button", { name: "Next" }).click();
      await reaches_step(page, index + 1);
      assert.deepEqual(await hidden(page, ".stage-broker, .course-controls button"), [], `${scene.title}, step ${index + 1}`);
    }
    await story.locator("a.primary").click();
  }
  await page.getByRole("status").filter({ hasText: "Not yet." }).waitFor();
  for (const label of task.solution) {
    await story.getByRole("button", { name: label, exact: true }).click();
    await page.locator(".course-story[aria-busy=false]").waitFor();
  }
  await page.getByRole("status").filter({ hasText: "Task complete." }).waitFor();
});
