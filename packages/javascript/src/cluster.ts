// The cluster handle: lifecycle, fault injection and inspection.

import { readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { Api, callTimeout } from "./api.js";
import { findBinary } from "./binary.js";
import type { KafkaJsConfig } from "./client.js";
import { Clock } from "./clock.js";
import {
  BrokerIdNotRegisteredError,
  ClusterDeadError,
  ExpectationError,
  InvalidStepsError,
  KlammError,
  type StepResult,
} from "./errors.js";
import { Faults, Requests } from "./faults.js";
import { type Analysis, appendTo, type Finding, summarize } from "./findings.js";
import { Line, type Many, milliseconds, type Scalar, type Time } from "./line.js";
import { Node } from "./node.js";
import { KlammProcess } from "./process.js";
import { NewRecord, type ProduceOptions, produceAll, type RecordMetadata } from "./produce.js";
import { Recipes } from "./recipes.js";
import { type RecordsOptions, readRecords, type WaitForRecordsOptions, waitForRecords } from "./records.js";
import { saveReport } from "./report.js";
import { failAlongside, type Test, type TestContext, testOf, watchInterruption } from "./runner.js";
import { SchemaRegistryRequests } from "./schema-registry.js";
import { Scopes } from "./scopes.js";
import { endSession, playSteps, runSteps } from "./session.js";
import { EXPLORE_DIR, type RunSettings, type Settings, settingsOf } from "./settings.js";
import { sourceOf } from "./source.js";
import {
  type ClusterState,
  describe,
  type FullRecord,
  type Group,
  type Partition,
  type Snapshot,
  type Topic,
  type TraceEvent,
} from "./state.js";
import { StepRunner } from "./steps.js";
import { checkAtEnd } from "./unclosed.js";
import { poll, type Truthy } from "./wait.js";

/** A Kafka-compatible cluster for a test. It stops at the latest when this process exits. */
export class Cluster extends Recipes implements AsyncDisposable {
  #api: Api | undefined;
  #cancelFinalCheck: (() => void) | undefined;
  readonly #scopes: Scopes;
  /** The errors of tests that have been reported. Several hooks can end the same test. */
  readonly #reported = new WeakSet<object>();

  private constructor(
    private readonly serve: KlammProcess,
    timeoutSeconds: number,
  ) {
    super();
    this.#api = new Api(serve.ready.http, () => serve.status(), timeoutSeconds, serve.reports);
    this.#scopes = new Scopes(this.#api, (outcome, context) => this.#check(outcome, context));
  }

  /**
   * Starts a cluster and resolves when it is ready.
   *
   * @param settings the cluster's configuration
   * @param test the test whose end closes the cluster; without it, use `await using` or `close()`.
   *     A cluster that is left running is checked for unfired faults at the end of the test file.
   *     node:test runs `after` hooks in registration order, so register the hooks that close clients
   *     first
   */
  static async start(settings: Settings = {}, test?: TestContext): Promise<Cluster> {
    const { dataDir, record, traceFile, users, secure, args } = settings;
    // Client configuration files are in a directory that is removed on graceful shutdown.
    const writes = [dataDir, record, traceFile, users, secure, args].some((file) => file !== undefined);
    const timeoutSeconds = callTimeout();
    const exploreDir = (settings as RunSettings)[EXPLORE_DIR];
    const serve = await KlammProcess.start(findBinary(), settingsOf(settings), writes, exploreDir);
    const cluster = new Cluster(serve, timeoutSeconds);
    try {
      checkVersion((await cluster.api.get<ClusterState>(["cluster"])).klammVersion);
    } catch (error) {
      await serve.end();
      throw error;
    }
    const end = () => cluster.close(test);
    if (test?.onTestFinished) test.onTestFinished(end);
    else if (test?.after) test.after(end);
    else cluster.#cancelFinalCheck = checkAtEnd(() => cluster.#endUnclosed());
    return cluster;
  }

  async #endUnclosed(): Promise<void> {
    try {
      await this.end();
    } catch (error) {
      const hasNothingToCheck = error instanceof ClusterDeadError && this.api.faultOrigins.size === 0;
      if (!hasNothingToCheck) throw error;
    }
  }

  /**
   * Begins a test on a shared cluster: `beforeEach((t) => cluster.forTest(t))`, or in Jest,
   * `beforeEach(() => cluster.forTest())`. Waits for records and findings then omit what other tests did.
   *
   * After the test, klamm fails it if one of its faults never fired, reports a failure, and restores the cluster.
   * With runners other than node:test, Vitest and Jest 30, call `restore()` to end the test.
   *
   * Tests take turns, so this waits while another test runs, which counts against the timeout of the calling hook or
   * test. A subtest of node:test is an inner test, which runs within its parent's turn. Jest runs no hooks for
   * `test.concurrent`, so such a test must call this itself.
   */
  async forTest(test?: TestContext): Promise<void> {
    if (this.#api === undefined) throw closedError();
    await this.#scopes.begin(test);
  }

  /** Makes this test's waits, findings and failure output include what earlier tests did. */
  async includeEarlierTests(): Promise<void> {
    await this.api.post(["tests", "include-earlier"]);
  }

  /**
   * Heals all faults and frees the names defined by steps. The cluster keeps running. If the test
   * has failed, writes a report first.
   *
   * @param test the context passed to `afterEach`; not needed with Jest
   * @throws ExpectationError if a fault never fired and was not marked with `mayNotFire()`
   */
  async end(test?: TestContext): Promise<void> {
    const hasMissedItsTurn = this.#scopes.toEnd(test)?.isWaiting;
    if (!hasMissedItsTurn) await this.#check(testOf(test), test);
  }

  async #check({ name, failure, shown = failure }: Test, test?: TestContext): Promise<void> {
    if (failure !== undefined && !this.#reported.has(Object(shown))) {
      this.#reported.add(Object(shown));
      await this.#explain(name, failure, shown);
    }
    const message = await endSession(this.api);
    // Report only the first failure.
    if (message === undefined || failure !== undefined) return;
    const isSkipped = watchInterruption(test)();
    if (isSkipped) return;
    const unfired = new ExpectationError(message);
    this.#reported.add(unfired);
    await this.report(name, unfired);
    throw unfired;
  }

  /**
   * Calls `end`, then starts all nodes and lets the clock run at normal speed, even if `end` throws.
   * Topics, groups and connections remain. In `afterEach`, this ends a test that `forTest` has begun.
   *
   * @param test the context passed to `afterEach`; not needed with Jest
   */
  async restore(test?: TestContext): Promise<void> {
    const scope = this.#scopes.toEnd(test);
    if (scope) return scope.end();
    try {
      await this.end(test);
    } finally {
      await this.api.post(["restore"]);
    }
  }

  /**
   * Calls `end`, then returns the cluster to its initial state at the same addresses, even if `end`
   * throws. Only the topics, users and configuration that it was started with remain. Clients must
   * be created again.
   *
   * @param test the context passed to `afterEach`; not needed with Jest
   */
  async reset(test?: TestContext): Promise<void> {
    const scope = this.#scopes.toEnd(test);
    // The reset must happen before the next test gets its turn.
    await (scope && !scope.isEnded ? scope.end(() => this.#reset(test)) : this.#reset(test));
  }

  async #reset(test?: TestContext): Promise<void> {
    try {
      await this.#check(testOf(test), test);
    } catch (error) {
      // A reset also replaces a cluster that has died.
      if (!(error instanceof ClusterDeadError)) throw error;
    } finally {
      await this.api.post(["reset"]);
      // The new cluster reuses the IDs of faults.
      this.api.faultOrigins.clear();
    }
  }

  /** Calls `end`, then stops the cluster, even if `end` throws. */
  async close(test?: TestContext): Promise<void> {
    if (this.#api === undefined) return;
    this.#cancelFinalCheck?.();
    try {
      await this.end(test);
    } finally {
      this.#api = undefined;
      this.#scopes.abandon();
      await this.serve.end();
    }
  }

  /**
   * Adds the findings to the failure's message, and writes `klamm-report/TEST.html` if reports are enabled. This
   * happens automatically when a failed test ends its cluster through `end`, `close` or its context.
   *
   * @param failure the test's error
   */
  report(test: string, failure?: unknown): Promise<void> {
    return this.#explain(test, failure, failure);
  }

  /** @param shown the error that the test runner will print */
  async #explain(test: string, failure: unknown, shown: unknown): Promise<void> {
    // `klamm explore` explains the failures of its runs, and writes their reports.
    if (this.#api === undefined || this.serve.isExplored) return;
    const findings = await summarize(this.#api, this.serve.reports);
    const report = this.serve.reports ? [await saveReport(this.#api, test, failure, sourceOf(shown ?? failure))] : [];
    const lines = [...findings, ...report].map((line) => `klamm: ${line}`);
    const isAppended = lines.length > 0 && appendTo(shown, lines.join("\n"));
    for (const line of lines.slice(isAppended ? findings.length : 0)) process.stderr.write(`${line}\n`);
  }

  /**
   * Returns what has happened to the clients' records since the cluster started, such as lost, duplicated, skipped
   * and redelivered ones. Errors come first, then warnings, then notes. After `forTest`, those of earlier tests are
   * omitted.
   *
   * @throws KlammError if the findings are incomplete or unavailable
   */
  async findings(): Promise<Finding[]> {
    const { findings, incomplete, text } = await this.api.get<Analysis>(["findings"]);
    if (incomplete) throw new KlammError(text);
    return findings;
  }

  /** Omits the findings so far from later results. */
  async clearFindings(): Promise<void> {
    await this.api.post(["findings", "clear"]);
  }

  /**
   * Throws `ExpectationError` if a finding is a warning or an error.
   *
   * @param options.allow the kinds to ignore, such as `"records-redelivered"`
   */
  async assertNoFindings(options: { allow?: string[] } = {}): Promise<void> {
    const { violations } = await this.api.get<Analysis>(["findings"], { allow: options.allow?.join(",") });
    if (violations) throw new ExpectationError(`unexpected findings:\n${violations}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close().catch(failAlongside);
  }

  private get api(): Api {
    if (this.#api === undefined) throw closedError();
    return this.#api;
  }

  /** The comma-separated broker addresses, for `bootstrap.servers`. */
  get bootstrapServers(): string {
    return this.serve.ready.bootstrap;
  }

  /** The broker addresses as an array, for KafkaJS. */
  get brokers(): string[] {
    return this.bootstrapServers.split(",");
  }

  /** The `bootstrap.servers` of each additional listener, by name. */
  get listeners(): Readonly<Record<string, string>> {
    return this.serve.ready.listeners ?? {};
  }

  /** The port on this machine for each container port, if the cluster replaces a Testcontainers container. */
  get containerPorts(): Readonly<Record<number, number>> {
    return this.serve.ready.container_ports ?? {};
  }

  /** The base URL of the Schema Registry. Throws `KlammError` if the cluster has none. */
  get schemaRegistryUrl(): string {
    const url = this.serve.ready.schema_registry;
    if (url === undefined) throw new KlammError("the cluster has no Schema Registry; pass schemaRegistry: true");
    return url;
  }

  /**
   * Registers a schema as the next version of a subject, and returns the schema's id.
   *
   * @throws RefusedError with the registry's message, if the schema is invalid or incompatible
   */
  async registerSchema(
    subject: string,
    schema: string | object,
    type: "AVRO" | "PROTOBUF" | "JSON" = "AVRO",
  ): Promise<number> {
    const body = { schema: typeof schema === "string" ? schema : JSON.stringify(schema), schema_type: type };
    return (await this.api.post<{ id: number }>(["subjects", subject], body)).id;
  }

  /**
   * Returns a user's client configuration: `new Kafka(cluster.clientConfig("alice"))`.
   *
   * @param user one of `users`; defaults to the first, if there are any
   * @param client `"librdkafka"` for clients that are built on it
   */
  clientConfig(user?: string, client?: "kafkajs"): KafkaJsConfig;
  clientConfig(user?: string, client?: "kafkajs" | "librdkafka"): Record<string, unknown>;
  clientConfig(user?: string, client: "kafkajs" | "librdkafka" = "kafkajs"): Record<string, unknown> {
    const { users = [], client: security, client_files: files = {} } = this.serve.ready;
    if (security === undefined && user === undefined) {
      if (client === "kafkajs") return { brokers: this.brokers };
      return { "bootstrap.servers": this.bootstrapServers, "security.protocol": "PLAINTEXT" };
    }
    if (security !== undefined && this.serve.ready.client_files === undefined) {
      throw new KlammError(
        `the cluster uses ${security["security.protocol"]} with your own settings, so klamm has no client ` +
          "configuration; combine bootstrapServers with your credentials",
      );
    }
    const name = user ?? users[0];
    if (name === undefined || !Object.hasOwn(files, name)) {
      const there = users.join(", ") || "none";
      throw new KlammError(`unknown user ${name}; known users: ${there}; see Cluster.start({ users: { … } })`);
    }
    return JSON.parse(readFileSync(`${files[name]}-${client}.json`, "utf8"));
  }

  /** The base URL of the control API, which is described at `/v1/openapi.json`. */
  get http(): string {
    return this.serve.ready.http;
  }

  /** Returns the broker with the given ID. Throws for null, which is the ID of no leader. */
  broker(broker: number | null): Node {
    return new Node(this.api, requireId(broker, "the partition has no leader"), "broker");
  }

  /** Returns the controller with the given ID (100, 101, ...). */
  controller(controller: number | null): Node {
    return new Node(this.api, requireId(controller, "there is no active controller"), "controller");
  }

  /** The cluster's clock. */
  get clock(): Clock {
    return new Clock(this.api);
  }

  /** The cluster's faults. */
  get faults(): Faults {
    return new Faults(this.api);
  }

  /**
   * Starts building a request fault: `on("Produce").topic("orders").nth(1).drop()`. In a client id, a group or a
   * transactional id, `*` matches any characters.
   *
   * @param api the Kafka API name; omit it to match every request
   */
  on(api?: string): Requests {
    return new Requests(this.faults, api);
  }

  /** Like `on`, but only for requests from clients. Brokers also send some APIs, such as ListOffsets. */
  onClient(api?: string): Requests {
    return this.on(api).from("clients");
  }

  /** Starts building a fault of the Schema Registry: `onSchemaRegistry().nth(1).status(503)`. */
  onSchemaRegistry(): SchemaRegistryRequests {
    return new SchemaRegistryRequests(this.faults);
  }

  /** Returns the current state of a topic and its partitions. */
  topic(topic: string): Promise<Topic> {
    return this.api.get(["topics", topic]);
  }

  /** Returns the current state of a partition. */
  partition(topic: string, partition: number): Promise<Partition> {
    return this.api.get(["topics", topic, "partitions", partition]);
  }

  /**
   * Crashes a partition's leader, has it fenced immediately, and returns the new leader's id. The clock is not
   * advanced. Throws `RefusedError`, without crashing a broker, if the partition has no leader or no running replica
   * can take over.
   */
  async failOver(topic: string, partition: number): Promise<number> {
    const path = ["topics", topic, "partitions", partition, "fail-over"];
    return (await this.api.post<{ leader: number }>(path)).leader;
  }

  /**
   * Injects the faults of a token from an exploration when their requests arrive. The test fails at
   * its end if they never do.
   */
  async replayFault(token: string): Promise<void> {
    await this.api.post(["exploration", "replay"], { token });
  }

  /**
   * Returns a metric of the cluster or one node by its Kafka name:
   * `metric("UnderReplicatedPartitions")`, or with tags, `metric("MessagesInPerSec,topic=orders")`.
   * Counts are summed over all nodes. Ratios and times are averaged.
   */
  async metric(name: string, options: { node?: number } = {}): Promise<number> {
    const { value } = await this.api.get<{ value: number }>(["metrics", name], options);
    return value;
  }

  /** Creates a topic and waits until every partition has a leader. */
  createTopic(
    name: string,
    options: { partitions?: number; replicationFactor?: number; config?: Record<string, Scalar> } = {},
  ): Promise<Topic> {
    const { partitions, replicationFactor: replication_factor, config = {} } = options;
    const configs = Object.fromEntries(Object.entries(config).map(([key, value]) => [key, String(value)]));
    return this.api.post(["topics"], { name, partitions, replication_factor, configs });
  }

  /** Deletes a topic. */
  async deleteTopic(name: string): Promise<void> {
    await this.api.delete(["topics", name]);
  }

  /**
   * Deletes the records of the given topics, or else of all but Kafka's internal topics. Offsets continue, and
   * clients stay connected.
   */
  async clearTopics(...topics: string[]): Promise<void> {
    await this.api.post(["records", "clear"], { topics });
  }

  /**
   * Writes a record to an existing topic with `acks=all`, and retries for up to 30 seconds.
   *
   * Bytes are sent as they are, and a value of null is a tombstone. A string is sent as text, and other plain data as
   * JSON. If the Schema Registry has the subject `TOPIC-key` or `TOPIC-value`, text and plain data are encoded with
   * its schema.
   */
  async produce(topic: string, value: unknown, options: ProduceOptions = {}): Promise<RecordMetadata> {
    const [written] = await this.produceAll(topic, [new NewRecord(value, options)]);
    return written as RecordMetadata;
  }

  /**
   * Writes values or `NewRecord`s like `produce`, and returns their positions in order. Nothing is written if a record
   * is invalid.
   */
  async produceAll(topic: string, records: Iterable<unknown>): Promise<RecordMetadata[]> {
    return produceAll(this.api, topic, records);
  }

  /** Returns the records in the leader's log, or in the given broker's replica. */
  records(topic: string, partition: number, options: RecordsOptions = {}): Promise<FullRecord[]> {
    return readRecords(this.api, topic, partition, options);
  }

  /** Returns the current state of a group. */
  group(group: string): Promise<Group> {
    return this.api.get(["groups", group]);
  }

  /** Returns the ID of the broker that coordinates a transactional ID. */
  async transactionCoordinator(transactionalId: string): Promise<number> {
    const found = await this.api.get<{ coordinator: number }>(["transactions", transactionalId, "coordinator"]);
    return found.coordinator;
  }

  /** Returns the current state of the whole cluster. */
  snapshot(): Promise<Snapshot> {
    return this.api.get(["snapshot"]);
  }

  /**
   * Yields trace events, such as `LeaderElected` and `IsrChanged`. With `follow`, also streams new
   * events.
   */
  trace(
    options: {
      kind?: string;
      node?: number;
      topic?: string;
      partition?: number;
      after?: number;
      follow?: boolean;
    } = {},
  ): AsyncGenerator<TraceEvent, void, undefined> {
    return this.api.lines(["trace"], options);
  }

  /**
   * Waits in real time until a topic has at least `count` records that a `read_committed` consumer would read.
   * Returns the records of all partitions, sorted by partition and offset. The topic does not have to exist yet.
   * After `forTest`, the records of other tests are omitted.
   */
  waitForRecords(topic: string, count: number, options: WaitForRecordsOptions = {}): Promise<FullRecord[]> {
    return waitForRecords(this.api, topic, count, options);
  }

  /**
   * Waits in real time until a group will receive the next record of every partition of a topic, even if it starts
   * at the latest offset. The group does not have to exist yet.
   */
  async waitUntilConsuming(group: string, topic: string, { timeout = "30s" }: { timeout?: Time } = {}): Promise<void> {
    await this.api.get(["groups", group, "consuming"], { topic, timeout });
  }

  /**
   * Waits in real time until a group's committed offsets have passed every record that a `read_committed` consumer
   * would read from the group's partitions.
   */
  async waitUntilCaughtUp(group: string, { timeout = "30s" }: { timeout?: Time } = {}): Promise<void> {
    await this.api.get(["groups", group, "caught-up"], { timeout });
  }

  /**
   * Polls a condition in real time until it returns a truthy value, and returns that value.
   * Assertion errors and rejected requests are retried. Fake timers do not affect the wait.
   */
  async waitUntil<T>(condition: () => T | Promise<T>, options: { timeout?: Time } = {}): Promise<Truthy<T>> {
    const timeout = options.timeout ?? "30s";
    const outcome = await poll(condition, milliseconds(timeout));
    if ("value" in outcome) return outcome.value;
    const { cause } = outcome;
    const why = cause ? `: ${cause.message}` : "";
    const message = `the condition was not met within ${timeout}${why}\n${describe(await this.snapshot())}`;
    throw new ExpectationError(message, [], { cause });
  }

  /**
   * Checks scenario expectations and fails the test if one is not met.
   * `expect("partition orders-0 leader=2")` is equivalent to `expect(expected.partition("orders-0",
   * { leader: 2 }))`. With `within`, waits up to that much cluster time.
   */
  async expect(what: string | Many<Line>, options: { within?: Time } = {}): Promise<void> {
    const { within } = options;
    const keyword = within === undefined ? "expect" : "expect-eventually";
    if (typeof what === "string") {
      const limit = within === undefined ? "" : ` within=${within}`;
      await this.run(`${keyword}${limit} {\n${what}\n}`);
    } else {
      await this.run([Line.of(keyword, [what, { within }])]);
    }
  }

  /** The scenario steps as methods: `step.cut(1, 100)`. */
  get step(): StepRunner {
    return new StepRunner((steps) => this.run(steps));
  }

  /**
   * Runs scenario steps, such as `"crash 1\nsettle"`. Returns one result per step, in the format of
   * `klamm scenario run --json`.
   */
  async run(steps: string | Line[]): Promise<StepResult[]> {
    return runSteps(this.api, steps);
  }

  /**
   * Plays the steps of the `scenario` setting, once the scenario's `application` is ready. Unlike in
   * `run`, `advance` waits instead of moving the cluster's clock, so clients keep sending heartbeats.
   */
  async playScenario(): Promise<StepResult[]> {
    return playSteps(this.api);
  }

  /** Runs a scenario file. The file must contain only steps, and no cluster configuration. */
  async scenario(file: string | URL): Promise<StepResult[]> {
    try {
      return await this.run(await readFile(file, "utf8"));
    } catch (error) {
      if (!(error instanceof InvalidStepsError)) throw error;
      let message = `${file}:\n${error.message}`;
      if (error.errors.some(({ code }) => code === "HEADER_AFTER_STEP")) {
        message +=
          "\nthe cluster is already running, so the file cannot configure it; use " +
          `\`klamm scenario run ${file}\` to run it on its own cluster, or start the cluster with the ` +
          "setting `scenario` and call playScenario()";
      }
      throw new InvalidStepsError({ error: error.error, message, errors: error.errors });
    }
  }
}

function closedError(): ClusterDeadError {
  return new ClusterDeadError("the cluster was closed: start a new cluster");
}

function requireId(id: number | null, reason: string): number {
  if (id !== null) return id;
  const message = `the node ID is null, which means that ${reason}; wait for the election first`;
  throw new BrokerIdNotRegisteredError({ error: "BROKER_ID_NOT_REGISTERED", message });
}

function checkVersion(ofBinary: string): void {
  const file = readFileSync(join(__dirname, "../package.json"), "utf8");
  const { version } = JSON.parse(file) as { version: string };
  if (ofBinary !== version) {
    process.emitWarning(
      `the klamm binary ${findBinary()} is version ${ofBinary}, and this package is ${version}: features that only one ` +
        "of them supports will fail. Install matching versions, or unset KLAMM to use the package's own binary",
      { code: "KLAMM_VERSION" },
    );
  }
}
