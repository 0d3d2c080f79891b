package klamm;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Provides a cluster to tests through a parameter of type {@link Klamm}. Annotate a class, or a
 * single method, which then needs no {@code @Test}. Each test gets its own cluster unless {@link
 * #shared()} is true. The annotation of a method or a nested class replaces that of the enclosing
 * class.
 *
 * <p>A fault that never fired fails the test at the end, unless it was marked with {@code
 * mayNotFire()}.
 *
 * <p>Tests that share a cluster take turns, also if JUnit runs them in parallel. A test's waits and
 * findings omit what other tests did. Afterwards its faults are healed, and the nodes and the clock
 * that it stopped run again. The records and faults of a {@code @BeforeAll} method remain.
 *
 * <p>On a Spring test class, such as one with {@code @SpringBootTest}, the cluster is a bean with
 * the lifetime of the application context, and all bootstrap servers under {@code spring.kafka} are
 * its address. Topics and server properties may then contain placeholders such as
 * <code>${orders.topic}</code>. An annotation on a method of such a class adds its topics to the same cluster.
 */
@Documented
@Inherited
@Test
@ExtendWith(KlammExtension.class)
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface KlammTest {
  /**
   * The number of brokers, which get IDs 1, 2, 3, ...
   *
   * @return the number of brokers
   */
  int brokers() default 3;

  /**
   * The number of controllers, which get IDs 100, 101, ...
   *
   * @return 1, or 3 for a quorum that survives the loss of one
   */
  int controllers() default 1;

  /**
   * Topics to create at startup.
   *
   * @return {@code name}, {@code name:partitions} or {@code name:partitions:replication} each
   */
  String[] topics() default {};

  /**
   * Server properties of every node.
   *
   * @return {@code key=value} each, such as {@code min.insync.replicas=2}
   */
  String[] config() default {};

  /**
   * Users to create, which makes authentication mandatory. {@link Klamm#clientConfig(String)}
   * returns the client settings.
   *
   * @return {@code name:password} each
   */
  String[] users() default {};

  /**
   * The security protocol. klamm generates the certificates.
   *
   * @return {@code ssl}, {@code sasl_plaintext} or {@code sasl_ssl}, or empty to leave it unset
   */
  String secure() default "";

  /**
   * The Kafka version to emulate.
   *
   * @return a version such as {@code 3.6}, or empty for the latest
   */
  String kafkaVersion() default "";

  /**
   * Whether to shorten the clients' waits for pending fetches, heartbeats and unclosed members.
   *
   * @return {@code true} for fast mode
   */
  boolean fast() default false;

  /**
   * A Docker Compose file whose Kafka services to start, without Docker. The file determines the
   * brokers, the controllers and their IDs.
   *
   * @return a path relative to the working directory, or empty for none
   */
  String compose() default "";

  /**
   * A scenario whose header describes the cluster. {@link Klamm#playScenario} plays its steps.
   *
   * @return a path, the id of an included scenario, or empty for none
   */
  String scenario() default "";

  /**
   * The variant of the {@link #scenario}.
   *
   * @return its name, or empty for the first
   */
  String variant() default "";

  /**
   * A new name for the only topic of the {@link #scenario}, or {@code OLD=NEW,OLD=NEW} if it has
   * several topics.
   *
   * @return the name or the pairs, or empty to keep the scenario's names
   */
  String renameTopic() default "";

  /**
   * A new name for the only group of the {@link #scenario}.
   *
   * @return the name, or empty to keep the scenario's name
   */
  String renameGroup() default "";

  /**
   * Whether to start a Schema Registry. {@link Klamm#schemaRegistryUrl()} returns its address, and a
   * Spring test gets it as {@code spring.kafka.properties.schema.registry.url}.
   *
   * @return true to start it on a free port
   */
  boolean schemaRegistry() default false;

  /**
   * A directory of {@code .avsc}, {@code .proto} and {@code .json} files to register. Starts the
   * Schema Registry.
   *
   * @return a path relative to the working directory, or empty for none
   */
  String schemas() default "";

  /**
   * Files whose records are loaded into topics at startup and after each reset.
   *
   * @return entries such as {@code "orders=src/test/resources/orders.jsonl"}
   */
  String[] records() default {};

  /**
   * Whether to listen on the ports that the compose file or the server properties specify.
   *
   * @return false for free ports
   */
  boolean publishedPorts() default false;

  /**
   * Additional listeners of every broker. {@link Klamm#listeners()} returns their addresses.
   *
   * @return {@code NAME=HOST:PORT} each, as for {@link KlammOptions#listener}
   */
  String[] listeners() default {};

  /**
   * The ID of the first broker. The other brokers get the following IDs.
   *
   * @return the ID
   */
  int firstBrokerId() default 1;

  /**
   * The brokers' IDs, instead of {@link #brokers} and {@link #firstBrokerId}.
   *
   * @return an ID for each broker
   */
  int[] brokerIds() default {};

  /**
   * Whether up to five brokers are the controllers too, so that a crash ends both roles.
   *
   * @return {@code true} for combined nodes
   */
  boolean combined() default false;

  /**
   * The differences from its configuration with which the cluster may start, such as a plugin or an
   * init script that klamm cannot run.
   *
   * @return the names from the error of the start
   */
  String[] accept() default {};

  /**
   * Arguments that are passed to {@code klamm serve} unchanged.
   *
   * @return arguments such as {@code --max-memory=1G}
   */
  String[] args() default {};

  /**
   * Whether all test classes with the same cluster settings share one cluster, until the test run
   * ends. A Spring test shares the cluster of its application context instead.
   *
   * @return true to share a cluster between classes
   */
  boolean session() default false;

  /**
   * Whether all tests of the class share one cluster. In a Spring test they always do.
   *
   * @return true to share a cluster, which is then also available to {@code @BeforeAll} methods and
   *     constructors
   */
  boolean shared() default false;

  /**
   * Whether to rerun a test that passes once for each fault that could affect it. Each run has a new
   * cluster and a new instance of the class, and calls the {@code @BeforeEach} and {@code @AfterEach}
   * methods, but no other extensions. This needs JUnit 5.9 or later, and a cluster for each test.
   * To explore other tests, such as Spring tests, run them with {@code -Dklamm.explore=true}.
   *
   * @return true to fail the test if a fault breaks it, or if no fault could be tested
   */
  boolean explore() default false;

  /**
   * The faults that {@link #explore()} injects.
   *
   * @return {@code default}, {@code all} or names such as {@code rebalance}, separated by commas
   */
  String faults() default "default";

  /**
   * The clients that {@link #explore()} injects no faults into.
   *
   * @return glob patterns for {@code client.id}, such as {@code test-*}
   */
  String[] ignoreClients() default {};
}
