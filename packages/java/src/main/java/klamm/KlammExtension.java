package klamm;

import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.TestTemplate;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.platform.commons.support.AnnotationSupport;
import org.opentest4j.TestAbortedException;

/**
 * The JUnit extension that starts and stops clusters for {@link KlammTest}. A cluster in a static field
 * of the test class is treated as shared, so its tests take turns. For that alone, annotate the class with
 * {@code @ExtendWith(KlammExtension.class)}.
 */
public final class KlammExtension extends SharedClusterExtension
    implements ExecutionCondition,
        ParameterResolver,
        BeforeAllCallback,
        BeforeEachCallback,
        TestExecutionExceptionHandler,
        AfterEachCallback {
  private static final Namespace NAMESPACE = Namespace.create(KlammExtension.class);
  /** The system property in which {@code @EmbeddedKafka} publishes the broker addresses. */
  private static final String BROKERS_PROPERTY = "spring.embedded.kafka.brokers";

  private static final boolean HAS_SPRING =
      Failure.isOnClasspath("org.springframework.test.context.junit.jupiter.SpringExtension");

  /** Called by JUnit. */
  public KlammExtension() {}

  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    // Not every launcher loads the DuplicateTestFilter.
    boolean isDuplicate =
        AnnotationSupport.isAnnotated(context.getTestMethod(), TestTemplate.class)
            && context.getUniqueId().contains("/[method:");
    return isDuplicate
        ? ConditionEvaluationResult.disabled("the method runs as a parameterized or repeated test instead")
        : ConditionEvaluationResult.enabled("not a duplicate of a test template");
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Klamm.class
        && !(isSpringTest(context) && SpringClusters.injects(parameter, context));
  }

  @Override
  public Klamm resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return applicationCluster(context).or(() -> sessionCluster(context)).orElseGet(() -> ownCluster(context));
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    publishSharedCluster(context);
  }

  @Override
  protected List<Klamm> clustersOfFixture(ReflectiveInvocationContext<Method> method, ExtensionContext context) {
    List<Klamm> clusters = sharedClusters(context);
    // A fixture that does not need the application context must run before Spring loads it.
    if (isSpringTest(context) && SpringClusters.isUsedBy(method)) {
      applicationCluster(context).ifPresent(clusters::add);
    }
    return clusters;
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    // Unlike in an interceptor, the wait for the turn does not count against a @Timeout.
    startTest(context);
  }

  @Override
  public void interceptBeforeEachMethod(
      Invocation<Void> invocation, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    // Unlike a BeforeEachCallback, this always runs after @DirtiesContext has replaced the context.
    startTest(context);
    invocation.proceed();
  }

  @Override
  public void beforeTestExecution(ExtensionContext context) {
    startTest(context);
    super.beforeTestExecution(context);
  }

  @Override
  public void interceptTestMethod(
      Invocation<Void> invocation, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    invocation.proceed();
    explore(context);
  }

  @Override
  public void interceptTestTemplateMethod(
      Invocation<Void> invocation, ReflectiveInvocationContext<Method> method, ExtensionContext context)
      throws Throwable {
    invocation.proceed();
    explore(context);
  }

  /** Explores a test that has passed, if its annotation enables that. */
  private static void explore(ExtensionContext context) {
    KlammTest test = annotated(context).flatMap(KlammExtension::annotation).orElse(null);
    if (test == null || !test.explore() || TrackedClusters.isInRun()) {
      return;
    }
    if (test.shared() || test.session() || isSpringTest(context)) {
      throw new ExtensionConfigurationException(
          "@KlammTest(explore = true) needs a cluster for each test; explore a shared cluster or a Spring test"
              + " with -Dklamm.explore=true");
    }
    Store store = clusterStore(context);
    Klamm own = ownCluster(context);
    Consumer<KlammOptions> options = options(test, UnaryOperator.identity());
    List<String> arguments = new ArrayList<>(new ExploreOptions(context::getConfigurationParameter).of(test));
    arguments.add("--name=" + Report.uniqueName(name(context)));
    try {
      Explorer.explore(arguments, new MethodExploration(context, options, klamm -> store.put(Klamm.class, klamm)));
    } finally {
      store.put(Klamm.class, own);
    }
  }

  @Override
  public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
    Klamm own = clusterStore(context).get(Klamm.class, Klamm.class);
    if (own != null) {
      throw own.diagnose(failure);
    }
    RunningTest test = context.getStore(NAMESPACE).get(RunningTest.class, RunningTest.class);
    throw test == null ? failure : test.run().diagnose(failure);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    Klamm own = clusterStore(context).remove(Klamm.class, Klamm.class);
    try {
      if (own != null) {
        close(own, context);
      }
    } finally {
      finishTest(context);
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    Klamm shared = clusterStore(context).remove(Klamm.class, Klamm.class);
    if (shared != null) {
      System.getProperties().remove(BROKERS_PROPERTY, shared.bootstrapServers());
    }
    // The remaining tests of an enclosing class use its cluster again.
    context.getParent().ifPresent(KlammExtension::publishSharedCluster);
    try {
      if (shared != null) {
        close(shared, context);
      }
    } finally {
      super.afterAll(context);
    }
  }

  /** Starts the cluster that the tests of a class share, if any, and publishes its address. */
  private static void publishSharedCluster(ExtensionContext context) {
    boolean isShared =
        annotated(context).flatMap(KlammExtension::annotation).filter(it -> it.shared() || it.session()).isPresent();
    if (isShared && !isSpringTest(context)) {
      Klamm klamm = sessionCluster(context).orElseGet(() -> ownCluster(context));
      System.setProperty(BROKERS_PROPERTY, klamm.bootstrapServers());
    }
  }

  /** Returns the store for the cluster of a test or class. It does not inherit the cluster of a parent. */
  private static Store clusterStore(ExtensionContext context) {
    return context.getStore(Namespace.create(KlammExtension.class, context.getUniqueId()));
  }

  /** Returns the clusters that a test or a class shares with others, except that of a Spring application. */
  private static List<Klamm> sharedClusters(ExtensionContext context) {
    List<Klamm> clusters = new ArrayList<>();
    sessionCluster(context).ifPresent(clusters::add);
    // A test with its own cluster can still reach those of the enclosing classes through fields.
    for (ExtensionContext scope = context; scope != null; scope = scope.getParent().orElse(null)) {
      if (scope.getTestMethod().isEmpty()) {
        Optional.ofNullable(clusterStore(scope).get(Klamm.class, Klamm.class)).ifPresent(clusters::add);
      }
    }
    clusters.addAll(staticFields(Klamm.class, context));
    return clusters;
  }

  /** Returns the cluster of a test or a class that is not managed by Spring, starting it if needed. */
  private static Klamm ownCluster(ExtensionContext context) {
    Optional<ExtensionContext> annotated = annotated(context);
    Optional<KlammTest> test = annotated.flatMap(KlammExtension::annotation);
    boolean shared = test.isPresent() && test.get().shared();
    if (!shared && context.getTestMethod().isEmpty()) {
      throw new ParameterResolutionException(
          "a per-test cluster is not available in a constructor or a @BeforeAll method;"
              + " use @KlammTest(shared = true) to share one cluster in the class");
    }
    Store store = clusterStore(shared ? annotated.get() : context);
    // Tests of one class may run in parallel and share a cluster.
    synchronized (KlammExtension.class) {
      Klamm klamm = store.get(Klamm.class, Klamm.class);
      if (klamm == null) {
        if (isSpringTest(context)) {
          Client.warn(name(context) + " gets a cluster that its application does not use; put @KlammTest on the class");
        }
        klamm = Klamm.start(test.map(it -> options(it, UnaryOperator.identity())).orElse(options -> {}));
        store.put(Klamm.class, klamm);
      }
      return klamm;
    }
  }

  /** Waits for a test's turn on its shared clusters, unless it has the turn on its current application's. */
  private static void startTest(ExtensionContext context) {
    Store store = context.getStore(NAMESPACE);
    SpringClusters.Application application = application(context).orElse(null);
    RunningTest started = store.get(RunningTest.class, RunningTest.class);
    if (started != null && (application == null || application.klamm().equals(started.applicationCluster()))) {
      return;
    }
    finishTest(context);
    List<Klamm> clusters = sharedClusters(context);
    if (application == null) {
      store.put(RunningTest.class, new RunningTest(TestRun.start(name(context), clusters), null, () -> {}));
      return;
    }
    Klamm klamm = application.klamm();
    clusters.addFirst(klamm);
    TestRun run = TestRun.start(name(context), clusters);
    // @DirtiesContext closes the context before or after afterEach, depending on the order of the
    // annotations. The test is checked at whichever comes first.
    Runnable unregister = klamm.isStopped() ? () -> {} : application.beforeClose(() -> run.check(klamm, failure(context)));
    store.put(RunningTest.class, new RunningTest(run, klamm, unregister));
    KlammTest ofClass = annotatedClass(context).flatMap(KlammExtension::annotation).orElseThrow();
    annotation(context).ifPresent(it -> MethodAnnotation.apply(it, ofClass, klamm, application::resolvePlaceholders));
  }

  private static void finishTest(ExtensionContext context) {
    RunningTest test = context.getStore(NAMESPACE).remove(RunningTest.class, RunningTest.class);
    if (test != null) {
      test.unregister().run();
      test.run().finish(failure(context));
    }
  }

  /** Returns the cluster of {@link KlammTest#session}, and registers the class as its user. */
  private static Optional<Klamm> sessionCluster(ExtensionContext context) {
    Optional<ExtensionContext> annotated = annotated(context);
    Optional<KlammTest> test = annotated.flatMap(KlammExtension::annotation).filter(KlammTest::session);
    if (test.isEmpty() || isSpringTest(context)) {
      return Optional.empty();
    }
    Klamm klamm = SessionCluster.get(context, options(test.get(), UnaryOperator.identity()));
    if (annotated.get().getTestMethod().isEmpty()) {
      restoreAfterClass(annotated.get(), klamm);
    }
    return Optional.of(klamm);
  }

  private static Optional<Klamm> applicationCluster(ExtensionContext context) {
    SpringClusters.Application application = application(context).orElse(null);
    return application == null ? Optional.empty() : Optional.of(application.klamm());
  }

  /** Returns the application of a Spring test, and registers the class as a user of its cluster. */
  private static Optional<SpringClusters.Application> application(ExtensionContext context) {
    Optional<ExtensionContext> annotatedClass = annotatedClass(context);
    if (annotatedClass.isEmpty() || !isSpringTest(context)) {
      return Optional.empty();
    }
    Optional<SpringClusters.Application> found =
        SpringClusters.find(context).or(() -> SpringClusters.find(annotatedClass.get()));
    if (found.isPresent()) {
      restoreAfterClass(annotatedClass.get(), found.get().klamm());
      System.setProperty(BROKERS_PROPERTY, found.get().klamm().bootstrapServers());
    }
    return found;
  }

  private static void close(Klamm klamm, ExtensionContext context) {
    if (klamm.isStopped()) {
      return;
    }
    try {
      end(klamm, name(context), failure(context));
    } finally {
      klamm.stop();
    }
  }

  /** Cleans up after a test, and writes a report if it failed. */
  static void end(Klamm klamm, String name, Throwable failure) {
    // An exploration fails on other clusters than this one, and has its own reports.
    if (failure != null && !(failure instanceof TestAbortedException || failure instanceof Explorer.Failed)) {
      klamm.report(name, failure);
    }
    try {
      klamm.end();
    } catch (AssertionError unfired) {
      // Report only the first failure.
      if (failure == null) {
        klamm.report(name, unfired);
        throw unfired;
      }
    }
  }

  private static Throwable failure(ExtensionContext context) {
    return context.getExecutionException().orElse(null);
  }

  /**
   * Converts an annotation to cluster options.
   *
   * @param test the annotation
   * @param resolve resolves placeholders in topics and server properties
   * @return the argument for {@link Klamm#start(Consumer)}
   */
  public static Consumer<KlammOptions> options(KlammTest test, UnaryOperator<String> resolve) {
    return options -> {
      // Defaults are omitted, because they would conflict with a compose file or with `args`.
      if (test.brokers() != MethodAnnotation.DEFAULT_BROKERS) {
        options.brokers(test.brokers());
      }
      if (test.controllers() != MethodAnnotation.DEFAULT_CONTROLLERS) {
        options.controllers(test.controllers());
      }
      if (test.firstBrokerId() != MethodAnnotation.DEFAULT_FIRST_BROKER_ID) {
        options.firstBrokerId(test.firstBrokerId());
      }
      if (test.brokerIds().length > 0) {
        options.brokerIds(test.brokerIds());
      }
      if (test.combined()) {
        options.combined();
      }
      if (!test.scenario().isEmpty()) {
        options.scenario(test.scenario());
      }
      if (!test.variant().isEmpty()) {
        options.variant(test.variant());
      }
      if (!test.renameTopic().isEmpty()) {
        options.renameTopic(test.renameTopic());
      }
      if (!test.renameGroup().isEmpty()) {
        options.renameGroup(test.renameGroup());
      }
      if (!test.compose().isEmpty()) {
        options.compose(Path.of(test.compose()));
      }
      if (test.schemaRegistry()) {
        options.schemaRegistry();
      }
      if (!test.schemas().isEmpty()) {
        options.schemas(Path.of(test.schemas()));
      }
      Arrays.stream(test.records()).forEach(entry -> options.args("--records=" + entry));
      if (test.publishedPorts()) {
        options.publishedPorts();
      }
      Arrays.stream(test.listeners()).forEach(options::listener);
      Arrays.stream(test.accept()).forEach(options::accept);
      options.args(test.args());
      Arrays.stream(test.topics()).map(resolve).distinct().forEach(options::topic);
      Arrays.stream(test.config()).map(resolve).forEach(options::config);
      Arrays.stream(test.users()).forEach(options::user);
      if (!test.secure().isEmpty()) {
        options.secure(test.secure());
      }
      if (test.fast()) {
        options.fast();
      }
      if (!test.kafkaVersion().isEmpty()) {
        options.kafkaVersion(test.kafkaVersion());
      }
    };
  }

  /** Returns the context of the nearest annotated test or class. */
  private static Optional<ExtensionContext> annotated(ExtensionContext context) {
    return annotation(context).isPresent()
        ? Optional.of(context)
        : context.getParent().flatMap(KlammExtension::annotated);
  }

  private static Optional<KlammTest> annotation(ExtensionContext context) {
    return AnnotationSupport.findAnnotation(context.getElement(), KlammTest.class);
  }

  /** Returns the context of the nearest annotated class. */
  private static Optional<ExtensionContext> annotatedClass(ExtensionContext context) {
    return context.getTestMethod().isPresent()
        ? context.getParent().flatMap(KlammExtension::annotatedClass)
        : annotated(context);
  }

  private static boolean isSpringTest(ExtensionContext context) {
    return HAS_SPRING && SpringClusters.isSpringTest(context);
  }

  /**
   * A test in progress.
   *
   * @param run its turns on the shared clusters
   * @param applicationCluster the cluster of its Spring application, or null
   * @param unregister removes its listener from that application
   */
  private record RunningTest(TestRun run, Klamm applicationCluster, Runnable unregister) {}
}
