package klamm.spring.kafka;

import java.util.Map;
import org.springframework.kafka.test.EmbeddedKafkaBroker;

/**
 * An {@link EmbeddedKafkaBroker} that runs klamm. {@code @EmbeddedKafka} provides one. Create one
 * yourself in place of an {@code EmbeddedKafkaKraftBroker}.
 */
public final class KlammEmbeddedKafkaBroker extends EmbeddedCluster implements EmbeddedKafkaBroker {
  /**
   * Configures a cluster, which {@link #afterPropertiesSet()} starts.
   *
   * @param count the number of brokers, which get IDs 0, 1, 2, ...
   * @param partitions the number of partitions per topic
   * @param topics the topics to create at startup, with a replica on each broker
   */
  public KlammEmbeddedKafkaBroker(int count, int partitions, String... topics) {
    super(count, partitions, topics);
  }

  /**
   * Sets a server property on every broker.
   *
   * @param property the Kafka property name
   * @param value the value
   * @return this broker
   */
  public KlammEmbeddedKafkaBroker brokerProperty(String property, Object value) {
    setBrokerProperty(property, value);
    return this;
  }

  @Override
  public KlammEmbeddedKafkaBroker brokerProperties(Map<String, String> properties) {
    setBrokerProperties(properties);
    return this;
  }

  @Override
  public KlammEmbeddedKafkaBroker kafkaPorts(int... ports) {
    setKafkaPorts(ports);
    return this;
  }

  @Override
  public KlammEmbeddedKafkaBroker brokerListProperty(String property) {
    setBrokerListProperty(property);
    return this;
  }

  @Override
  public KlammEmbeddedKafkaBroker adminTimeout(int seconds) {
    setAdminTimeout(seconds);
    return this;
  }
}
