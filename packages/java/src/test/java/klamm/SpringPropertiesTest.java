package klamm;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.kafka.autoconfigure.KafkaProperties;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.DynamicPropertyRegistrar;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** Tests that no property under {@code spring.kafka} sends a client to another cluster. */
@SpringBootTest(
    classes = SpringPropertiesTest.Shop.class,
    properties = {
      "spring.kafka.producer.bootstrapServers=other.invalid:1",
      "spring.kafka.streams.bootstrap-servers[0]=other.invalid:2",
      "spring.kafka.streams.properties.main.consumer.bootstrap.servers=other.invalid:3",
      "spring.kafka.admin.properties[bootstrap.servers]=other.invalid:4",
      "spring.kafka.producer.properties.schema.registry.url=http://other.invalid:5",
      "spring.kafka.producer.properties.linger.ms=7"
    })
@ContextConfiguration(initializers = SpringPropertiesTest.Variables.class)
@KlammTest(brokers = 1, schemaRegistry = true)
class SpringPropertiesTest {
  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Shop {
    @Bean
    static DynamicPropertyRegistrar registrar() {
      return registry -> registry.add("spring.kafka.properties.bootstrap.servers", () -> "other.invalid:6");
    }
  }

  static class Variables implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    @Override
    public void initialize(ConfigurableApplicationContext context) {
      Map<String, Object> variables = Map.of("SPRING_KAFKA_CONSUMER_PROPERTIES_BOOTSTRAP_SERVERS", "other.invalid:7");
      context
          .getEnvironment()
          .getPropertySources()
          .addFirst(new SystemEnvironmentPropertySource("test-systemEnvironment", variables));
    }
  }

  @DynamicPropertySource
  static void addProperties(DynamicPropertyRegistry registry) {
    registry.add("spring.kafka.bootstrap-servers", () -> "other.invalid:8");
    registry.add("spring.kafka.consumer.bootstrap-servers", () -> "other.invalid:9");
  }

  @Test
  void factoriesUseTheCluster(
      @Autowired ProducerFactory<?, ?> producers,
      @Autowired ConsumerFactory<?, ?> consumers,
      @Autowired KafkaAdmin admin,
      Klamm klamm) {
    List<String> expected = List.of(klamm.bootstrapServers());
    assertEquals(expected, producers.getConfigurationProperties().get("bootstrap.servers"));
    assertEquals(expected, consumers.getConfigurationProperties().get("bootstrap.servers"));
    assertEquals(expected, admin.getConfigurationProperties().get("bootstrap.servers"));
    assertEquals(klamm.schemaRegistryUrl(), producers.getConfigurationProperties().get("schema.registry.url"));
    assertEquals("7", producers.getConfigurationProperties().get("linger.ms"));
  }

  @Test
  void boundPropertiesUseTheCluster(@Autowired KafkaProperties properties, Klamm klamm) {
    String expected = klamm.bootstrapServers();
    assertEquals(List.of(expected), properties.getStreams().getBootstrapServers());
    assertEquals(expected, properties.getProperties().get("bootstrap.servers"));
    assertEquals(expected, properties.getAdmin().getProperties().get("bootstrap.servers"));
    assertEquals(expected, properties.getConsumer().getProperties().get("bootstrap.servers"));
    assertEquals(expected, properties.getStreams().getProperties().get("main.consumer.bootstrap.servers"));
  }

  @Test
  void placeholdersUseTheCluster(@Autowired Environment environment, Klamm klamm) {
    for (String name : List.of("producer.bootstrapServers", "streams.bootstrap-servers[0]", "admin.bootstrap-servers")) {
      String placeholder = "${spring.kafka." + name + ":other.invalid:10}";
      assertEquals(klamm.bootstrapServers(), environment.resolvePlaceholders(placeholder), name);
    }
  }
}
