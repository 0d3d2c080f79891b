package klamm;

import java.util.Arrays;
import java.util.Optional;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/** Finds clusters in Spring application contexts. Loaded only if Spring is on the classpath. */
final class SpringClusters {
  private SpringClusters() {}

  /**
   * Returns the cluster of a test class, or empty if it is not a Spring test or its context fails
   * to load.
   */
  static Optional<Klamm> find(ExtensionContext context) {
    boolean isSpring =
        AnnotationSupport.findRepeatableAnnotations(context.getRequiredTestClass(), ExtendWith.class).stream()
            .flatMap(extend -> Arrays.stream(extend.value()))
            .anyMatch(SpringExtension.class::equals);
    if (!isSpring) {
      return Optional.empty();
    }
    try {
      return Optional.ofNullable(
          SpringExtension.getApplicationContext(context).getBeanProvider(Klamm.class).getIfAvailable());
    } catch (IllegalStateException e) {
      // Spring has already failed the test with this exception.
      return Optional.empty();
    }
  }
}
