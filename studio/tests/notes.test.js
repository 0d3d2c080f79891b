import assert from "node:assert/strict";
import { test } from "node:test";
import { parseNote, withoutChoices, withoutOutcome } from "../src/model/notes.ts";

const QUESTION = "Predict: Who\nleads?\n- [ ] Broker 1\n  It is\n  down.\n- [x] Broker 2\n  It is in the ISR.";

test("a question divides its note into the text before and after it", () => {
  assert.deepEqual(parseNote(`Broker 1 crashes.\n\n${QUESTION}\n\nBroker 2 leads.`), {
    before: "Broker 1 crashes.",
    question: {
      text: "Who leads?",
      choices: [
        { text: "Broker 1", isCorrect: false, explanation: "It is down." },
        { text: "Broker 2", isCorrect: true, explanation: "It is in the ISR." },
      ],
    },
    after: "Broker 2 leads.",
    error: null,
  });
});

test("empty lines between the choices are allowed", () => {
  assert.deepEqual(parseNote(QUESTION.replaceAll("\n-", "\n\n-")), parseNote(QUESTION));
});

test("an invalid question has an error that says what to change", () => {
  const errors = [
    [QUESTION.replace("[x]", "[ ]"), /0 correct choices/],
    [QUESTION.replace("[ ]", "[x]"), /2 correct choices/],
    [QUESTION.replace("[ ] ", ""), /"- Broker 1" must start with/],
    [QUESTION.replace("\n  It is in the ISR.", ""), /"Broker 2" needs an explanation/],
    [QUESTION.replace("Predict:", "Guess:"), /no line that starts with `Predict:`/],
    [QUESTION.replace("Broker 1\n", "Broker 1\n\n"), /Remove the empty line/],
    [QUESTION.replace(" Broker 1", ""), /A choice is empty/],
    [QUESTION.replace(" Who\nleads?", ""), /Write the question/],
    [`${QUESTION}\n\n${QUESTION}`, /several `Predict:` lines/],
    ["Predict: Who leads?", /at least two choices/],
  ];
  for (const [text, error] of errors) {
    assert.match(parseNote(text).error, error);
    assert.equal(parseNote(text).question, null);
  }
});

test("the list of steps shows a question without its choices", () => {
  assert.equal(withoutChoices(`Crash it.\n${QUESTION}`), "Crash it.\n\nPredict: Who leads?");
});

test("the action ends at a colon or a sentence's end, but not within a config name", () => {
  assert.equal(withoutOutcome("Set min.insync.replicas=2: writes fail."), "Set min.insync.replicas=2 …");
  assert.equal(withoutOutcome("Who leads? Broker 2."), "Who leads? …");
  assert.equal(withoutOutcome("Crash broker 1."), "Crash broker 1.");
});
