import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Runs a typical test for each line of stdin, on a topic that is named after its group. The second
 * argument is {@code group.protocol}.
 */
public final class Typical {
  private static final Duration POLL = Duration.ofMillis(100);

  private Typical() {}

  public static void main(String[] args) throws Exception {
    var lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      String[] words = line.split(" ");
      createTopic(args[0], words[1]);
      produce(args[0], words[1]);
      consume(args[0], args[1], words[1], words[0].equals("keep"));
      System.out.println("done");
    }
  }

  private static void createTopic(String bootstrap, String topic) throws Exception {
    try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", bootstrap))) {
      admin.createTopics(List.of(new NewTopic(topic, Optional.of(2), Optional.empty()))).all().get();
    } catch (ExecutionException error) {
      if (!(error.getCause() instanceof TopicExistsException)) {
        throw error;
      }
    }
  }

  private static void produce(String bootstrap, String topic) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", bootstrap);
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      for (int partition = 0; partition < 2; partition++) {
        producer.send(new ProducerRecord<>(topic, partition, null, "a")).get();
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
      consumer.subscribe(List.of(group));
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
