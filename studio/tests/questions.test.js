import assert from "node:assert/strict";
import { test } from "node:test";
import { quiz, sorted } from "../src/model/questions.ts";
import { expectation, log, note, outcome, partition, run, state, step } from "./builders.js";

const cluster = state([partition([log("a"), log("a"), log("a")]), partition([log()], { name: "u-0" })]);
const read = (client, count) => outcome(client, "read", { count, records: [] });
const sent = (producer, names, status) => ({ producer, names, status });
const start = (results = {}) => step("settle", { state: cluster, ...results });
const expect = (block, at_ms = 0) => expectation(block, { state: cluster, at_ms });
const questions = (block, results) => quiz(run([start(results), "crash 1", expect(block)]), 0)?.questions ?? [];
const answers = (block, results) => questions(block, results).map(({ answer }) => answer);
const ELECTION = ["partition t-0 leader=2"];

test("a quiz takes its answers from the next expectation", () => {
  assert.deepEqual(quiz(run([start(), "crash 1", "settle", expect(ELECTION)]), 0), {
    wait: null,
    entry: 3,
    questions: [{ text: "Which broker is the leader of t-0?", choices: ["1", "2", "3", "none"], answer: "2" }],
  });
});

test("a quiz has the time that its expectation waits", () => {
  assert.equal(quiz(run([start(), expect(ELECTION, 9000)]), 0).wait, "9 s");
});

test("the choices for a number include the answer and the earlier value", () => {
  for (const end of [0, 2, 3, 4, 100]) {
    const [{ choices }] = questions([`replica 1 log-end=${end}`]);
    assert.equal(new Set(choices).size, 4);
    assert.ok(choices.includes(String(end)) && choices.includes("1") && choices.every((choice) => choice >= 0));
  }
});

test("there is no quiz before a note, at the end, or if nothing happens first", () => {
  assert.equal(quiz(run([start(), note("Crash it."), expect(ELECTION)]), 0), null);
  assert.equal(quiz(run([start(), "crash 1"]), 0), null);
  assert.equal(quiz(run([start(), expect(ELECTION)]), 0), null);
});

test("a later expectation is used only if it describes the same state", () => {
  const after = (...entries) => quiz(run([start(), "crash 1", expect(["log 1 a"]), ...entries]), 0);
  assert.equal(after(expect(ELECTION)).entry, 3);
  assert.equal(after(expect(ELECTION, 1)), null);
  assert.equal(after("crash 2", expect(ELECTION)), null);
});

test("a leader or ISR that stays the same is not asked for", () => {
  assert.deepEqual(answers(['partition t-0 leader=1 isr="3,1,2"']), []);
});

test("an ISR is chosen among sets of replicas in numeric order", () => {
  const [{ choices, answer }] = questions(['partition t-0 isr="3,2"']);
  assert.deepEqual([choices, answer], [["1", "1, 2, 3", "2", "2, 3"], "2, 3"]);
  assert.deepEqual(answers(["partition t-0 leader=none isr=none"]), ["none", "none"]);
  assert.equal(sorted(["10", "9"]), "9, 10");
});

test("a quiz has its questions in the order of importance, each once", () => {
  const block = ["replica 1 log-end=8", "partition t-0 high-watermark=7 isr=3", ...ELECTION, ...ELECTION];
  assert.deepEqual(answers(block), ["2", "3", "7", "8"]);
});

test("a replica's offsets are asked for if they move", () => {
  assert.deepEqual(answers(["replica 1 log-start=0 log-end=1 high-watermark=1"]), []);
  assert.deepEqual(answers(["replica 1 log-start=1"]), ["1"]);
  assert.deepEqual(answers(["replica 1 log-end=1 of=u-0"]), ["1"]);
  assert.deepEqual(answers(["replica 1 log-end=5 of=missing-0"]), []);
});

test("a high watermark that stays while the log grows is asked for", () => {
  assert.deepEqual(
    questions(["replica 1 2 log-end=4 high-watermark=1"]).map(({ text, answer }) => [text, answer]),
    [
      ["What is the high watermark of replicas 1, 2?", "1"],
      ["What is the log end offset of replicas 1, 2?", "4"],
    ],
  );
});

test("a producer's result is among the choices, and is not asked for once it was shown", () => {
  const block = ["result p a error=INVALID_RECORD"];
  assert.ok(questions(block)[0].choices.includes("INVALID_RECORD"));
  assert.deepEqual(answers(block, { record_results: [sent("p", ["b", "a"], "failed")] }), []);
  const record_results = [sent("p", ["a1"], "failed"), sent("p2", ["a"], "failed"), sent("p", ["a"], "waiting")];
  assert.deepEqual(answers(block, { record_results }), ["INVALID_RECORD"]);
});

test("consumed records include ranges, and exclude what the consumer has already read", () => {
  const results = { client_outcomes: [read("c", 2), read("c", 1), read("c2", 1)] };
  assert.deepEqual(answers(["consumed c r0..r9 x"], results), ["8"]);
  assert.deepEqual(answers(["consumed c r8..r12"]), ["5"]);
  assert.deepEqual(answers(["consumed c x"], results), []);
});

test("questions about groups have numbers as answers", () => {
  assert.deepEqual(answers(['member m assigned="t-0 t-1"', "member n assigned=none", "committed g t-0 7"]), [
    "2",
    "0",
    "7",
  ]);
  assert.deepEqual(answers(["acquired s a b c", "member m generation=2"]), ["3"]);
});

test("a consumer that reads nothing new has the answer 0", () => {
  assert.deepEqual(answers(["consumed c a"], { client_outcomes: [read("c", 1)] }), ["0"]);
});

test("a group without a committed offset is not asked about", () => {
  assert.deepEqual(answers(["committed g t-0"]), []);
});

test("a question about one replica is in the singular", () => {
  assert.equal(questions(["replica 2 log-start=1"])[0].text, "What is the log start offset of replica 2?");
});
