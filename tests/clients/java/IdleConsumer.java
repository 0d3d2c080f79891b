import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Polls the empty topic {@code idle} for the given number of seconds, for the benchmark of virtual time. */
public final class IdleConsumer {
  private IdleConsumer() {}

  public static void main(String[] args) {
    Map<String, Object> config = Map.of("bootstrap.servers", System.getenv("KLAMM_BOOTSTRAP_SERVERS"), "group.id", "idle");
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("idle"));
      Instant end = Instant.now().plusSeconds(Long.parseLong(args[0]));
      while (Instant.now().isBefore(end)) {
        consumer.poll(Duration.ofSeconds(1));
      }
      if (consumer.assignment().isEmpty()) {
        throw new IllegalStateException("the consumer has no partitions");
      }
    }
  }
}
