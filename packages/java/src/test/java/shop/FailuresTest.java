package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import klamm.Expected;
import klamm.Klamm;
import klamm.KlammException;
import klamm.KlammTest;
import klamm.Steps;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.function.Executable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.testkit.engine.EngineTestKit;
import org.junit.platform.testkit.engine.Event;
import org.junit.platform.testkit.engine.Events;
import org.opentest4j.AssertionFailedError;

/** Tests failures and their messages. */
@KlammTest(topics = "orders:1:3")
class FailuresTest {
  @Test
  void failedExpectationReportsActualState(Klamm klamm) {
    AssertionError failure =
        assertThrows(AssertionFailedError.class, () -> klamm.expect("partition orders-0 leader-epoch=7"));
    assertContains(failure, "expected  leader epoch 7");
    assertContains(failure, "actual    leader epoch 0");
    assertContains(
        assertThrows(
            AssertionFailedError.class,
            () -> klamm.expect("partition orders-0 leader-epoch=7", Duration.ofMillis(50))),
        "leader epoch 7");
  }

  @Test
  void conditionsHaveADeadline(Klamm klamm) {
    AssertionError failure =
        assertThrows(AssertionFailedError.class, () -> klamm.waitUntil(() -> false, Duration.ofMillis(20)));
    assertEquals("the condition was not met within 20ms", failure.getMessage());
    Duration soon = Duration.ofMillis(10);
    assertContains(
        assertThrows(AssertionFailedError.class, () -> klamm.waitUntil(() -> klamm.topic("no").internal(), soon)),
        "within 10ms: topic \"no\" does not exist");
    AtomicInteger attempts = new AtomicInteger();
    klamm.waitUntil(
        () -> {
          assertEquals(2, attempts.incrementAndGet());
          return true;
        });
  }

  @Test
  void errorsUseKafkaNames(Klamm klamm) {
    assertRejected("UNKNOWN_TOPIC_OR_PARTITION", "did you mean \"orders\"?", () -> klamm.partition("order", 0));
    assertRejected("UNKNOWN_TOPIC_OR_PARTITION", "has no partition 9", () -> klamm.partition("orders", 9));
    assertRejected("BROKER_ID_NOT_REGISTERED", "the nodes are 1, 2, 3, 100", () -> klamm.broker(9).crash());
    assertRejected("INVALID_TOPIC_EXCEPTION", "a b", () -> klamm.createTopic("a b", 1, 1));
    assertRejected("METRIC_NOT_FOUND", "LeaderCount", () -> klamm.metric("LeadersCount"));
    assertEquals(1, klamm.metric("LeaderCount"));
    assertEquals(1, klamm.metric("LeaderCount", klamm.partition("orders", 0).leader()));
    assertRejected("GROUP_ID_NOT_FOUND", "a/é?", () -> klamm.group("a/é?"));
    assertRejected("INVALID_REQUEST", "a number with a unit", () -> klamm.clock().advance("10"));
  }

  @Test
  void invalidStepsAreRejected(Klamm klamm, @TempDir Path folder) throws IOException {
    assertRejected("INVALID_STEPS", "crush", () -> klamm.run("crush 1"));
    assertRejected("INVALID_STEPS", "broker", () -> klamm.run(Steps.crash(1), Steps.crash(7)));
    assertTrue(klamm.broker(1).isUp(), "no step should have run");
    assertRejected("INVALID_STEPS", "chance", () -> klamm.on("Produce").chance(7).drop());
    Path whole = folder.resolve("whole.kdl");
    Files.writeString(whole, "scenario \"X\" title=\"a whole one\"\ntopic t\ncrash 1\n");
    assertRejected("INVALID_STEPS", "klamm scenario run " + whole, () -> klamm.scenario(whole));
  }

  @Test
  void stoppedClusterReportsClusterDead(Klamm klamm) {
    klamm.stop();
    assertRejected("CLUSTER_DEAD", "start a new cluster", klamm::snapshot);
  }

  @Test
  void invalidOptionsFailStartup(Klamm klamm) {
    assertRejected("START_FAILED", "brokers", () -> Klamm.start(options -> options.brokers(0)));
    int port = URI.create("tcp://" + klamm.broker(1).state().address()).getPort();
    assertRejected("START_FAILED", "in use", () -> Klamm.start(options -> options.port(port)));
    assertRejected("START_FAILED", "min.insync", () -> Klamm.start(options -> options.config("min.insync", "2")));
  }

  @Test
  void faultsThatNeverFiredFailTheirTest() {
    Events tests = run(Unfired.class);
    List<String> failures =
        tests.failed().stream().map(FailuresTest::message).filter(Objects::nonNull).toList();
    assertEquals(1, failures.size(), failures.toString());
    assertTrue(failures.get(0).contains("it never fired"), failures.get(0));
    assertEquals(1, tests.succeeded().count());
  }

  @Test
  void unfiredFaultNamesTheLineThatInjectedIt(Klamm klamm) {
    klamm.on("Produce").mayNotFire().drop();
    int line = new Throwable().getStackTrace()[0].getLineNumber();
    klamm.on("Produce").drop();
    klamm.run(Steps.disk(1).error("read"));
    klamm.run("settle\nfault JoinGroup do=drop");
    klamm.on("Produce").mayNotFire().drop();
    List<String> lines = assertThrows(AssertionError.class, klamm::end).getMessage().lines().toList();
    String at = ", injected at src/test/java/shop/FailuresTest.java:";
    assertEquals("fault (drop every Produce request)" + at + (line + 1), lines.get(0));
    assertTrue(lines.get(1).contains("mayNotFire()"), lines.get(1));
    assertTrue(lines.get(3).endsWith(")" + at + (line + 2)), lines.get(3));
    // The test has written this step in scenario syntax.
    assertTrue(lines.get(6).endsWith(") of line 2" + at + (line + 3)), lines.get(6));
    assertTrue(lines.get(7).contains("may-not-fire=#true"), lines.get(7));
  }

  @Test
  void errorsOfTypedCallsDoNotReferToScenarioText(Klamm klamm) {
    String message = assertThrows(KlammException.class, () -> klamm.on("Prodce").drop()).getMessage();
    assertTrue(message.matches("unknown Kafka API .*`Produce`.*"), message);
    assertContains(
        assertThrows(AssertionError.class, () -> klamm.expect(Expected.partition("orders-0").leaderEpoch(7))),
        "✗ orders-0");
    klamm.createTopic("t", 1, 1);
    assertRejected("IMPOSSIBLE", "✗ crash the leader", () -> klamm.loseUnreplicatedRecords("t", 0));
  }

  @Test
  void messageOfAFailureEndsWithTheFirstLineOfTheExplanation() {
    assertEquals(
        List.of("no order\nklamm: clients: none has sent a request"),
        run(Unconnected.class).failed().stream().map(FailuresTest::message).toList());
  }

  @Test
  void testsOfAClassCanShareACluster() {
    assertEquals(2, run(Together.class).succeeded().count());
  }

  @Test
  void constructorsCannotHaveTheClusterOfATest() {
    Events all =
        EngineTestKit.engine("junit-jupiter")
            .selectors(DiscoverySelectors.selectClass(TooEarly.class))
            .execute()
            .allEvents();
    assertTrue(all.failed().stream().map(FailuresTest::message).anyMatch(it -> it.contains("shared = true")));
  }

  /** Its test must fail. */
  static class Unconnected {
    @KlammTest(brokers = 1)
    void waitsInVain(Klamm klamm) {
      throw new AssertionError("no order");
    }
  }

  /** One of its tests must fail. */
  static class Unfired {
    @KlammTest(brokers = 1)
    void forgotten(Klamm klamm) {
      klamm.on("Produce").dropResponse();
    }

    @KlammTest(brokers = 1)
    void allowed(Klamm klamm) {
      klamm.on("Produce").mayNotFire().dropResponse();
    }
  }

  /** The tests share a cluster, so the second sees the topic that the first created. */
  @KlammTest(brokers = 1, shared = true)
  @TestMethodOrder(MethodOrderer.MethodName.class)
  static class Together {
    @BeforeAll
    static void begin(Klamm klamm) {
      klamm.createTopic("begun", 1, 1);
    }

    @Test
    void first(Klamm klamm) {
      klamm.createTopic("first", 1, 1);
    }

    @Test
    void second(Klamm klamm) {
      assertEquals(2, klamm.topics().size());
    }
  }

  /** Requests a per-test cluster in the constructor, before any test has started. */
  @KlammTest
  static class TooEarly {
    TooEarly(Klamm klamm) {
      klamm.stop();
    }

    @Test
    void never() {}
  }

  private static Events run(Class<?> tests) {
    return EngineTestKit.engine("junit-jupiter")
        .selectors(DiscoverySelectors.selectClass(tests))
        .execute()
        .testEvents();
  }

  private static String message(Event event) {
    return event
        .getPayload(TestExecutionResult.class)
        .flatMap(TestExecutionResult::getThrowable)
        .map(Throwable::getMessage)
        .orElse(null);
  }

  private static void assertRejected(String error, String message, Executable what) {
    KlammException rejection = assertThrows(KlammException.class, what);
    assertEquals(error, rejection.error(), rejection.getMessage());
    assertContains(rejection, message);
  }

  private static void assertContains(Throwable failure, String text) {
    assertTrue(failure.getMessage().contains(text), failure.getMessage());
  }
}
