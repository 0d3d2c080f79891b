import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Runs slow consumers. The first argument is {@code group.protocol}, and each other one is a consumer. */
public final class SlowConsumers {
  private static final long PROCESSING_MS = 700;
  private static final String JAAS =
      "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"app\" password=\"secret\";";

  private SlowConsumers() {}

  public static void main(String[] args) {
    for (String line : List.of(args).subList(1, args.length)) {
      new Thread(() -> consume(line, args[0])).start();
    }
  }

  private static void consume(String line, String protocol) {
    String[] words = line.split(" ");
    Map<String, Object> config = new HashMap<>(Map.of(
        "bootstrap.servers", words[0],
        "group.id", words[1],
        "group.protocol", protocol,
        "auto.offset.reset", "earliest",
        "enable.auto.commit", false,
        "max.poll.records", 1,
        "fetch.min.bytes", 2, // Fast mode does not shorten such a fetch, which saves CPU time.
        "request.timeout.ms", 3000));
    config.putAll(Map.of("security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", "PLAIN", "sasl.jaas.config", JAAS));
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("in"));
      while (true) {
        try {
          if (!consumer.poll(Duration.ofSeconds(1)).isEmpty()) {
            Thread.sleep(PROCESSING_MS);
            if (words[2].equals("commit")) {
              consumer.commitSync();
            }
            System.out.println(line);
          }
        } catch (KafkaException error) {
          System.err.println(line + " " + error);
          Thread.sleep(PROCESSING_MS);
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
