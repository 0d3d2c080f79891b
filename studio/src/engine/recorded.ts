/**
 * A recorded run. The recording never changes; an action at one of its steps starts a new branch.
 */

import { applyAction, begin, type Studio, shown } from "../model/branches";
import { played } from "../model/expected_errors";
import type { Reports, Row, Run } from "../model/report";
import { upTo } from "../model/text";
import type { Engine, Recording } from "./engine";
import type { Explanation, Moment, Question } from "./moment";
import type { Source } from "./source";

/** The maximum number of characters of the test's failure message in the last timeline entry. */
const MAX_CHARS = 200;

/** Formats a test's failure message as one line. */
function failure(said: string): string {
  const chars = [...said.replace(/\s+/g, " ").trim()];
  return `Test failed: ${chars.slice(0, MAX_CHARS).join("")}${chars.length > MAX_CHARS ? "…" : ""}`;
}

export class Recorded implements Source {
  readonly isText = false;

  private constructor(
    readonly engine: Engine,
    readonly recording: Recording,
    readonly run: Run,
  ) {}

  /** Replays a recording and shows its last entry. */
  static async open(engine: Engine, given: Recording, said?: string): Promise<Studio> {
    const recording = said === undefined ? given : { ...given, ends: failure(said) };
    const { name } = recording;
    const { notes, clients, held, runs } = await engine.replay(recording);
    if (!runs[0]) throw new Error(`The recording ${name} is empty.`);
    const title = said === undefined ? runs[0].title : `${name} failed`;
    const run = { ...runs[0], title, clients };
    const source = new Recorded(engine, recording, run);
    return begin({ source, name, notes, said }, { text: "", reports: { held, runs: [run] } }, 0, run.steps.length - 1);
  }

  async act(studio: Studio, line: string): Promise<Studio> {
    const { branch, run } = shown(studio);
    // Up to its branch point, a branch is identical to the recording.
    const left = Math.min(studio.at, branch.left ?? studio.at);
    const begun = `${upTo(branch.text, run, studio.at)}\n${line}\n`.trimStart();
    const { text, reports } = await played(begun, 0, (text) => this.#leave(left, text));
    return applyAction(studio, { text, reports, left });
  }

  async moment(studio: Studio, at: number): Promise<Moment> {
    const { branch, run } = shown(studio);
    const left = Math.min(at, branch.left ?? at);
    return this.engine.forked(this.recording, left, at === left, async (fork) => {
      let messages = fork.messages;
      if (at > left) {
        const [steps, before] = [upTo(branch.text, run, at), upTo(branch.text, run, at - 1)];
        // Inside a block, the preceding steps cannot be run on their own.
        const isWhole = steps.startsWith(before);
        if (isWhole && before) await fork.play(before);
        ({ messages } = await fork.play(isWhole ? steps.slice(before.length) : steps));
      }
      const { metrics, groups } = await fork.look();
      return { messages, metrics, groups };
    });
  }

  why(studio: Studio, questions: Question[]): Promise<Explanation[]> {
    const { branch, run } = shown(studio);
    const left = Math.min(studio.at, branch.left ?? studio.at);
    return this.engine.forked(this.recording, left, false, async (fork) => {
      if (studio.at > left) await fork.play(upTo(branch.text, run, studio.at));
      return fork.why(questions);
    });
  }

  /** Replays the recording up to the given entry, then runs the steps in `text`. */
  async #leave(row: number, text: string): Promise<Reports> {
    const rows = await this.engine.forked(this.recording, row, false, async (fork) => (await fork.play(text)).rows);
    const steps: Row[] = [...this.run.steps.slice(0, row + 1), ...rows];
    const held = rows.every((row) => row.held);
    return { held, runs: [{ ...this.run, held, steps }] };
  }
}
