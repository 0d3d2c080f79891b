// The child process that runs the cluster.

import { once } from "node:events";
import type { Socket } from "node:net";
import { StartError } from "./errors.js";
import { type Child, requestStop, spawnDetached } from "./platform.js";
import { areReportsEnabled, isRecorded } from "./report.js";
import { schedule, sleep } from "./timer.js";

/** Startup takes milliseconds, but can be much slower on a loaded machine. */
const START_MS = 60_000;
const END_MS = 30_000;
/** The amount of stderr output that is retained. */
const MAX_STDERR_CHARS = 8_000;
/** The flag that makes klamm record the data for findings and the failure report. */
const REPORT = "--report";

/** The startup message that the binary prints when the cluster is ready. */
export interface Ready {
  bootstrap: string;
  http: string;
  pid: number;
  /** The addresses of the additional listeners, by name. */
  listeners?: Record<string, string>;
  /** The port on this machine for each container port of the first broker. */
  container_ports?: Record<number, number>;
  /** The URL of the Schema Registry, if there is one. */
  schema_registry?: string;
  /** The security properties of clients, unless the cluster uses PLAINTEXT. */
  client?: Record<string, string>;
  /** The users that can connect to a secured cluster. */
  users?: string[];
  /** The path prefix of each user's client configuration files. */
  client_files?: Record<string, string>;
  /** The problems that did not prevent the start, such as ignored settings. */
  warnings?: string[];
}

/** A `klamm serve` or `klamm proxy` process. It exits at the latest when this process does. */
export class KlammProcess {
  #stderr = "";
  /** The stderr output that has not been forwarded yet. */
  #pendingLog = "";

  private constructor(
    readonly ready: Ready,
    private readonly child: Child,
    private readonly writes: boolean,
    /** Whether a failed test writes a report. */
    readonly reports: boolean,
    /** Whether the process belongs to a run of `explore`. */
    readonly isExplored: boolean,
  ) {}

  /**
   * Starts the process.
   *
   * @param writes whether it writes files, and so needs a graceful shutdown
   * @param exploreDir the directory of the run, if `explore` starts the process
   */
  static async start(binary: string, settings: string[], writes: boolean, exploreDir?: string): Promise<KlammProcess> {
    const isProxy = settings.some((setting) => setting.startsWith("--upstream="));
    const command = isProxy ? ["proxy"] : ["serve", ...(isRecorded() ? [REPORT] : [])];
    const args = [...command, ...settings, "--json", "--http", "0", "--exit-with-parent"];
    const child = spawnDetached(binary, args, { ...process.env, ...(exploreDir && { KLAMM_EXPLORE_DIR: exploreDir }) });
    // Do not keep the test process alive if the cluster is never closed. The child exits with it.
    child.unref();
    const reports = args.includes(REPORT) && areReportsEnabled();
    const isExplored = exploreDir !== undefined;
    const serve = new KlammProcess({ bootstrap: "", http: "", pid: 0 }, child, writes, reports, isExplored);
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      serve.#stderr = (serve.#stderr + text).slice(-MAX_STDERR_CHARS);
      serve.#pendingLog += text;
      if (serve.ready.http !== "") serve.#forwardLog();
    });
    try {
      Object.assign(serve.ready, await serve.#line(binary));
    } catch (error) {
      await serve.end();
      throw error;
    }
    (child.stdout as Socket).unref();
    (child.stderr as Socket).unref();
    for (const warning of serve.ready.warnings ?? []) process.emitWarning(warning, { type: "KlammWarning" });
    serve.#forwardLog();
    return serve;
  }

  /** Copies the complete lines of the process's log to stderr, except startup warnings. */
  #forwardLog(): void {
    const lines = this.#pendingLog.split("\n");
    this.#pendingLog = lines.pop() ?? "";
    const shown = (this.ready.warnings ?? []).flatMap((warning) => warning.split("\n")).filter(Boolean);
    for (const line of lines.filter((line) => !shown.some((warning) => line.endsWith(warning)))) {
      process.stderr.write(`klamm: ${line.replace(/^klamm: /, "")}\n`);
    }
  }

  /** Reads the startup message, which contains the cluster's addresses. */
  async #line(binary: string): Promise<Ready> {
    let line = "";
    const cancelKill = schedule(START_MS, () => this.child.kill("SIGKILL"));
    try {
      await new Promise<void>((resolve, reject) => {
        this.child.once("error", (error) => reject(new StartError(`${binary} cannot be started: ${error.message}`)));
        this.child.once("close", () => resolve());
        this.child.stdout.setEncoding("utf8").on("data", (text: string) => {
          line += text;
          if (line.includes("\n")) resolve();
        });
      });
    } finally {
      cancelKill();
    }
    if (line === "") throw new StartError(this.#stderr.trim() || `klamm printed no output and ${this.#state()}`);
    try {
      return JSON.parse(line) as Ready;
    } catch (error) {
      throw new StartError(`${binary} is not a klamm binary: it printed ${JSON.stringify(line)}`, { cause: error });
    }
  }

  /** Stops the process: gracefully if it writes files, otherwise with SIGKILL. */
  async end(): Promise<void> {
    if (this.child.pid === undefined || this.#hasEnded()) return;
    const gone = once(this.child, "exit");
    this.child.ref();
    // In a graceful shutdown, a broker waits for the sessions of crashed brokers to expire.
    if (this.writes) requestStop(this.child);
    else this.child.kill("SIGKILL");
    const cancelKill = schedule(END_MS, () => this.child.kill("SIGKILL"));
    await gone;
    cancelKill();
  }

  /** Describes the process's status, for error messages. */
  async status(): Promise<string> {
    // Its connections close shortly before it exits.
    for (let left = 100; left > 0 && !this.#hasEnded(); left -= 1) await sleep(10);
    const stderr = this.#stderr.trim();
    return `its process ${this.#state()}${stderr ? ` and printed:\n${stderr}` : ""}`;
  }

  #hasEnded(): boolean {
    return this.child.exitCode !== null || this.child.signalCode !== null;
  }

  #state(): string {
    return this.#hasEnded() ? `exited with ${this.child.signalCode ?? this.child.exitCode}` : "is still running";
  }
}
