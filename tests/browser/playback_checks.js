// Checks of the messages, the segments, the experiments and the exported files. They run with the
// binary as the engine, and on the static site.

import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { broker, hidden, open_details, reaches_step, stage_settled } from "./actions.js";
import { assertQuality, SMALL_LAPTOP, SMALL_PHONE } from "./quality.js";

const button = (page, name) => page.getByRole("button", { name, exact: true });
const row = (page, id) => page.getByRole("listitem", { name: `Broker ${id}`, exact: true });
const bar = page => page.getByRole("region", { name: "Messages" });
const legend = page => page.getByRole("list", { name: "Legend" });

/** `open` opens a page, and `studio` is the URL of the studio. */
export async function check_playback(open, studio) {
  const page = await open(`${studio}#play`, { viewport: SMALL_LAPTOP, reducedMotion: "reduce" });
  const directory = mkdtempSync(join(tmpdir(), "klamm-playback-"));
  try {
    await keyboard_plays_messages(page);
    await exports_work_offline(page, open, directory);
    await link_keeps_the_message(page);
    await distant_offsets_stay_visible(page);
    await starting_broker_is_no_leader(page);
    await both_leaders_are_drawn(page);
    await experiments_show_their_effect(page);
    await read_follows_the_index(page);
    await scene_asks_for_the_next_message(page);
    await scenes_draw_their_subjects(page, studio);
    await phone_has_the_label_and_the_legend(page);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/** What the stage states at a place of the course. */
const SUBJECTS = {
  "faults&part=2&step=3": /Request 2: a, sequence 0 seen before: not appended acknowledged at offset 0/,
  "elections&part=1&step=4": /Heartbeat of broker 1 6.5 s ago, limit 9 s Heartbeat of broker 2 0.5 s ago/,
  "elections&part=2&step=3": /Broker 1 Shutting down/,
  "groups&part=1&step=3": /orders-0 Assigned to ann .* orders-1 Assigned to bob/,
  "groups&part=2&step=4": /committed offset 3 position of bob: 5/,
  "groups&part=4&step=3": /eve 576221780 0 orders-0 max 123259673 1 orders-1/,
  "transactions&part=1&step=3": /a open b open x .* last stable offset 0/,
  "transactions&part=1&step=5": /a committed b committed x commit marker c aborted abort marker/,
  "share-groups&part=1&step=4": /b archived by ann 1 delivery c acquired by bob 2 deliveries/,
  "share-groups&part=2&step=4": /bad archived 2 deliveries 2 locks expired/,
  "controller&part=1&step=3": /Controller 100 standby Epoch 2 Voted for 101 .* epoch 2 begins/,
  "controller&part=1&step=4": /1 of 3 controllers are running: no majority No active controller/,
};

async function scenes_draw_their_subjects(page, studio) {
  for (const [place, expected] of Object.entries(SUBJECTS)) {
    await page.goto("about:blank");
    await page.goto(`${studio}#chapter=${place}`);
    await page.locator(".stage[aria-busy=false]").waitFor();
    assert.match((await page.locator(".stage").innerText()).replace(/\s+/g, " "), expected);
    await assertQuality(page, place);
  }
}

async function click(page, ...names) {
  for (const name of names) {
    await button(page, name).click();
    await stage_settled(page);
  }
}

async function new_cluster(page) {
  await click(page, "New cluster", "Pause time");
}

// Returns the description of each remaining message, and stops at the last one.
async function play_to_the_end(page) {
  const lines = [];
  while (await button(page, "Next message").isEnabled()) {
    await page.keyboard.press("ArrowRight");
    await bar(page).getByText(`${lines.length + 1} of `).waitFor();
    lines.push(await bar(page).locator("b").innerText());
  }
  return lines;
}

async function keyboard_plays_messages(page) {
  await click(page, "Pause time", "Send a record", "+1 s");
  await button(page, "Step back").click();
  await stage_settled(page);
  await button(page, "Messages").press("Enter");
  await bar(page).getByText("Before the first message").waitFor();
  assert.equal((await broker(page, 1)).end, "2");
  assert.match((await broker(page, 2)).follower, /^Fetch from offset 2.*: waiting at the leader$/);
  const lines = await play_to_the_end(page);
  assert.deepEqual(lines.filter(line => !line.includes("broker 3")), [
    "shop → broker 1: Produce c, sequence 2, acks=all",
    "broker 1 → broker 2: c, high watermark 2",
    "broker 2 → broker 1: Fetch from 3, epoch 0",
    "broker 1 → shop: Acknowledged at offset 2",
  ]);
  assert.deepEqual([(await broker(page, 1)).high_watermark, (await broker(page, 2)).high_watermark], ["3", "2"]);

  // Going back undoes the last fetch, which had moved the high watermark.
  await page.keyboard.press("ArrowLeft");
  await page.keyboard.press("ArrowLeft");
  await row(page, 1).getByText("high watermark waits for broker 3").waitFor();
  assert.match(await row(page, 1).innerText(), /Broker 2 is at\s+3\s+Broker 3 is at\s+2/);
  await assertQuality(page, "messages");
  await page.emulateMedia({ reducedMotion: "reduce" });
  await page.keyboard.press("Escape");
  await page.locator("button:focus", { hasText: "Messages" }).waitFor();
  assert.equal((await broker(page, 1)).high_watermark, "3");
}

async function exports_work_offline(page, open, directory) {
  await button(page, "Export").click();
  const save = async (name, file) => {
    const [download] = await Promise.all([page.waitForEvent("download"), button(page, name).click()]);
    await download.saveAs(join(directory, file));
    return join(directory, file);
  };
  const picture = readFileSync(await save("Save picture as SVG", "stage.svg"), "utf8");
  const texts = await page.evaluate(
    svg => [...new DOMParser().parseFromString(svg, "image/svg+xml").querySelectorAll("text")].map(text => text.textContent),
    picture,
  );
  for (const text of ["high watermark", "Leader", "c"]) assert.ok(texts.includes(text), `${text} is not in ${texts}`);
  assert.match(picture, /^<svg[^>]*><rect [^>]*fill="rgb/, "the picture has a background");
  assert.ok(!texts.includes("Crash") && !picture.includes("foreignObject"));

  const file = pathToFileURL(await save("Save run as HTML", "run.html")).href;
  await button(page, "Close").click();
  const offline = await open(`${file}?embed`, { viewport: { width: 900, height: 700 }, offline: true });
  await stage_settled(offline);
  assert.equal(await offline.getByRole("banner").count(), 0, "the compact mode has no header");
  await button(offline, "Messages").click();
  await bar(offline).waitFor();
  assert.equal((await play_to_the_end(offline))[0], "shop → broker 1: Produce c, sequence 2, acks=all");
  await button(offline, "Next").click();
  await offline.locator(".steps [aria-current]", { hasText: "Wait 1 s" }).waitFor();
  await offline.close();
}

// The click adds two steps, which are played together.
async function link_keeps_the_message(page) {
  await new_cluster(page);
  await click(page, "Start traffic", "Block fetches of broker 3", "Messages", "Next message");
  await page.waitForURL(/message=1&/);
  const shown = await bar(page).innerText();
  await page.reload();
  await stage_settled(page);
  assert.equal(await bar(page).innerText(), shown);
  await page.getByRole("link", { name: "Free play" }).click();
  await button(page, "Pause time").waitFor();
}

async function distant_offsets_stay_visible(page) {
  await new_cluster(page);
  assert.doesNotMatch(await legend(page).innerText(), /truncated|marker|further records/);
  await page.getByLabel("acks", { exact: true }).selectOption("1");
  await click(page, "Start traffic", "Follow", "+10 s", "Block fetches of broker 3", "+10 s", "+10 s");
  const { high_watermark, end } = await broker(page, 1);
  assert.ok(end - high_watermark >= 20, `${high_watermark} to ${end}`);
  assert.deepEqual([await page.locator(".log .hw").count(), await page.locator(".log .leo").count()], [3, 3]);
  const last_committed = `t${high_watermark - 1}`;
  await row(page, 3).locator(`[data-record="${high_watermark - 1}@0"]`, { hasText: last_committed }).waitFor();
  assert.match(await legend(page).innerText(), /further records/);
  const received = await page.getByRole("listitem", { name: "billing" }).locator(".stage-chip").allInnerTexts();
  assert.equal(received.at(-1).trim(), last_committed, "the consumer follows up to the high watermark");
}

async function starting_broker_is_no_leader(page) {
  await new_cluster(page);
  await click(page, "Crash broker 1", "Start broker 1");
  assert.match((await broker(page, 1)).who, /^Starting, Listed as leader/);
  assert.match((await broker(page, 2)).follower, /no response/);
  assert.equal(await page.locator(".stage-broker.leader").count(), 0);
}

// Plays an experiment to its end, and continues in free play.
async function experiment(page, label, title) {
  await button(page, label).click();
  await page.getByRole("heading", { name: title, level: 2 }).waitFor();
  await reaches_step(page, 1);
  assert.match(await page.locator(".course-note").innerText(), /Watch /);
  for (let step = 2; await button(page, "Next").count(); step += 1) {
    await button(page, "Next").click();
    await reaches_step(page, step);
    assert.deepEqual(await page.locator(".failed-expectation").allInnerTexts(), []);
  }
  assert.match(await page.locator(".course-note").innerText(), /^What happened:/);
  await button(page, "Free play").click();
  await page.locator(".course-controls .primary:disabled").waitFor();
  await stage_settled(page);
}

async function both_leaders_are_drawn(page) {
  await experiment(page, "Two leaders", "A replaced leader still accepts a record");
  await open_details(page, "Steps");
  await page.locator(".steps button", { hasText: "sends y" }).click();
  assert.match((await broker(page, 1)).who, /Leader of epoch 0/);
  assert.match((await broker(page, 2)).who, /^Leader,/);
  assert.equal(await page.locator(".mark-label").count(), 2);

  await page.locator(".steps button", { hasText: "Heal all faults" }).click();
  await open_details(page, "Events");
  await page.getByRole("button", { name: /^Why: Node 1 truncated/ }).click();
  await page.getByText("its last record was in epoch 0, and the leader's epoch 0 ends at offset 2").waitFor();
}

async function experiments_show_their_effect(page) {
  await experiment(page, "Slow follower", "A slow follower holds back the high watermark");
  assert.match((await broker(page, 3)).who, /Not in ISR/);
  await experiment(page, "Unclean election", "An unclean election loses a committed record");
  await page.getByText('"c" acknowledged, then lost').waitFor();
  await experiment(page, "Retention", "Retention deletes whole segments");
  assert.ok((await row(page, 1).locator(".record.removed").count()) > 0);
  assert.match(await row(page, 1).locator(".stage-segment.active").getAttribute("title"), /^\d{20}\.log \(active\)$/);
  await assertQuality(page, "segments");
  await page.emulateMedia({ reducedMotion: "reduce" });
}

async function read_follows_the_index(page) {
  await page.evaluate(() => location.assign("#chapter=log&part=4&step=3"));
  await reaches_step(page, 3);
  const index = page.getByRole("region", { name: "Offset index" });
  assert.match(await index.innerText(), /00000000000000000002\.index\s+Offset\s+Byte position\s+9\s+231$/);
  await page.getByRole("button", { name: /^At the position of the entry/ }).click();
  await reaches_step(page, 4);
  assert.match(await index.innerText(), /byte 231 has offsets 8 to 9\. It is skipped\.\s+The batch at byte 308 has offsets 10 to 11/);
  await assertQuality(page, "offset index");
  await page.emulateMedia({ reducedMotion: "reduce" });

  // The links to a task and the stored progress are older than this scene.
  await page.evaluate(() => location.assign("#chapter=log&part=3"));
  await page.getByRole("region", { name: "Task" }).waitFor();
}

async function scene_asks_for_the_next_message(page) {
  await page.evaluate(() => location.assign("#chapter=high-watermark&part=4&step=4"));
  await reaches_step(page, 4);
  await page.locator(".course-question button", { hasText: "high watermark 2" }).click();
  await reaches_step(page, 5);
  assert.equal(await row(page, 2).locator(".stage-message").innerText(), "From broker 1: c, high watermark 2");
}

async function phone_has_the_label_and_the_legend(page) {
  await page.setViewportSize(SMALL_PHONE);
  await page.evaluate(() => location.assign("#chapter=isr&step=3"));
  await reaches_step(page, 3);
  await page.locator(".mark-label", { hasText: "high watermark waits for broker 3" }).waitFor();
  await page.locator(".stage-legend summary").click();
  assert.deepEqual(await hidden(page, ".mark-label, .stage-legend summary"), []);
  assert.match(await legend(page).innerText(), /high watermark/);
}
