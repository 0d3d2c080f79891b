package klamm.testcontainers.containers;

import java.util.function.Supplier;
import klamm.testcontainers.KlammContainer;
import org.testcontainers.utility.DockerImageName;

/** A replacement for {@code org.testcontainers.containers.KafkaContainer} that runs klamm. */
public class KafkaContainer extends KlammContainer<KafkaContainer> {
  /** The container port of the listener for clients. */
  public static final int KAFKA_PORT = 9093;

  /** Configures a broker of the oldest Kafka version that klamm emulates. */
  public KafkaContainer() {
    this("5.4.3");
  }

  /**
   * Configures a broker. No image is pulled.
   *
   * @param confluentPlatformVersion such as {@code 7.4.0}, which selects the Kafka version
   */
  public KafkaContainer(String confluentPlatformVersion) {
    this(DockerImageName.parse("confluentinc/cp-kafka").withTag(confluentPlatformVersion));
  }

  /**
   * Configures a broker. No image is pulled.
   *
   * @param imageName a name whose tag selects the Kafka version
   */
  public KafkaContainer(DockerImageName imageName) {
    super(imageName, Vendor.CONFLUENT, KAFKA_PORT, 9092);
  }

  /**
   * Selects KRaft mode, which klamm always uses.
   *
   * @return this container
   */
  public KafkaContainer withKraft() {
    return this;
  }

  /**
   * Selects the default mode of Testcontainers. klamm needs no ZooKeeper, and starts none.
   *
   * @return this container
   */
  public KafkaContainer withEmbeddedZookeeper() {
    return this;
  }

  /**
   * Not supported, because klamm does not use ZooKeeper.
   *
   * @param connectString the address of ZooKeeper
   * @return never
   */
  public KafkaContainer withExternalZookeeper(String connectString) {
    throw new UnsupportedOperationException(this + " cannot use ZooKeeper at " + connectString + "; remove this call");
  }

  /**
   * Logs a warning, because klamm chooses its own cluster ID.
   *
   * @param clusterId the ID, which is ignored
   * @return this container
   */
  public KafkaContainer withClusterId(String clusterId) {
    System.getLogger("klamm").log(System.Logger.Level.WARNING, this + " ignores the cluster ID " + clusterId);
    return this;
  }

  /**
   * Not supported, because other containers cannot connect to klamm.
   *
   * @param listener the address for other containers
   * @return never
   */
  public KafkaContainer withListener(Supplier<String> listener) {
    return withListener(listener.get());
  }

  /**
   * Returns the broker's address with the listener's name, as Testcontainers does.
   *
   * @return {@code PLAINTEXT://localhost:PORT}
   */
  @Override
  public String getBootstrapServers() {
    return "PLAINTEXT://" + super.getBootstrapServers();
  }
}
