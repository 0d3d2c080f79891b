package klamm.testcontainers.kafka;

import klamm.testcontainers.KlammContainer;
import org.testcontainers.utility.DockerImageName;

/** A replacement for {@code org.testcontainers.kafka.KafkaContainer} that runs klamm. */
public class KafkaContainer extends KlammContainer<KafkaContainer> {
  /**
   * Configures a broker. No image is pulled.
   *
   * @param imageName a name such as {@code apache/kafka:3.8.0}, whose tag selects the Kafka version
   */
  public KafkaContainer(String imageName) {
    this(DockerImageName.parse(imageName));
  }

  /**
   * Configures a broker. No image is pulled.
   *
   * @param imageName a name whose tag selects the Kafka version
   */
  public KafkaContainer(DockerImageName imageName) {
    super(imageName, Vendor.APACHE, 9092, 9093);
  }
}
