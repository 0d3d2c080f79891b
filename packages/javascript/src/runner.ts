// Gets the current test's name and outcome from the test runner.

import { createHook } from "node:async_hooks";
import { relative } from "node:path";

/** A test runner's context: node:test provides `after`, and Vitest provides `onTestFinished`. */
export interface TestContext {
  after?: (end: () => Promise<void>) => unknown;
  onTestFinished?: (end: () => Promise<void>, timeout?: number) => unknown;
  /** The test's name, in node:test. */
  name?: string;
}

/** A running or finished test. */
export interface Test {
  name: string;
  /** The test's error, if it failed. */
  failure?: unknown;
  /** The runner's own copy of the error, if `failure` is only its text. */
  shown?: unknown;
}

/** Further fields of node:test's context. Older Node.js versions lack some of them. */
interface OfNode extends TestContext {
  fullName?: string;
  filePath?: string;
  error?: Error | null;
}

/** The object behind a context of node:test. Only it has the test's parent, and shows whether it was skipped. */
export interface NodeTest {
  skipped?: boolean;
  passed?: boolean;
  error?: unknown;
  parent?: NodeTest | null;
  hooks?: { after: unknown[] };
}

/** A test, suite or file of Vitest. */
export interface VitestTask {
  type: string;
  name: string;
  fullName?: string;
  file: object;
  concurrent?: boolean;
  context: Required<Pick<TestContext, "onTestFinished">>;
  result?: { state: string; pending?: boolean; retryCount?: number; errors?: { name: string; message: string }[] };
}

/** Jest's internal state, which has been stable since jest-circus was introduced. */
interface JestState {
  hasStarted?: boolean;
  unhandledErrors?: unknown[];
  currentlyRunningTest?: JestTest | null;
}

/** A `describe` block or a test of Jest. The block of a file has no parent. */
interface JestBlock {
  name: string;
  parent?: JestBlock;
}

/** A test of Jest. */
export interface JestTest extends JestBlock {
  errors: unknown[];
  concurrent?: boolean;
  invocations: number;
}

/** The result of Jest's `expect.getState()`. */
interface ExpectState {
  testPath?: string;
  currentTestIdentity?: () => JestTest | undefined;
}

/** The event handlers of Jest 30 and later. */
export const jestHandlers: unknown[] | undefined = Reflect.get(globalThis, Symbol.for("EVENT_HANDLERS"));

/** Returns the state of Jest, which is empty under another runner. */
export function jestState(): JestState {
  return global("JEST_STATE_SYMBOL") as JestState;
}

function expectState(): ExpectState {
  return (global("$$jest-matchers-object") as { state?: ExpectState }).state ?? {};
}

/** Returns the test that Jest is running. Older versions of Jest do not identify a concurrent test. */
export function jestTest(): JestTest | undefined {
  const { hasStarted, currentlyRunningTest: latest } = jestState();
  if (!hasStarted) return undefined;
  return expectState().currentTestIdentity?.() ?? (latest && !latest.concurrent ? latest : undefined);
}

/** Returns the name and the first error of a test of Jest. */
export function jestOutcome(test: JestTest | undefined): Test {
  const titles: string[] = [];
  for (let block: JestBlock | undefined = test; block?.parent; block = block.parent) titles.unshift(block.name);
  const [failure] = test?.errors ?? [];
  // Jest pairs each error with the location of the test's declaration.
  const error = Array.isArray(failure) ? (failure[0] ?? failure[1]) : failure;
  return { name: named(expectState().testPath, titles.join(" ")), failure: error };
}

/** Returns the test, suite or file that Vitest is running. */
export function vitestTask(): VitestTask | undefined {
  return Reflect.get(globalThis, "__vitest_worker__")?.current;
}

/** Returns a context's test, or else the current one. With concurrent tests, that one is unknown. */
export function vitestTest(context?: TestContext): VitestTask | undefined {
  if (context && "task" in context) return context.task as VitestTask;
  const task = vitestTask();
  return task?.type === "test" && !task.concurrent ? task : undefined;
}

/** Returns a context's test, or else the current one. node:test passes it to each hook that is added. */
export function nodeTest(context?: TestContext): NodeTest | undefined {
  const isLoaded = Reflect.get(process, "moduleLoadList")?.includes("NativeModule test");
  if (!isLoaded || vitestTask() || jestState().hasStarted) return undefined;
  const owner = context ?? (require("node:test") as TestContext);
  let hook: { parentTest?: NodeTest } | undefined;
  const observer = createHook({
    init(_id, type, _trigger, resource) {
      if (type === "Test") hook = resource;
    },
  }).enable();
  try {
    owner.after?.(async () => {});
  } finally {
    observer.disable();
  }
  return hook?.parentTest;
}

/**
 * Returns a function that reports whether a test has been skipped or has failed by then, so that its
 * faults need not fire.
 *
 * @param context the test's context; defaults to the current test
 */
export function watchInterruption(context?: TestContext): () => boolean {
  const task = vitestTest(context);
  if (task) {
    const retryCount = task.result?.retryCount;
    return () => {
      const isRetried = task.result?.retryCount !== retryCount;
      const isSkipped = task.result?.state === "skip" || task.result?.pending === true;
      return isRetried || isSkipped || task.result?.state === "fail";
    };
  }
  const ofJest = jestTest();
  if (ofJest) {
    const { invocations } = ofJest;
    return () => ofJest.invocations !== invocations || ofJest.errors.length > 0;
  }
  const test = nodeTest(context);
  return () => Boolean(test?.skipped || test?.error);
}

/**
 * Fails the current test without replacing an error that it is throwing. Jest and Vitest do not print
 * the errors inside a `SuppressedError`. Under other runners, this throws the error.
 */
export function failAlongside(error: unknown): void {
  const task = vitestTest();
  const ofJest = jestTest();
  if (task?.result?.state === "run") {
    const isInterrupted = watchInterruption();
    task.context.onTestFinished(async () => {
      if (!isInterrupted()) throw error;
    });
  } else if (ofJest) {
    ofJest.errors.push(error);
  } else {
    throw error;
  }
}

/** Returns the test that a context belongs to. Without one, Jest's or Vitest's current test is used. */
export function testOf(context?: TestContext): Test {
  const task = vitestTest(context);
  if (task) {
    const { fullName, name, result } = task;
    const failure = result?.state === "fail" ? result.errors?.at(-1) : undefined;
    return { name: fullName ?? name, failure: failure && `${failure.name}: ${failure.message}`, shown: failure };
  }
  if (expectState().testPath) return jestOutcome(jestTest());
  const { filePath = process.argv[1], fullName, name, error } = (context ?? {}) as OfNode;
  return { name: named(filePath, fullName ?? name), failure: error?.cause ?? error ?? undefined };
}

/** Returns the global that a runner stores under the symbol with this description. */
function global(name: string): unknown {
  const symbol = Object.getOwnPropertySymbols(globalThis).find((symbol) => symbol.description === name);
  return (symbol && Reflect.get(globalThis, symbol)) ?? {};
}

function named(file = "", test = ""): string {
  return `${file && relative("", file)} ${test}`.trim();
}
