package shop;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The order service under test. */
final class Shop implements AutoCloseable {
  private final KafkaProducer<String, String> producer;
  private final String bootstrapServers;

  Shop(String bootstrapServers) {
    this.bootstrapServers = bootstrapServers;
    // Use a short request timeout, because clients wait in real time.
    Map<String, Object> settings =
        Map.of("bootstrap.servers", bootstrapServers, "request.timeout.ms", 500, "delivery.timeout.ms", 20_000);
    producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
  }

  /** Produces an order and returns its offset. */
  long order(String what) {
    try {
      return producer.send(new ProducerRecord<>("orders", 0, null, what)).get().offset();
    } catch (InterruptedException | ExecutionException e) {
      throw new IllegalStateException("failed to produce the order", e);
    }
  }

  /** Creates a consumer of orders in the group {@code billing}. */
  KafkaConsumer<String, String> billing() {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", bootstrapServers, "group.id", "billing", "auto.offset.reset", "earliest");
    KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of("orders"));
    return consumer;
  }

  @Override
  public void close() {
    producer.close(Duration.ofSeconds(5));
  }
}
