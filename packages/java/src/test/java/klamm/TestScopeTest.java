package klamm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.DynamicContainer.dynamicContainer;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicNode;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.testkit.engine.EngineExecutionResults;
import org.junit.platform.testkit.engine.EngineTestKit;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** Tests what a test sees on a shared cluster, and that parallel tests take turns without a deadlock. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TestScopeTest {
  private static final Map<String, String> PARALLEL =
      Map.of(
          "junit.jupiter.execution.parallel.enabled", "true",
          "junit.jupiter.execution.parallel.mode.default", "concurrent",
          "junit.jupiter.execution.parallel.config.strategy", "fixed",
          "junit.jupiter.execution.parallel.config.fixed.parallelism", "4");

  @TestMethodOrder(MethodOrderer.OrderAnnotation.class)
  abstract static class Visibility {
    abstract Klamm klamm();

    @BeforeEach
    void produceBeforeEach() {
      klamm().produce("orders", "before each");
    }

    @Test
    @Order(1)
    void produces() {
      klamm().produce("orders", "earlier");
      assertEquals(List.of("before all", "before each", "earlier"), values(klamm()));
    }

    @Test
    @Order(2)
    void omitsTheEarlierTestUnlessItIsIncluded() {
      assertEquals(List.of("before all", "before each"), values(klamm()));
      klamm().includeEarlierTests();
      assertEquals(List.of("before all", "before each", "earlier", "before each"), values(klamm()));
    }
  }

  abstract static class VisibilityWithParameter extends Visibility {
    private final Klamm klamm;

    VisibilityWithParameter(Klamm klamm) {
      this.klamm = klamm;
    }

    @BeforeAll
    static void produceBeforeAll(Klamm klamm) {
      klamm.produce("orders", "before all");
    }

    @Override
    Klamm klamm() {
      return klamm;
    }
  }

  @KlammTest(session = true, brokers = 1, topics = "orders:1")
  static class Session extends VisibilityWithParameter {
    Session(Klamm klamm) {
      super(klamm);
    }
  }

  @KlammTest(shared = true, brokers = 1, topics = "orders:1")
  static class Shared extends VisibilityWithParameter {
    Shared(Klamm klamm) {
      super(klamm);
    }
  }

  @Configuration(proxyBeanMethods = false)
  static class Empty {}

  @SpringJUnitConfig(Empty.class)
  @KlammTest(brokers = 1, topics = "orders:1")
  @DirtiesContext
  static class Spring extends VisibilityWithParameter {
    Spring(Klamm klamm) {
      super(klamm);
    }
  }

  @ExtendWith(KlammExtension.class)
  static class StaticField extends Visibility {
    private static Klamm klamm;

    @BeforeAll
    static void start() {
      klamm = Klamm.start(options -> options.brokers(1).topic("orders:1"));
      klamm.produce("orders", "before all");
    }

    @AfterAll
    static void stop() {
      klamm.close();
    }

    @Override
    Klamm klamm() {
      return klamm;
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {Session.class, Shared.class, Spring.class, StaticField.class})
  void waitReturnsTheRecordOfBeforeAllButNotOfAnEarlierTest(Class<?> tests) {
    assertPasses(2, run(Map.of(), tests));
  }

  /** Lets a bystander request its turn only after the owner has injected its fault. */
  static class AfterInjection implements BeforeEachCallback {
    static volatile CountDownLatch injected;
    static volatile Thread bystander;

    @Override
    public void beforeEach(ExtensionContext context) throws InterruptedException {
      if (context.getRequiredTestMethod().getName().equals("bystander")) {
        injected.await();
        bystander = Thread.currentThread();
      }
    }

    /** Returns once the bystander is blocked in its request for the turn. */
    static void awaitBystander(Klamm klamm) {
      injected.countDown();
      klamm.waitUntil(() -> bystander != null && isWaitingForTurn(bystander));
    }
  }

  @ExtendWith(AfterInjection.class)
  @KlammTest(session = true, topics = "orders:1:3")
  static class Outage {
    @Test
    void bystander(Klamm klamm) {
      assertTrue(klamm.broker(1).isUp());
      assertEquals(0, klamm.produce("orders", "a book").offset());
    }

    @Test
    void owner(Klamm klamm) {
      klamm.brokersDown();
      AfterInjection.awaitBystander(klamm);
      assertFalse(klamm.broker(1).isUp());
    }
  }

  @ExtendWith(AfterInjection.class)
  @KlammTest(session = true, topics = "orders:1:3")
  static class UnfiredFault {
    @Test
    void bystander(Klamm klamm) {
      assertTrue(klamm.api().get("/v1/faults").list().stream().noneMatch(fault -> fault.get("armed").flag()));
    }

    @Test
    void owner(Klamm klamm) {
      Fault lost = klamm.loseAck("orders");
      AfterInjection.awaitBystander(klamm);
      assertTrue(lost.armed());
    }
  }

  @BeforeEach
  void resetBystander() {
    AfterInjection.injected = new CountDownLatch(1);
    AfterInjection.bystander = null;
  }

  @Test
  void outageLastsUntilItsTestEndsAndSparesTheBystander() {
    assertPasses(2, run(PARALLEL, Outage.class));
  }

  @Test
  void unfiredFaultFailsOnlyItsOwner() {
    EngineExecutionResults results = run(PARALLEL, UnfiredFault.class);
    assertFailure(results, "owner(Klamm)", "never fired");
    assertEquals(1, results.testEvents().succeeded().count());
  }

  /** Has each kind of test that forks tasks. Every test checks that it has the cluster to itself. */
  @KlammTest(session = true, brokers = 1, topics = "orders:1")
  static class Mixed {
    private static final Set<Klamm> IN_USE = ConcurrentHashMap.newKeySet();

    @BeforeAll
    static void produceBeforeAll(Klamm klamm) {
      assertFalse(IN_USE.contains(klamm));
      klamm.produce("orders", "before all");
    }

    @BeforeEach
    void produceBeforeEach(Klamm klamm) {
      klamm.produce("orders", "before each");
    }

    @AfterEach
    void seesItsBeforeEach(Klamm klamm) {
      assertEquals(1, values(klamm).stream().filter("before each"::equals).count());
    }

    static void useAlone(Klamm klamm) {
      assertTrue(IN_USE.add(klamm));
      klamm.produce("orders", "own");
      List<String> values = values(klamm);
      assertTrue(values.contains("before all"), values.toString());
      assertEquals(List.of("before each", "own"), values.stream().filter(it -> !it.equals("before all")).toList());
      IN_USE.remove(klamm);
    }

    static Stream<DynamicNode> dynamicTests(Klamm klamm) {
      return Stream.generate(() -> (DynamicNode) dynamicTest("dynamic", () -> useAlone(klamm))).limit(2);
    }

    @RepeatedTest(2)
    void repeated(Klamm klamm) {
      useAlone(klamm);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void parameterized(int unused, Klamm klamm) {
      useAlone(klamm);
    }

    @TestFactory
    Stream<DynamicNode> factory(Klamm klamm) {
      return Stream.concat(dynamicTests(klamm), Stream.of(dynamicContainer("container", dynamicTests(klamm))));
    }

    @TestFactory
    @Execution(ExecutionMode.SAME_THREAD)
    Stream<DynamicNode> sequentialFactory(Klamm klamm) {
      return dynamicTests(klamm);
    }

    @Nested
    class Inner {
      @Test
      void nested(Klamm klamm) {
        useAlone(klamm);
      }
    }
  }

  static class AlsoMixed extends Mixed {}

  @ParameterizedTest
  @ValueSource(strings = {"fork_join_pool", "worker_thread_pool"})
  void everyKindOfTestTakesItsTurn(String executor) {
    Map<String, String> parameters = new HashMap<>(PARALLEL);
    parameters.put("junit.jupiter.execution.parallel.config.executor-service", executor);
    assertPasses(22, run(parameters, Mixed.class, AlsoMixed.class));
  }

  @KlammTest(shared = true, brokers = 1, topics = "orders:1")
  static class FaultInFactory {
    @TestFactory
    Stream<DynamicNode> factory(Klamm klamm) {
      Fault rejected = klamm.on("Produce").nth(1).error("NOT_ENOUGH_REPLICAS");
      return Stream.of(
          dynamicTest("unfired", () -> klamm.on("JoinGroup").drop()),
          dynamicTest(
              "fires",
              () -> {
                try (var producer = new KafkaProducer<>(klamm.clientConfig(), new StringSerializer(), new StringSerializer())) {
                  producer.send(new ProducerRecord<>("orders", "a book")).get();
                }
                assertEquals(1, rejected.fired());
              }));
    }
  }

  @Test
  void faultOfASequentialFactoryLastsForItsDynamicTests() {
    assertFailure(run(Map.of(), FaultInFactory.class), "unfired", "never fired");
  }

  @Test
  void faultOfAConcurrentFactoryIsRejected() {
    assertFailure(run(PARALLEL, FaultInFactory.class), "factory(Klamm)", "@Execution(SAME_THREAD)");
  }

  @Test
  void extensionsCanTakeTheTurnsOfTwoClustersInAnyOrder() throws Exception {
    try (Klamm one = Klamm.start(options -> options.brokers(1));
        Klamm other = Klamm.start(options -> options.brokers(1))) {
      CountDownLatch haveFirstTurn = new CountDownLatch(2);
      List<FutureTask<Integer>> tests =
          List.of(
              new FutureTask<>(() -> useBoth(one, other, haveFirstTurn)),
              new FutureTask<>(() -> useBoth(other, one, haveFirstTurn)));
      tests.forEach(Thread.ofPlatform().daemon()::start);
      for (FutureTask<Integer> test : tests) {
        assertEquals(2, test.get());
      }
    }
  }

  /** Returns the number of turns that the thread had at the same time. */
  private static int useBoth(Klamm first, Klamm second, CountDownLatch haveFirstTurn) throws InterruptedException {
    TestRun outer = TestRun.start("test", List.of(first));
    haveFirstTurn.countDown();
    haveFirstTurn.await();
    TestRun inner = TestRun.start("test", List.of(second));
    int turns = Turn.ofStartingTest().size();
    inner.finish(null);
    outer.finish(null);
    return turns;
  }

  @KlammTest(shared = true, brokers = 1)
  static class Reentrant {
    @Test
    void startsAnotherTest(Klamm klamm) {
      klamm.on("Produce").drop();
      TestRun inner = TestRun.start("inner", List.of(klamm));
      klamm.clock().pause();
      inner.finish(null);
      assertFalse(ClusterState.of(klamm).isClockPaused());
    }
  }

  @Test
  void testOnTheThreadThatHasTheTurnIsNested() {
    assertFailure(run(Map.of(), Reentrant.class), "startsAnotherTest(Klamm)", "never fired");
  }

  private static boolean isWaitingForTurn(Thread thread) {
    return thread.getState() == Thread.State.TIMED_WAITING
        && Stream.of(thread.getStackTrace()).anyMatch(frame -> frame.getClassName().equals(Turn.class.getName()));
  }

  private static List<String> values(Klamm klamm) {
    return klamm.waitForRecords("orders", 1).stream().map(TopicRecord::value).toList();
  }

  private static void assertPasses(int tests, EngineExecutionResults results) {
    assertEquals(List.of(), failures(results));
    assertEquals(tests, results.testEvents().succeeded().count());
  }

  private static void assertFailure(EngineExecutionResults results, String test, String message) {
    List<String> failures = failures(results);
    boolean isExpected = failures.size() == 1 && failures.getFirst().startsWith(test);
    assertTrue(isExpected && failures.getFirst().contains(message), failures.toString());
  }

  private static List<String> failures(EngineExecutionResults results) {
    return results.allEvents().failed().stream()
        .map(
            event ->
                event.getTestDescriptor().getDisplayName()
                    + ": "
                    + event.getRequiredPayload(TestExecutionResult.class).getThrowable().orElseThrow())
        .toList();
  }

  private static EngineExecutionResults run(Map<String, String> parameters, Class<?>... classes) {
    DiscoverySelector[] selectors = Stream.of(classes).map(DiscoverySelectors::selectClass).toArray(DiscoverySelector[]::new);
    return EngineTestKit.engine("junit-jupiter").configurationParameters(parameters).selectors(selectors).execute();
  }
}
