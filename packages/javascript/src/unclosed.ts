// Checks the clusters that a test file has left running, after its last test and hook.

import { jestHandlers, jestState, vitestTask } from "./runner.js";

type Check = () => Promise<void>;

/** The exports of Vitest, which a CommonJS module cannot import. */
interface Vitest {
  afterAll: (hook: Check) => void;
  /** Exists since Vitest 4.1. */
  TestRunner?: { getSuiteHooks?: (suite: object) => { afterAll: Check[] } };
}

const checks = new Set<Check>();

const vitest: Vitest | undefined = Reflect.get(globalThis, "__vitest_index__");

// Older versions accept a hook only while they load the test file.
if (vitest && !vitest.TestRunner?.getSuiteHooks) vitest.afterAll(runChecks);
if (jestState().hasStarted === false && !jestHandlers) Reflect.get(globalThis, "afterAll")?.(runChecks);

/** Runs a check at the end of the test file, and fails the file if it throws. Returns a function that cancels it. */
export function checkAtEnd(check: Check): () => void {
  checks.add(check);
  const file = vitestTask()?.file;
  if (file) {
    const hooks = vitest?.TestRunner?.getSuiteHooks?.(file).afterAll;
    // Vitest runs these hooks in reverse order.
    if (hooks && !hooks.includes(runChecks)) hooks.unshift(runChecks);
  } else if (jestState().hasStarted !== undefined) {
    if (jestHandlers && !jestHandlers.includes(onJestEvent)) jestHandlers.push(onJestEvent);
  } else if (!process.listeners("beforeExit").includes(beforeExit)) {
    process.once("beforeExit", beforeExit);
  }
  return () => checks.delete(check);
}

/** Runs all checks, and throws the first error. */
async function runChecks(): Promise<void> {
  const running = [...checks].map((check) => check());
  checks.clear();
  for (const result of await Promise.allSettled(running)) {
    if (result.status === "rejected") throw result.reason;
  }
}

async function onJestEvent(event: { name: string }): Promise<void> {
  if (event.name === "run_finish") await runChecks().catch((error) => jestState().unhandledErrors?.push(error));
}

function beforeExit(): void {
  runChecks().catch((error) => {
    process.stderr.write(`klamm: a cluster was not closed, and failed its final check: ${error}\n`);
    // A runner can set the exit code in a listener of its own.
    process.once("exit", () => {
      process.exitCode ||= 1;
    });
  });
}
