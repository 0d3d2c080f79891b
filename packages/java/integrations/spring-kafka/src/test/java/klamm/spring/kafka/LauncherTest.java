package klamm.spring.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Level;
import java.util.logging.Logger;
import klamm.Fault;
import klamm.Klamm;
import klamm.TopicRecord;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.test.context.EmbeddedKafka;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** Runs nested test classes in their own launcher, and checks the outcome. */
class LauncherTest {
  @Configuration(proxyBeanMethods = false)
  static class Empty {}

  @EmbeddedKafka
  static class Unfired {
    @Test
    void injects(Klamm klamm) {
      klamm.on("Produce").drop();
    }
  }

  @SpringJUnitConfig(Empty.class)
  @DirtiesContext(classMode = DirtiesContext.ClassMode.AFTER_EACH_TEST_METHOD)
  static class UnfiredInContext extends Unfired {}

  @ParameterizedTest
  @ValueSource(classes = {Unfired.class, UnfiredInContext.class})
  void unfiredFaultFailsTheTest(Class<?> tests) {
    long children = ProcessHandle.current().children().count();
    String message = run(tests).getFailures().get(0).getException().getMessage();
    assertTrue(message.contains("never fired"), message);
    assertEquals(children, ProcessHandle.current().children().count(), "the cluster has stopped");
  }

  @EmbeddedKafka(topics = "orders", partitions = 1)
  static class Scoped {
    @BeforeAll
    static void produceBeforeAll(Klamm klamm) {
      klamm.produce("orders", "before all");
    }

    @RepeatedTest(2)
    void omitsTheEarlierRecord(Klamm klamm) {
      klamm.produce("orders", "own");
      assertEquals(List.of("before all", "own"), klamm.waitForRecords("orders", 2).stream().map(TopicRecord::value).toList());
    }
  }

  @SpringJUnitConfig(Empty.class)
  @DirtiesContext
  static class ScopedInContext extends Scoped {}

  @ParameterizedTest
  @ValueSource(classes = {Scoped.class, ScopedInContext.class})
  void waitReturnsTheRecordOfBeforeAllButNotOfAnEarlierTest(Class<?> tests) {
    TestExecutionSummary summary = run(tests);
    assertEquals(List.of(), summary.getFailures().stream().map(TestExecutionSummary.Failure::getException).toList());
    assertEquals(2, summary.getTestsSucceededCount());
  }

  @EmbeddedKafka(topics = "unfired-before-all")
  @SpringJUnitConfig(Empty.class)
  static class UnfiredBeforeAll {
    private static Fault fault;

    @BeforeAll
    static void inject(Klamm klamm) {
      fault = klamm.on("Produce").drop();
    }

    @RepeatedTest(2)
    void hasTheFault() {
      assertTrue(fault.armed());
    }
  }

  @Test
  void faultOfBeforeAllIsCheckedAndHealedAfterTheClass() {
    TestExecutionSummary summary = run(UnfiredBeforeAll.class);
    assertEquals(2, summary.getTestsSucceededCount());
    String message = summary.getFailures().getFirst().getException().getMessage();
    assertTrue(message.contains("never fired"), message);
    assertFalse(UnfiredBeforeAll.fault.armed());
  }

  @Test
  void startLogsThatKlammReplacesTheBroker() {
    List<String> messages = new CopyOnWriteArrayList<>();
    Logger logger = Logger.getLogger("klamm");
    Level level = logger.getLevel();
    // Spring Boot may have raised the level in an earlier test.
    logger.setLevel(Level.INFO);
    logger.setFilter(entry -> messages.add(entry.getMessage()));
    try {
      run(Unfired.class);
      assertEquals(1, messages.stream().filter(it -> it.startsWith("klamm runs in place of Spring's")).count());
    } finally {
      logger.setFilter(null);
      logger.setLevel(level);
    }
  }

  @UseApacheKafka
  static class OnApacheKafka extends Unfired {}

  @Test
  void classCanStayOnApacheKafka() {
    assertFalse(EmbeddedKafkaSelector.find(OnApacheKafka.class).isPresent());
    assertTrue(EmbeddedKafkaSelector.find(Unfired.class).isPresent());
  }

  static class UsesGlobalBroker {
    @Test
    void connects() throws Exception {
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", System.getProperty("global.servers")))) {
        assertEquals(Set.of("a", "b"), admin.listTopics().names().get());
        assertEquals(2, admin.describeCluster().nodes().get().size());
      }
    }
  }

  @Test
  void globalBrokerRunsOnKlamm() {
    Map<String, String> properties =
        Map.of(
            "spring.kafka.global.embedded.enabled", "true",
            "spring.kafka.embedded.count", "2",
            "spring.kafka.embedded.topics", "a,b",
            "spring.embedded.kafka.brokers.property", "global.servers");
    properties.forEach(System::setProperty);
    try {
      TestExecutionSummary summary = run(UsesGlobalBroker.class);
      assertEquals(List.of(), summary.getFailures().stream().map(TestExecutionSummary.Failure::getException).toList());
      assertEquals(1, summary.getTestsSucceededCount());
    } finally {
      properties.keySet().forEach(System::clearProperty);
    }
  }

  private static TestExecutionSummary run(Class<?> tests) {
    SummaryGeneratingListener listener = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request().selectors(DiscoverySelectors.selectClass(tests)).build(),
            listener);
    return listener.getSummary();
  }
}
