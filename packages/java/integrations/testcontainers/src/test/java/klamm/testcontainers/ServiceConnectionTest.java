package klamm.testcontainers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import klamm.TopicRecord;
import klamm.testcontainers.kafka.ConfluentKafkaContainer;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.testcontainers.junit.jupiter.Container;
import org.testcontainers.junit.jupiter.Testcontainers;

/** Tests a container with Spring Boot's {@code @ServiceConnection}. */
@SpringBootTest(properties = {"spring.kafka.bootstrap-servers=", "logging.level.root=warn"})
@DirtiesContext
@Testcontainers
class ServiceConnectionTest {
  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Shop {}

  @Container @ServiceConnection
  static final ConfluentKafkaContainer KAFKA = new ConfluentKafkaContainer("confluentinc/cp-kafka:7.8.0");

  @Test
  void templateSendsToTheContainer(@Autowired KafkaTemplate<String, String> template) throws Exception {
    template.send("orders", "a book").get();
    assertEquals(List.of("a book"), KAFKA.getKlamm().records("orders", 0).stream().map(TopicRecord::value).toList());
    assertEquals("3.8", KAFKA.getKlamm().snapshot().kafkaVersion());
  }
}
