/** Parses a scenario's note, which can contain a question of its author. */

import type { Choice, Question } from "../course/chapters";

export interface Note {
  /** The text before the question, or all of it if there is none. */
  before: string;
  question: Question | null;
  /** The text after the question, which describes the outcome. */
  after: string;
  /** The reason that the question is invalid. */
  error: string | null;
}

const QUESTION = /^(?:Predict:|\*\*Predict:\*\*)\s*/i;
const CHOICE = /^[-*] \[([ xX])\](.*)$/;
const LIST_ITEM = /^[-*] /;

/** Matches the first sentence of a note, or the part before a colon. */
const FIRST_SENTENCE = /^.*?[.:!?](?=\s+\S)/s;

export function parseNote(text: string): Note {
  const lines = text.split("\n").map((line) => line.trim());
  const start = lines.findIndex((line) => QUESTION.test(line));
  if (start < 0) {
    const hasChoices = lines.some((line) => CHOICE.test(line));
    const error = hasChoices ? "It has choices, but no line that starts with `Predict:`." : null;
    return { before: text, question: null, after: "", error };
  }
  const before = lines.slice(0, start).join("\n").trim();
  const invalid = (error: string): Note => ({ before, question: null, after: "", error });
  if (lines.findLastIndex((line) => QUESTION.test(line)) > start) {
    return invalid("It has several `Predict:` lines. Give each question its own note.");
  }

  const question: Question = { text: "", choices: [] };
  let end = start;
  for (; end < lines.length; end += 1) {
    const line = lines[end] ?? "";
    const latest = question.choices.at(-1);
    const [, mark, choice = ""] = line.match(CHOICE) ?? [];
    if (mark) question.choices.push({ text: choice.trim(), isCorrect: mark !== " ", explanation: "" });
    else if (LIST_ITEM.test(line)) return invalid(`The choice "${line}" must start with \`- [ ]\` or \`- [x]\`.`);
    else if (!latest) question.text = `${question.text} ${line.replace(QUESTION, "")}`.trim();
    else if (line && !lines[end - 1]) break;
    else latest.explanation = `${latest.explanation} ${line}`.trim();
  }
  const after = lines.slice(end);
  if (after.some((line) => CHOICE.test(line))) return invalid("Remove the empty line before an explanation.");
  const error = validate(question);
  return error ? invalid(error) : { before, question, after: after.join("\n"), error: null };
}

function validate({ text, choices }: Question): string | null {
  if (!text) return "Write the question after `Predict:`.";
  if (choices.length < 2) return "It needs at least two choices, each on a line that starts with `- [ ]` or `- [x]`.";
  const correct = choices.filter(({ isCorrect }: Choice) => isCorrect).length;
  if (correct !== 1) return `It has ${correct} correct choices. Mark exactly one with \`- [x]\`.`;
  if (choices.some((choice) => !choice.text)) return "A choice is empty. Write its text after the brackets.";
  const unexplained = choices.find(({ explanation }) => !explanation);
  return unexplained ? `The choice "${unexplained.text}" needs an explanation on the next line.` : null;
}

/** Returns a note without the choices of its question, which would reveal the answer. */
export function withoutChoices(text: string): string {
  const { before, question, after } = parseNote(text);
  return question ? [before, `Predict: ${question.text}`, after].filter(Boolean).join("\n\n") : text;
}

/** Returns the start of a note. A note states the action first, and then the outcome. */
export function withoutOutcome(text: string): string {
  const [first] = text.match(FIRST_SENTENCE) ?? [];
  return first ? `${first.replace(/[.:]$/, "")} …` : text;
}
