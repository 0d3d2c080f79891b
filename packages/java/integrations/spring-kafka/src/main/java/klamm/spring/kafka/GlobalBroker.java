package klamm.spring.kafka;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.platform.engine.ConfigurationParameters;
import org.junit.platform.launcher.LauncherDiscoveryListener;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestPlan;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.util.StringUtils;

/**
 * Runs klamm for the whole test plan if {@code spring.kafka.global.embedded.enabled} is true, in
 * place of Spring's {@code GlobalEmbeddedKafkaTestExecutionListener}. JUnit loads it as a service.
 */
public final class GlobalBroker implements LauncherDiscoveryListener, TestExecutionListener {
  private static final String ENABLED = "spring.kafka.global.embedded.enabled";
  private static final String PREFIX = "spring.kafka.embedded.";
  /** The value of {@link #ENABLED} that selects klamm. Spring's listener reads it as false. */
  private static final String ON_KLAMM = "klamm";

  private EmbeddedCluster broker;
  /** The addresses of an enclosing test plan's broker, by system property. Exploration nests plans. */
  private final Map<String, String> enclosing = new HashMap<>();

  /** Called by JUnit. */
  public GlobalBroker() {}

  @Override
  public void launcherDiscoveryStarted(LauncherDiscoveryRequest request) {
    ConfigurationParameters config = request.getConfigurationParameters();
    if (!config.getBoolean(ENABLED).orElse(false) || !EmbeddedKafkaSelector.isEnabled()) {
      return;
    }
    System.setProperty(ENABLED, ON_KLAMM);
    // The launcher's own parameters take precedence over system properties.
    if (config.getBoolean(ENABLED).orElse(false)) {
      String message =
          "the global embedded broker is Apache Kafka; to run klamm, set "
              + ENABLED
              + " as a system property or in junit-platform.properties";
      System.getLogger("klamm").log(System.Logger.Level.WARNING, message);
    }
  }

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    ConfigurationParameters config = plan.getConfigurationParameters();
    if (!config.get(ENABLED).orElse("").equals(ON_KLAMM)) {
      return;
    }
    broker =
        Brokers.create(
            config.get(PREFIX + "count").map(Integer::parseInt).orElse(1),
            config.get(PREFIX + "partitions").map(Integer::parseInt).orElse(2),
            StringUtils.commaDelimitedListToStringArray(config.get(PREFIX + "topics").orElse("")));
    config.get(PREFIX + "ports").map(GlobalBroker::ports).ifPresent(broker::setKafkaPorts);
    config.get(PREFIX + "broker.properties.location").map(Brokers::load).ifPresent(broker::setBrokerProperties);
    config.get(EmbeddedKafkaBroker.BROKER_LIST_PROPERTY).ifPresent(broker::setBrokerListProperty);
    if (Brokers.IS_3_0 || !config.getBoolean(PREFIX + "kraft").orElse(true)) {
      broker.replaceZooKeeper();
    }
    for (String name : List.of(broker.getBrokerListProperty(), EmbeddedKafkaBroker.SPRING_EMBEDDED_KAFKA_BROKERS)) {
      Optional.ofNullable(System.getProperty(name)).ifPresent(addresses -> enclosing.put(name, addresses));
    }
    broker.afterPropertiesSet();
  }

  @Override
  public void testPlanExecutionFinished(TestPlan plan) {
    if (broker != null) {
      broker.destroy();
      enclosing.forEach(System::setProperty);
      enclosing.clear();
    }
  }

  private static int[] ports(String list) {
    return Stream.of(StringUtils.tokenizeToStringArray(list, ",")).mapToInt(Integer::parseInt).toArray();
  }
}
