// Runs a test for `klamm explore`. See crates/scenario/klamm-explore/PROTOCOL.md.

import { spawn } from "node:child_process";
import { relative } from "node:path";
import { createInterface } from "node:readline";
import { inspect } from "node:util";
import { findBinary } from "./binary.js";
import { Cluster } from "./cluster.js";
import { ClusterDeadError, ExpectationError, StartError } from "./errors.js";
import type { Time } from "./line.js";
import { sanitize, uniqueName } from "./report.js";
import { EXPLORE_DIR, type RunSettings, type Settings } from "./settings.js";
import { sourceOf } from "./source.js";

/** The options of `explore`. */
export interface Exploration {
  /** The configuration of each run's cluster. */
  cluster?: Settings;
  /** The faults, separated by commas: `default`, `all`, or names such as `rebalance`. */
  faults?: string;
  /** Glob patterns for the client IDs that get no faults, such as `test-*`. */
  ignoreClients?: string[];
  /** The classes of failures to accept, such as `duplicate`. */
  allow?: string[];
  /** The path of a file that lists accepted failures. */
  baseline?: string;
  /** Fails the runs whose findings break this guarantee. The default is `at-least-once`. */
  guarantee?: "at-least-once" | "exactly-once" | "none";
  /** The time limit of the exploration. */
  budget?: Time;
  /** Whether to keep the configured brokers and replication factors, instead of raising them to three. */
  asConfigured?: boolean;
  /** The prefix of the reports' file names. Default: the file and the line that call `explore`. */
  name?: string;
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
  /** The test's first error. */
  failure?: { error: unknown };
  /** The reason that the cluster is no longer running, if it died during the run. */
  crash?: string;
}

interface Result {
  exit_code: number;
  text: string;
  runs?: { token: string; verdict: string }[];
}

/**
 * Calls `test` once without faults, and again for each fault that could affect it, each time with a
 * new cluster. The test must close its clients, also when it fails.
 *
 * Under the command `klamm explore`, which does the reruns itself, this calls `test` only once and
 * returns no tokens.
 *
 * @throws ExpectationError if a fault breaks the test, or if the test could not be explored
 * @throws the test's own error if it fails without faults
 */
export async function explore(exploration: Exploration, test: Test): Promise<Explored> {
  if (process.env.KLAMM_EXPLORE_DIR) {
    const { failure } = await execute(exploration.cluster, process.env.KLAMM_EXPLORE_DIR, test);
    if (failure) throw failure.error;
    return { passed: [], flaky: [], neverFired: [] };
  }
  const executed: Run[] = [];
  const result = await serveRequests(argumentsOf(exploration), async (directory) => {
    const run = await execute(exploration.cluster, directory, test);
    executed.push(run);
    return run;
  });
  if (result.exit_code !== 0) {
    const failure = executed.at(-1)?.failure;
    if (failure && executed.every((run) => run.failure && !run.crash)) throw failure.error;
    throw new ExpectationError(result.text);
  }
  const tokens = (verdict: string) =>
    (result.runs ?? []).filter((run) => run.verdict === verdict).map((run) => run.token);
  return { passed: tokens("passed"), flaky: tokens("flaky"), neverFired: tokens("never-fired") };
}

function argumentsOf(exploration: Exploration): string[] {
  const { faults, ignoreClients, allow, baseline, guarantee, budget, asConfigured } = exploration;
  const name = uniqueName(exploration.name ?? callerName());
  const options = Object.entries({ name, faults, "ignore-client": ignoreClients, allow, baseline, guarantee, budget });
  return [
    ...options.flatMap(([option, given]) => [given || []].flat().map((value) => `--${option}=${value}`)),
    ...(asConfigured ? ["--as-configured"] : []),
  ];
}

/** Returns the calling file and line. Only Jest exposes the name of the current test. */
function callerName(): string {
  const source = new URLSearchParams(sourceOf(new Error()));
  return `${relative("", source.get("file") ?? "")} ${source.get("line") ?? ""}`;
}

/** Starts `klamm explore`, and calls `run` for each of its requests. */
async function serveRequests(args: string[], run: (directory: string) => Promise<Run>): Promise<Result> {
  // Jest gives the test a copy of the environment, which `spawn` does not use by default.
  const options = { env: process.env, windowsHide: true };
  const child = spawn(findBinary(), ["explore", "--runner=javascript", ...args], options);
  let stderr = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));
  child.on("error", (error) => (stderr += error.message));
  // A write fails if klamm has exited, and then its output ends too.
  child.stdin.on("error", () => {});
  const closed = new Promise((resolve) => child.once("close", (code, signal) => resolve(signal ?? code)));
  try {
    for await (const line of createInterface({ input: child.stdout })) {
      const message = JSON.parse(line) as { run?: { directory: string }; done?: Result };
      if (message.done) return message.done;
      if (!message.run) continue;
      const { failure, crash } = await run(message.run.directory);
      child.stdin.write(`${JSON.stringify({ ...(failure && describe(failure.error)), error: crash })}\n`);
    }
  } finally {
    child.stdin.end();
    child.stdout.resume();
    await closed;
  }
  throw new StartError(`klamm explore exited with ${await closed} and no result: ${stderr.trim()}`);
}

function describe(error: unknown): { failure: string; output: string } {
  const output = sanitize(inspect(error));
  // Under Jest, the errors of Node.js are not instances of the test's `Error`.
  return { failure: Object(error).message ? sanitize(String(error)) : output, output };
}

async function execute(settings: Settings | undefined, directory: string, test: Test): Promise<Run> {
  const run: Run = {};
  const explored: RunSettings = { ...settings, [EXPLORE_DIR]: directory };
  let cluster: Cluster | undefined;
  try {
    cluster = await Cluster.start(explored);
    await test(cluster);
  } catch (error) {
    run.failure = { error };
  }
  await cluster?.close().catch((error) => {
    run.failure ??= { error };
    if (error instanceof ClusterDeadError) run.crash = error.message;
  });
  return run;
}
