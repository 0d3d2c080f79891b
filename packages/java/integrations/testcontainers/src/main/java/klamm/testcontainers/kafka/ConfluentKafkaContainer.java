package klamm.testcontainers.kafka;

import klamm.testcontainers.KlammContainer;
import org.testcontainers.utility.DockerImageName;

/** A replacement for {@code org.testcontainers.kafka.ConfluentKafkaContainer} that runs klamm. */
public class ConfluentKafkaContainer extends KlammContainer<ConfluentKafkaContainer> {
  /**
   * Configures a broker. No image is pulled.
   *
   * @param imageName a name such as {@code confluentinc/cp-kafka:7.4.0}, whose tag selects the Kafka
   *     version
   */
  public ConfluentKafkaContainer(String imageName) {
    this(DockerImageName.parse(imageName));
  }

  /**
   * Configures a broker. No image is pulled.
   *
   * @param imageName a name whose tag selects the Kafka version
   */
  public ConfluentKafkaContainer(DockerImageName imageName) {
    super(imageName, Vendor.CONFLUENT, 9092, 9093);
  }
}
