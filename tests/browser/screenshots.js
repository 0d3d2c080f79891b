// Generates the screenshots of the README and the guides, in docs/images.
//
//   node screenshots.js CHROMIUM KLAMM [NAME...]
//
// The names select some of the screenshots. The report is that of a failing Python test, so `python3`
// needs pytest and confluent-kafka.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import kafkajs from "kafkajs";
import { browse, open_details, reaches_step, stage_settled } from "./actions.js";
import { open_tab, post, serve, serve_course } from "./console_actions.js";
import { SCREENS, SMALL_LAPTOP } from "./quality.js";

const [chromium, binary, ...names] = process.argv.slice(2);
const klamm = resolve(binary);
const root = join(import.meta.dirname, "../..");
const studio_url = await serve_course(klamm);
const SHOTS = { course, studio, leaders, console: message_browser, report };

await browse(chromium, /^(about:|file:|blob:|data:|http:\/\/127\.0\.0\.1:)/, async open => {
  for (const name of names.length ? names : Object.keys(SHOTS)) {
    assert.ok(SHOTS[name], `unknown screenshot ${name}; choose from ${Object.keys(SHOTS).join(", ")}`);
    const page = await open("about:blank");
    await page.setViewportSize(SCREENS.laptop);
    await SHOTS[name](page, async () => {
      await page.mouse.move(0, 0);
      await page.evaluate(() => document.activeElement.blur());
      await page.screenshot({ path: join(root, "docs/images", `${name}.png`), animations: "disabled" });
      await page.close();
    });
  }
});

async function course(page, save) {
  await page.setViewportSize(SMALL_LAPTOP);
  await page.goto(`${studio_url}#chapter=isr`);
  for (let step = 1; step < 3; step += 1) await page.getByRole("button", { name: "Next", exact: true }).click();
  await page.getByRole("button", { name: /^Yes, because/ }).click();
  await reaches_step(page, 4);
  await save();
}

async function studio(page, save) {
  await page.goto(`${studio_url}#play`);
  await page.getByRole("button", { name: "Pause time" }).click();
  await page.getByLabel("acks", { exact: true }).selectOption("1");
  await click(page, "Start traffic", "+10 s", "Crash broker 1", "+30 s", "Start broker 1", "+10 s");
  await click(page, "Block fetches of broker 3", ...Array(5).fill("+1 s"));
  await open_details(page, "Chart");
  await save();
}

async function leaders(page, save) {
  await page.setViewportSize(SMALL_LAPTOP);
  await page.goto(`${studio_url}#play`);
  await click(page, "Settings");
  await page.getByRole("combobox", { name: "Partitions" }).selectOption("6");
  await click(page, "Start a new cluster", "Pause time", "Leaders", "Crash broker 1", "+30 s", "Start broker 1", "+10 s");
  await save();
}

async function click(page, ...names) {
  for (const name of names) {
    await page.getByRole("button", { name, exact: true }).click();
    await stage_settled(page);
  }
}

async function message_browser(page, save) {
  const { child, http, bootstrap } = await serve(klamm);
  try {
    await post(http, "/v1/steps", "create-topic orders partitions=3\ncreate-topic payments partitions=3");
    const kafka = new kafkajs.Kafka({ clientId: "shop", brokers: bootstrap.split(","), logLevel: kafkajs.logLevel.NOTHING });
    const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
    await producer.connect();
    const [customers, items] = [["Ada", "Grace", "Alan", "Edsger", "Barbara"], ["book", "lamp", "pen"]];
    const messages = Array.from({ length: 240 }, (_, at) => ({
      key: `order-${1000 + at}`,
      value: JSON.stringify({ order: 1000 + at, customer: customers[at % 5], item: items[at % 3], total: 5 + (at * 37) % 90 }),
      headers: { source: "checkout" },
      timestamp: String(Date.now() - 1700 * (240 - at)),
    }));
    await producer.send({ topic: "orders", messages });
    await producer.disconnect();
    await page.goto(http);
    await open_tab(page, "Messages");
    await page.getByRole("button", { name: /partition \d, offset/ }).nth(2).click();
    await page.locator(".record-view pre").first().waitFor();
    await save();
  } finally {
    child.kill();
  }
}

async function report(page, save) {
  const directory = mkdtempSync(join(tmpdir(), "klamm-screenshots-"));
  try {
    const python = join(root, "packages/python");
    const env = { ...process.env, KLAMM: klamm, KLAMM_REPORT: "1", KLAMM_REPORT_DIR: directory, PYTHONPATH: join(python, "src") };
    const test = "tests/failing_shop.py::test_no_order_is_lost";
    const { stdout, stderr } = spawnSync("python3", ["-m", "pytest", "-p", "no:cacheprovider", test], { cwd: python, env });
    const file = readdirSync(directory).find(file => file.endsWith(".html"));
    assert.ok(file, `the test wrote no report:\n${stdout}${stderr}`);
    await page.goto(pathToFileURL(join(directory, file)).href);
    await page.locator(".report-record[data-highlighted]").first().waitFor();
    await save();
  } finally {
    rmSync(directory, { recursive: true });
  }
}
