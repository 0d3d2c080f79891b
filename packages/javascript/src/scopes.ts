// The scopes in which tests take turns on a shared cluster.

import type { Api } from "./api.js";
import { KlammError } from "./errors.js";
import { runningTest } from "./lifecycle.js";
import { sanitize } from "./report.js";
import { type Test, type TestContext, testOf } from "./runner.js";

/** Checks a test for unfired faults, and reports its failure. */
type Check = (outcome: Test, context?: TestContext) => Promise<void>;

/** One test's turn on a cluster. */
export class Scope {
  /** Resolves with the test's ID when its turn has come. */
  readonly begun: Promise<number>;
  #id: number | undefined;
  #ended: Promise<void> | undefined;
  readonly #inner = new Set<Scope>();

  constructor(
    private readonly api: Api,
    name: string,
    outer: Scope | undefined,
    private readonly check: () => Promise<void>,
  ) {
    if (outer) outer.#inner.add(this);
    this.begun = this.#begin(name, outer);
  }

  /** Whether the test has not had its turn, so that the cluster may belong to another test. */
  get isWaiting(): boolean {
    return this.#id === undefined;
  }

  /** Whether `end` has been called. */
  get isEnded(): boolean {
    return this.#ended !== undefined;
  }

  async #begin(name: string, outer: Scope | undefined): Promise<number> {
    const parent = outer && (await outer.begun);
    const { id } = await this.api.post<{ id: number }>(["tests"], { name: sanitize(name), parent });
    // The runner has timed out or cancelled the test while it waited.
    if (this.isEnded) await this.api.post(["tests", id, "end"]);
    else this.#id = id;
    return id;
  }

  /**
   * Checks the test, restores the cluster and passes the turn on. Only the first call throws.
   *
   * @param check replaces the usual check
   */
  end(check = this.check): Promise<void> {
    if (this.#ended) return this.#ended.catch(() => {});
    this.#ended = this.#end(check);
    return this.#ended;
  }

  async #end(check: () => Promise<void>): Promise<void> {
    if (this.#id === undefined) return;
    // An inner test is still running only if the runner has cancelled it, so it has already failed.
    await Promise.allSettled([...this.#inner].map((inner) => inner.end()));
    try {
      await check();
    } finally {
      await this.api.post(["tests", this.#id, "end"]);
    }
  }

  /** Gives the turn up without a request, because the cluster is stopping. */
  abandon(): void {
    this.#ended ??= Promise.resolve();
  }
}

/** The tests that wait for a turn, or have one, on a cluster. */
export class Scopes {
  readonly #byTest = new Map<object, Scope>();
  /** The test of a runner that does not report its end. */
  #manual: Scope | undefined;

  constructor(
    private readonly api: Api,
    private readonly check: Check,
  ) {}

  /** Waits for a test's turn. The test ends when its runner reports that, or else with `Scope.end`. */
  async begin(context?: TestContext): Promise<void> {
    const test = runningTest(context);
    if (test === undefined) return this.#beginManually(context);
    const [key, ...outerKeys] = test.path;
    let scope = this.#byTest.get(key);
    if (scope === undefined) {
      const outer = outerKeys.map((outerKey) => this.#byTest.get(outerKey)).find((outer) => outer?.isEnded === false);
      const created = new Scope(this.api, test.outcome().name, outer, () => this.check(test.outcome(), context));
      test.onEnd(() => created.end().finally(() => this.#byTest.delete(key)));
      this.#byTest.set(key, created);
      scope = created;
    }
    await scope.begun;
  }

  async #beginManually(context?: TestContext): Promise<void> {
    if (this.#manual?.isEnded === false) {
      throw new KlammError(
        "forTest was called without a known test context, and the previous test has not ended; pass the context " +
          "of node:test or Vitest, or call restore() after each test",
      );
    }
    this.#manual = new Scope(this.api, testOf(context).name, undefined, () => this.check(testOf(context), context));
    await this.#manual.begun;
  }

  /** Returns the scope of a test whose function is over, for a hook that runs after the test. */
  toEnd(context?: TestContext): Scope | undefined {
    if (this.#manual?.isEnded === false) return this.#manual;
    if (this.#byTest.size === 0) return undefined;
    const test = runningTest(context);
    return test?.isBodyOver() ? this.#byTest.get(test.path[0]) : undefined;
  }

  /** Ends all tests without a request, because the cluster is stopping. */
  abandon(): void {
    this.#manual?.abandon();
    for (const scope of this.#byTest.values()) scope.abandon();
  }
}
