/** The initial content, embedded by the program that wrote the HTML file. */

import type { View } from "../model/link";
import type { Reports } from "../model/report";
import type { ExplorationData } from "../report/exploration";
import type { Overview } from "../report/history";
import type { Subject } from "../schemas/subject";
import type { Keyword } from "./engine";
import type { Playback } from "./playback";
import type { Group } from "./step_details";

/** A line of the test. */
export interface SourceLine {
  file: string;
  line: number;
  code: string | null;
}

/** A point in a run: the time in milliseconds, and the number of trace events so far. */
type Position = [number, number];

/** A failed test, or a recording without a test. */
export interface RecordedStart {
  engine: "recorded";
  name: string;
  overview: Overview;
  rerun: {
    seed: string;
    release: string | null;
    /** The words of the command that runs the test, if it is known. */
    command: string[];
    /** The replay token of an exploration's faults. */
    token: string | null;
  };
  /** The test's failure message. */
  said?: string;
  /** The line at which the test failed. */
  source?: SourceLine;
  /** The calls with which the test controlled the cluster. `label` names a call in one word. */
  actions?: { text: string; label: string; source: SourceLine | null; start: Position; end: Position }[];
  omitted_actions?: number;
  /** The last trace event of earlier tests on the same cluster. */
  since?: number;
  /** Set if the cluster had a Schema Registry. */
  schemas?: { subjects: Subject[]; notes: string[] };
  /** The file name of the overview, if the run belongs to an exploration. */
  exploration_file?: string;
}

/** What the studio adds to a run that it exports. */
export interface Exported {
  /** The selected step. */
  at: number;
  /** Absent in the files of earlier releases. */
  view?: View;
  /** The partition whose messages the steps have. */
  partition: string | null;
  steps: { playback: Playback; groups: Group[] }[];
}

export type Start =
  | null
  /** The live cluster whose control API served the HTML file. */
  | { engine: "served"; keywords: Keyword[] }
  | { engine: "text"; name: string; text: string }
  | RecordedStart
  | { engine: "exploration"; exploration: ExplorationData }
  /** Finished scenario runs. */
  | { engine: "reports"; reports: Reports; exported?: Exported };

let embedded: Start = null;

function read(): Start {
  embedded ??= JSON.parse(document.getElementById("start")?.textContent || "null");
  return embedded;
}

/** Returns whether the page was served by a running cluster, whose console is at `/`. */
export const hasConsole = (): boolean => read()?.engine === "served";

export function start(): Start {
  // The console links to the course with `?course`.
  return hasConsole() && location.search === "?course" ? null : read();
}
