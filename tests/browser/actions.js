// Shared user actions and assertions for the studio tests.

import assert from "node:assert/strict";
import { chromium } from "playwright-core";
// Later releases send a command that Debian's Firefox does not have.
import { firefox } from "playwright-for-firefox";
import { watch } from "./quality.js";

// The test build of the engine is slow, and the machine may be busy.
const TIMEOUT_MS = 90_000;

// The URLs of a page that klamm serves.
export const SERVED = /^http:\/\/127\.0\.0\.1:/;

function launch(executablePath) {
  // This channel drives an unpatched Firefox through WebDriver BiDi.
  if (executablePath.includes("firefox")) return firefox.launch({ executablePath, channel: "moz-firefox" });
  // Chromium's sandbox needs privileges that containers rarely grant, and the page is trusted.
  return chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-dev-shm-usage"] });
}

// Runs `use` with a browser. The last line of output starts with OK, or reports the failure. A
// request to any URL that does not match `allowed_urls` fails the test.
export async function browse(executablePath, allowed_urls, use) {
  const errors = [];
  const browser = await launch(executablePath);
  const open = async (address, options) => {
    const page = await browser.newPage(options);
    page.setDefaultTimeout(TIMEOUT_MS);
    // Allows `assertQuality` on this page.
    watch(page, address.startsWith("http") ? address : undefined);
    // Firefox looks for an icon, which the content security policy blocks.
    page.on("pageerror", error => `${error}`.includes("/favicon.ico") || errors.push(`error: ${error}`));
    page.on("console", message => message.type() === "error" && errors.push(`console: ${message.text()}`));
    page.on("request", request => allowed_urls.test(request.url()) || errors.push(`unexpected request to ${request.url()}`));
    await page.goto(address);
    return page;
  };
  try {
    await use(open, errors);
    assert.deepEqual(errors, []);
    console.log("OK");
  } catch (error) {
    console.log(`FAILED ${error.stack ?? error} ${errors.join("\n")}`);
    process.exitCode = 1;
  } finally {
    await browser.close();
  }
}

// Returns the number of the selected step, and checks that the controls show the same number.
export async function step(page) {
  const marked = await page.locator(".steps li").evaluateAll(rows =>
    rows.findIndex(row => row.querySelector("[aria-current]")) + 1);
  assert.match(await page.locator(".play-position").innerText(), new RegExp(`^${marked} of`));
  return marked;
}

// Returns the failure message of an HTML report. Checks that the report opens at the last step and
// is titled with the test's name.
export async function failure(page) {
  const rows = page.locator(".steps li");
  await rows.filter({ hasText: "Test failed: " }).waitFor();
  assert.equal(await step(page), await rows.count());
  const banner = page.locator(".failure-message");
  assert.equal(`${await page.locator(".course-bar h2").innerText()}:`, await banner.locator("b").innerText());
  const first = banner.locator("> pre");
  assert.ok(await first.evaluate(text => text.scrollHeight <= text.clientHeight), "the failure message must be visible without scrolling");
  return `${await banner.locator("b").innerText()} ${await first.innerText()}`;
}

// Returns the texts of the selected elements that are off the screen or covered. Ignores those that are not rendered.
export function hidden(page, selector) {
  return page.evaluate(selector => {
    const all = [...document.querySelectorAll(selector)].filter(element => element.checkVisibility());
    if (!all.length) return [`nothing matches ${selector}`];
    return all.filter(element => {
      const { x, width, top, bottom } = element.getBoundingClientRect();
      return [top + 4, bottom - 4].some(y => !element.contains(document.elementFromPoint(x + width / 2, y)));
    }).map(element => element.innerText);
  }, selector);
}

// Waits until a step of a scene or a lesson is shown, with its verdict, and its animation has finished.
export const reaches_step = (page, number) =>
  page.locator(`.course-player:has(.course-progress i.seen:nth-of-type(${number})):not(:has(.course-pending)) .stage[aria-busy=false]`).waitFor();

// Waits until free play or a lesson has run its actions, and the stage has finished its animation.
export const stage_settled = page => page.locator(":is(.play, .lesson)[aria-busy=false] .stage[aria-busy=false]").waitFor();

// Returns a broker on the stage as a screen reader sees it: badges, records, log end offset, high
// watermark, and a follower's fetch and lag.
export async function broker(page, id) {
  await stage_settled(page);
  return page.getByRole("listitem", { name: `Broker ${id}`, exact: true }).evaluate(row => {
    const texts = selector => [...row.querySelectorAll(selector)].map(one => one.textContent);
    const [end, high_watermark] = texts("dd");
    const [log] = texts(".stage-replica .visually-hidden");
    return { who: texts(".badge").join(", "), log, end, high_watermark, follower: texts(".stage-follower > span").join("; ") };
  });
}

// Selects one of the tabs next to the stage.
export const open_details = (page, name) => page.getByRole("tab", { name, exact: true }).click();

// Returns a replica's row in the console as a screen reader sees it: role, records, log end offset
// and high watermark.
export async function replica(page, broker) {
  const row = page.locator(".partition tbody tr").nth(broker - 1);
  const [end, high_watermark] = await row.locator(".number").allInnerTexts();
  return { who: (await row.locator("th").innerText()).trim(), log: await row.locator(".lane .visually-hidden").innerText(), end, high_watermark };
}
