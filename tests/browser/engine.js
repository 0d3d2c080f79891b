// Runs scenarios in the WebAssembly engine in Chromium, and compares the output with the CLI's,
// byte for byte.
//
//   node engine.js CHROMIUM klamm.wasm ROOT RUNS.json
//
// RUNS.json is the output of `klamm scenario run --json` in the directory ROOT. The last line of
// output starts with OK, or reports the failure.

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
  await page.evaluate(begin, module.toString("base64"));

  const files = [...new Set(JSON.parse(expected).runs.map(run => run.file))];
  const answers = [];
  for (const name of files) {
    const text = readFileSync(join(root, name), "utf8");
    answers.push(await page.evaluate(request => window.ask(request), JSON.stringify({ op: "run", name, text })));
  }
  // The CLI reports the runs of all files in one document.
  const runs = answers.map(answer => answer.match(/^\{"held":true,"runs":\[(.*)\]\}$/s)?.[1] ?? `run failed: ${answer}`);
  const told = `{"held":true,"runs":[${runs.join(",")}]}`;
  if (told !== expected) {
    let at = 0;
    while (told[at] === expected[at]) at += 1;
    const near = text => text.slice(Math.max(0, at - 200), at + 100);
    assert.fail(`browser output:\n  ${near(told)}\nCLI output:\n  ${near(expected)}`);
  }

  // This allocation cannot succeed, so the engine panics and leaves the error in the response
  // buffer.
  const last = JSON.parse(await page.evaluate(() => window.last_words(2 ** 32 - 1)));
  assert.ok(last.panicked && last.error.includes("capacity overflow"), JSON.stringify(last));

  console.log(`OK ${files.length} files`);
} catch (error) {
  console.log(`FAILED ${error.stack ?? error}`);
  process.exitCode = 1;
} finally {
  await browser.close();
}

// Runs in the browser. Instantiates the engine and defines a function that sends it JSON requests.
async function begin(base64) {
  const bytes = Uint8Array.from(atob(base64), letter => letter.charCodeAt(0));
  const { instance } = await WebAssembly.instantiate(bytes);
  const { memory, klamm_allocate, klamm_ask, klamm_answer, klamm_answer_len, klamm_free } = instance.exports;
  window.ask = request => {
    const text = new TextEncoder().encode(request);
    const room = klamm_allocate(text.length);
    new Uint8Array(memory.buffer, room, text.length).set(text);
    const length = klamm_ask();
    const answer = new TextDecoder().decode(new Uint8Array(memory.buffer, klamm_answer(), length));
    klamm_free();
    return answer;
  };
  window.last_words = length => {
    try {
      klamm_allocate(length);
      return "null";
    } catch {
      return new TextDecoder().decode(new Uint8Array(memory.buffer, klamm_answer(), klamm_answer_len()));
    }
  };
}
