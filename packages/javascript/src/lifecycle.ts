// Follows a test of node:test, Vitest or Jest until its end.

import {
  type JestTest,
  jestHandlers,
  jestOutcome,
  jestTest,
  type NodeTest,
  nodeTest,
  type Test,
  type TestContext,
  testOf,
  type VitestTask,
  vitestTest,
} from "./runner.js";

type End = () => Promise<void>;

/** A test whose runner reports its end. */
export interface RunningTest {
  /** The runner's object for the test, followed by those for the tests and suites around it. */
  path: [object, ...object[]];
  /** Whether the test function has returned or thrown. */
  isBodyOver(): boolean;
  outcome(): Test;
  /** Calls a function after the test's `afterEach` hooks. Its error fails the test. */
  onEnd(end: End): void;
}

/** Returns the test that a context belongs to. Without one, Jest's or Vitest's current test is used. */
export function runningTest(context?: TestContext): RunningTest | undefined {
  const task = vitestTest(context);
  if (task) return ofVitest(task);
  const ofJestRun = jestHandlers && jestTest();
  if (ofJestRun) return ofJest(ofJestRun);
  const test = context && nodeTest(context);
  return context && test && ofNode(test, context);
}

function ofVitest(task: VitestTask): RunningTest {
  return {
    path: [task],
    isBodyOver: () => task.result?.state !== "run",
    outcome: () => testOf(task.context),
    // A restore can take longer than the timeout of a hook, which 0 disables.
    onEnd: (end) => task.context.onTestFinished(end, 0),
  };
}

function ofNode(test: NodeTest, context: TestContext): RunningTest {
  const path: RunningTest["path"] = [test];
  for (let outer = test.parent; outer; outer = outer.parent) path.push(outer);
  return {
    path,
    isBodyOver: () => Boolean(test.passed || test.error),
    outcome: () => testOf(context),
    onEnd(end) {
      // node:test skips the `after` hooks that follow one that throws. So this hook runs first, to always pass the
      // turn on, and throws last, so that the other hooks still close the test's clients.
      context.after?.(() => end().catch((error) => void context.after?.(() => Promise.reject(error))));
      const hooks = test.hooks?.after;
      hooks?.unshift(...hooks.splice(-1));
    },
  };
}

const jestEnds = new WeakMap<JestTest, End[]>();
const jestTestsInBody = new WeakSet<JestTest>();

function ofJest(test: JestTest): RunningTest {
  return {
    path: [test],
    isBodyOver: () => !jestTestsInBody.has(test),
    outcome: () => jestOutcome(test),
    onEnd: (end) => jestEnds.set(test, [end, ...(jestEnds.get(test) ?? [])]),
  };
}

async function onJestEvent({ name, test }: { name: string; test?: JestTest }): Promise<void> {
  if (test === undefined) return;
  if (name === "test_fn_start" && test.errors.length === 0) jestTestsInBody.add(test);
  if (name === "test_fn_success" || name === "test_fn_failure") jestTestsInBody.delete(test);
  if (name !== "test_done") return;
  for (const end of jestEnds.get(test) ?? []) await end().catch((error) => test.errors.push(error));
  jestEnds.delete(test);
}

// Jest's own handlers format and report the errors of a test, so they must run afterwards.
jestHandlers?.unshift(onJestEvent);
