// Tests free play's steady traffic, speed of time, chart, settings and leaders.
//
//   node living_cluster.js CHROMIUM KLAMM
//
// The last line of output starts with OK, or reports the failure.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { broker, browse, open_details, SERVED, stage_settled } from "./actions.js";
import { serve_course } from "./console_actions.js";
import { assertQuality, SMALL_LAPTOP } from "./quality.js";

const [chromium, klamm] = process.argv.slice(2);

await browse(chromium, SERVED, async open => {
  const page = await open(`${await serve_course(klamm)}#play`, { viewport: SMALL_LAPTOP, reducedMotion: "reduce" });
  await traffic_runs_with_the_clock(page);
  await chart_selects_a_moment(page);
  await settings_change_in_a_branch(page);
  await export_has_the_same_result(page);
  await leaders_pile_up_and_move_back(page);
  await assertQuality(page, "the chart and the leaders");
  await unclean_election_ends_an_outage(page);
});

// Activates buttons with the keyboard.
async function activate(page, ...names) {
  for (const name of names) {
    await page.getByRole("button", { name, exact: true }).press("Enter");
    await stage_settled(page);
  }
}

async function seconds(page) {
  return Number(await page.locator("[role=slider][aria-busy=false]").getAttribute("aria-valuenow"));
}

// Runs the clock for at least one tick, and returns the simulated seconds that have passed.
async function run_clock(page) {
  const start = await seconds(page);
  await page.getByRole("button", { name: "Resume time" }).click();
  await page.locator(`[role=slider]:not([aria-valuenow="${start}"])`).waitFor();
  await activate(page, "Pause time");
  return Math.round((await seconds(page)) - start);
}

async function traffic_runs_with_the_clock(page) {
  await activate(page, "Pause time", "Start traffic");
  await open_details(page, "Chart");
  await page.getByLabel("Speed of time").selectOption("10");
  const passed = await run_clock(page);
  assert.equal(passed % 5, 0, "a tick has five seconds at this speed");
  const sent = Number((await broker(page, 1)).end) - 2;
  assert.ok(sent === passed || sent === passed + 1, `${sent} records in ${passed} s`);
}

async function chart_selects_a_moment(page) {
  await activate(page, "Crash broker 1", "+30 s");
  const chart = page.getByRole("slider");
  const roles = () => chart.locator(".play-role").evaluateAll(all => all.map(role => role.title));
  const expected = ["Broker 1: Leader", "Broker 1: Not in ISR", "Broker 2: In ISR", "Broker 2: Leader", "Broker 3: In ISR"];
  assert.deepEqual(await roles(), expected);
  const end = await seconds(page);
  const press = async key => {
    await chart.press(key);
    return seconds(page);
  };

  // The election is in the middle of the wait.
  const elected = await press("PageDown");
  assert.match(await chart.getAttribute("aria-valuetext"), /leader 2; ISR 2, 3;/);
  assert.equal(await press("ArrowLeft"), elected - 1);
  assert.match(await page.locator(".stage-partition").innerText(), /Leader broker 1/);
  assert.deepEqual(await roles(), expected, "the chart still shows the complete run");
  assert.equal(await press("PageUp"), elected);
  await activate(page, "Next");
  assert.equal(await seconds(page), end, "Next finishes the wait");

  const { width } = await chart.boundingBox();
  await chart.click({ position: { x: (width * (end - 5.5)) / end, y: 20 } });
  assert.equal(await seconds(page), end - 5);
}

async function choose_settings(page, settings, button) {
  await activate(page, "Settings");
  for (const [name, value] of Object.entries(settings)) await page.getByRole("combobox", { name }).selectOption(value);
  await activate(page, button);
  return (await page.locator(".play-settings > span").allInnerTexts()).join(", ");
}

async function settings_change_in_a_branch(page) {
  const moment = await seconds(page);
  const shown = await choose_settings(page, { "min.insync.replicas": "1" }, "Apply");
  assert.equal(shown, "Replication factor 3, min.insync.replicas 1, Unclean elections off");
  assert.equal(await page.getByLabel("Branch", { exact: true }).inputValue(), "1");
  assert.equal(Math.round(await seconds(page)), moment);
  await activate(page, "Start broker 1");
  await run_clock(page);
  await activate(page, "Stop traffic");
  const { end } = await broker(page, 2);
  await activate(page, "+10 s");
  assert.equal((await broker(page, 2)).end, end, "the traffic has stopped");
}

async function export_has_the_same_result(page) {
  await activate(page, "Export");
  const { at_ms, state } = run_scenario(await page.getByRole("textbox", { name: "Scenario", exact: true }).inputValue()).steps.at(-1);
  await activate(page, "Close");
  assert.equal(await seconds(page), at_ms / 1000);
  const [{ leader, leader_epoch, isr, replicas }] = state.partitions;
  const facts = await page.locator(".stage-partition b").allInnerTexts();
  assert.deepEqual(facts, ["orders-0", `broker ${leader}`, isr.toSorted().join(", "), `${leader_epoch}`]);
  for (const { broker: id, log } of replicas) {
    const shown = await broker(page, id);
    assert.deepEqual([shown.end, shown.high_watermark], [`${log.end}`, `${log.high_watermark}`]);
    const values = shown.log.match(/\bt\d+/g);
    assert.deepEqual(values, log.records.slice(-values.length).map(record => record.value));
  }
}

function run_scenario(text) {
  const directory = mkdtempSync(join(tmpdir(), "klamm-export-"));
  try {
    const file = join(directory, "mine.kdl");
    writeFileSync(file, text);
    return JSON.parse(execFileSync(klamm, ["scenario", "run", "--json", file], { maxBuffer: Infinity })).runs[0];
  } finally {
    rmSync(directory, { recursive: true });
  }
}

async function leaders_pile_up_and_move_back(page) {
  await page.getByLabel("Speed of time").selectOption("0.5");
  const shown = await choose_settings(page, { Brokers: "2", Partitions: "4" }, "Start a new cluster");
  assert.equal(shown, "Partitions 4, Replication factor 2, min.insync.replicas 1, Unclean elections off");
  await activate(page, "Pause time", "Leaders");
  const rows = () => page.locator(".play-leaders tbody tr").evaluateAll(all =>
    all.map(row => [...row.querySelectorAll("td")].map(cell => cell.textContent).join(", ")));
  const balanced = ["★Leader, In ISR, ★Leader, In ISR", "In ISR, ★Leader, In ISR, ★Leader"];
  assert.deepEqual(await rows(), balanced);
  await activate(page, "Crash broker 1", "+10 s");
  assert.ok(await page.getByRole("button", { name: "Elect preferred leaders" }).isDisabled());
  await activate(page, "Start broker 1", "+10 s");
  const piled_up = ["★In ISR, In ISR, ★In ISR, In ISR", "Leader, ★Leader, Leader, ★Leader"];
  assert.deepEqual(await rows(), piled_up);
  await activate(page, "Wait 5 min");
  assert.deepEqual(await rows(), balanced);
  await activate(page, "Step back");
  assert.deepEqual(await rows(), piled_up);
  await activate(page, "Elect preferred leaders");
  assert.deepEqual(await rows(), balanced);
}

async function unclean_election_ends_an_outage(page) {
  await activate(page, "Crash broker 2", "+10 s", "Crash broker 1", "+10 s", "Start broker 2", "+10 s");
  assert.match(await choose_settings(page, { "Unclean elections": "on" }, "Apply"), /Unclean elections on$/);
  assert.match(await page.locator(".stage-partition").innerText(), /Leader none/);
  await activate(page, "Elect a leader now");
  assert.match(await page.locator(".stage-partition").innerText(), /Leader broker 2/);
}
