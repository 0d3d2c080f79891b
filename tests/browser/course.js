// Completes the course on the site with mouse and keyboard, and reads the documentation.
//
//   node course.js CHROMIUM SITE
//
// The last line of output starts with OK, or reports the failure.

import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { chromium } from "playwright-core";

const [executablePath, site] = process.argv.slice(2);
const errors = [];
const course = page => page.getByRole("complementary", { name: "Course" });
/** Locates the selected step. */
const step = page => page.locator(".steps [aria-current]");

// Chromium's sandbox needs privileges that containers rarely grant, and the pages are trusted.
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-dev-shm-usage"] });
try {
  links_resolve();
  await reads_without_scripts();
  const page = await open(await browser.newContext());
  await searches(page);
  await takes_a_chapter(page);
  await takes_the_course(page);
  await handles_click_before_effects(page);
  await finds_other_lessons(page);
  assert.deepEqual(errors, []);
  console.log("OK");
} catch (error) {
  console.log(`FAILED ${error.stack ?? error} ${errors.join("\n")}`);
  process.exitCode = 1;
} finally {
  await browser.close();
}

async function open(context, address = "index.html") {
  const page = await context.newPage();
  page.setDefaultTimeout(90_000);
  page.on("pageerror", error => errors.push(`error: ${error}`));
  page.on("console", message => message.type() === "error" && errors.push(`console: ${message.text()}`));
  page.on("request", request => /^(file|blob):/.test(request.url()) || errors.push(`unexpected request to ${request.url()}`));
  await page.goto(new URL(address, pathToFileURL(join(site, "/"))).href);
  return page;
}

// Checks that every internal link and anchor exists, independently of the site builder's own check.
function links_resolve() {
  const texts = new Map(readdirSync(site, { recursive: true })
    .filter(file => file.endsWith(".html") && file !== "studio.html")
    .map(file => [join(site, file), readFileSync(join(site, file), "utf8")]));
  assert.ok(texts.size > 50, `${texts.size} pages`);
  let links = 0;
  for (const [file, text] of texts) {
    for (const [, href] of text.matchAll(/(?:href|src)="([^"]*)"/g)) {
      if (/^https?:/.test(href)) continue;
      links += 1;
      const [path, part] = href.split("#");
      const there = path ? join(dirname(file), path) : file;
      assert.ok(existsSync(there), `${file}: ${href}`);
      if (part && texts.has(there)) assert.ok(texts.get(there).includes(`id="${part}"`), `${file}: ${href}`);
    }
  }
  assert.ok(links > 1000, `${links} links`);
}

async function reads_without_scripts() {
  const context = await browser.newContext({ javaScriptEnabled: false, viewport: { width: 360, height: 700 } });
  const page = await open(context);
  const sidebar = page.getByRole("navigation", { name: "Pages" });
  for (const path of ["guides/quickstart", "concepts/index", "reference/command-line", "internals/decisions/index"]) {
    assert.equal(await sidebar.locator(`a[href="docs/${path}.html"]`).count(), 1, `the sidebar must list ${path}`);
  }
  await page.getByRole("navigation", { name: "Site" }).getByRole("link", { name: "Course" }).click();
  await page.getByRole("main").getByRole("link", { name: "Acknowledgements" }).click();
  await page.getByRole("heading", { name: "Acknowledgements" }).waitFor();
  assert.match(await page.getByRole("main").innerText(), /crash 1\n.*broker 1: down, not fenced yet/);
  const wide = await page.evaluate(() => document.documentElement.scrollWidth > innerWidth);
  assert.equal(wide, false, "the page must fit a phone's width");
  await context.close();
}

async function searches(page) {
  await page.getByLabel("Search").fill("high watermark");
  await page.getByRole("search").getByRole("link", { name: "The high watermark", exact: true }).click();
  await page.getByRole("heading", { name: "The high watermark", level: 1 }).waitFor();
}

async function takes_a_chapter(page) {
  await page.getByRole("link", { name: "Play", exact: true }).first().click();
  await course(page).getByRole("heading", { name: "3. The high watermark" }).waitFor();
  await step(page).filter({ hasText: "Ten records are written to every replica." }).waitFor();

  const played = course(page).getByRole("link", { name: "✓ Play again" });
  for (const code of ["produce p count=10", "settle"]) {
    await page.keyboard.press("ArrowRight");
    await step(page).filter({ hasText: code }).waitFor();
  }
  await played.waitFor();

  // The questions come from the scenario's expectations.
  await course(page).getByRole("link", { name: "Play", exact: true }).click();
  await step(page).filter({ hasText: "Follower fetches are now blocked" }).waitFor();
  const form = page.getByRole("form", { name: "Predict" });
  await page.keyboard.press("ArrowRight");
  await form.waitFor();
  const [mark, end] = await form.getByRole("spinbutton").all();
  await mark.fill("10");
  await end.fill("10");
  await page.keyboard.press("Enter");
  const verdict = page.locator(".verdict");
  while (!(await verdict.isVisible())) await page.keyboard.press("ArrowRight");
  assert.match(await verdict.innerText(), /1 of 2 correct/);

  // The task's goal is checked against the cluster.
  await course(page).getByRole("button", { name: "Start task" }).click();
  await course(page).getByText("Not yet").waitFor();
  await page.getByLabel("to node").selectOption("3");
  await page.getByRole("button", { name: "Cut link" }).click();
  await page.locator(".steps code", { hasText: "cut 1 3" }).waitFor();
  await page.getByRole("button", { name: "Send a record" }).click();
  await course(page).getByText("Task complete.").waitFor();

  // Progress survives a reload.
  await page.reload();
  await course(page).getByText("Task complete.").waitFor();
}

// Plays every scene to its end, and completes every task with the chapter's solution.
async function takes_the_course(page) {
  await course(page).getByRole("button", { name: "All chapters" }).click();
  assert.match(await course(page).getByRole("listitem").filter({ hasText: "The high watermark" }).innerText(), /2 of 3/);
  await course(page).getByRole("link", { name: "The log" }).click();
  const chapters = JSON.parse(await page.locator("#course").textContent());
  for (const [number, { title, parts }] of chapters.entries()) {
    await course(page).getByRole("heading", { name: `${number + 1}. ${title}` }).waitFor();
    for (const { kind, href, from } of parts) {
      if (kind !== "scene") continue;
      const link = course(page).locator(`a[href="${href}"]`);
      await link.click();
      await step(page).filter({ hasText: from }).waitFor().catch(error => rethrow_with_context(page, error));
      await plays_to_the_end(page, link);
    }
    const task = parts.find(({ kind }) => kind === "task");
    await completes_task(page, task.text.match(/title="(.*?)"/)[1]);
    const next = chapters[number + 1];
    if (next) await course(page).getByRole("link", { name: `${next.title} →` }).click();
  }
  await course(page).getByRole("button", { name: "All chapters" }).click();
  const open = course(page).getByRole("listitem").filter({ hasText: /\d of \d/ });
  assert.deepEqual(await open.allInnerTexts(), [], "incomplete chapters");
}

async function plays_to_the_end(page, link) {
  const skip = page.getByRole("form", { name: "Predict" }).getByRole("button", { name: "Skip" });
  for (let steps = 0; !(await link.innerText()).startsWith("✓"); steps += 1) {
    assert.ok(steps < 100, `${await link.getAttribute("href")} never completes`);
    // Reloading the lesson dismisses the open question, so the click may fail.
    if (await skip.isVisible()) await skip.click({ timeout: 2_000 }).catch(() => {});
    else await page.keyboard.press("ArrowRight");
  }
}

async function completes_task(page, task) {
  const solution = course(page).locator("details pre code");
  const field = page.getByLabel("Scenario step");
  await course(page).getByRole("button", { name: /^Start task|^✓ Restart task/ }).click();
  await page.locator(".steps h2", { hasText: task }).waitFor();
  for (const line of (await solution.textContent()).trim().split("\n")) {
    await field.fill(line);
    await field.press("Enter");
    await page.waitForFunction(field => field.value === "", await field.elementHandle());
  }
  await course(page).getByText("Task complete.").waitFor().catch(error => rethrow_with_context(page, error));
}

// Clicks a scene just after a lesson has rendered, before its effects have run.
async function handles_click_before_effects(page) {
  const chapters = JSON.parse(await page.locator("#course").textContent());
  for (const { href: chapter, parts } of chapters.slice(0, 3)) {
    const scene = parts.findLast(({ kind }) => kind === "scene");
    await page.evaluate(([chapter, scene]) => new Promise(done => {
      const click = href => document.querySelector(`.course a[href="${href}"]`).click();
      const title = () => document.querySelector(".steps h2").textContent;
      const before = title();
      new MutationObserver((_, observer) => {
        if (title() === before) return;
        observer.disconnect();
        click(scene);
        done();
      }).observe(document.body, { subtree: true, childList: true, characterData: true });
      click(chapter);
    }), [chapter, scene.href]);
    await step(page).filter({ hasText: scene.from }).waitFor().catch(error => rethrow_with_context(page, error));
    await course(page).getByRole("button", { name: "All chapters" }).click();
  }
}

/** Rethrows the error with the URL, the selected step and any alert. */
async function rethrow_with_context(page, error) {
  const texts = await page.locator(".steps [aria-current], [role=alert]").allInnerTexts();
  throw new Error(`${page.url()}\n${texts.join("\n")}\n${error.message}`);
}

async function finds_other_lessons(page) {
  await course(page).getByLabel("Search").fill("compaction tombstone");
  const link = course(page).getByRole("link", { name: /tombstone/i }).first();
  // A link that failed to open can be clicked again.
  await page.locator("#cluster-view[aria-busy=false]").waitFor();
  await page.evaluate(() => {
    const post = Worker.prototype.postMessage;
    Worker.prototype.postMessage = function (message) {
      if (message.request?.op !== "run") return post.call(this, message);
      Worker.prototype.postMessage = post;
      this.postMessage({ id: message.id, request: { op: "fail" } });
    };
  });
  await link.click();
  await page.getByRole("alert").waitFor();
  await link.click();
  await page.locator(".steps h2", { hasText: /tombstone/i }).waitFor();
}
