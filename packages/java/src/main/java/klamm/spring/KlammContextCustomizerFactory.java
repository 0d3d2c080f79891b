package klamm.spring;

import java.util.List;
import klamm.KlammTest;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.TestContextAnnotationUtils;

/** Integrates {@link KlammTest} with Spring. Registered in {@code META-INF/spring.factories}. */
public final class KlammContextCustomizerFactory implements ContextCustomizerFactory {
  /** Called by Spring. */
  public KlammContextCustomizerFactory() {}

  @Override
  public ContextCustomizer createContextCustomizer(
      Class<?> testClass, List<ContextConfigurationAttributes> configAttributes) {
    KlammTest test = TestContextAnnotationUtils.findMergedAnnotation(testClass, KlammTest.class);
    return test == null ? null : new KlammContextCustomizer(test);
  }
}
