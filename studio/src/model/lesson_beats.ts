/** Divides a run into the beats of a lesson. Each note is the caption of the steps that follow it. */

import type { Question } from "../course/chapters";
import { stepText } from "../play/steps";
import { line } from "./kdl";
import { toQuestion, withoutOutcome } from "./notes";
import { quiz } from "./questions";
import type { Run, State, TimelineEntry } from "./report";

/** One screen of a lesson. Its texts come from the user, and are not HTML. */
export interface LessonBeat {
  /** The first and the last of its timeline entries. */
  first: number;
  last: number;
  caption: string;
  /** The question that the learner answers before the beat is shown. */
  question: Question | null;
}

/** A range of entries that ends before a note, or after the expectations of one instant. */
interface Section {
  first: number;
  last: number;
  /** Null if the section continues the previous note. */
  note: string | null;
  authored: Question | null;
  generated: Question | null;
  /** Whether it is one step of many that are shown one at a time. */
  isSingleStep?: boolean;
}

/** An author's question that waits for the entry after its note. */
interface PendingQuestion {
  question: Question;
  after: string;
}

/** The maximum number of steps that a caption or a question lists. */
const MAX_LISTED_STEPS = 6;

export const hasNotes = (run: Run): boolean => run.steps.some(({ kind }) => kind === "note");

/** Returns the index of the beat that includes a timeline entry. */
export function beatAt(beats: LessonBeat[], entry: number): number {
  return Math.max(
    0,
    beats.findLastIndex(({ first }) => first <= entry),
  );
}

/** Returns the beats of a run. `predicts` adds the questions about its expectations, and moves no beat. */
export function lessonBeats(run: Run, predicts: boolean): LessonBeat[] {
  const sections = merge(run, withShortOpening(run, split(run)));
  const beats: LessonBeat[] = [];
  let note = "";
  for (const [index, section] of sections.entries()) {
    const { first, last, authored, generated } = section;
    note = section.note ?? note;
    const following = sections.slice(index + 1);
    const nextNote = following.findIndex((one) => one.note !== null);
    const rest = nextNote < 0 ? following : following.slice(0, nextNote);
    const isSpoiler = predicts && index > 0 && rest.some((one) => one.generated);
    const paragraphs = [isSpoiler ? withoutOutcome(note) : note];
    if (!section.note) paragraphs.push(describeSteps(run, first, last));
    const caption = paragraphs.filter(Boolean).join("\n\n");
    beats.push({ first, last, caption, question: authored ?? (predicts ? generated : null) });
  }
  return beats;
}

function split({ steps }: Run): Section[] {
  const sections: Section[] = [];
  const start = (first: number, note: string | null, authored: Question | null = null) => {
    // The steps before the first note prepare the cluster.
    const isSetup = note !== null && sections.length === 1 && sections[0]?.note === null && !authored;
    if (isSetup) sections.pop();
    sections.push({ first: isSetup ? 0 : first, last: first, note, authored, generated: null });
  };
  let pending: PendingQuestion | null = null;
  for (const [index, entry] of steps.entries()) {
    const previous = steps[index - 1];
    if (entry.kind === "note") {
      const { question } = entry;
      const before = question?.before ?? entry.text;
      if (pending) start(index, [pending.after, before].filter(Boolean).join("\n\n"), pending.question);
      else if (before || !question || !sections.length) start(index, before);
      pending = question ? { question: toQuestion(question), after: question.after } : null;
    } else if (pending) {
      start(index, pending.after, pending.question);
      pending = null;
    } else if (
      !previous ||
      (previous.kind === "expectation" && (entry.kind === "step" || entry.at_ms > previous.at_ms))
    ) {
      start(index, null);
    }
    const current = sections.at(-1);
    if (current) current.last = index;
  }
  return sections;
}

/** Returns whether an entry does something that the learner should see happen. */
function isAction({ kind, text }: TimelineEntry): boolean {
  return kind === "step" && !["producer", "consumer", "share-consumer", "settle"].includes(line(text).keyword);
}

/**
 * The first beat is shown at its end. If it has most of the lesson's actions, returns the sections with
 * one for each of those actions instead.
 */
function withShortOpening({ steps }: Run, sections: Section[]): Section[] {
  const nextNote = sections.findIndex(({ note }, index) => index > 0 && note !== null);
  const rest = nextNote < 0 ? [] : sections.slice(nextNote);
  const opening = steps.slice(0, rest[0]?.first);
  const actions = opening.filter(isAction).length;
  if (actions < 2 || 2 * actions <= steps.filter(isAction).length) return sections;

  const singles: Section[] = [];
  for (const [index, entry] of opening.entries()) {
    const current = singles.at(-1);
    const note = entry.kind === "note" ? (entry.question?.before ?? entry.text) : null;
    const hasAction = current && opening.slice(current.first, index).some(isAction);
    // The first beat shows the cluster before any action. A later note stays with its action.
    const isNew = isAction(entry) ? hasAction || singles.length === 1 : note !== null && hasAction;
    if (current && !isNew) Object.assign(current, { last: index, note: note ?? current.note });
    else singles.push({ first: index, last: index, note, authored: null, generated: null, isSingleStep: true });
  }
  return [...singles, ...rest];
}

/** Adds the generated questions, and joins the sections of a note that no question separates. */
function merge(run: Run, sections: Section[]): Section[] {
  const merged: Section[] = [];
  for (const section of sections) {
    const previous = merged.at(-1);
    const generated = previous && !section.authored ? generatedQuestion(run, section) : null;
    const continues = section.note === null && !section.isSingleStep && !generated;
    if (previous?.note && continues && !previous.generated) previous.last = section.last;
    else merged.push({ ...section, generated });
  }
  return merged;
}

function generatedQuestion(run: Run, { first, last }: Section): Question | null {
  const found = quiz(run, run.steps[first]?.kind === "note" ? first : first - 1);
  const [question] = found?.questions ?? [];
  if (!found || !question || found.entry > last) return null;
  const steps = describeSteps(run, first, found.entry);
  return {
    text: question.text,
    situation: `Next: ${[steps, found.wait && `${found.wait} pass.`].filter(Boolean).join(" ")}`,
    isOptional: true,
    choices: question.choices.map((text) => ({ text, isCorrect: text === question.answer, explanation: "" })),
  };
}

/** Describes a step in plain English, or else quotes it as code. */
function describeStep(text: string, state: State): string {
  if (text === "settle") return "The cluster settles";
  const description = stepText(text, state);
  if (!description) return `\`${text}\``;
  const { keyword, args } = line(text);
  if (!["send", "produce", "consume"].includes(keyword)) return description;
  // Clients and records often have ordinary words as their names.
  return description.replace(/[^\s,]+/g, (word) => (args.includes(word) ? `\`${word}\`` : word));
}

function describeSteps(run: Run, first: number, last: number): string {
  const sentences: string[] = [];
  for (const { kind, text, state } of run.steps.slice(first, last + 1)) {
    if (kind === "step") sentences.push(`${describeStep(text, state)}.`);
  }
  const omitted = sentences.length - MAX_LISTED_STEPS;
  if (omitted > 1) sentences.splice(1, omitted, `(${omitted} more steps.)`);
  return sentences.join(" ");
}
