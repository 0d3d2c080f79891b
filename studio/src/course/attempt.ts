/** A learner's attempt at a task: the actions so far, and how far they are from the goal. */

import type { Fork } from "../engine/engine";
import { RejectedError } from "../engine/error";
import type { ScenarioSource } from "../engine/scenario_source";
import { freshRecord } from "../model/clients";
import { runWithExpectedErrors } from "../model/expected_errors";
import { faultLines } from "../model/faults";
import { line } from "../model/kdl";
import type { Run } from "../model/report";
import type { Action, Condition, Hint, Task } from "./chapters";

/** The feedback if no hint applies. */
export const NO_HINT = "The goal has not been reached.";

/** The maximum number of actions that a link replays. */
const MAX_LINKED_ACTIONS = 100;

export interface Attempt {
  text: string;
  run: Run;
  actions: Action[];
  /** Whether the current state meets the goal. The task stays complete if a later action changes that. */
  meetsGoal: boolean;
  /** The number of actions to undo before the goal can be reached again. */
  actionsToUndo: number;
  /** The hint with its advice, or null if the task is complete. */
  feedback: string | null;
  /** The attempt before the latest action. */
  previous: Attempt | null;
}

/** Returns the attempt after an action, or the initial one. Throws if the action is not possible. */
export async function attempt(
  source: ScenarioSource,
  task: Task,
  after?: { previous: Attempt; action: Action },
): Promise<Attempt> {
  const { previous = null, action } = after ?? {};
  const steps = previous && `${previous.text}${action?.steps.replace("RECORD", freshRecord(previous.text))}\n`;
  const { text, reports } = await runWithExpectedErrors(steps ?? task.setup, 0, (text) => source.run(text));
  const [run] = reports.runs;
  if (!run) throw new Error("The task's scenario has no run.");
  const actions = after ? [...after.previous.actions, after.action] : [];
  const wasComplete = previous?.feedback === null;
  return source.engine.opened({ text, run: 0, steps: run.steps.length }, async (cluster) => {
    // The goal is checked last, because it may advance the time.
    const hint = wasComplete ? undefined : await firstHint(cluster, task.hints, actions);
    const meetsGoal = await passes(cluster, task.goal);
    const common = { text, run, actions, meetsGoal, previous };
    if (meetsGoal || wasComplete) return { ...common, actionsToUndo: 0, feedback: null };
    const actionsToUndo = hint?.isDeadEnd ? (previous?.actionsToUndo ?? 0) + 1 : 0;
    return { ...common, actionsToUndo, feedback: (hint?.text ?? NO_HINT) + advice(actionsToUndo) };
  });
}

function advice(actionsToUndo: number): string {
  if (actionsToUndo === 0) return "";
  return actionsToUndo === 1 ? " Undo the last action." : ` Undo the last ${actionsToUndo} actions.`;
}

async function passes(cluster: Fork, steps: string): Promise<boolean> {
  const { rows } = await cluster.play(steps);
  return rows.every(({ passed }) => passed);
}

/** Returns the first hint whose conditions are all satisfied. */
async function firstHint(cluster: Fork, hints: Hint[], actions: Action[]): Promise<Hint | undefined> {
  // Hints share expectations, and each check is a request.
  const results = new Map<string, boolean>();
  const isTrue = async ({ kind, text }: Condition) => {
    if (kind === "action") return actions.some(({ label }) => label === text);
    if (!results.has(text)) results.set(text, await passes(cluster, `expect { ${text}; }`));
    return results.get(text);
  };
  for (const hint of hints) {
    let applies = true;
    for (const condition of hint.conditions) applies &&= (await isTrue(condition)) !== condition.isNegated;
    if (applies) return hint;
  }
  return undefined;
}

/** Replays a link's actions, which are indexes into the task's. Stops at the first problem, and describes it. */
export async function replay(
  source: ScenarioSource,
  task: Task,
  indexes: number[],
  signal: AbortSignal,
): Promise<{ current: Attempt; problem: string | null }> {
  let current = await attempt(source, task);
  for (const [at, index] of indexes.entries()) {
    signal.throwIfAborted();
    const action = task.actions[index];
    if (at === MAX_LINKED_ACTIONS) return { current, problem: `Only its first ${at} actions were replayed.` };
    if (!action || !isPossible(action, current)) {
      const reason = action ? "is not possible at that point" : "does not exist in this task";
      return { current, problem: `Its action ${at + 1} ${reason}. You can continue from here.` };
    }
    current = await attempt(source, task, { previous: current, action });
  }
  return { current, problem: null };
}

/** Returns whether an action applies to the current state. A broker that is down cannot crash, for example. */
export function isPossible({ steps }: Action, { run }: Attempt): boolean {
  return steps.split(";").every((step) => isStepPossible(step, run));
}

function isStepPossible(step: string, run: Run): boolean {
  const { keyword, args } = line(step);
  const [subject, argument = ""] = args;
  const at = run.steps.length - 1;
  const { brokers = [], controllers = [], partitions = [] } = run.steps[at]?.state ?? {};
  const isUp = [...brokers, ...controllers].some(({ id, up }) => up && String(id) === subject);
  /** Returns the earlier steps of the same client that have one of these keywords. */
  const earlier = (...keywords: string[]) =>
    run.steps.map(({ text }) => line(text)).filter((old) => keywords.includes(old.keyword) && old.args[0] === subject);
  switch (keyword) {
    case "crash":
    case "stop":
      return isUp;
    case "start":
      return !isUp;
    case "hold-fetches":
    case "cut":
      return faultLines(run, at).length === 0;
    case "release-fetches":
      return faultLines(run, at).length > 0;
    case "elect":
      return subject !== "unclean" || partitions.some(({ name, leader }) => name === argument && leader === null);
    case "send":
    case "produce":
      return !earlier("send", "produce").some((old) => old.args.includes(argument));
    case "transaction": {
      const isOpen = earlier("transaction").at(-1)?.args[1] === "begin";
      return argument === "begin" ? !isOpen : isOpen;
    }
    case "acknowledge":
      return earlier("share-poll", "acknowledge").at(-1)?.keyword === "share-poll";
    default:
      return earlier("kill-consumer").length === 0;
  }
}

/** Describes why the engine rejected an action. */
export function rejection(error: Error): string {
  const reason = error instanceof RejectedError ? error.diagnostics[0]?.message : error.message;
  return reason?.replaceAll("`", "") ?? "";
}
