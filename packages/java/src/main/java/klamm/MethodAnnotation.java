package klamm;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;

/** Applies {@link KlammTest} on a method to the running cluster of a Spring test class. */
final class MethodAnnotation {
  static final int DEFAULT_BROKERS = 3;
  static final int DEFAULT_CONTROLLERS = 1;
  static final int DEFAULT_FIRST_BROKER_ID = 1;

  private MethodAnnotation() {}

  /** Creates the method's topics. Fails if the method sets anything else that the class does not. */
  static void apply(KlammTest method, KlammTest ofClass, Klamm klamm, UnaryOperator<String> resolve) {
    require("brokers", method.brokers() == DEFAULT_BROKERS || method.brokers() == ofClass.brokers());
    require("controllers", method.controllers() == DEFAULT_CONTROLLERS || method.controllers() == ofClass.controllers());
    require("config", List.of(ofClass.config()).containsAll(List.of(method.config())));
    require("users", List.of(ofClass.users()).containsAll(List.of(method.users())));
    require("secure", method.secure().isEmpty() || method.secure().equals(ofClass.secure()));
    require("kafkaVersion", method.kafkaVersion().isEmpty() || method.kafkaVersion().equals(ofClass.kafkaVersion()));
    require("fast", !method.fast() || ofClass.fast());
    require("compose", method.compose().isEmpty() || method.compose().equals(ofClass.compose()));
    require("scenario", method.scenario().isEmpty() || method.scenario().equals(ofClass.scenario()));
    require("variant", method.variant().isEmpty() || method.variant().equals(ofClass.variant()));
    require("renameTopic", method.renameTopic().isEmpty() || method.renameTopic().equals(ofClass.renameTopic()));
    require("renameGroup", method.renameGroup().isEmpty() || method.renameGroup().equals(ofClass.renameGroup()));
    require("schemaRegistry", !method.schemaRegistry() || klamm.hasSchemaRegistry());
    require("schemas", method.schemas().isEmpty() || method.schemas().equals(ofClass.schemas()));
    require("records", List.of(ofClass.records()).containsAll(List.of(method.records())));
    require("publishedPorts", !method.publishedPorts() || ofClass.publishedPorts());
    require("listeners", List.of(ofClass.listeners()).containsAll(List.of(method.listeners())));
    int firstBrokerId = method.firstBrokerId();
    require("firstBrokerId", firstBrokerId == DEFAULT_FIRST_BROKER_ID || firstBrokerId == ofClass.firstBrokerId());
    require("brokerIds", method.brokerIds().length == 0 || Arrays.equals(method.brokerIds(), ofClass.brokerIds()));
    require("combined", !method.combined() || ofClass.combined());
    require("accept", List.of(ofClass.accept()).containsAll(List.of(method.accept())));
    require("args", List.of(ofClass.args()).containsAll(List.of(method.args())));
    long replication = klamm.api().get("/v1/cluster").get("declared_replication_factor").number();
    for (String topic : method.topics()) {
      createTopic(klamm, resolve.apply(topic), replication);
    }
  }

  private static void require(String attribute, boolean matchesClass) {
    if (!matchesClass) {
      throw new ExtensionConfigurationException(
          "@KlammTest on a method of a Spring test cannot set `"
              + attribute
              + "`, because the application's cluster is already running; set it on the class");
    }
  }

  /** Creates a topic, unless an earlier test has created it with the same layout. */
  private static void createTopic(Klamm klamm, String spec, long defaultReplication) {
    if (!spec.matches("[^:]+(:\\d{1,9}){0,2}")) {
      throw new ExtensionConfigurationException(
          "invalid topic \"" + spec + "\"; expected NAME[:PARTITIONS[:REPLICATION]]");
    }
    String[] parts = spec.split(":", -1);
    Map<String, Object> topic = new HashMap<>(Map.of("name", parts[0]));
    if (parts.length > 1) {
      topic.put("partitions", Integer.parseInt(parts[1]));
    }
    topic.put("replication_factor", parts.length > 2 ? Integer.parseInt(parts[2]) : defaultReplication);
    try {
      klamm.api().post("/v1/topics", topic);
    } catch (KlammException e) {
      if (!e.error().equals("TOPIC_ALREADY_EXISTS")) {
        throw e;
      }
      List<Partition> partitions = klamm.topic(parts[0]).partitions();
      String actual = parts[0] + ":" + partitions.size() + ":" + partitions.get(0).replicas().size();
      if (!(actual + ":").startsWith(spec + ":")) {
        throw new ExtensionConfigurationException(
            "cannot create topic " + spec + ": the application's cluster already has " + actual + "; use another name",
            e);
      }
    }
  }
}
