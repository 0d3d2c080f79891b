package klamm.quarkus;

import io.quarkus.test.junit.callback.QuarkusTestAfterEachCallback;
import io.quarkus.test.junit.callback.QuarkusTestBeforeEachCallback;
import io.quarkus.test.junit.callback.QuarkusTestMethodContext;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import klamm.TestRun;

/**
 * Checks for unfired faults, writes the report and restores the cluster after each test. Quarkus
 * loads it as a service.
 */
public final class RestoreClusterCallback implements QuarkusTestBeforeEachCallback, QuarkusTestAfterEachCallback {
  /** The current test's use of each cluster. Quarkus creates one instance for each interface. */
  private static final Queue<TestRun> RUNS = new ConcurrentLinkedQueue<>();

  /** Called by Quarkus. */
  public RestoreClusterCallback() {}

  @Override
  public void beforeEach(QuarkusTestMethodContext context) {
    KlammTestResource.RUNNING.stream().map(TestRun::start).forEach(RUNS::add);
  }

  @Override
  public void afterEach(QuarkusTestMethodContext context) {
    String name = context.getTestMethod().getDeclaringClass().getName() + "." + context.getTestMethod().getName();
    for (TestRun run = RUNS.poll(); run != null; run = RUNS.poll()) {
      run.finish(name, context.getTestStatus().getTestErrorCause());
    }
  }
}
