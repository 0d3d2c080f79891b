package klamm;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Tests clusters that outlive a test, and what JUnit's launcher reports about them. */
class SharedClusterTest {
  private static final Set<Klamm> USED = new HashSet<>();

  @KlammTest(session = true, topics = "orders:1:3")
  static class First {
    @RepeatedTest(2)
    void breaksTheCluster(Klamm klamm) {
      USED.add(klamm);
      assertEquals(new ClusterState(Set.of(1, 2, 3, 100), false, 1), ClusterState.of(klamm));
      Partition partition = klamm.partition("orders", 0);
      assertEquals(3, partition.isr().size());
      assertEquals(partition.replicas().get(0), partition.leader());
      klamm.failOver("orders", 0);
      klamm.clock().pause();
    }
  }

  @KlammTest(session = true, topics = "orders:1:3")
  static class Second extends First {
    @Test
    void leavesUnfiredFault(Klamm klamm) {
      klamm.on("Produce").drop();
    }
  }

  @Test
  void classesShareOneRestoredCluster() {
    TestExecutionSummary summary = run(First.class, Second.class);
    List<String> failures = summary.getFailures().stream().map(it -> it.getException().toString()).toList();
    assertTrue(failures.size() == 1 && failures.get(0).contains("never fired"), failures.toString());
    assertEquals(4, summary.getTestsSucceededCount());
    assertEquals(List.of(true), USED.stream().map(Klamm::isStopped).toList());
  }

  @KlammTest(shared = true, brokers = 1)
  static class Outer {
    private static Klamm ofClass;

    @BeforeAll
    static void keep(Klamm klamm) {
      ofClass = klamm;
    }

    @AfterAll
    static void publishesItsOwnAddressAgain() {
      assertEquals(ofClass.bootstrapServers(), System.getProperty("spring.embedded.kafka.brokers"));
    }

    static void assertBrokers(int expected, Klamm klamm) {
      assertEquals(expected, klamm.bootstrapServers().split(",", -1).length);
    }

    @KlammTest(brokers = 2)
    void method(Klamm klamm) {
      assertBrokers(2, klamm);
    }

    @KlammTest(brokers = 2)
    void leavesUnfiredFaultInOuterCluster(Klamm klamm) {
      ofClass.on("Produce").drop();
    }

    @Test
    void abortsWithUnfiredFault(Klamm klamm) {
      klamm.on("Produce").drop();
      Assumptions.abort("on purpose");
    }

    @Nested
    class Plain {
      @Test
      void test(Klamm klamm) {
        assertEquals(ofClass, klamm);
      }
    }

    @Nested
    @KlammTest(brokers = 2)
    class PerTest {
      @Test
      void test(Klamm klamm) {
        assertBrokers(2, klamm);
      }

      @Test
      void abortsWithUnfiredFault(Klamm klamm) {
        klamm.on("Produce").drop();
        Assumptions.abort("on purpose");
      }
    }

    @Nested
    @KlammTest(shared = true, brokers = 2)
    class Shared {
      @Test
      void test(Klamm klamm) {
        assertBrokers(2, klamm);
        assertEquals(klamm.bootstrapServers(), System.getProperty("spring.embedded.kafka.brokers"));
      }
    }
  }

  @Test
  void innerAnnotationGetsItsOwnCluster() {
    TestExecutionSummary summary = run(Outer.class);
    List<String> failed = summary.getFailures().stream().map(it -> it.getTestIdentifier().getDisplayName()).toList();
    assertEquals(List.of("leavesUnfiredFaultInOuterCluster(Klamm)"), failed);
    assertEquals(4, summary.getTestsSucceededCount());
    assertEquals(2, summary.getTestsAbortedCount());
  }

  static class Repeated {
    @RepeatedTest(2)
    @KlammTest(brokers = 1)
    void runs(Klamm klamm) {
      assertTrue(klamm.broker(1).isUp());
    }
  }

  @Test
  void testTemplateHasNoSkippedDuplicate() {
    TestExecutionSummary summary = run(Repeated.class);
    assertEquals(2, summary.getTestsFoundCount());
    assertEquals(2, summary.getTestsSucceededCount());
  }

  @KlammTest(brokers = 1, topics = "orders:1")
  void resetDiscardsRecordsWithTheirHeaders(Klamm klamm) throws Exception {
    byte[] binary = {(byte) 0xff, 0};
    try (var producer = new KafkaProducer<>(klamm.clientConfig(), new StringSerializer(), new StringSerializer())) {
      var order = new ProducerRecord<>("orders", 0, 1234L, "key", "a book");
      order.headers().add("trace", binary);
      producer.send(order).get();
    }
    TopicRecord stored = klamm.records("orders", 0).get(0);
    assertEquals(List.of(stored), klamm.records("orders", 0, 1));
    assertEquals(List.of(stored), klamm.waitForRecords("orders", 1));
    assertEquals(List.of(0, 0L, 0), List.of(stored.partition(), stored.offset(), stored.leaderEpoch()));
    assertEquals(List.of("key", "a book"), List.of(stored.key(), stored.value()));
    assertEquals(Arrays.asList(null, null), Arrays.asList(stored.keyBase64(), stored.valueBase64()));
    assertEquals(List.of(1234L, "CreateTime", false), List.of(stored.timestamp(), stored.timestampType(), stored.control()));
    assertEquals("trace", stored.headers().get(0).key());
    assertArrayEquals(binary, stored.headers().get(0).valueBytes());

    klamm.reset();
    assertEquals(List.of(), klamm.records("orders", 0));
  }

  private static TestExecutionSummary run(Class<?>... classes) {
    LauncherDiscoveryRequestBuilder request = LauncherDiscoveryRequestBuilder.request();
    List.of(classes).forEach(tests -> request.selectors(DiscoverySelectors.selectClass(tests)));
    SummaryGeneratingListener listener = new SummaryGeneratingListener();
    LauncherFactory.create().execute(request.build(), listener);
    return listener.getSummary();
  }
}
