// Gets the current test's name and failure from the test runner.

import { relative } from "node:path";

/** A test runner's context: node:test provides `after`, and Vitest provides `onTestFinished`. */
export interface TestContext {
  after?: (end: () => Promise<void>) => unknown;
  onTestFinished?: (end: () => Promise<void>) => unknown;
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

interface OfVitest {
  task: {
    name: string;
    fullName?: string;
    result?: { state: string; errors?: { name: string; message: string }[] };
  };
}

/** Jest's internal state, which has been stable since jest-circus was introduced. */
interface OfJest {
  currentlyRunningTest?: { errors: unknown[] } | null;
}

/** Returns the test that a context belongs to. Jest has no context, so its current test is used. */
export function testOf(context?: TestContext): Test {
  if (context && "task" in context) {
    const { fullName, name, result } = (context as OfVitest).task;
    const failure = result?.state === "fail" ? result.errors?.at(-1) : undefined;
    return { name: fullName ?? name, failure: failure && `${failure.name}: ${failure.message}`, shown: failure };
  }
  const { state } = global("$$jest-matchers-object") as { state?: { currentTestName?: string; testPath?: string } };
  if (state?.testPath) {
    const [failure] = (global("JEST_STATE_SYMBOL") as OfJest).currentlyRunningTest?.errors ?? [];
    // Jest pairs each error with the location of the test's declaration.
    const error = Array.isArray(failure) ? (failure[0] ?? failure[1]) : failure;
    return { name: named(state.testPath, state.currentTestName), failure: error };
  }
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
