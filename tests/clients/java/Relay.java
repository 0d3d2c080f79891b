import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Copies the topic in to out, for python/everyday: {@code Relay BOOTSTRAP relay [--fixed]}. */
public final class Relay {
  private Relay() {}

  public static void main(String[] args) throws Exception {
    boolean isFixed = List.of(args).contains("--fixed");
    Map<String, Object> servers = Map.of("bootstrap.servers", args[0]);
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers", args[0],
            "group.id", "relay",
            "auto.offset.reset", "earliest",
            "enable.auto.commit", !isFixed,
            "auto.commit.interval.ms", 200);
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        var producer = new KafkaProducer<>(servers, new StringSerializer(), new StringSerializer())) {
      consumer.subscribe(List.of("in"));
      while (true) {
        var inputs = consumer.poll(Duration.ofMillis(100));
        for (var input : inputs) {
          var result = producer.send(new ProducerRecord<>("out", input.value()));
          if (isFixed) {
            result.get();
          }
        }
        if (isFixed && !inputs.isEmpty()) {
          consumer.commitSync();
        }
      }
    }
  }
}
