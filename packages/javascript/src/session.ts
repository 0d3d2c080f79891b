// Runs steps, and rewrites their messages for a test that has not written scenario text.

import type { Api } from "./api.js";
import { ExpectationError, RefusedError, type StepError, type StepResult } from "./errors.js";
import type { Line } from "./line.js";
import { watchInterruption } from "./runner.js";
import { findSource } from "./source.js";

/** The state of an injected fault. */
export interface FaultState {
  id: number;
  text: string;
  armed: boolean;
  fired: number;
  held: number;
}

/** A fault that never fired. */
interface Failure {
  what: string;
  expected: string;
  actual: string;
  faultId?: number | null;
  /** The fault's name and description, without the line of its step. */
  fault: string;
}

/** The result of running steps. */
interface Outcome {
  passed: boolean;
  message: string;
  messageWithoutLines?: string;
  steps: StepResult[];
}

/** Runs a fault step, and returns its faults. */
export async function inject(api: Api, step: string | Line[]): Promise<FaultState[]> {
  const origin = { call: new Error(), isText: typeof step === "string", isInterrupted: watchInterruption() };
  const faults = await post<FaultState[]>(api, "faults", "step", step);
  for (const { id } of faults) api.faultOrigins.set(id, origin);
  return faults;
}

/** Runs steps, and returns their results. Throws `ExpectationError` if one fails. */
export async function runSteps(api: Api, steps: string | Line[]): Promise<StepResult[]> {
  return results(api, post<Outcome>(api, "steps", "steps", steps), typeof steps === "string");
}

/** Like `runSteps`, for the steps of the cluster's scenario. */
export async function playSteps(api: Api): Promise<StepResult[]> {
  return results(api, api.post<Outcome>(["steps", "play"]), true);
}

async function results(api: Api, request: Promise<Outcome>, isText: boolean): Promise<StepResult[]> {
  const origin = { call: new Error(), isText, isInterrupted: watchInterruption() };
  const outcome = await request;
  for (const { id } of await api.get<FaultState[]>(["faults"])) {
    if (!api.faultOrigins.has(id)) api.faultOrigins.set(id, origin);
  }
  if (outcome.passed) return outcome.steps;
  const message = origin.isText ? outcome.message : (outcome.messageWithoutLines ?? outcome.message);
  throw new ExpectationError(dedent(message), outcome.steps);
}

/** Ends the step session. Describes the faults that never fired, except those of skipped and failed tests. */
export async function endSession(api: Api): Promise<string | undefined> {
  const ended = await api.post<{ passed: boolean; failures: Failure[] }>(["steps", "end"]);
  if (ended.passed) return undefined;
  const failures = ended.failures.filter(({ faultId }) => !api.faultOrigins.get(faultId ?? -1)?.isInterrupted());
  if (failures.length === 0) return undefined;
  const described = failures.map(({ what, expected, actual, faultId, fault }) => {
    const origin = api.faultOrigins.get(faultId ?? -1);
    if (origin && !origin.isText) {
      what = fault;
      expected = "it fires at least once, or is marked with mayNotFire() ({ mayNotFire: true } in a step)";
    }
    const source = findSource(origin?.call);
    if (source) what += `, injected at ${source.file}:${source.line}`;
    return `${what}\n    expected  ${expected}\n    actual    ${actual}`;
  });
  return described.join("\n");
}

async function post<T>(api: Api, path: string, field: string, steps: string | Line[]): Promise<T> {
  try {
    return await api.post<T>([path], { [field]: steps });
  } catch (error) {
    if (typeof steps === "string" || !(error instanceof RefusedError)) throw error;
    const message = error.errors.map(diagnostic).join("\n") || dedent(error.messageWithoutLines);
    throw RefusedError.of({ error: error.error, message, errors: error.errors });
  }
}

function diagnostic({ message, label, help }: StepError): string {
  return `${message} (${label})${help ? `; ${help}` : ""}`;
}

/** Removes the common indentation from all lines. */
function dedent(text: string): string {
  const lines = text.split("\n");
  const indents = lines.filter((line) => line.trim()).map((line) => line.length - line.trimStart().length);
  return lines.map((line) => line.slice(Math.min(...indents))).join("\n");
}
