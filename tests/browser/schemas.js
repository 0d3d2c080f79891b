// Drives the Schema Registry's views: the console's Schemas tab, decoded records, the produce form,
// and the HTML report.
//
//   node schemas.js CHROMIUM KLAMM [SCREENSHOT_DIRECTORY]
//
// The last line of output starts with OK, or reports the failure.

import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import kafkajs from "kafkajs";
import { browse } from "./actions.js";
import { expect_rows, open_tab, serve } from "./console_actions.js";
import { assertQuality, SCREENS, screenshots } from "./quality.js";

const [chromium, klamm, screenshot_directory] = process.argv.slice(2);

const HOSTILE = `</script><img src=x onerror="window.injected=1">/?#%`;
// The columns of the table of records.
const [OFFSET, KEY, VALUE] = [2, 3, 4];

const FIELDS = [
  { name: "id", type: "long" },
  { name: "item", type: "string" },
  { name: "status", type: { type: "enum", name: "Status", symbols: ["PLACED", "SHIPPED"] } },
];
const NOTE = { name: "note", type: ["null", "string"], default: null };
const order_schema = fields => JSON.stringify({ type: "record", name: "Order", namespace: "shop", fields });
const PAYMENT = `syntax = "proto3"; package shop; message Payment { string id = 1; } message Refund { int32 cents = 1; }`;

// In Avro: the id 2^53 + 1, which a JavaScript number cannot represent, "book" and SHIPPED.
const BOOK = "8280808080808020" + "08626f6f6b" + "02";
const BOOK_JSON = `{"id":9007199254740993,"item":"book","status":"SHIPPED"}`;
// The id 2, "pen" and PLACED.
const PEN = "04" + "0670656e" + "00";
const PEN_JSON = `{"id":2,"item":"pen","status":"PLACED"}`;
const framed = (id, hex) => Buffer.from(`00${id.toString(16).padStart(8, "0")}${hex}`, "hex");

const { child, http, bootstrap, schema_registry } = await serve(klamm, [
  ...["--http", "0", "--report", "--schema-registry", "0", "--topic", "orders:1:3", "--topic", "payments:1:3"],
]);
const directory = mkdtempSync(join(tmpdir(), "klamm-schemas-"));

await browse(chromium, /^(http:\/\/127\.0\.0\.1:|blob:|file:)/, async (open, errors) => {
  const page = await open(http);
  await page.setViewportSize(SCREENS.laptop);
  await open_tab(page, "Schemas");
  await page.getByText("No subjects yet").waitFor();

  await populate();
  await subjects(page);
  await differences(page);
  await decoded_records(page);
  await produce_form(page);
  await assert_no_markup(page);
  await page.close();
  await report(open);
  // The browser logs an error for each request that the test expects the server to reject.
  errors.splice(0, errors.length, ...errors.filter(error => !/status of 400/.test(error)));
});
child.kill();
rmSync(directory, { recursive: true });

async function call(method, url, body) {
  const headers = { "Content-Type": "application/json" };
  const response = await fetch(url, { method, headers, body: body && JSON.stringify(body) });
  assert.equal(response.status, 200, await response.clone().text());
  return response;
}

async function register(subject, schemaType, schema, references) {
  const url = `${schema_registry}/subjects/${encodeURIComponent(subject)}/versions`;
  return (await call("POST", url, { schemaType, schema, references })).json();
}

async function populate() {
  // The same schema under a subject that sorts first, which must not be shown for `orders`.
  const order = await register("archive-value", "AVRO", order_schema(FIELDS));
  await register("orders-value", "AVRO", order_schema(FIELDS));
  await register("orders-value", "AVRO", order_schema([FIELDS[0], NOTE, ...FIELDS.slice(1)]));
  await register("orders-value", "AVRO", order_schema([FIELDS[0], NOTE, FIELDS[2]]));
  const key = await register("orders-key", "AVRO", `"string"`);
  await register("payments-value", "PROTOBUF", PAYMENT);
  for (const type of ["integer", "number"]) {
    const { version } = await register(HOSTILE, "JSON", JSON.stringify({ title: HOSTILE, type }));
    const references = [{ name: "amount.json", subject: HOSTILE, version }];
    await register("invoices-value", "JSON", `{"items":{"$ref":"amount.json"}}`, references);
  }
  await call("DELETE", `${schema_registry}/subjects/invoices-value/versions/1`);
  await call("PUT", `${schema_registry}/config/payments-value`, { compatibility: "FULL" });

  const kafka = new kafkajs.Kafka({ brokers: bootstrap.split(","), logLevel: kafkajs.logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
  await producer.connect();
  const guid = Buffer.from(`01${order.guid.replaceAll("-", "")}`, "hex");
  const messages = [
    { key: framed(key.id, "066f2d31"), value: framed(order.id, BOOK) },
    { key: "header", value: Buffer.from(PEN, "hex"), headers: { __value_schema_id: guid } },
    { key: "truncated", value: framed(order.id, "0406") },
    { key: "unknown", value: framed(999, PEN) },
    { key: "plain", value: "no schema" },
  ];
  await producer.send({ topic: "orders", compression: kafkajs.CompressionTypes.GZIP, messages });
  await producer.disconnect();
}

async function check(page, name) {
  await assertQuality(page, name);
  if (screenshot_directory) await screenshots(page, `${screenshot_directory}/${name}`);
}

async function assert_no_markup(page) {
  assert.equal(await page.evaluate(() => window.injected ?? document.images.length), 0, "user text became markup");
}

function button(page, name) {
  return page.getByRole("button", { name, exact: true });
}

/** Checks the added or removed lines, without their indentation. */
async function assert_lines(page, tag, expected) {
  const lines = await page.locator(`.schemas-text ${tag}`).allInnerTexts();
  assert.equal(lines.map(line => line.trim()).join(" "), expected);
}

async function subjects(page) {
  await expect_rows(page, "Subjects", [0, 1, 2, 3], [
    `${HOSTILE} JSON Schema BACKWARD 2`,
    "archive-value Avro BACKWARD 1",
    "invoices-value JSON Schema BACKWARD 2",
    "orders-key Avro BACKWARD 1",
    "orders-value Avro BACKWARD 3",
    "payments-value Protobuf FULL 1",
  ]);
  await check(page, "subjects");
  await page.getByLabel("Filter subjects").fill("INVOICE");
  await expect_rows(page, "Subjects", [0], ["invoices-value"]);

  // Only the reference differs between these versions.
  await page.getByRole("link", { name: "invoices-value" }).click();
  await page.getByText("The text is the same as in version 1").waitFor();
  await page.getByText("was version 1").waitFor();
  await page.getByRole("button", { name: /^Version 1 deleted/ }).waitFor();
  await check(page, "references");
  await button(page, `${HOSTILE}, version 2`).click();
  await page.getByText("1 added").waitFor();
  await assert_lines(page, "ins", `"type": "number"`);
  await assert_no_markup(page);
}

async function differences(page) {
  const [item, note] = [`{ "name": "item", "type": "string" },`, `{ "name": "note", "type": [ "null", "string" ], "default": null },`];
  await page.goto(`${http}/#schemas?subject=orders-value`);
  await page.getByText("Lines compared with version 2").waitFor();
  await assert_lines(page, "ins", "");
  await assert_lines(page, "del", item);
  await page.getByRole("button", { name: /^Version 2/ }).click();
  await page.getByText("Lines compared with version 1").waitFor();
  await assert_lines(page, "ins", note);
  await assert_lines(page, "del", "");

  await page.getByRole("button", { name: /^Version 3/ }).click();
  await page.getByRole("heading", { name: "Version 3" }).waitFor();
  await page.getByLabel("Compare with").selectOption("Version 1");
  await page.reload();
  await page.getByText("Lines compared with version 1").waitFor();
  await assert_lines(page, "del", `"name": "item", "type": "string"`);
  await check(page, "differences");
  await page.getByLabel("Compare with").selectOption("No other version");
  await page.locator(".schemas-text del").first().waitFor({ state: "detached" });
}

async function decoded_records(page) {
  await page.goto(`${http}/#messages?topic=orders&order=oldest`);
  await expect_rows(page, "Records", [KEY, VALUE], [
    `"o-1" ${BOOK_JSON} Avro`,
    `header ${PEN_JSON} Avro 1 header`,
    "truncated 0x 00 00 00 00 01 04 06 not decoded",
    "unknown 0x 00 00 00 03 e7 04 06 70 65 6e 00 not decoded",
    "plain no schema",
  ]);
  await page.getByRole("button", { name: "partition 0, offset 0" }).click();
  await page.locator(".record-view pre", { hasText: `"id": 9007199254740993,` }).waitFor();
  await check(page, "decoded");
  await button(page, "Value as Hex").click();
  await page.getByText("00 00 00 00 01 82 80").waitFor();
  await page.getByRole("link", { name: "orders-value, version 1" }).click();
  await page.getByRole("heading", { name: "Version 1" }).waitFor();

  await page.goBack();
  await page.getByRole("button", { name: "partition 0, offset 2" }).click();
  await page.locator(".record-view").getByText(/Cannot decode the value.*item/).waitFor();
  await page.locator(".record-view pre", { hasText: "00 00 00 00 01 04 06" }).waitFor();
  await check(page, "mismatch");

  // The bytes have only the symbol's index.
  await page.goto(`${http}/#messages?topic=orders&text=SHIPPED`);
  await expect_rows(page, "Records", [OFFSET], ["0"]);
}

async function produce_form(page) {
  await page.goto(`${http}/#messages?topic=orders&from=5`);
  await button(page, "Produce record").click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Version of the value schema").fill("1");
  await dialog.locator("[name=key]").fill(`"o-2"`);
  await dialog.locator("[name=value]").fill(`{"id": 3, "item": "ink", "status": "LOST"}`);
  await button(page, "Produce").click();
  await dialog.getByRole("alert").getByText(/schema \d+ of orders-value.*status/).waitFor();
  await check(page, "produce");
  await dialog.locator("[name=value]").fill(BOOK_JSON);
  await button(page, "Produce").click();
  await expect_rows(page, "Records", [KEY, VALUE], [`"o-2" ${BOOK_JSON} Avro`]);
  const { records } = await (await call("POST", `${http}/v1/topics/orders/search`, { from_offset: 5 })).json();
  assert.equal(records[0].value_base64, framed(1, BOOK).toString("base64"));

  await page.goto(`${http}/#messages?topic=payments`);
  await page.getByText("No records yet").waitFor();
  await button(page, "Produce record").first().click();
  await dialog.getByLabel("Message of the value schema").fill("Refund");
  await dialog.locator("[name=value]").fill(`{"cents": 250}`);
  await button(page, "Produce").click();
  await expect_rows(page, "Records", [VALUE], [`{"cents":250} Protobuf`]);
}

async function report(open) {
  // A test that deletes its subjects still gets decoded records.
  await call("DELETE", `${schema_registry}/subjects/payments-value`);
  await call("DELETE", `${schema_registry}/subjects/payments-value?permanent=true`);
  const file = join(directory, "report.html");
  writeFileSync(file, await (await call("POST", `${http}/v1/report`, { name: "orders", message: "failed" })).text());
  const page = await open(pathToFileURL(file).href);
  await page.setViewportSize(SCREENS.laptop);

  const record = text => page.locator(".report-record", { hasText: text }).first();
  await record(`{"cents":250}`).waitFor();
  await record(PEN_JSON).waitFor();
  await check(page, "report");
  await record(`"o-1"`).click();
  const dialog = page.getByRole("dialog");
  await dialog.locator("pre", { hasText: `"id": 9007199254740993,` }).waitFor();
  await dialog.getByText("orders-value, version 1").waitFor();
  await check(page, "report-record");
  await page.keyboard.press("Escape");
  await record("unknown").click();
  await dialog.getByText("the schema id 999 is not registered").waitFor();
  await page.keyboard.press("Escape");

  await open_tab(page, "Schemas");
  await page.getByRole("combobox", { name: "Subject" }).selectOption("orders-value");
  await page.getByText("Lines compared with version 2").waitFor();
  await check(page, "report-schemas");
  await assert_no_markup(page);
}
