package klamm.quarkus;

import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import klamm.Klamm;
import klamm.KlammOptions;
import org.eclipse.microprofile.config.Config;
import org.eclipse.microprofile.config.ConfigProvider;

/**
 * Starts a cluster for Quarkus tests, in place of the Kafka dev service. Register it with
 * {@code @QuarkusTestResource}. It sets {@code kafka.bootstrap.servers}, replaces the bootstrap
 * servers of channels and Kafka Streams, and injects the cluster into the tests' fields of type
 * {@link Klamm}.
 *
 * <p>The init arguments are {@code brokers} (default: 1), {@code topics} (comma-separated {@code
 * name[:partitions[:replication]]}), and any Kafka server property. The dev service's {@code port}
 * and {@code topic-partitions} apply too.
 */
public class KlammTestResource implements QuarkusTestResourceLifecycleManager {
  /** The clusters of the running application. */
  static final Set<Klamm> RUNNING = ConcurrentHashMap.newKeySet();

  private static final String DEV_SERVICE = "quarkus.kafka.devservices.";
  private static final String TOPIC_PREFIX = DEV_SERVICE + "topic-partitions.";
  /** The properties that take precedence over {@code kafka.bootstrap.servers}. */
  private static final Pattern SPECIFIC_BOOTSTRAP_SERVERS =
      Pattern.compile("(mp\\.messaging|(quarkus\\.)?kafka[.-]streams)\\..*bootstrap[.-]servers");

  private Map<String, String> arguments = Map.of();
  private Klamm klamm;

  /** Called by Quarkus. */
  public KlammTestResource() {}

  /**
   * Adds options that have no init argument. Override it in a subclass.
   *
   * @param options the options of the cluster
   */
  protected void configure(KlammOptions options) {}

  @Override
  public void init(Map<String, String> initArgs) {
    arguments = Map.copyOf(initArgs);
  }

  @Override
  public Map<String, String> start() {
    Consumer<KlammOptions> devService = KlammTestResource::applyDevServiceConfig;
    klamm = Klamm.start(devService.andThen(this::applyArguments).andThen(this::configure));
    RUNNING.add(klamm);
    // With users, the application authenticates as the first one.
    Map<String, String> config = new HashMap<>();
    klamm.clientConfig().forEach((key, value) -> config.put("kafka." + key, escape(value.toString())));
    for (String name : ConfigProvider.getConfig().getPropertyNames()) {
      if (SPECIFIC_BOOTSTRAP_SERVERS.matcher(name).matches()) {
        config.put(name, klamm.bootstrapServers());
      }
    }
    return config;
  }

  @Override
  public void inject(TestInjector injector) {
    injector.injectIntoFields(klamm, field -> field.getType() == Klamm.class);
  }

  @Override
  public void stop() {
    if (klamm != null) {
      RUNNING.remove(klamm);
      klamm.stop();
    }
  }

  private void applyArguments(KlammOptions options) {
    options.args("--brokers=" + arguments.getOrDefault("brokers", "1"));
    Stream.of(arguments.getOrDefault("topics", "").split(","))
        .map(String::strip)
        .filter(topic -> !topic.isEmpty())
        .forEach(options::topic);
    arguments.forEach(
        (name, value) -> {
          if (name.contains(".")) {
            options.config(name, value);
          } else if (!List.of("brokers", "topics").contains(name)) {
            throw new IllegalArgumentException(
                "unknown init argument \"" + name + "\"; expected brokers, topics or a server property");
          }
        });
  }

  private static void applyDevServiceConfig(KlammOptions options) {
    Config config = ConfigProvider.getConfig();
    config.getOptionalValue(DEV_SERVICE + "port", Integer.class).ifPresent(options::port);
    for (String name : config.getPropertyNames()) {
      if (name.startsWith(TOPIC_PREFIX)) {
        // A name with dots is quoted.
        String topic = name.substring(TOPIC_PREFIX.length()).replace("\"", "");
        options.topic(topic + ":" + config.getValue(name, Integer.class));
      }
    }
  }

  /** Keeps Quarkus from expanding an expression in a value, such as a password. */
  private static String escape(String value) {
    return value.replace("${", "\\${");
  }
}
