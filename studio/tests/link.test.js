import assert from "node:assert/strict";
import { Duplex } from "node:stream";
import { test } from "node:test";
import { createDeflateRaw, createInflateRaw, deflateRawSync } from "node:zlib";
import { hash, read, readSelection, STEPS_VIEW, write } from "../src/model/link.ts";
import { setGlobal } from "./builders.js";

// Node.js supports the `deflate-raw` format only since 20.12.
try {
  new CompressionStream("deflate-raw");
} catch {
  const webStream = (create) =>
    class {
      constructor(format) {
        assert.equal(format, "deflate-raw");
        Object.assign(this, Duplex.toWeb(create()));
      }
    };
  globalThis.CompressionStream = webStream(createDeflateRaw);
  globalThis.DecompressionStream = webStream(createInflateRaw);
}

const MIB = 1024 * 1024;
const START = { others: [], branch: 0, run: 0, at: 0 };
const pack = (text) => deflateRawSync(text).toString("base64url");
const withBranches = (branches) => `#lesson=a.kdl&others=${pack(JSON.stringify(branches))}`;

test("a lesson's link has its file and a one-based step, but not its text", async () => {
  assert.equal(await write({ ...START, file: "a.kdl", text: "settle", at: 2 }), "#lesson=a.kdl&step=3");
});

test("a link restores the scenario, its branches and the selection", async () => {
  const others = [
    { text: "crash 1", from: { branch: 0, at: 3 } },
    { text: "crash 2", from: { branch: 1, at: 0 } },
  ];
  const state = { text: 'send p "größe 🙂 & a=b"\n', others, branch: 2, run: 1, at: 4 };
  assert.deepEqual(await read(await write(state)), state);
});

test("a long scenario is restored from a link that needs no percent-encoding", async () => {
  const text = Array.from({ length: 20_000 }, (_, index) => `€€${index * index}`).join("");
  const link = await write({ ...START, text });
  assert.match(link, /^#text=[\w-]+&step=1$/);
  assert.ok((await read(link)).text === text);
});

test("links of earlier releases, which call a branch `way`, still open", async () => {
  const { others, branch } = await read(`${withBranches([{ text: "crash 1", from: { way: 0, at: 2 } }])}&way=2`);
  assert.deepEqual([others, branch], [[{ text: "crash 1", from: { branch: 0, at: 2 } }], 1]);
});

test("a fragment without a scenario has no state", async () => {
  assert.equal(await read(""), null);
  assert.equal(await read("#step=3"), null);
});

test("an invalid selection falls back to the start", async () => {
  for (const value of ["-1", "1.5", "x", "1e99", ""]) {
    assert.deepEqual(await read(`#lesson=a.kdl&way=${value}&run=${value}&step=${value}`), { ...START, file: "a.kdl" });
  }
});

test("a branch needs text, an earlier parent and a valid step", async () => {
  for (const [text, way, at] of [
    [7, 0, 0],
    ["", 1, 0],
    ["", -1, 0],
    ["", "0", 0],
    ["", 0, -1],
    ["", 0, 0.5],
  ]) {
    await assert.rejects(read(withBranches([{ text, from: { way, at } }])), /invalid branch/);
  }
});

test("a damaged link is rejected", async () => {
  await assert.rejects(read("#text=!"));
  await assert.rejects(read(`#text=${pack("cluster brokers=3").slice(0, 8)}`));
});

test("a scenario in a link can have up to 1 MiB", async () => {
  assert.equal((await read(`#text=${pack("a".repeat(MIB))}`)).text.length, MIB);
  await assert.rejects(read(`#text=${pack("a".repeat(MIB + 1))}`), /1 MiB limit/);
});

test("branches that exceed the limit are omitted, so that the link still opens", async () => {
  const others = [{ text: "a".repeat(MIB), from: { branch: 0, at: 0 } }];
  assert.deepEqual(await read(await write({ ...START, file: "a.kdl", others, branch: 1 })), {
    ...START,
    file: "a.kdl",
  });
});

test("the fragment of a navigation takes precedence over the current location", (context) => {
  setGlobal(context, "location", { hash: "#current" });
  assert.equal(hash({ newURL: "file:///index.html#play" }), "#play");
  assert.equal(hash(), "#current");
});

test("a link keeps the view, the moment, the message and Predict", async () => {
  const stage = { partition: "t-1", showsLeaders: true, showsSegments: true };
  const view = { isLesson: true, predicts: true, ...stage, message: { position: 0, from: 2 } };
  const fragment = await write({ others: [], branch: 0, run: 1, at: 4, atMs: 3000 }, view);
  assert.deepEqual(readSelection(fragment), { run: 1, at: 4, atMs: 3000, view });
});

test("a released link to a step opens that step, and a link without one leaves the choice to the scenario", () => {
  assert.deepEqual(readSelection("#lesson=a.kdl&step=10"), { run: 0, at: 9, view: STEPS_VIEW });
  assert.equal(readSelection("#lesson=a.kdl"), null);
});
