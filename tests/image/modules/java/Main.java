import java.io.IOException;
import java.util.function.Function;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/**
 * Starts an image with a Kafka container of Testcontainers for Java, prints the bootstrap server, and removes the
 * container when stdin closes.
 */
final class Main {
  /** The listener for other containers. */
  private static final String LISTENER = "kafka:19092";

  @SuppressWarnings("deprecation")
  static void main(String[] arguments) throws IOException {
    var image = DockerImageName.parse(arguments[0]);
    var apache = image.asCompatibleSubstituteFor("apache/kafka");
    var confluent = image.asCompatibleSubstituteFor("confluentinc/cp-kafka");
    switch (arguments[1]) {
      case "apache" -> serve(
          new KafkaContainer(apache).withNetwork(Network.SHARED).withListener(LISTENER),
          KafkaContainer::getBootstrapServers);
      case "confluent" -> serve(
          new ConfluentKafkaContainer(confluent).withNetwork(Network.SHARED).withListener(LISTENER),
          ConfluentKafkaContainer::getBootstrapServers);
      case "zookeeper" -> serve(
          new org.testcontainers.containers.KafkaContainer(confluent), kafka -> kafka.getBootstrapServers());
      case "kraft" -> serve(
          new org.testcontainers.containers.KafkaContainer(confluent).withKraft(), kafka -> kafka.getBootstrapServers());
      default -> throw new IllegalArgumentException("unknown mode " + arguments[1]);
    }
  }

  private static <T extends GenericContainer<T>> void serve(T container, Function<T, String> servers)
      throws IOException {
    try (container) {
      container.start();
      IO.println(servers.apply(container));
      System.in.readAllBytes();
    }
  }
}
