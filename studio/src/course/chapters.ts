/** The course's chapters, embedded in the HTML file. Texts are HTML, generated at build time. */

import type { Subject } from "../engine/subject";

export interface Choice {
  text: string;
  isCorrect: boolean;
  explanation: string;
}

export interface Question {
  text: string;
  choices: Choice[];
  /** What is about to happen, if the caption does not state it. */
  situation?: string;
  /** Whether the learner can skip the question. */
  isOptional?: boolean;
}

/** One screen of a scene. */
export interface Beat {
  /** The question that the learner answers before the beat is shown. */
  question: Question | null;
  caption: string;
  /** The terms that the caption introduces. */
  terms: string[];
  /** The scenario steps that the caption describes. */
  steps: string;
  /** In place of steps, the next messages of the latest steps, as the stage describes them. */
  messages?: string[];
}

export interface Scene {
  title: string;
  /** The optional parts of the stage. */
  shows?: ("segments" | "index" | Subject)[];
  subject?: Subject;
  beats: Beat[];
}

export interface Action {
  label: string;
  /** One line of steps. `RECORD` stands for a new record. */
  steps: string;
}

/** An expectation that passes, or the label of an action that the learner has taken. */
export interface Condition {
  kind: "expectation" | "action";
  text: string;
  isNegated: boolean;
}

export interface Hint {
  text: string;
  conditions: Condition[];
  /** Whether no further actions can reach the goal. */
  isDeadEnd: boolean;
}

export interface Task {
  text: string;
  /** The scenario that the learner continues. */
  setup: string;
  subject?: Subject;
  /** The expectations that complete the task. */
  goal: string;
  /** The first hint whose conditions are satisfied is shown. */
  hints: Hint[];
  actions: Action[];
  /** The labels of actions that complete the task. */
  solution: string[];
}

export interface Chapter {
  name: string;
  title: string;
  /** A short description. */
  about: string;
  scenes: Scene[];
  task: Task;
  /** The number of each scene and of the task, in links and in the stored progress. */
  parts: number[];
  /** Reference notes. */
  notes: string;
}

export function chapters(): Chapter[] {
  return JSON.parse(document.getElementById("course")?.textContent ?? "[]");
}

/** The course's last page. */
export interface Summary {
  title: string;
  html: string;
}

export function summary(): Summary {
  return JSON.parse(document.getElementById("course-summary")?.textContent ?? '{"title":"","html":""}');
}

/** Returns the terms that the chapters introduce, up to but excluding the given part of the last one. */
export function termsBefore(chapters: Chapter[], part: number): string[] {
  return chapters
    .flatMap(({ scenes }, index) => (index === chapters.length - 1 ? scenes.slice(0, part) : scenes))
    .flatMap(({ beats }) => beats.flatMap(({ terms }) => terms));
}
