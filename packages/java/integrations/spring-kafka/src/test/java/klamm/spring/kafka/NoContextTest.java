package klamm.spring.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Map;
import klamm.Klamm;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.condition.EmbeddedKafkaCondition;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.kafka.test.utils.KafkaTestUtils;

/** Tests {@code @EmbeddedKafka} without an application context, and the broker's methods. */
@EmbeddedKafka(topics = "orders", partitions = 3)
class NoContextTest {
  @Test
  void springsConditionProvidesTheBroker(EmbeddedKafkaBroker broker, Klamm klamm) {
    assertSame(broker, EmbeddedKafkaCondition.getBroker());
    assertEquals(klamm.bootstrapServers(), broker.getBrokersAsString());
  }

  @Test
  void consumerStartsAtTheBeginningOrTheEnd(EmbeddedKafkaBroker broker, Klamm klamm) throws Exception {
    try (var producer = new KafkaProducer<Integer, String>(KafkaTestUtils.producerProps(broker));
        var all = new KafkaConsumer<Integer, String>(Consumers.config(klamm));
        var latest = new KafkaConsumer<Integer, String>(Consumers.config(klamm))) {
      producer.send(new ProducerRecord<>("orders", "first")).get();
      broker.consumeFromAnEmbeddedTopic(all, "orders");
      assertEquals("first", KafkaTestUtils.getSingleRecord(all, "orders").value());

      broker.consumeFromAnEmbeddedTopic(latest, true, "orders");
      producer.send(new ProducerRecord<>("orders", "second")).get();
      assertEquals("second", KafkaTestUtils.getSingleRecord(latest, "orders").value());
      assertThrows(IllegalStateException.class, () -> broker.consumeFromAnEmbeddedTopic(all, "undeclared"));
    }
  }

  @Test
  void addsTopics(EmbeddedKafkaBroker broker, Klamm klamm) {
    broker.addTopics("added");
    assertEquals(3, klamm.topic("added").partitions().size());
    assertThrows(KafkaException.class, () -> broker.addTopics("added"));

    Map<String, Exception> results = broker.addTopicsWithResults("added", "another");
    assertInstanceOf(TopicExistsException.class, results.get("added").getCause());
    assertNull(results.get("another"));
    assertTrue(broker.getTopics().contains("another"));
  }

  @Test
  void usesFixedPortIfItIsFree() throws Exception {
    int port;
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = taken.getLocalPort();
      assertTrue(!address(new KlammEmbeddedKafkaBroker(1, 1).kafkaPorts(port)).endsWith(":" + port));
    }
    assertEquals("localhost:" + port, address(new KlammEmbeddedKafkaBroker(1, 1).kafkaPorts(port)));
    String listener = "PLAINTEXT://localhost:" + port;
    assertTrue(address(new KlammEmbeddedKafkaBroker(1, 1).brokerProperty("listeners", listener)).endsWith(":" + port));
  }

  @Test
  void rejectsInvalidValue() {
    var broker = new KlammEmbeddedKafkaBroker(1, 1).brokerProperty("min.insync.replicas", 0);
    String message = assertThrows(IllegalStateException.class, broker::afterPropertiesSet).getMessage();
    assertTrue(message.contains("broker properties: Invalid value 0 for configuration min.insync.replicas"), message);
  }

  @Test
  void startsWithoutPluginOnlyIfItIsAccepted() {
    String key = "replica.selector.class";
    var rejected = new KlammEmbeddedKafkaBroker(1, 1).brokerProperty(key, "com.example.Selector");
    String message = assertThrows(IllegalStateException.class, rejected::afterPropertiesSet).getMessage();
    assertTrue(message.contains("-Dklamm.embedded-kafka.accept"), message);
    System.setProperty("klamm.embedded-kafka.accept", key);
    try {
      assertTrue(address(new KlammEmbeddedKafkaBroker(1, 1).brokerProperty(key, "com.example.Selector")).contains(":"));
    } finally {
      System.clearProperty("klamm.embedded-kafka.accept");
    }
  }

  private static String address(KlammEmbeddedKafkaBroker broker) {
    broker.afterPropertiesSet();
    broker.destroy();
    return broker.getBrokersAsString();
  }
}
