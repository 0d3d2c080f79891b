/** Prediction questions about the next steps. The answers are the scenario's expectations. */

import { outcomesOf } from "./clients";
import { line } from "./kdl";
import { type Partition, type Run, type State, type TimelineEntry, time } from "./report";

export interface Question {
  text: string;
  /** The input type: a number, single choice or multiple choice. */
  kind: "number" | "one" | "some";
  choices: string[];
  answer: string;
}

export interface Quiz {
  /** The text of the steps that are about to run. */
  steps: string[];
  questions: Question[];
  /** The entry of the expectation that has the answers. */
  entry: number;
}

/** The maximum number of questions in a quiz. */
const MAX_QUESTIONS = 3;

/** Returns the questions to ask before showing the step after `at`, if any. */
export function quiz(run: Run, at: number): Quiz | null {
  const here = run.steps[at];
  const first = run.steps.findIndex((step, index) => index > at && step.kind !== "step");
  const then = run.steps[first]?.at_ms;
  // Notes are shown first. If no step runs and no time passes, there is nothing to predict.
  if (!here || run.steps[first]?.kind !== "expectation" || (first === at + 1 && then === here.at_ms)) return null;
  const steps = run.steps.slice(at + 1, first).map((step) => step.text);
  // An expectation may wait for its condition.
  const waits = (then ?? 0) - (run.steps[first - 1]?.at_ms ?? 0);
  if (waits > 0) steps.push(`(${time(waits).slice(1)} later)`);
  // Expectations at the same instant describe the same state.
  for (const [index, step] of run.steps.slice(first).entries()) {
    if (step.kind === "step" || step.at_ms !== then) return null;
    const questions = questionsFor(step, here.state, run.steps.slice(0, at + 1));
    if (questions.length) return { steps, questions, entry: first + index };
  }
  return null;
}

type WeightedQuestion = Question & { weight: number };

function questionsFor(expectation: TimelineEntry, before: State, past: TimelineEntry[]): Question[] {
  const questions = expectation.block.flatMap((text) => questionsOf(text, before, expectation.state, past));
  const known = new Set<string>();
  return questions
    .filter(({ text }) => !known.has(text) && known.add(text))
    .filter(({ weight }) => weight > 0)
    .sort((one, other) => other.weight - one.weight)
    .slice(0, MAX_QUESTIONS)
    .map(({ weight: _, ...question }) => question);
}

function questionsOf(text: string, before: State, after: State, past: TimelineEntry[]): WeightedQuestion[] {
  const { keyword, args, props } = line(text);
  if (keyword === "result") return isResultShown(args, past) ? [] : ofResult(args, props);
  const ofClient = ofClients(keyword, args, props, past);
  if (ofClient) return [ofClient];
  const named = keyword === "partition" ? args[0] : props.get("of");
  const now = named ? after.partitions.find(({ name }) => name === named) : after.partitions[0];
  const was = before.partitions.find(({ name }) => name === now?.name);
  if (!now || !was) return [];
  if (keyword === "partition") return ofPartition(was, props);
  if (keyword === "replica") return ofReplicas(was, args, props);
  return [];
}

/**
 * Builds a question about a client. The answer is a number, so the user need not know the notation.
 */
function ofClients(
  keyword: string,
  [client, ...rest]: string[],
  props: Map<string, string>,
  past: TimelineEntry[],
): WeightedQuestion | null {
  const assigned = props.get("assigned");
  if (keyword === "consumed") {
    const more = Number(count(rest)) - read(client ?? "", past);
    return more < 0 ? null : number(`How many records does consumer ${client} read in these steps?`, String(more), 3);
  }
  if (keyword === "acquired") return number(`How many records has consumer ${client} acquired?`, count(rest), 3);
  if (keyword === "committed" && rest[1])
    return number(`What is the committed offset of group ${client} for ${rest[0]}?`, rest[1], 2);
  if (keyword !== "member" || !assigned) return null;
  return number(
    `How many partitions are assigned to consumer ${client}?`,
    count(assigned === "none" ? [] : assigned.split(" ")),
    3,
  );
}

/** Returns the number of records that a consumer has already read. */
function read(client: string, past: TimelineEntry[]): number {
  const outcomes = past.flatMap((entry) => outcomesOf(entry, client));
  return outcomes.reduce((sum, outcome) => sum + (outcome.operation === "read" ? outcome.count : 0), 0);
}

/** Counts records. A range such as `r0..r9` counts as ten. */
function count(records: string[]): string {
  const sizes = records.map((name) => {
    const [, first, last] = name.match(/(\d+)\.\..*?(\d+)(?:@\d+)?$/) ?? [];
    return first && last ? Number(last) - Number(first) + 1 : 1;
  });
  return String(sizes.reduce((sum, size) => sum + size, 0));
}

function ofPartition(was: Partition, props: Map<string, string>): WeightedQuestion[] {
  const replicas = was.replicas.map(({ broker }) => String(broker));
  const questions: WeightedQuestion[] = [];
  const [leader, isr, mark] = [props.get("leader"), props.get("isr"), props.get("high-watermark")];
  if (leader) {
    const weight = leader === String(was.leader ?? "none") ? 0 : 5;
    questions.push({
      text: `Which broker is the leader of ${was.name}?`,
      kind: "one",
      choices: [...replicas, "none"],
      answer: leader,
      weight,
    });
  }
  if (isr) {
    const answer = sorted(isr === "none" ? [] : isr.split(","));
    const weight = answer === sorted(was.isr.map(String)) ? 0 : 4;
    questions.push({
      text: `Which replicas are in the ISR of ${was.name}?`,
      kind: "some",
      choices: replicas,
      answer,
      weight,
    });
  }
  if (mark) questions.push(number(`What is the high watermark of ${was.name}?`, mark, 3));
  return questions;
}

function ofReplicas(was: Partition, brokers: string[], props: Map<string, string>): WeightedQuestion[] {
  const log = was.replicas.find(({ broker }) => String(broker) === brokers[0])?.log;
  const client = brokers.length > 1 ? `replicas ${brokers.join(", ")}` : `replica ${brokers[0]}`;
  const [start, end, mark] = [props.get("log-start"), props.get("log-end"), props.get("high-watermark")];
  const questions: WeightedQuestion[] = [];
  // Also ask when the high watermark stays the same while the log grows.
  const moves = (value: string, before?: number) => value !== String(before);
  if (mark && (moves(mark, log?.high_watermark) || (end && moves(end, log?.end)))) {
    questions.push(number(`What is the high watermark of ${client}?`, mark, 3));
  }
  if (start && moves(start, log?.start)) questions.push(number(`What is the log start offset of ${client}?`, start, 4));
  if (end && moves(end, log?.end)) questions.push(number(`What is the log end offset of ${client}?`, end, 2));
  return questions;
}

/** Returns whether an earlier step already showed a record's result. */
function isResultShown([client, record = ""]: string[], past: TimelineEntry[]): boolean {
  const results = past.flatMap(({ record_results = [] }) => record_results);
  return results.some(
    ({ producer, names, status, error }) =>
      producer === client && names.includes(record) && (status !== "waiting" || Boolean(error)),
  );
}

const ERRORS = ["NONE", "PENDING", "NOT_ENOUGH_REPLICAS", "NOT_LEADER_OR_FOLLOWER", "REQUEST_TIMED_OUT"];

function ofResult([producer, ...records]: string[], props: Map<string, string>): WeightedQuestion[] {
  const answer = props.get("error");
  if (!answer) return [];
  const choices = ERRORS.includes(answer) ? ERRORS : [...ERRORS, answer];
  const text = `What result does producer ${producer} get for ${records.join(", ")}? (NONE: success, PENDING: no response yet)`;
  return [{ text, kind: "one", choices, answer, weight: 1 }];
}

function number(text: string, answer: string, weight: number): WeightedQuestion {
  return { text, kind: "number", choices: [], answer, weight };
}

export function sorted(values: string[]): string {
  return values.length ? values.toSorted((one, other) => Number(one) - Number(other)).join(",") : "none";
}
