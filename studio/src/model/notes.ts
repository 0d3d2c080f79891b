/** The text of a scenario's notes, without what a learner must not see yet. */

import type { Question } from "../course/chapters";
import type { AuthoredQuestion, Run, TimelineEntry } from "./report";

/** Matches the first sentence of a note, or the part before a colon. */
const FIRST_SENTENCE = /^.*?[.:!?](?=\s+\S)/s;

export function toQuestion({ text, choices }: AuthoredQuestion): Question {
  return { text, choices: choices.map(({ is_correct, ...choice }) => ({ ...choice, isCorrect: is_correct })) };
}

/** Returns a note without the choices of its question. The outcome follows only once it `isAnswered`. */
export function noteText({ text, question }: TimelineEntry, isAnswered: boolean): string {
  if (!question) return text;
  return [question.before, `Predict: ${question.text}`, isAnswered && question.after].filter(Boolean).join("\n\n");
}

/** Returns the index of the first question that the steps up to `at` have not answered, or infinity. */
export function openQuestion({ steps }: Run, at: number): number {
  const index = steps.findIndex(({ question }, index) => question && index >= at);
  return index < 0 ? Number.POSITIVE_INFINITY : index;
}

/** Returns the start of a note. A note states the action first, and then the outcome. */
export function withoutOutcome(text: string): string {
  const [first] = text.match(FIRST_SENTENCE) ?? [];
  return first ? `${first.replace(/[.:]$/, "")} …` : text;
}
