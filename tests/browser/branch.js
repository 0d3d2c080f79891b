// Continues from the report that report.js opens, in the studio's cluster view.
//
//   node branch.js CHROMIUM PAGE.html
//
// The last line of output starts with OK, or reports the failure.

import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { browse, failure, labels_do_not_overlap, replica, step } from "./actions.js";
import { branch } from "./report_actions.js";

const [chromium, page_file] = process.argv.slice(2);

await browse(chromium, /^(file|blob):/, async open => {
  const page = await open(pathToFileURL(page_file).href);
  await branch(page);
  assert.match(await failure(page), /^\S.* failed:\s.*<b>cake<\/b>/s);
  const partitions = await page.locator(".partition h3").allInnerTexts();
  assert.deepEqual(partitions.map(text => text.split(/\s/)[0]), ["orders-0"]);
  const replicas = await Promise.all([1, 2, 3].map(row => replica(page, row)));
  assert.deepEqual(replicas.map(({ who }) => who.replace(/^\d /, "")), ["leader", "in sync", "in sync"]);
  for (const { log } of replicas) assert.match(log, /^epoch 0: tea\b/);

  // klamm's internal client, which created the topic, is not listed.
  const clients = await page.getByRole("list", { name: "Clients" }).getByRole("listitem").allInnerTexts();
  assert.ok(clients.length > 0 && !clients.some(name => name.includes("klamm")), `clients: ${clients}`);

  // Step back to before the record was produced, then forward again.
  const last = await step(page);
  await page.keyboard.press("ArrowLeft");
  assert.equal(await step(page), last - 1);
  await page.keyboard.press("Home");
  assert.equal(await step(page), 1);
  assert.equal(await page.locator(".partition", { hasText: "tea" }).count(), 0);
  // The client has a box from the start, so the layout does not shift when it sends.
  await page.locator(".playback summary").press("Enter");
  const brokers = page.getByRole("list", { name: "Brokers" });
  const top = await brokers.evaluate(list => list.offsetTop);
  let sent = 0;
  for (let at = 1; at < last; at += 1) {
    await page.locator(".steps [aria-current]").press("ArrowRight");
    assert.equal(await step(page), at + 1);
    await page.locator(".message-list li").or(page.getByText("No messages.")).first().waitFor();
    assert.equal(await brokers.evaluate(list => list.offsetTop), top);
    const produce = page.locator(".message-list li", { hasText: /→ broker \d: Produce request/ });
    if (await produce.count()) {
      await starts_at_its_client(page, await produce.innerText());
      await labels_do_not_overlap(page);
      sent += 1;
    }
  }
  assert.equal(sent, 1);
  assert.deepEqual(await replica(page, 1), replicas[0]);
});

// Checks that the request in the diagram starts at the client named in the message list.
async function starts_at_its_client(page, entry) {
  const clients = page.getByRole("list", { name: "Clients" }).getByRole("listitem");
  const names = await clients.allInnerTexts();
  const at = names.findIndex(name => entry.includes(` ${name.trim()} →`));
  assert.ok(at >= 0, `${entry} matches none of the clients ${names}`);
  const slider = page.getByRole("slider", { name: "Time within the step" });
  await slider.press("Home");
  const produce = page.locator(".wires .request", { hasText: "Produce" });
  while (!(await produce.count())) await slider.press("ArrowRight");
  const { x, y, width, height } = await clients.nth(at).boundingBox();
  const leaves = await produce.locator("> path").evaluate(path => {
    const [start, picture] = [path.getPointAtLength(0), path.ownerSVGElement.getBoundingClientRect()];
    return [start.x + picture.x, start.y + picture.y];
  });
  assert.deepEqual(leaves.map(Math.round), [x + width / 2, y + height].map(Math.round));
}
