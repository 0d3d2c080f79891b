package klamm.spring.kafka;

import klamm.ExtensionLoader;
import org.junit.platform.launcher.TestPlan;

/** Makes JUnit Jupiter load {@link EmbeddedKafkaExtension}. JUnit loads it as a service. */
public final class EmbeddedKafkaExtensionLoader extends ExtensionLoader {
  /** Called by JUnit. */
  public EmbeddedKafkaExtensionLoader() {
    super(
        "klamm.spring.kafka.EmbeddedKafkaExtension",
        "@EmbeddedKafka classes without an application context run on Apache Kafka; to run them on klamm");
  }

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    if (EmbeddedKafkaSelector.isEnabled()) {
      super.testPlanExecutionStarted(plan);
    }
  }
}
