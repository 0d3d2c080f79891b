/** Runs scenarios. Each action appends a line to the scenario and runs it again. */

import { applyAction, type Studio, shown } from "../model/branches";
import { played } from "../model/expected_errors";
import type { Reports } from "../model/report";
import { upTo } from "../model/text";
import type { Engine } from "./engine";
import { RejectedError } from "./error";
import type { Explanation, Moment, Question } from "./moment";
import type { Source } from "./source";

export class ScenarioSource implements Source {
  readonly isText = true;

  constructor(readonly engine: Engine) {}

  async run(text: string): Promise<Reports> {
    const reports = await this.engine.run(text);
    if (reports.runs.length) return reports;
    throw new RejectedError("Invalid input:", reports.mistakes);
  }

  async act(studio: Studio, line: string): Promise<Studio> {
    const { branch, run } = shown(studio);
    const begun = `${upTo(branch.text, run, studio.at)}\n${line}\n`;
    const { text, reports } = await played(begun, studio.run, (text) => this.run(text));
    return applyAction(studio, { text, reports });
  }

  moment(studio: Studio, at: number): Promise<Moment> {
    return this.engine.moment(shown(studio).branch.text, studio.run, at);
  }

  why(studio: Studio, questions: Question[]): Promise<Explanation[]> {
    const place = { text: shown(studio).branch.text, run: studio.run, steps: studio.at + 1 };
    return this.engine.opened(place, (cluster) => cluster.why(questions));
  }
}
