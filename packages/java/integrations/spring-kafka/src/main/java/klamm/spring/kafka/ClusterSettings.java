package klamm.spring.kafka;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import klamm.Klamm;
import klamm.KlammException;
import klamm.KlammOptions;
import org.springframework.core.io.support.PropertiesLoaderUtils;

/** Starts a cluster with the settings and defaults of Spring's embedded brokers. */
final class ClusterSettings {
  /** The system property with the comma-separated names for {@link KlammOptions#accept}. */
  private static final String ACCEPT_PROPERTY = "klamm.embedded-kafka.accept";

  private final int[] ports;
  private final int partitions;
  private final Set<String> topics;
  private final Map<String, String> properties;
  /** Whether to follow {@code EmbeddedKafkaZKBroker} instead of the KRaft broker. */
  private final boolean isZooKeeper;

  /** {@code ports} has each broker's port, or 0 for a free one. */
  ClusterSettings(
      int[] ports, int partitions, Set<String> topics, Map<String, String> properties, boolean isZooKeeper) {
    this.ports = ports;
    this.partitions = partitions;
    this.topics = topics;
    this.properties = properties;
    this.isZooKeeper = isZooKeeper;
  }

  Klamm start() {
    try {
      // Unlike --config, a file may have keys that Kafka ignores, and keeps passwords out of `ps`.
      Path file = Files.createTempFile("embedded-kafka-", ".properties");
      try {
        try (OutputStream out = Files.newOutputStream(file)) {
          serverProperties().store(out, null);
        }
        return start(file);
      } finally {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write the broker properties to a temporary file", e);
    }
  }

  private Klamm start(Path file) {
    try {
      return startOnAvailablePorts(options -> configure(options, file));
    } catch (KlammException e) {
      String message = e.getMessage().replaceFirst("\\Q" + file + "\\E(: line \\d+)?", "broker properties");
      String remedy = "Correct the embedded broker's settings, or accept a plugin with -D" + ACCEPT_PROPERTY + "=NAME; ";
      throw new IllegalStateException(message + "\n" + remedy + EmbeddedKafkaSelector.OPT_OUT, e);
    }
  }

  private Klamm startOnAvailablePorts(Consumer<KlammOptions> cluster) {
    try {
      return Klamm.start(cluster.andThen(this::selectPorts));
    } catch (KlammException e) {
      // Spring's KRaft broker ignores `ports`, so such tests do not expect them to be free.
      if (isZooKeeper || ports[0] == 0) {
        throw e;
      }
      // If the ports were not the problem, this fails too.
      Klamm started = Klamm.start(cluster);
      warn("ports " + Arrays.toString(ports) + " are not all free, so the embedded brokers use other ports");
      return started;
    }
  }

  private void configure(KlammOptions options, Path file) {
    // Spring runs the broker of the same release as the client.
    options.brokers(ports.length).properties(file).closestKafkaVersion(clientVersion());
    String accepted = System.getProperty(ACCEPT_PROPERTY, "");
    Arrays.stream(accepted.split(",")).map(String::strip).filter(name -> !name.isEmpty()).forEach(options::accept);
    topics.forEach(topic -> options.topic(topic, partitions, ports.length));
    if (!properties.containsKey("broker.id") && !properties.containsKey("node.id")) {
      options.firstBrokerId(0);
    }
    if (!isZooKeeper && !hasListeners()) {
      options.advertise("localhost");
    }
  }

  private void selectPorts(KlammOptions options) {
    if (hasListeners()) {
      options.publishedPorts();
    } else if (IntStream.range(0, ports.length).allMatch(i -> ports[i] == (ports[0] == 0 ? 0 : ports[0] + i))) {
      options.port(ports[0]);
    } else {
      String problem = "ports " + Arrays.toString(ports) + " are neither consecutive nor all 0";
      if (isZooKeeper) {
        throw new IllegalArgumentException(problem + ", as klamm requires; " + EmbeddedKafkaSelector.OPT_OUT);
      }
      warn(problem + ", so the embedded brokers use free ports");
    }
  }

  /** Reads the version of kafka-clients. Its AppInfoParser has moved between packages. */
  private static String clientVersion() {
    try {
      return PropertiesLoaderUtils.loadAllProperties("kafka/kafka-version.properties").getProperty("version", "");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private boolean hasListeners() {
    return properties.containsKey("listeners") || properties.containsKey("advertised.listeners");
  }

  private Properties serverProperties() {
    String count = String.valueOf(ports.length);
    Properties all = new Properties();
    all.setProperty("group.initial.rebalance.delay.ms", "0");
    all.setProperty("num.partitions", String.valueOf(partitions));
    all.setProperty("offsets.topic.replication.factor", isZooKeeper ? "1" : count);
    if (isZooKeeper) {
      // These come from Kafka's TestUtils.createBrokerConfig.
      all.setProperty("default.replication.factor", count);
      all.setProperty("offsets.topic.num.partitions", "5");
      all.setProperty("log.segment.delete.delay.ms", "1000");
    }
    // Callers of the untyped Spring API may have passed numbers.
    Map<?, ?> given = properties;
    given.forEach((key, value) -> all.setProperty(String.valueOf(key), String.valueOf(value)));
    return all;
  }

  private static void warn(String message) {
    System.getLogger("klamm").log(System.Logger.Level.WARNING, message);
  }
}
