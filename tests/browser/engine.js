// Runs scenarios in the WebAssembly engine in Chromium, and compares the output with the CLI's,
// byte for byte.
//
//   node engine.js CHROMIUM klamm.wasm ROOT RUNS.json
//
// RUNS.json is the output of `klamm scenario run --json` in the directory ROOT, with its fields
// sorted by name. The last line of output starts with OK, or reports the failure.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { chromium } from "playwright-core";

const [executablePath, module_file, root, json_file] = process.argv.slice(2);
const module = readFileSync(module_file);
const expected = readFileSync(json_file, "utf8").trimEnd();

// Chromium's sandbox needs privileges that containers rarely grant, and the page is trusted.
const browser = await chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-dev-shm-usage"] });
try {
  const page = await browser.newPage();
  await page.evaluate(load_engine, module.toString("base64"));

  const files = [...new Set(JSON.parse(expected).runs.map(run => run.file))];
  const responses = [];
  for (const name of files) {
    const text = readFileSync(join(root, name), "utf8");
    const request = JSON.stringify({ op: "run", name, text, always_experiment: true });
    responses.push(await page.evaluate(request => window.ask(request), request));
  }
  // The CLI reports the runs of all files in one document.
  const runs = responses.map(response => response.match(/^\{"passed":true,"runs":\[(.*)\]\}$/s)?.[1] ?? `run failed: ${response}`);
  const actual = `{"passed":true,"runs":[${runs.join(",")}]}`;
  if (actual !== expected) {
    let at = 0;
    while (actual[at] === expected[at]) at += 1;
    const near = text => text.slice(Math.max(0, at - 200), at + 100);
    assert.fail(`browser output:\n  ${near(actual)}\nCLI output:\n  ${near(expected)}`);
  }

  // This allocation cannot succeed, so the engine panics and leaves the error in the response
  // buffer.
  const last = JSON.parse(await page.evaluate(() => window.panic_response(2 ** 32 - 1)));
  assert.ok(last.panicked && last.error.includes("capacity overflow"), JSON.stringify(last));

  console.log(`OK ${files.length} files`);
} catch (error) {
  console.log(`FAILED ${error.stack ?? error}`);
  process.exitCode = 1;
} finally {
  await browser.close();
}

// Runs in the browser. Instantiates the engine and defines a function that sends it JSON requests.
async function load_engine(base64) {
  const bytes = Uint8Array.from(atob(base64), letter => letter.charCodeAt(0));
  const { instance } = await WebAssembly.instantiate(bytes);
  const { memory, klamm_allocate, klamm_ask, klamm_answer, klamm_answer_len, klamm_free } = instance.exports;
  window.ask = request => {
    const text = new TextEncoder().encode(request);
    const pointer = klamm_allocate(text.length);
    new Uint8Array(memory.buffer, pointer, text.length).set(text);
    const length = klamm_ask();
    const response = new TextDecoder().decode(new Uint8Array(memory.buffer, klamm_answer(), length));
    klamm_free();
    return response;
  };
  window.panic_response = length => {
    try {
      klamm_allocate(length);
      return "null";
    } catch {
      return new TextDecoder().decode(new Uint8Array(memory.buffer, klamm_answer(), klamm_answer_len()));
    }
  };
}
