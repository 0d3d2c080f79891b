package klamm.spring.kafka;

import java.util.Map;
import java.util.UUID;
import klamm.Klamm;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** The consumer configuration of the tests. */
final class Consumers {
  private Consumers() {}

  static Map<String, Object> config(Klamm klamm) {
    Map<String, Object> config = klamm.clientConfig();
    config.put("group.id", UUID.randomUUID().toString());
    config.put("auto.offset.reset", "earliest");
    config.put("key.deserializer", IntegerDeserializer.class);
    config.put("value.deserializer", StringDeserializer.class);
    return config;
  }
}
