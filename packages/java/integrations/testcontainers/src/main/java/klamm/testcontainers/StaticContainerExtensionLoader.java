package klamm.testcontainers;

import klamm.ExtensionLoader;

/** Makes JUnit Jupiter load {@link StaticContainerExtension}. JUnit loads it as a service. */
public final class StaticContainerExtensionLoader extends ExtensionLoader {
  /** Called by JUnit. */
  public StaticContainerExtensionLoader() {
    super(
        "klamm.testcontainers.StaticContainerExtension",
        "tests that share a Kafka container in a static field see each other's records and faults; to separate them");
  }
}
