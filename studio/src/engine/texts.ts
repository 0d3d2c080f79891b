/** Runs scenarios. Each action appends a line to the scenario and runs it again. */

import { played } from "../model/mend";
import type { Reports } from "../model/report";
import { upTo } from "../model/text";
import { goOn, type Studio, shown } from "../model/ways";
import type { Engine } from "./engine";
import type { Moment, Question, Reasons } from "./moment";
import { Refused } from "./refused";
import type { Source } from "./source";

export class Texts implements Source {
  readonly isText = true;

  constructor(readonly engine: Engine) {}

  async run(text: string): Promise<Reports> {
    const reports = await this.engine.run(text);
    if (reports.runs.length) return reports;
    throw new Refused("Invalid input:", reports.mistakes);
  }

  async act(studio: Studio, line: string): Promise<Studio> {
    const { way, run } = shown(studio);
    const begun = `${upTo(way.text, run, studio.at)}\n${line}\n`;
    const { text, reports } = await played(begun, studio.run, (text) => this.run(text));
    return goOn(studio, { text, reports });
  }

  moment(studio: Studio, at: number): Promise<Moment> {
    return this.engine.moment(shown(studio).way.text, studio.run, at);
  }

  why(studio: Studio, questions: Question[]): Promise<Reasons[]> {
    const place = { text: shown(studio).way.text, run: studio.run, steps: studio.at + 1 };
    return this.engine.opened(place, (cluster) => cluster.why(questions));
  }
}
