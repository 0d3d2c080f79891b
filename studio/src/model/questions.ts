/** Prediction questions about the next steps. The answers are the scenario's expectations. */

import { outcomesOf } from "./clients";
import { line } from "./kdl";
import { type Partition, type Run, type State, type TimelineEntry, time } from "./report";

export interface Question {
  text: string;
  choices: string[];
  answer: string;
}

export interface Quiz {
  /** The time for which the expectation waits after the steps, such as `9 s`. */
  wait: string | null;
  /** The most important question is the first. */
  questions: Question[];
  /** The entry of the expectation that has the answers. */
  entry: number;
}

/** The maximum number of choices for a number or an ISR. */
const MAX_CHOICES = 4;

/** Returns the questions to ask before showing the step after `at`, if any. */
export function quiz(run: Run, at: number): Quiz | null {
  const here = run.steps[at];
  const first = run.steps.findIndex((step, index) => index > at && step.kind !== "step");
  const then = run.steps[first]?.at_ms;
  // Notes are shown first. If no step runs and no time passes, there is nothing to predict.
  if (!here || run.steps[first]?.kind !== "expectation" || (first === at + 1 && then === here.at_ms)) return null;
  // An expectation may wait for its condition.
  const waits = (then ?? 0) - (run.steps[first - 1]?.at_ms ?? 0);
  const wait = waits > 0 ? time(waits).slice(1) : null;
  // Expectations at the same instant describe the same state.
  for (const [index, step] of run.steps.slice(first).entries()) {
    if (step.kind === "step" || step.at_ms !== then) return null;
    const questions = questionsFor(step, here.state, run.steps.slice(0, at + 1));
    if (questions.length) return { wait, questions, entry: first + index };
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
    return more < 0
      ? null
      : number(`How many records does consumer \`${client}\` read in these steps?`, String(more), 3);
  }
  if (keyword === "acquired") return number(`How many records has consumer \`${client}\` acquired?`, count(rest), 3);
  if (keyword === "committed" && rest[1])
    return number(`What is the committed offset of group \`${client}\` for ${rest[0]}?`, rest[1], 2);
  if (keyword !== "member" || !assigned) return null;
  return number(
    `How many partitions are assigned to consumer \`${client}\`?`,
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
      choices: isrChoices(answer, was),
      answer,
      weight,
    });
  }
  const leaderLog = was.replicas.find(({ broker }) => broker === was.leader)?.log;
  if (mark) questions.push(number(`What is the high watermark of ${was.name}?`, mark, 3, leaderLog?.high_watermark));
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
    questions.push(number(`What is the high watermark of ${client}?`, mark, 3, log?.high_watermark));
  }
  if (start && moves(start, log?.start))
    questions.push(number(`What is the log start offset of ${client}?`, start, 4, log?.start));
  if (end && moves(end, log?.end)) questions.push(number(`What is the log end offset of ${client}?`, end, 2, log?.end));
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

function resultLabel(error: string): string {
  if (error === "NONE") return "Success";
  return error === "PENDING" ? "No response yet" : error;
}

function ofResult([producer, ...records]: string[], props: Map<string, string>): WeightedQuestion[] {
  const error = props.get("error");
  if (!error) return [];
  const errors = ERRORS.includes(error) ? ERRORS : [...ERRORS.slice(0, -1), error];
  const text = `What result does producer \`${producer}\` get for \`${records.join(" ")}\`?`;
  return [{ text, choices: errors.map(resultLabel), answer: resultLabel(error), weight: 1 }];
}

/** Builds a question whose choices are the answer, the value before the steps, and numbers near the answer. */
function number(text: string, answer: string, weight: number, before = 0): WeightedQuestion {
  const value = Number(answer);
  // An expectation can also state a range.
  if (!/^\d+$/.test(answer)) return { text, choices: [], answer, weight: 0 };
  // The answer's position among the choices varies.
  const distances =
    [
      [1, 2, 3],
      [-1, 1, 2, 3],
      [-1, -2, -3, 1, 2, 3],
    ][(value + text.length) % 3] ?? [];
  const candidates = new Set([value, before, ...distances.map((distance) => value + distance)]);
  const choices = [...candidates].filter((choice) => choice >= 0).slice(0, MAX_CHOICES);
  return { text, choices: choices.sort((one, other) => one - other).map(String), answer, weight };
}

/** Returns the answer, the ISR before the steps, and other sets of replicas. */
function isrChoices(answer: string, was: Partition): string[] {
  const replicas = was.replicas.map(({ broker }) => String(broker));
  const candidates = new Set([answer, sorted(was.isr.map(String)), sorted(replicas)]);
  for (const replica of replicas) {
    candidates.add(replica);
    candidates.add(sorted(replicas.filter((other) => other !== replica)));
  }
  return [...candidates].slice(0, MAX_CHOICES).sort();
}

export function sorted(values: string[]): string {
  return values.length ? values.toSorted((one, other) => Number(one) - Number(other)).join(", ") : "none";
}
