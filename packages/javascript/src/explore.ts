// Reruns a test once for each fault that could affect it.

import { Api, callTimeout } from "./api.js";
import { Cluster } from "./cluster.js";
import { ExpectationError } from "./errors.js";
import type { Settings } from "./settings.js";

/** The options of `explore`. */
export interface Exploration {
  /** The configuration of each run's cluster. */
  cluster?: Settings;
  /** The faults, separated by commas: `default`, `all`, or names such as `rebalance`. */
  faults?: string;
  /** Glob patterns for the client IDs that get no faults, such as `test-*`. */
  ignoreClients?: string[];
}

/** The tokens of the faults that did not break a test, by result. */
export interface Explored {
  passed: string[];
  /** The test failed, but not reproducibly or not because of the fault. */
  flaky: string[];
  neverFired: string[];
}

type Test = (cluster: Cluster) => Promise<unknown>;

interface Run {
  fired: string[];
  tokens: string[];
  failure: { error: unknown } | undefined;
}

/**
 * Calls `test` once without faults, and again for each fault that could affect it, each time with a
 * new cluster. The test must close its clients, also when it fails.
 *
 * @throws ExpectationError if the test fails twice under the same fault, or if no fault was tested
 * @throws the test's own error if it fails without faults
 */
export async function explore(exploration: Exploration, test: Test): Promise<Explored> {
  const withoutFaults = async () => {
    const { tokens, failure } = await execute(exploration, test);
    if (failure) throw failure.error;
    return tokens;
  };
  const isBroken = (run: Run) => run.failure !== undefined && run.fired.length > 0;
  const tokens = await withoutFaults();
  const explored: Explored = { passed: [], flaky: [], neverFired: [] };
  const failures: string[] = [];
  for (const token of tokens) {
    const run = await execute(exploration, test, token);
    if (isBroken(run) && isBroken(await execute(exploration, test, token))) {
      const snippet = `In a test: await cluster.replayFault("${token}");`;
      failures.push([...run.fired, `Then the test failed: ${run.failure?.error}`, snippet].join("\n"));
    } else if (run.failure) explored.flaky.push(token);
    else (run.fired.length > 0 ? explored.passed : explored.neverFired).push(token);
  }
  if (failures.length > 0) {
    // The machine or a shared resource may have broken the test in the meantime.
    await withoutFaults();
    throw new ExpectationError(
      [`FAILED under ${failures.length} of ${tokens.length} faults`, ...failures].join("\n\n"),
    );
  }
  if (explored.passed.length === 0) {
    throw new ExpectationError("no fault was tested; check that the test produces or consumes on its cluster");
  }
  return explored;
}

async function execute({ cluster: settings, faults, ignoreClients }: Exploration, test: Test, token?: string) {
  const cluster = await Cluster.start(settings);
  const api = new Api(cluster.http, async () => "the exploration has ended", callTimeout());
  let failure: Run["failure"];
  const fail = (error: unknown) => {
    failure ??= { error };
  };
  let state: Omit<Run, "failure">;
  try {
    await api.post(["exploration"], { token });
    await (async () => test(cluster))().catch(fail);
    state = await api.get(["exploration"], { faults, ignore_clients: ignoreClients?.join(",") });
  } finally {
    await cluster.close().catch(fail);
  }
  return { ...state, failure };
}
