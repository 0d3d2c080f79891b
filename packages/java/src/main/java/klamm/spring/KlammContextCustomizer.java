package klamm.spring;

import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import klamm.Klamm;
import klamm.KlammExtension;
import klamm.KlammTest;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.MergedContextConfiguration;

/**
 * Starts a cluster for an application context and sets its address. Test classes with equal
 * annotations share a context.
 *
 * @param test the cluster's configuration
 */
record KlammContextCustomizer(KlammTest test) implements ContextCustomizer {
  /** The property that {@code @EmbeddedKafka} tests refer to. */
  private static final String BROKERS = "spring.embedded.kafka.brokers";

  @Override
  public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration mergedConfig) {
    if (Stream.of(test.topics(), test.config()).flatMap(Stream::of).noneMatch(text -> text.contains("${"))) {
      start(context);
      return;
    }
    // Another customizer may still add the properties, such as those of @DynamicPropertySource.
    context.addBeanFactoryPostProcessor(
        new BeanDefinitionRegistryPostProcessor() {
          @Override
          public void postProcessBeanDefinitionRegistry(BeanDefinitionRegistry registry) {
            start(context);
          }

          @Override
          public void postProcessBeanFactory(ConfigurableListableBeanFactory factory) {
            // This method has no default before Spring 6.1.
          }
        });
  }

  private void start(ConfigurableApplicationContext context) {
    Klamm klamm = Klamm.start(KlammExtension.options(test, context.getEnvironment()::resolvePlaceholders));
    context.getBeanFactory().registerSingleton("klamm", klamm);
    String address = klamm.bootstrapServers();
    System.setProperty(BROKERS, address);
    // Each test has already checked for unfired faults, so the context only stops the cluster.
    ((DefaultSingletonBeanRegistry) context.getBeanFactory())
        .registerDisposableBean(
            "klamm",
            () -> {
              System.getProperties().remove(BROKERS, address);
              klamm.stop();
            });
    Map<String, Object> properties =
        new HashMap<>(Map.of(ClusterPropertySource.BOOTSTRAP_SERVERS, address, BROKERS, address));
    if (!klamm.users().isEmpty()) {
      // Spring's clients authenticate as the first user unless they override these properties.
      Map<String, Object> config = klamm.clientConfig(klamm.users().get(0));
      config.remove("bootstrap.servers");
      config.forEach((name, value) -> properties.put("spring.kafka.properties." + name, value));
    }
    if (klamm.hasSchemaRegistry()) {
      properties.put(ClusterPropertySource.SCHEMA_REGISTRY_URL, klamm.schemaRegistryUrl());
      if (test.users().length > 0) {
        properties.put("spring.kafka.properties.basic.auth.credentials.source", "USER_INFO");
        properties.put("spring.kafka.properties.basic.auth.user.info", test.users()[0]);
      }
    }
    ClusterPropertySource.install(context, properties);
  }
}
