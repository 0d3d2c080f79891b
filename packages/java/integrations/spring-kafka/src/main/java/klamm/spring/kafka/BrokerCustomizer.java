package klamm.spring.kafka;

import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContext;
import org.springframework.util.ClassUtils;

/**
 * Adds the broker and its cluster to an application context, in place of Spring's customizer. Test
 * classes with equal annotations share a context.
 */
record BrokerCustomizer(EmbeddedKafka annotation) implements ContextCustomizer {
  static final String CLUSTER_BEAN = "klamm";

  private static final String SPRING_CUSTOMIZER =
      "org.springframework.kafka.test.context.EmbeddedKafkaContextCustomizer";

  @Override
  public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration config) {
    if (config.getContextCustomizers().stream().anyMatch(BrokerCustomizer::isSpringCustomizer)) {
      throw new IllegalStateException(
          "klamm cannot replace the @EmbeddedKafka broker of "
              + config.getTestClass().getName()
              + "; set mergeMode = MERGE_WITH_DEFAULTS in its @TestExecutionListeners, or, "
              + EmbeddedKafkaSelector.OPT_OUT);
    }
    EmbeddedCluster broker = Brokers.start(annotation, context.getEnvironment()::resolvePlaceholders);
    EmbeddedKafkaBroker embedded = Brokers.asEmbeddedKafkaBroker(broker);
    RootBeanDefinition bean = new RootBeanDefinition(ClassUtils.getUserClass(embedded));
    bean.setInstanceSupplier(() -> embedded);
    ((BeanDefinitionRegistry) context.getBeanFactory()).registerBeanDefinition(EmbeddedKafkaBroker.BEAN_NAME, bean);
    // Spring does not close a singleton that is registered like this. The broker stops it.
    context.getBeanFactory().registerSingleton(CLUSTER_BEAN, broker.getKlamm());
  }

  /** Removes Spring's customizer, which would start Apache Kafka. */
  static void removeSpringCustomizer(TestContext test) {
    if (EmbeddedKafkaSelector.find(test.getTestClass()).isEmpty()) {
      return;
    }
    MergedContextConfiguration config = SpringInternals.configuration(test);
    for (; config != null; config = config.getParent()) {
      Set<ContextCustomizer> customizers = new LinkedHashSet<>(config.getContextCustomizers());
      if (customizers.removeIf(BrokerCustomizer::isSpringCustomizer)) {
        SpringInternals.setCustomizers(config, Collections.unmodifiableSet(customizers));
      }
    }
  }

  private static boolean isSpringCustomizer(ContextCustomizer customizer) {
    return customizer.getClass().getName().equals(SPRING_CUSTOMIZER);
  }

  /** Registered in {@code META-INF/spring.factories}. */
  static final class Factory implements ContextCustomizerFactory {
    @Override
    public ContextCustomizer createContextCustomizer(
        Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
      return EmbeddedKafkaSelector.find(testClass).map(BrokerCustomizer::new).orElse(null);
    }
  }
}
