package klamm.spring.kafka;

import java.util.Optional;
import klamm.KlammTest;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.util.ClassUtils;

/** Decides which tests run on klamm. */
final class EmbeddedKafkaSelector {
  static final String ENABLED_PROPERTY = "klamm.embedded-kafka.enabled";
  /** How to keep a test on Apache Kafka, for error messages. */
  static final String OPT_OUT =
      "to use Apache Kafka, annotate the class with @UseApacheKafka or set -D" + ENABLED_PROPERTY + "=false";

  private static final boolean HAS_SPRING_KAFKA =
      ClassUtils.isPresent("org.springframework.kafka.test.context.EmbeddedKafka", EmbeddedKafkaSelector.class.getClassLoader());

  private EmbeddedKafkaSelector() {}

  /** Returns whether klamm replaces Spring's embedded brokers. */
  static boolean isEnabled() {
    String value = System.getProperty(ENABLED_PROPERTY, "true");
    if (!value.equals("true") && !value.equals("false")) {
      throw new IllegalStateException(ENABLED_PROPERTY + " is set to \"" + value + "\"; expected true or false");
    }
    return HAS_SPRING_KAFKA && value.equals("true");
  }

  /** Returns the annotation that applies to a test class, if klamm runs its brokers. */
  static Optional<EmbeddedKafka> find(Class<?> testClass) {
    if (!isEnabled() || TestContextAnnotationUtils.hasAnnotation(testClass, UseApacheKafka.class)) {
      return Optional.empty();
    }
    EmbeddedKafka annotation = TestContextAnnotationUtils.findMergedAnnotation(testClass, EmbeddedKafka.class);
    if (annotation == null) {
      return Optional.empty();
    }
    if (TestContextAnnotationUtils.hasAnnotation(testClass, KlammTest.class)) {
      throw new IllegalStateException(
          testClass.getName() + " has both @EmbeddedKafka and @KlammTest, which each start a cluster; remove one");
    }
    return Optional.of(annotation);
  }
}
