import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Runs a typical test for each line of stdin. The second argument is {@code group.protocol}. */
public final class Typical {
  private static final String TOPIC = "typical";
  private static final Duration POLL = Duration.ofMillis(100);

  private Typical() {}

  public static void main(String[] args) throws Exception {
    var lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      String[] words = line.split(" ");
      produce(args[0]);
      consume(args[0], args[1], words[1], words[0].equals("keep"));
      System.out.println("done");
    }
  }

  private static void produce(String bootstrap) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap);
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      for (int partition = 0; partition < 2; partition++) {
        producer.send(new ProducerRecord<>(TOPIC, partition, null, "a")).get();
      }
    }
  }

  private static void consume(String bootstrap, String protocol, String group, boolean keep) {
    Map<String, Object> config = Map.of(
        "bootstrap.servers", bootstrap,
        "group.id", group,
        "group.protocol", protocol,
        "auto.offset.reset", "earliest",
        "enable.auto.commit", false);
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(TOPIC));
      int count = 0;
      while (count == 0) {
        count = consumer.poll(POLL).count();
      }
      if (keep) {
        System.out.println("done");
        while (true) {
          consumer.poll(POLL);
        }
      }
      consumer.commitSync();
    }
  }
}
