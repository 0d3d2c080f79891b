package klamm;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.opentest4j.TestAbortedException;

/**
 * A running Kafka-compatible cluster. It stops on {@link #close()}, or when the process that
 * started it exits.
 *
 * <p>A rejected request throws {@link KlammException}. A failed step or expectation throws an
 * {@link AssertionError} with the expected value, the actual value, and the events since the
 * previous step.
 */
public final class Klamm implements AutoCloseable, Recipes {
  static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

  private final KlammProcess process;
  private final Api api;
  private final FixtureLock fixtureLock = new FixtureLock();
  private volatile boolean stopped;

  private Klamm(KlammProcess process, int timeoutSeconds) {
    this.process = process;
    this.api = new Api(process, timeoutSeconds);
  }

  /**
   * Starts a cluster with three brokers and no topics.
   *
   * @return the running cluster
   */
  public static Klamm start() {
    return start(options -> {});
  }

  /**
   * Starts a cluster.
   *
   * @param options configures the cluster, such as {@code options -> options.brokers(3).topic("orders",
   *     6, 3)}
   * @return the running cluster
   */
  public static Klamm start(Consumer<KlammOptions> options) {
    KlammOptions chosen = new KlammOptions();
    options.accept(chosen);
    Klamm klamm = start(chosen.arguments(), TrackedClusters.environment());
    TrackedClusters.add(klamm);
    return klamm;
  }

  static Klamm start(List<String> arguments, Map<String, String> environment) {
    int timeoutSeconds = Api.timeoutSeconds(environment);
    Klamm klamm = new Klamm(KlammProcess.start(arguments, environment), timeoutSeconds);
    try {
      Client.checkVersion(klamm.api.get("/v1/cluster").get("klamm_version").text());
    } catch (RuntimeException e) {
      klamm.stop();
      throw e;
    }
    return klamm;
  }

  /**
   * Returns the broker addresses, for {@code bootstrap.servers}.
   *
   * @return {@code host:port,…}
   */
  public String bootstrapServers() {
    return process.ready().get("bootstrap").text();
  }

  /**
   * Returns the brokers' listeners other than that of {@link #bootstrapServers()}.
   *
   * @return the {@code bootstrap.servers} of each listener, by its name
   */
  public Map<String, String> listeners() {
    return process.ready().get("listeners").texts();
  }

  /**
   * Returns the mapped ports, if the cluster replaces a Testcontainers container.
   *
   * @return the port on this machine for each container port
   */
  public Map<Integer, Integer> containerPorts() {
    Json ports = process.ready().get("container_ports");
    Map<Integer, Integer> mapped = new TreeMap<>();
    ports.texts().keySet().forEach(port -> mapped.put(Integer.valueOf(port), ports.get(port).id()));
    return mapped;
  }

  /**
   * Returns whether the cluster has a Schema Registry.
   *
   * @return true if an option or a compose file has enabled it
   */
  public boolean hasSchemaRegistry() {
    return process.ready().get("schema_registry").text() != null;
  }

  /**
   * Returns the base URL of the Schema Registry, for {@code schema.registry.url}.
   *
   * @return a URL such as {@code http://127.0.0.1:40000}
   * @throws KlammException if the cluster has no registry
   */
  public String schemaRegistryUrl() {
    if (!hasSchemaRegistry()) {
      throw new KlammException("IMPOSSIBLE", "the cluster has no Schema Registry; set the option schemaRegistry");
    }
    return process.ready().get("schema_registry").text();
  }

  /**
   * Like {@link #registerSchema(String, String, SchemaType)}, for an Avro schema.
   *
   * @param subject the subject, such as {@code orders-value}
   * @param schema the schema's text
   * @return the schema's id
   */
  public int registerSchema(String subject, String schema) {
    return registerSchema(subject, schema, SchemaType.AVRO);
  }

  /**
   * Registers a schema as the next version of a subject, unless the subject already has it.
   *
   * @param subject the subject, such as {@code orders-value}
   * @param schema the schema's text
   * @param type the schema's format
   * @return the schema's id
   * @throws KlammException with the registry's message, if the schema is invalid or incompatible
   */
  public int registerSchema(String subject, String schema, SchemaType type) {
    Map<String, String> body = Map.of("schema", schema, "schema_type", type.name());
    return api().post("/v1/subjects/" + Api.part(subject), body).get("id").id();
  }

  /**
   * Returns the users that can connect to a secured cluster.
   *
   * @return the users' names
   */
  public List<String> users() {
    return process.users();
  }

  /**
   * Returns a client configuration for any cluster. If klamm has created users, it is that of the
   * first one. Credentials and certificates from your own server properties are not included.
   *
   * @return Kafka client properties, including {@code bootstrap.servers}, in a new mutable map
   */
  public Map<String, Object> clientConfig() {
    return process.clientConfig();
  }

  /**
   * Returns a user's client configuration: {@code new KafkaProducer<>(klamm.clientConfig("alice"),
   * …)}.
   *
   * @param user one of {@link #users()}
   * @return Kafka client properties, including {@code bootstrap.servers}
   */
  public Map<String, Object> clientConfig(String user) {
    return process.clientConfig(user);
  }

  /**
   * Returns the base URL of the control API, for operations that this class does not wrap.
   *
   * @return a URL such as {@code http://127.0.0.1:40000}; the API is described at {@code
   *     /v1/openapi.json}
   */
  public String controlAddress() {
    return api.address();
  }

  /**
   * Returns a broker.
   *
   * @param id the node id: 1, 2, 3 …
   * @return a handle to stop, crash or inspect the broker
   */
  public Node broker(int id) {
    return new Node(api, id);
  }

  /**
   * Returns a controller.
   *
   * @param id the node id: 100, 101 …
   * @return a handle to stop, crash or inspect the controller
   */
  public Node controller(int id) {
    return new Node(api, id);
  }

  /**
   * Returns the cluster's clock.
   *
   * @return a handle to read or advance the clock
   */
  public Clock clock() {
    return new Clock(api);
  }

  /**
   * Starts building a request fault: {@code on("Produce").topic("orders").nth(1).drop()}. In a client
   * id, a group or a transactional id, {@code *} matches any characters.
   *
   * @param name the Kafka API name, such as {@code Produce}, {@code Fetch} or {@code JoinGroup}
   * @return a builder: add filters, then call an action
   */
  public On on(String name) {
    return new On(api, name);
  }

  /**
   * Like {@link #on(String)}, but matches requests of every API.
   *
   * @return a builder: add filters, then call an action
   */
  public On on() {
    return new On(api, null);
  }

  /**
   * Like {@link #on(String)}, but only for requests from clients. Brokers also send some APIs, such as ListOffsets.
   *
   * @param name the Kafka API name
   * @return a builder: add filters, then call an action or list the requests
   */
  public On onClient(String name) {
    return on(name).from("clients");
  }

  /**
   * Like {@link #onClient(String)}, but matches requests of every API.
   *
   * @return a builder: add filters, then call an action or list the requests
   */
  public On onClient() {
    return on().from("clients");
  }

  /**
   * Starts building a fault of the Schema Registry: {@code onSchemaRegistry().nth(1).status(503)}.
   *
   * @return a builder: add filters, then call an action
   */
  public SchemaRegistryRule onSchemaRegistry() {
    return new SchemaRegistryRule(api);
  }

  /**
   * Injects faults with a step such as {@link Steps#cut} or {@link Steps#disk}.
   *
   * @param step the step
   * @return the faults that the step created
   */
  @Override
  public List<Fault> inject(Step step) {
    return Fault.inject(api, step);
  }

  /** Heals all faults and releases the messages that they hold. */
  public void heal() {
    api.delete("/v1/faults");
  }

  /**
   * Returns the current state of a partition.
   *
   * @param topic the topic
   * @param partition the partition index
   * @return the leader, ISR, offsets and logs
   */
  public Partition partition(String topic, int partition) {
    return Partition.of(api.get(path(topic, partition)));
  }

  /**
   * Crashes a partition's leader and has it fenced immediately. The clock is not advanced.
   *
   * @param topic the topic
   * @param partition the partition index
   * @return the new leader's node id, once that broker has taken over
   * @throws KlammException without crashing a broker, if the partition has no leader or no running
   *     replica can take over
   */
  public int failOver(String topic, int partition) {
    return api.post(path(topic, partition) + "/fail-over").get("leader").id();
  }

  /**
   * Injects the faults of a token from an exploration when their requests arrive. The test fails at
   * its end if they never do.
   *
   * @param token a token from the output of {@code klamm explore}
   */
  public void replayFault(String token) {
    api.post("/v1/exploration/replay", Map.of("token", token));
  }

  /**
   * Returns a metric by its Kafka name, such as {@code UnderReplicatedPartitions}, or with tags,
   * {@code MessagesInPerSec,topic=orders}.
   *
   * @param name the name
   * @return the sum over all nodes, or the average for ratios and times
   */
  public double metric(String name) {
    return api.get("/v1/metrics/" + Api.part(name)).get("value").real();
  }

  /**
   * Like {@link #metric(String)}, for one node.
   *
   * @param name the name
   * @param node the node's id
   * @return the value on that node
   */
  public double metric(String name, int node) {
    return api.get("/v1/metrics/" + Api.part(name) + "?node=" + node).get("value").real();
  }

  /**
   * Returns the current state of a topic.
   *
   * @param name the name
   * @return the topic with its partitions
   */
  public Topic topic(String name) {
    return Topic.of(api.get("/v1/topics/" + Api.part(name)));
  }

  /**
   * Returns all topics, including internal ones.
   *
   * @return the topics with their partitions
   */
  public List<Topic> topics() {
    return api.get("/v1/topics").list().stream().map(Topic::of).toList();
  }

  /**
   * Creates a topic, and waits until each of its partitions has a leader.
   *
   * @param name its name
   * @param partitions how many partitions it has
   * @param replicationFactor how many replicas each of them has
   * @return the topic
   */
  public Topic createTopic(String name, int partitions, int replicationFactor) {
    return createTopic(name, partitions, replicationFactor, Map.of());
  }

  /**
   * Like {@link #createTopic(String, int, int)}, with topic configs.
   *
   * @param name the name
   * @param partitions the number of partitions
   * @param replicationFactor the number of replicas per partition
   * @param configs the Kafka topic configs
   * @return the topic
   */
  public Topic createTopic(String name, int partitions, int replicationFactor, Map<String, String> configs) {
    Map<String, Object> topic =
        Map.of("name", name, "partitions", partitions, "replication_factor", replicationFactor, "configs", configs);
    return Topic.of(api.post("/v1/topics", topic));
  }

  /**
   * Deletes a topic.
   *
   * @param name its name
   */
  public void deleteTopic(String name) {
    api.delete("/v1/topics/" + Api.part(name));
  }

  /**
   * Deletes the records of topics, including compacted ones. Offsets continue, and clients stay connected.
   *
   * @param topics the topics, or none for all except Kafka's internal topics
   */
  public void clearTopics(String... topics) {
    api.post("/v1/records/clear", Map.of("topics", List.of(topics)));
  }

  /**
   * Produces a record with {@code acks=all}, and waits for its acknowledgement.
   *
   * <p>A {@code byte[]} is sent as it is. A string, an enum, a {@code UUID} or a {@code java.time} value is
   * sent as text. A Java record, a {@code Map}, a collection, an array, a number or a boolean is sent as JSON.
   * If the Schema Registry has the subject {@code TOPIC-value}, or {@code TOPIC-key} for a key, the cluster
   * encodes that text or JSON with the subject's latest schema.
   *
   * @param topic an existing topic
   * @param value the value, null for a tombstone, or a {@link NewRecord} with a key, headers or a partition
   * @return the record's partition and offset
   * @throws IllegalArgumentException if the value has another type
   * @throws KlammException if the value does not match the schema, or is not acknowledged within 30 seconds
   */
  public RecordPosition produce(String topic, Object value) {
    return produceAll(topic, List.of(NewRecord.from(value))).getFirst();
  }

  /**
   * Like {@link #produce(String, Object)}, with a key.
   *
   * @param topic an existing topic
   * @param key the key, which selects the partition
   * @param value the value, or null for a tombstone
   * @return the record's partition and offset
   */
  public RecordPosition produce(String topic, Object key, Object value) {
    return produce(topic, NewRecord.from(value).key(key));
  }

  /**
   * Like {@link #produce(String, Object)}, for several records. If any is invalid, none is written.
   *
   * @param topic an existing topic
   * @param values a value or a {@link NewRecord} for each record, at most 64 MiB in total
   * @return the partition and offset of each record, in the same order
   */
  public List<RecordPosition> produceAll(String topic, List<?> values) {
    List<Map<String, Object>> records = values.stream().map(value -> NewRecord.from(value).json()).toList();
    Json written = api.post("/v1/topics/" + Api.part(topic) + "/produce", Map.of("records", records));
    return written.get("records").list().stream().map(RecordPosition::of).toList();
  }

  /**
   * Returns the records in the leader's log, including those above the high watermark.
   *
   * @param topic the topic
   * @param partition the partition index
   * @return the records in order
   */
  public List<TopicRecord> records(String topic, int partition) {
    return TopicRecord.all(api, path(topic, partition) + "/records?");
  }

  /**
   * Returns the records in one replica's log.
   *
   * @param topic the partition's topic
   * @param partition the partition index
   * @param broker the replica's broker
   * @return the records in order
   */
  public List<TopicRecord> records(String topic, int partition, int broker) {
    return TopicRecord.all(api, path(topic, partition) + "/records?broker=" + broker + "&");
  }

  /**
   * Returns the current state of a group.
   *
   * @param id the {@code group.id}
   * @return the state, members and offsets
   */
  public Group group(String id) {
    return Group.of(api.get("/v1/groups/" + Api.part(id)));
  }

  /**
   * Returns the broker that coordinates a transactional id.
   *
   * @param transactionalId the {@code transactional.id}
   * @return the broker's id
   */
  public int transactionCoordinator(String transactionalId) {
    return api.get("/v1/transactions/" + Api.part(transactionalId) + "/coordinator").get("coordinator").id();
  }

  /**
   * Returns all groups.
   *
   * @return the groups, as seen by their coordinators
   */
  public List<Group> groups() {
    return api.get("/v1/groups").list().stream().map(Group::of).toList();
  }

  /**
   * Returns the current state of the whole cluster.
   *
   * @return the nodes, topics and groups, with a human-readable {@code toString}
   */
  public Snapshot snapshot() {
    return Snapshot.of(api.get("/v1/snapshot"));
  }

  /**
   * Starts a query for trace events.
   *
   * @return a query that matches all events until filters are added
   */
  public Trace trace() {
    return new Trace(api);
  }

  /**
   * Like {@link #waitForRecords(String, int, Duration)}, with a timeout of 30 seconds.
   *
   * @param topic the topic
   * @param count the minimum number of records
   * @return the records of all partitions
   */
  public List<TopicRecord> waitForRecords(String topic, int count) {
    return waitForRecords(topic, count, DEFAULT_TIMEOUT);
  }

  /**
   * Waits until a topic has a number of records that a {@code read_committed} consumer would read.
   * On a shared cluster, it omits the records of other tests; see {@link #includeEarlierTests()}.
   *
   * @param topic the topic, which does not have to exist yet
   * @param count the minimum number of records
   * @param timeout the maximum real time to wait
   * @return the records of all partitions, sorted by partition and offset
   * @throws KlammException after the timeout
   */
  public List<TopicRecord> waitForRecords(String topic, int count, Duration timeout) {
    return RecordWait.await(api, topic, count, null, timeout);
  }

  /**
   * Like {@link #waitForRecords(String, int, Predicate, Duration)}, with a timeout of 30 seconds.
   *
   * @param topic the topic
   * @param count the minimum number of matching records
   * @param condition selects the records, such as {@code record -> "o-1".equals(record.key())}
   * @return the matching records of all partitions
   */
  public List<TopicRecord> waitForRecords(String topic, int count, Predicate<? super TopicRecord> condition) {
    return waitForRecords(topic, count, condition, DEFAULT_TIMEOUT);
  }

  /**
   * Like {@link #waitForRecords(String, int, Duration)}, but counts and returns only the records that meet a condition.
   *
   * @param topic the topic, which does not have to exist yet
   * @param count the minimum number of matching records
   * @param condition is called once for each record. Its exceptions propagate
   * @param timeout the maximum real time to wait
   * @return the matching records of all partitions, sorted by partition and offset
   * @throws KlammException after the timeout, with the records that arrived instead
   */
  public List<TopicRecord> waitForRecords(
      String topic, int count, Predicate<? super TopicRecord> condition, Duration timeout) {
    return RecordWait.await(api, topic, count, Objects.requireNonNull(condition, "condition"), timeout);
  }

  /** Makes the waits, findings and failure report of this test include what earlier tests did on a shared cluster. */
  public void includeEarlierTests() {
    api.post("/v1/tests/include-earlier");
  }

  /**
   * Like {@link #waitUntilConsuming(String, String, Duration)}, with a timeout of 30 seconds.
   *
   * @param group the {@code group.id}
   * @param topic the topic
   */
  public void waitUntilConsuming(String group, String topic) {
    waitUntilConsuming(group, topic, DEFAULT_TIMEOUT);
  }

  /**
   * Waits until a group will receive the next record of every partition of a topic, even with {@code
   * auto.offset.reset=latest}. The group's consumers must keep polling meanwhile.
   *
   * @param group the {@code group.id} of a group that does not have to exist yet
   * @param topic the topic
   * @param timeout the maximum real time to wait
   * @throws KlammException after the timeout, or for a share or streams group
   */
  public void waitUntilConsuming(String group, String topic, Duration timeout) {
    String query = "?topic=" + Api.part(topic) + "&timeout=" + Values.time(timeout);
    api.get("/v1/groups/" + Api.part(group) + "/consuming" + query);
  }

  /**
   * Like {@link #waitUntilCaughtUp(String, Duration)}, with a timeout of 30 seconds.
   *
   * @param group the {@code group.id}
   */
  public void waitUntilCaughtUp(String group) {
    waitUntilCaughtUp(group, DEFAULT_TIMEOUT);
  }

  /**
   * Waits until a group's committed offsets have passed every record that a {@code read_committed} consumer would read
   * from the group's partitions.
   *
   * @param group the {@code group.id}
   * @param timeout the maximum real time to wait
   * @throws KlammException after the timeout, or for a share or streams group
   */
  public void waitUntilCaughtUp(String group, Duration timeout) {
    api.get("/v1/groups/" + Api.part(group) + "/caught-up?timeout=" + Values.time(timeout));
  }

  /**
   * Waits up to 30 seconds for a condition to become true.
   *
   * @param condition the condition to poll
   */
  public void waitUntil(Condition condition) {
    waitUntil(condition, DEFAULT_TIMEOUT);
  }

  /**
   * Waits for a condition to become true. It waits in real time, so that clients can make progress.
   *
   * @param condition the condition to poll. Assertion errors and rejected requests are retried; other
   *     exceptions propagate
   * @param timeout the maximum time to wait
   */
  public void waitUntil(Condition condition, Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      Throwable why = null;
      try {
        if (condition.test()) {
          return;
        }
      } catch (AssertionError | KlammException e) {
        if (e instanceof KlammException rejection && rejection.error().equals("CLUSTER_DEAD")) {
          throw e;
        }
        why = e;
      }
      if (System.nanoTime() >= deadline) {
        String reason = why == null ? "" : ": " + why.getMessage();
        throw Failure.of("the condition was not met within " + Values.time(timeout) + reason);
      }
      try {
        Thread.sleep(POLL_INTERVAL.toMillis());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new KlammException("INTERRUPTED", "the test was interrupted while waiting", e);
      }
    }
  }

  /**
   * Checks scenario expectations immediately.
   *
   * @param expectations one per line, such as {@code partition orders-0 leader=2}
   */
  public void expect(String expectations) {
    api.steps("expect {" + expectations + "\n}");
  }

  /**
   * Waits until all expectations pass at the same time.
   *
   * @param expectations one per line, such as {@code partition orders-0 leader=2}
   * @param within the timeout, in cluster time
   */
  public void expect(String expectations, Duration within) {
    api.steps("expect-eventually within=" + Values.time(within) + " {" + expectations + "\n}");
  }

  /**
   * Checks typed expectations immediately.
   *
   * @param expectations such as {@code Expected.partition("orders-0").leader(2)}
   */
  public void expect(Expectation... expectations) {
    run(Steps.expect(expectations));
  }

  /**
   * Runs scenario steps and stops at the first failure.
   *
   * @param steps one per line, such as {@code crash 1}
   */
  public void run(String steps) {
    api.steps(steps);
  }

  /**
   * Runs typed steps and stops at the first failure. If any step is invalid, none is run.
   *
   * @param steps such as {@code Steps.crash(1)}
   */
  public void run(Step... steps) {
    api.steps(Arrays.stream(steps).map(Step::json).toList());
  }

  /**
   * Runs a scenario file. The file must contain only steps.
   *
   * @param file the path
   */
  public void scenario(String file) {
    scenario(Path.of(file));
  }

  /**
   * Runs a scenario file. The file must contain only steps.
   *
   * @param file the path
   */
  public void scenario(Path file) {
    api.scenario(file);
  }

  /**
   * Plays the steps of {@link KlammOptions#scenario}, once the scenario's {@code application} is
   * ready. Unlike in {@code run}, {@code advance} waits instead of moving the cluster's clock, so
   * clients in other threads keep sending heartbeats.
   *
   * @throws AssertionError if a step fails
   */
  public void playScenario() {
    api.playScenario();
  }

  /**
   * Heals all faults and frees the names defined by steps, so that the next test can reuse the
   * cluster. {@link #close()} also does this.
   *
   * @throws AssertionError if a fault never fired and was not marked with {@code mayNotFire()}
   */
  public void end() {
    api.end("/v1/steps/end");
  }

  /**
   * Like {@link #end()}, but also starts all nodes, lets the clock run at normal speed, and waits
   * until all replicas are in sync and the preferred leaders are elected. Topics and groups remain.
   *
   * @throws AssertionError if a fault never fired and was not marked with {@code mayNotFire()}
   */
  public void restore() {
    api.end("/v1/restore");
  }

  /**
   * Resets the cluster to its startup configuration, at the same addresses. All records, groups,
   * faults and later topics are discarded. Create new clients afterwards.
   */
  public void reset() {
    api.reset();
  }

  /**
   * Checks for unfired faults and stops the cluster.
   *
   * @throws AssertionError if a fault never fired and was not marked with {@code mayNotFire()}
   */
  @Override
  public void close() {
    if (stopped) {
      return;
    }
    try {
      end();
    } finally {
      stop();
    }
  }

  /**
   * Stops the cluster without checking for unfired faults. Calling {@link #close()} afterwards is
   * allowed.
   */
  public void stop() {
    stopped = true;
    process.stop();
  }

  /**
   * Adds the findings to a failure as a suppressed exception. If reports are enabled, also writes the
   * cluster's history to {@code klamm-report/TEST.html}, and prints the path to {@code System.err}.
   * Tests that use {@link KlammTest} do this automatically
   * on failure.
   *
   * @param test the test's name
   * @param failure the test's failure, or null if it is unknown
   */
  public void report(String test, Throwable failure) {
    if (process.reports() && !stopped) {
      // An exploration writes the reports of the failures that it confirms.
      boolean isEnabled = Report.isEnabled(System.getenv()) && !process.isExplored();
      Findings.explain(api, failure, isEnabled ? Report.save(api, System.getenv(), test, failure) : null);
    }
  }

  /** Returns a failure whose message ends with a line of its explanation. An exploration has its own summary. */
  Throwable diagnose(Throwable failure) {
    boolean isFailure = !(failure instanceof TestAbortedException || failure instanceof Explorer.Failed);
    return isFailure && process.reports() && !stopped && !process.isExplored() ? Findings.diagnose(api, failure) : failure;
  }

  /**
   * Returns what has happened to the clients' records since the cluster started, such as lost,
   * duplicated, skipped and redelivered ones.
   *
   * @return the errors, then the warnings, then the notes
   * @throws KlammException if the findings are incomplete or unavailable
   */
  public List<Finding> findings() {
    return Findings.all(api);
  }

  /**
   * Omits the findings so far from later results. On a shared cluster, each test starts without findings.
   */
  public void clearFindings() {
    api.post("/v1/findings/clear");
  }

  /**
   * Fails the test if a finding is a warning or an error.
   *
   * @param allowedKinds the kinds to ignore, such as {@code records-redelivered}
   */
  public void assertNoFindings(String... allowedKinds) {
    Findings.assertNone(api, allowedKinds);
  }

  Api api() {
    return api;
  }

  FixtureLock fixtureLock() {
    return fixtureLock;
  }

  boolean isStopped() {
    return stopped;
  }

  /** Describes the exit of the cluster's process, if it exited before {@link #stop()}. */
  Optional<String> crash() {
    return process.crash();
  }

  long pid() {
    return process.ready().get("pid").number();
  }

  private static String path(String topic, int partition) {
    return "/v1/topics/" + Api.part(topic) + "/partitions/" + partition;
  }
}
