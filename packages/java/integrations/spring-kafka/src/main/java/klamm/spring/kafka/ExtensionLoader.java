package klamm.spring.kafka;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import org.junit.jupiter.api.extension.Extension;
import org.junit.platform.engine.ConfigurationParameters;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestPlan;
import org.springframework.util.ClassUtils;

/**
 * Makes JUnit Jupiter load {@link EmbeddedKafkaExtension}, without enabling any other extension on
 * the class path. JUnit loads it as a service.
 */
public final class ExtensionLoader implements TestExecutionListener {
  private static final String ENABLED = "junit.jupiter.extensions.autodetection.enabled";
  private static final String INCLUDE = "junit.jupiter.extensions.autodetection.include";
  private static final String EXTENSION = "klamm.spring.kafka.EmbeddedKafkaExtension";

  /** The previous value of each system property that was set, or null if it had none. */
  private final Map<String, String> previous = new HashMap<>();

  /** Called by JUnit. */
  public ExtensionLoader() {}

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    if (!EmbeddedKafkaSelector.isEnabled()) {
      return;
    }
    ConfigurationParameters config = plan.getConfigurationParameters();
    if (config.getBoolean(ENABLED).orElse(false)) {
      config.get(INCLUDE).ifPresent(included -> set(INCLUDE, included + "," + EXTENSION));
      return;
    }
    List<String> others = supportsInclude() ? List.of() : otherExtensions();
    if (others.isEmpty()) {
      set(ENABLED, "true");
      set(INCLUDE, EXTENSION);
    }
    // The launcher's own parameters take precedence over system properties.
    if (!config.getBoolean(ENABLED).orElse(false)) {
      String message =
          "@EmbeddedKafka classes without an application context run on Apache Kafka; to run them on klamm, set "
              + ENABLED
              + "=true"
              + (others.isEmpty() ? "" : ", which also enables " + others + ", or use JUnit 5.12 or later");
      System.getLogger("klamm").log(System.Logger.Level.WARNING, message);
    }
  }

  @Override
  public void testPlanExecutionFinished(TestPlan plan) {
    previous.forEach(
        (key, value) -> {
          if (value == null) {
            System.clearProperty(key);
          } else {
            System.setProperty(key, value);
          }
        });
    previous.clear();
  }

  private void set(String key, String value) {
    previous.put(key, System.setProperty(key, value));
  }

  /** Returns whether this is JUnit 5.12 or later, which added this class and {@link #INCLUDE}. */
  private static boolean supportsInclude() {
    return ClassUtils.isPresent("org.junit.jupiter.api.extension.PreInterruptCallback", null);
  }

  private static List<String> otherExtensions() {
    return ServiceLoader.load(Extension.class).stream()
        .map(provider -> provider.type().getName())
        .filter(name -> !name.equals(EXTENSION))
        .toList();
  }
}
