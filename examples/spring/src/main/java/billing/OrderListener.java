package billing;

import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.stereotype.Component;
import tools.jackson.databind.json.JsonMapper;

/** The consumer of {@code orders}. A redelivered order repeats its receipt, but not its charge. */
@Component
class OrderListener {
  private final JdbcClient database;
  private final KafkaTemplate<String, byte[]> kafka;
  private final JsonMapper json;

  OrderListener(JdbcClient database, KafkaTemplate<String, byte[]> kafka, JsonMapper json) {
    this.database = database;
    this.kafka = kafka;
    this.json = json;
  }

  @KafkaListener(topics = "orders")
  void charge(byte[] value) {
    Order order = json.readValue(value, Order.class);
    database
        .sql("INSERT INTO charges VALUES (?, ?) ON CONFLICT (order_id) DO NOTHING")
        .params(order.id(), order.cents())
        .update();
    // The order's offset must not be committed before its receipt is acknowledged.
    kafka.send("receipts", order.id(), json.writeValueAsBytes(new Receipt(order.id(), order.cents()))).join();
  }
}
