package klamm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.testkit.engine.EngineTestKit;
import org.junit.platform.testkit.engine.Events;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.annotation.DirtiesContext.ClassMode;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** Tests the extension together with Spring's and with JUnit's test templates. */
class SpringExtensionTest {
  @Configuration(proxyBeanMethods = false)
  static class Empty {}

  @KlammTest(brokers = 1)
  @SpringJUnitConfig(Empty.class)
  @DirtiesContext(classMode = ClassMode.AFTER_EACH_TEST_METHOD)
  static class KlammFirst {
    @Test
    void injects(Klamm klamm) {
      klamm.on("Produce").drop();
    }
  }

  @SpringJUnitConfig(Empty.class)
  @KlammTest(brokers = 1)
  @DirtiesContext(classMode = ClassMode.AFTER_EACH_TEST_METHOD)
  static class SpringFirst {
    @Test
    void injects(Klamm klamm) {
      klamm.on("Produce").drop();
    }
  }

  @KlammTest(brokers = 1)
  @SpringJUnitConfig(Empty.class)
  @DirtiesContext(classMode = ClassMode.BEFORE_EACH_TEST_METHOD)
  static class ReplacedBeforeTest {
    @Test
    void injects(Klamm klamm) {
      klamm.on("Produce").drop();
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {KlammFirst.class, SpringFirst.class, ReplacedBeforeTest.class})
  void unfiredFaultFailsInAnyOrderOfAnnotations(Class<?> tests) {
    assertFailure(tests, "never fired");
  }

  @SpringJUnitConfig(Empty.class)
  @KlammTest(topics = "orders:1:3")
  static class Breaks {
    @BeforeAll
    static void pause(Klamm klamm) {
      klamm.clock().pause();
    }

    @RepeatedTest(2)
    void breaksTheCluster(Klamm klamm) {
      assertEquals(new ClusterState(Set.of(1, 2, 3, 100), true, 1), ClusterState.of(klamm));
      assertTrue(klamm.snapshot().ready());
      assertEquals(3, klamm.partition("orders", 0).isr().size());
      klamm.broker(1).crash();
      klamm.broker(2).pause();
      klamm.clock().scale(2);
    }
  }

  @SpringJUnitConfig(Empty.class)
  @KlammTest(topics = "orders:1:3")
  static class NextClass {
    @Test
    void clusterIsHealthy(Klamm klamm) {
      assertEquals(new ClusterState(Set.of(1, 2, 3, 100), false, 1), ClusterState.of(klamm));
      assertEquals(3, klamm.partition("orders", 0).isr().size());
    }
  }

  @Test
  void nodesAndClockAreRestoredForNextTestAndClass() {
    assertPasses(Breaks.class, 2);
    assertPasses(NextClass.class, 1);
  }

  @SpringJUnitConfig(Empty.class)
  @KlammTest(brokers = 2)
  static class StopsBrokerBeforeAll {
    @BeforeAll
    static void crash(Klamm klamm) {
      assertTrue(klamm.broker(1).isUp());
      klamm.broker(1).crash();
    }

    @RepeatedTest(2)
    void brokerIsDown(Klamm klamm) {
      assertFalse(klamm.broker(1).isUp());
    }
  }

  @Test
  void brokerThatBeforeAllStoppedIsRestoredOnlyAfterClass() {
    assertPasses(StopsBrokerBeforeAll.class, 2);
    assertPasses(StopsBrokerBeforeAll.class, 2);
  }

  @SpringJUnitConfig(Empty.class)
  @KlammTest(brokers = 1, topics = {"${dynamic.topic}", "orders"})
  static class Injection {
    private final Klamm bean;

    @Value("${spring.kafka.bootstrap-servers}")
    private String servers;

    @Autowired
    Injection(Klamm bean) {
      this.bean = bean;
    }

    @DynamicPropertySource
    static void properties(DynamicPropertyRegistry registry) {
      registry.add("dynamic.topic", () -> "orders");
    }

    @Test
    void autowiredParameter(@Autowired Klamm klamm) {
      assertSame(bean, klamm);
      assertEquals(servers, System.getProperty("spring.embedded.kafka.brokers"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    @KlammTest(topics = "${dynamic.topic}-dlt:2")
    void annotatedMethod(int partition, Klamm klamm) {
      assertSame(bean, klamm);
      assertEquals(1, klamm.partition("orders-dlt", partition).leader());
    }

    @Nested
    class Inner {
      @Test
      void sameCluster(Klamm klamm) {
        assertEquals(servers, klamm.bootstrapServers());
      }
    }
  }

  @Test
  void everyInjectionPointGetsTheApplicationsCluster() {
    assertPasses(Injection.class, 4);
  }

  @SpringJUnitConfig(Empty.class)
  @KlammTest(topics = "orders:1:3")
  static class Conflicts {
    @KlammTest(brokers = 5)
    void brokers() {}
  }

  @SpringJUnitConfig(Empty.class)
  @KlammTest(topics = "orders:1:3")
  static class TopicConflicts {
    @KlammTest(topics = "orders:12")
    void topic() {}
  }

  @Test
  void methodCannotReconfigureTheApplicationsCluster() {
    assertFailure(Conflicts.class, "cannot set `brokers`");
    assertFailure(TopicConflicts.class, "already has orders:1:3");
  }

  @SpringJUnitConfig(Empty.class)
  @KlammTest(config = "default.replication.factor=2")
  static class DefaultReplication {
    @KlammTest(topics = "orders")
    void topic(Klamm klamm) {
      assertEquals(2, klamm.topic("orders").partitions().get(0).replicas().size());
    }
  }

  @Test
  void methodTopicGetsTheConfiguredReplicationFactor() {
    assertPasses(DefaultReplication.class, 1);
  }

  @KlammTest(brokers = 1, shared = true)
  static class WithoutSpring {
    @Test
    void hasSystemProperty(Klamm klamm) {
      assertEquals(klamm.bootstrapServers(), System.getProperty("spring.embedded.kafka.brokers"));
    }
  }

  @Test
  void sharedClusterSetsTheSystemPropertyOfEmbeddedKafka() {
    assertPasses(WithoutSpring.class, 1);
  }

  private static void assertPasses(Class<?> tests, int count) {
    Events events = run(tests);
    assertEquals(List.of(), failures(events));
    assertEquals(count, events.succeeded().count());
  }

  private static void assertFailure(Class<?> tests, String expected) {
    List<String> failures = failures(run(tests));
    assertTrue(failures.size() == 1 && failures.get(0).contains(expected), failures.toString());
  }

  private static Events run(Class<?> tests) {
    var results = EngineTestKit.engine("junit-jupiter").selectors(DiscoverySelectors.selectClass(tests)).execute();
    assertEquals(List.of(), failures(results.containerEvents()));
    return results.testEvents();
  }

  private static List<String> failures(Events events) {
    return events.failed().stream()
        .map(event -> event.getRequiredPayload(TestExecutionResult.class).getThrowable().orElseThrow().toString())
        .toList();
  }
}
