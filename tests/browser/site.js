// Reads the documentation on the static site, and runs its course on the WebAssembly engine.
//
//   node site.js CHROMIUM SITE
//
// The last line of output starts with OK, or reports the failure.

import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { browse, hidden, reaches_step } from "./actions.js";
import { check_lesson } from "./lesson_checks.js";
import { check_playback } from "./playback_checks.js";
import { SCREENS } from "./quality.js";

const [chromium, site] = process.argv.slice(2);
const home = pathToFileURL(join(site, "index.html")).href;

await browse(chromium, /^(file:|blob:|http:\/\/127\.0\.0\.1:)/, async open => {
  links_resolve();
  await reads_without_scripts(await open(home, { javaScriptEnabled: false, viewport: { width: 360, height: 700 } }));
  const page = await open(home, { viewport: SCREENS.laptop });
  await page.getByRole("navigation", { name: "Site" }).getByRole("link", { name: "Course" }).click();
  await page.getByRole("link", { name: "Start the course" }).waitFor();
  await page.goBack();
  await searches(page);
  await runs_the_engine(page);
  await page.close();

  const origin = await serve_from_a_subdirectory();
  await check_playback(open, `${origin}/klamm/studio.html`);
  await check_lesson(open, `${origin}/klamm/studio.html`);
  await shows_a_message_while_loading(await open(`${origin}/lecture.html`), origin);
  await plays_in_an_iframe(await open(`${origin}/lecture.html`, { viewport: SCREENS.laptop }));
});

// Serves the studio as GitHub Pages serves a project's site, and a page that embeds it. Returns the origin.
async function serve_from_a_subdirectory() {
  const pages = {
    "/klamm/studio.html": readFileSync(join(site, "studio.html")),
    "/lecture.html": `<!doctype html><input autofocus><div style="height: 3000px"></div>
      <iframe src="klamm/studio.html?embed#chapter=isr" width="960" height="700"></iframe>`,
  };
  const server = createServer(({ url }, response) => {
    if (url === "/stalled.html") {
      // The rest of the download never arrives.
      const studio = pages["/klamm/studio.html"];
      response.writeHead(200, { "content-type": "text/html; charset=utf-8" });
      return response.write(studio.subarray(0, studio.indexOf("<!--engine-->")));
    }
    const page = pages[url.split("?")[0]];
    response.writeHead(page ? 200 : 204, { "content-type": "text/html; charset=utf-8" }).end(page);
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return `http://127.0.0.1:${server.address().port}`;
}

async function shows_a_message_while_loading(page, origin) {
  await page.goto(`${origin}/stalled.html`, { waitUntil: "commit" });
  await page.getByRole("status").getByText("Loading klamm…").waitFor();
  await page.close();
}

async function plays_in_an_iframe(page) {
  const frame = page.frameLocator("iframe");
  await reaches_step(frame, 1);
  assert.deepEqual(await page.evaluate(() => [scrollY, document.activeElement.localName]), [0, "input"]);
  await frame.getByRole("button", { name: "Next", exact: true }).click();
  await reaches_step(frame, 2);
  assert.equal(await frame.getByRole("banner").count(), 0);
  assert.deepEqual(await hidden(page.frames()[1], ".stage-broker, .stage-tools button, .course-prose, .course-controls button"), []);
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

async function reads_without_scripts(page) {
  const sidebar = page.getByRole("navigation", { name: "Pages" });
  for (const path of ["guides/quickstart", "concepts/index", "reference/command-line", "internals/decisions/index"]) {
    assert.equal(await sidebar.locator(`a[href="docs/${path}.html"]`).count(), 1, `the sidebar must list ${path}`);
  }
  await sidebar.locator('a[href="docs/concepts/index.html"]').click();
  await page.getByRole("main").getByRole("link", { name: "Acknowledgements" }).click();
  await page.getByRole("heading", { name: "Acknowledgements" }).waitFor();
  assert.match(await page.getByRole("main").innerText(), /The leader crashes, and broker 2 takes over/);
  assert.doesNotMatch(await page.getByRole("main").innerText(), /hold-fetches 2 3\n|Correct\./, "steps and answers start collapsed");
  const wide = await page.evaluate(() => document.documentElement.scrollWidth > innerWidth);
  assert.equal(wide, false, "the page must fit a phone's width");
  await page.close();
}

async function searches(page) {
  await page.getByLabel("Search").fill("high watermark");
  await page.getByRole("search").getByRole("link", { name: "The high watermark", exact: true }).click();
  await page.getByRole("heading", { name: "The high watermark", level: 1 }).waitFor();
}

async function runs_the_engine(page) {
  await page.getByRole("link", { name: "Play", exact: true }).first().click();
  await page.getByRole("heading", { name: "3. The high watermark" }).waitFor();
  await reaches_step(page, 1);
  await page.getByRole("link", { name: "Free play" }).click();
  await page.getByRole("button", { name: "Crash broker 1", exact: true }).click();
  await page.locator(".stage-partition", { hasText: "Leader broker 2" }).waitFor();
}
