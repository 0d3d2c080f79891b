package klamm;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.platform.engine.ConfigurationParameters;
import org.junit.platform.engine.DiscoveryFilter;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.EngineDiscoveryRequest;
import org.junit.platform.engine.Filter;
import org.junit.platform.engine.discovery.ClassSelector;
import org.junit.platform.engine.discovery.UniqueIdSelector;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Reruns the selected tests in a launcher of their own, with new clusters and Spring contexts for each run. */
final class SuiteExploration implements Explorer.Runner {
  private static final String TIMEOUT = "junit.jupiter.execution.timeout.default";
  private static final long TIMEOUT_BASE_MS = 30_000;
  private static final long TIMEOUT_FACTOR = 5;

  private static final boolean HAS_SPRING =
      Failure.isOnClasspath("org.springframework.test.context.cache.DefaultCacheAwareContextLoaderDelegate");

  private final EngineDiscoveryRequest selection;
  private final TestNames names = new TestNames();
  /** The tests of the first run, or null until it has ended. */
  private List<RunResult.Test> firstRun;

  SuiteExploration(EngineDiscoveryRequest selection) {
    this.selection = selection;
  }

  /** Runs the exploration, and throws an {@link AssertionError} unless it passes. */
  void explore() {
    // A build tool that retries failed tests selects only those, so a retry would explore too little.
    if (selection.getSelectorsByType(UniqueIdSelector.class).stream()
        .anyMatch(selector -> selector.getUniqueId().getEngineId().orElse("").equals(ExplorationEngine.ID))) {
      throw new Explorer.Failed("an exploration cannot be retried on its own; see its first result");
    }
    closeContexts();
    Optional<String> singleton = singletonError();
    if (singleton.isPresent()) {
      throw new Explorer.Failed(singleton.get());
    }
    List<String> options = new ArrayList<>(new ExploreOptions(selection.getConfigurationParameters()::get).ofSuite());
    // A build that forks several JVMs has an exploration in each, and their reports must not collide.
    List<ClassSelector> classes = selection.getSelectorsByType(ClassSelector.class);
    if (!classes.isEmpty()) {
      String others = classes.size() == 1 ? "" : " and " + (classes.size() - 1) + " more";
      options.add("--name=" + Report.uniqueName(classes.get(0).getClassName() + others));
    }
    Explorer.explore(options, this);
  }

  @Override
  public RunResult run(String test, String directory) {
    RunListener listener = new RunListener(names);
    CapturedOutput output = CapturedOutput.start();
    TrackedClusters.startRun(directory);
    try {
      LauncherFactory.create().execute(request(test), listener);
    } finally {
      closeContexts();
      TrackedClusters.endRun();
      output.stop();
    }
    List<RunResult.Test> tests = listener.finish();
    // In a later run, a cluster remains only if a fault has disrupted the test's setup or cleanup.
    Optional<String> error = firstRun == null ? singletonError() : Optional.empty();
    if (firstRun == null) {
      firstRun = tests;
    }
    error = error.or(() -> TrackedClusters.stop(directory));
    return new RunResult(listener.failure(), output.text(), error.orElse(null), tests);
  }

  private LauncherDiscoveryRequest request(String test) {
    ConfigurationParameters parameters = selection.getConfigurationParameters();
    LauncherDiscoveryRequestBuilder request =
        LauncherDiscoveryRequestBuilder.request()
            .enableImplicitConfigurationParameters(false)
            .parentConfigurationParameters(parameters)
            // klamm attributes a Kafka request to a test by its time.
            .configurationParameter("junit.jupiter.execution.parallel.enabled", "false")
            .configurationParameter("junit.vintage.execution.parallel.enabled", "false")
            .configurationParameter("junit.platform.reporting.open.xml.enabled", "false");
    if (firstRun != null && parameters.get(TIMEOUT).isEmpty()) {
      request.configurationParameter(TIMEOUT, timeoutMs(test) + " ms");
    }
    if (test != null) {
      return request.selectors(testsOf(test).stream().map(member -> names.selector(member.id())).toList()).build();
    }
    List<Filter<?>> filters = new ArrayList<>();
    for (Filter<?> filter : selection.getFiltersByType(DiscoveryFilter.class)) {
      filters.add(filter);
    }
    if (selection instanceof LauncherDiscoveryRequest original) {
      filters.addAll(original.getEngineFilters());
      filters.addAll(original.getPostDiscoveryFilters());
    }
    return request
        .selectors(selection.getSelectorsByType(DiscoverySelector.class))
        .filters(filters.toArray(Filter<?>[]::new))
        .build();
  }

  /** Returns the tests of the first run that a test or a group consists of, or all for null. */
  private List<RunResult.Test> testsOf(String id) {
    return firstRun.stream().filter(test -> id == null || test.id().equals(id) || test.parents().contains(id)).toList();
  }

  /** Returns the time limit for each method, so that a test that hangs under a fault fails. */
  private long timeoutMs(String id) {
    long longest = testsOf(id).stream().mapToLong(test -> test.endedMs() - test.startedMs()).max().orElse(0);
    return TIMEOUT_BASE_MS + TIMEOUT_FACTOR * longest;
  }

  /** Returns an error if a cluster is running between runs. Its tests would get no faults, and pass. */
  private static Optional<String> singletonError() {
    return TrackedClusters.originOfRunning()
        .map(
            origin ->
                "cannot explore these tests in one JVM: the cluster that was started at "
                    + origin
                    + " outlives its tests, but each run needs a new one. Start and stop it with its test class,"
                    + " as @Container does, or run the build under `klamm explore --`");
  }

  private static void closeContexts() {
    if (HAS_SPRING) {
      TrackedContexts.closeAll();
    }
  }
}
