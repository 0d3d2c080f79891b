package klamm.spring.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import klamm.Klamm;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.kafka.test.utils.KafkaTestUtils;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/**
 * Tests {@code @EmbeddedKafka} with an application context. Kafka's broker is not on the class
 * path, so Spring's own broker cannot start.
 */
@SpringJUnitConfig
@DirtiesContext
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestPropertySource(properties = {"orders.topic=orders", "retention=9"})
@EmbeddedKafka(
    count = 3,
    topics = {"${orders.topic}", "idle"},
    bootstrapServersProperty = "shop.servers",
    brokerPropertiesLocation = "classpath:broker.properties",
    brokerProperties = {"log.retention.hours=${retention}", "port=9092", "ignored.by.kafka=1"})
class SpringContextTest {
  @Configuration(proxyBeanMethods = false)
  @EnableKafka
  static class Shop {
    final BlockingQueue<String> received = new LinkedBlockingQueue<>();

    @KafkaListener(topics = "orders")
    void receive(String order) {
      received.add(order);
    }

    @Bean
    static KafkaTemplate<Integer, String> template(EmbeddedKafkaBroker broker) {
      return new KafkaTemplate<>(new DefaultKafkaProducerFactory<>(KafkaTestUtils.producerProps(broker)));
    }

    @Bean
    static ConcurrentKafkaListenerContainerFactory<Integer, String> kafkaListenerContainerFactory(Klamm klamm) {
      var factory = new ConcurrentKafkaListenerContainerFactory<Integer, String>();
      factory.setConsumerFactory(new DefaultKafkaConsumerFactory<>(Consumers.config(klamm)));
      return factory;
    }
  }

  private final KlammEmbeddedKafkaBroker broker;

  /** With one instance per class, this loads the context before any of Spring's listeners runs. */
  @Autowired
  SpringContextTest(EmbeddedKafkaBroker broker) {
    this.broker = (KlammEmbeddedKafkaBroker) broker;
  }

  @Test
  void listenerReceivesRecordDespiteLostResponse(
      Klamm klamm, @Autowired KafkaTemplate<Integer, String> template, @Autowired Shop shop) throws Exception {
    klamm.on("Produce").topic("orders").nth(1).dropResponse();
    template.send("orders", "a book").get();
    assertEquals("a book", shop.received.poll(30, TimeUnit.SECONDS));
  }

  @Test
  void appliesAttributes(@Value("${shop.servers}") String servers) {
    assertEquals(broker.getBrokersAsString(), servers);
    assertEquals(servers, System.getProperty("spring.embedded.kafka.brokers"));
    assertEquals(2, broker.getKlamm().topic("orders").partitions().size());
    assertEquals(List.of(0, 1, 2), broker.getKlamm().partition("orders", 0).replicas().stream().sorted().toList());

    ConfigResource first = new ConfigResource(ConfigResource.Type.BROKER, "0");
    // Closing the client can cancel a pending request, so the function waits for the result.
    Config config = broker.doWithAdminFunction(admin -> {
      var result = admin.describeConfigs(List.of(first)).values().get(first);
      return result.toCompletionStage().toCompletableFuture().join();
    });
    assertEquals("9", config.get("log.retention.hours").value());
    assertEquals("5000", config.get("message.max.bytes").value());
    assertEquals("0", config.get("group.initial.rebalance.delay.ms").value());
  }

  @RepeatedTest(2)
  void nodesAreRestoredAfterEachTest(@Autowired Klamm klamm) {
    assertTrue(klamm.broker(2).isUp());
    klamm.broker(2).stop();
  }

  @Nested
  class Inner {
    @Test
    void sharesTheCluster(Klamm klamm) {
      assertSame(broker.getKlamm(), klamm);
    }
  }
}
