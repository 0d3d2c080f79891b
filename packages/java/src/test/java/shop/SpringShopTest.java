package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import klamm.Klamm;
import klamm.KlammTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/** Tests that a Spring Boot application is configured automatically, including TLS and SASL. */
@SpringBootTest(properties = {"spring.kafka.consumer.auto-offset-reset=earliest", "orders.topic=orders"})
@KlammTest(
    topics = "${orders.topic}:3:1",
    config = "group.initial.rebalance.delay.ms=0",
    secure = "sasl_ssl",
    users = "alice:a secret")
class SpringShopTest {
  @SpringBootApplication
  static class Billing {
    final BlockingQueue<String> billed = new LinkedBlockingQueue<>();

    @KafkaListener(topics = "orders", groupId = "billing")
    void bill(String order) {
      billed.add(order);
    }
  }

  @Autowired private KafkaTemplate<String, String> orders;
  @Autowired private Billing billing;
  @Autowired private Klamm bean;

  @Value("${spring.kafka.bootstrap-servers}")
  private String bootstrapServers;

  @Test
  void ordersAreBilled(Klamm klamm) throws Exception {
    assertSame(bean, klamm);
    assertEquals(klamm.bootstrapServers(), bootstrapServers);
    assertEquals(3, klamm.topic("orders").partitions().size());
    orders.send("orders", "tea").get(20, TimeUnit.SECONDS);
    assertEquals("tea", billing.billed.poll(20, TimeUnit.SECONDS));
  }
}
