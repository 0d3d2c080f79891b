package klamm;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import org.junit.jupiter.api.extension.Extension;
import org.junit.platform.engine.ConfigurationParameters;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestPlan;

/**
 * Makes JUnit Jupiter load the extension of an integration, without enabling any other extension on
 * the class path. The integration registers its subclass and its extension as services.
 */
public abstract class ExtensionLoader implements TestExecutionListener {
  private static final String ENABLED = "junit.jupiter.extensions.autodetection.enabled";
  private static final String INCLUDE = "junit.jupiter.extensions.autodetection.include";

  private final String extension;
  private final String warning;
  /** The previous value of each system property that was set, or null if it had none. */
  private final Map<String, String> previous = new HashMap<>();

  /**
   * Creates a loader.
   *
   * @param extension the name of the extension's class
   * @param warning what happens if JUnit does not load the extension. The setting that loads it is appended
   */
  protected ExtensionLoader(String extension, String warning) {
    this.extension = extension;
    this.warning = warning;
  }

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    if (!Failure.isOnClasspath("org.junit.jupiter.api.extension.Extension")) {
      return;
    }
    ConfigurationParameters config = plan.getConfigurationParameters();
    if (config.getBoolean(ENABLED).orElse(false)) {
      config.get(INCLUDE).ifPresent(included -> set(INCLUDE, included + "," + extension));
      return;
    }
    List<String> others = supportsInclude() ? List.of() : otherExtensions();
    if (others.isEmpty()) {
      set(ENABLED, "true");
      set(INCLUDE, extension);
    }
    // The launcher's own parameters take precedence over system properties.
    if (!config.getBoolean(ENABLED).orElse(false)) {
      String message =
          warning
              + ", set "
              + ENABLED
              + "=true"
              + (others.isEmpty() ? "" : ", which also enables " + others + ", or use JUnit 5.12 or later");
      Client.warn(message);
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
    return Failure.isOnClasspath("org.junit.jupiter.api.extension.PreInterruptCallback");
  }

  private static List<String> otherExtensions() {
    return ServiceLoader.load(Extension.class).stream()
        .map(provider -> provider.type().getName())
        .filter(name -> !name.startsWith("klamm."))
        .toList();
  }
}
