/** The course chapters, embedded in the HTML file. */

import type { Run, TimelineEntry } from "../model/report";

/** A range of steps in a lesson. `from` and `to` are substrings of the steps at its boundaries. */
export interface Scene {
  kind: "scene";
  /** The scene's URL fragment. */
  href: string;
  file: string;
  run?: string;
  from?: string;
  to?: string;
  /**
   * Whether to ask for predictions. If so, the steps before the result are only seen when stepping
   * back.
   */
  asks: boolean;
}

/** An exercise: the start of a scenario, and the expectations that must pass at the end. */
export interface Task {
  kind: "task";
  text: string;
  goal: string;
}

export interface Chapter {
  name: string;
  title: string;
  /** A short description. */
  about: string;
  href: string;
  parts: (Scene | Task | { kind: "text"; html: string })[];
}

export function chapters(): Chapter[] {
  return JSON.parse(document.getElementById("course")?.textContent ?? "[]");
}

/** Returns the storage keys of a chapter's scenes and tasks. */
export function activityKeys({ name, parts }: Chapter): string[] {
  return parts.flatMap((part, index) => (part.kind === "text" ? [] : [`${name}/${index}`]));
}

/** Returns a run's name as it appears in reports. */
export function runName({ version, variant }: Run): string {
  return [version && `Kafka ${version}`, variant].filter(Boolean).join(", ");
}

/** Locates a scene in its lesson: the run, and the first and last step. */
export function locateScene(scene: Scene, runs: Run[]): { run: number; first: number; last: number } {
  const run = Math.max(
    0,
    runs.findIndex((one) => runName(one) === scene.run),
  );
  const steps = runs[run]?.steps ?? [];
  const find = (substring: string | undefined, after: number) =>
    substring === undefined ? -1 : steps.findIndex((entry, index) => index >= after && containsText(entry, substring));
  const first = Math.max(0, find(scene.from, 0));
  const end = find(scene.to, first + 1);
  return { run, first, last: (end < 0 ? steps.length : end) - 1 };
}

function containsText(entry: TimelineEntry, substring: string): boolean {
  return [entry.text, ...entry.block, ...entry.client_results].some((text) =>
    text.replace(/\s+/g, " ").includes(substring),
  );
}
