package klamm.quarkus;

import io.quarkus.test.junit.callback.QuarkusTestAfterEachCallback;
import io.quarkus.test.junit.callback.QuarkusTestBeforeEachCallback;
import io.quarkus.test.junit.callback.QuarkusTestMethodContext;
import klamm.TestRun;

/**
 * Gives each test its scope in the cluster, and checks and restores the cluster afterwards. Quarkus
 * loads it as a service.
 */
public final class RestoreClusterCallback implements QuarkusTestBeforeEachCallback, QuarkusTestAfterEachCallback {
  /** The test of each thread. Quarkus creates one instance for each interface. */
  private static final ThreadLocal<TestRun> RUN = new ThreadLocal<>();

  /** Called by Quarkus. */
  public RestoreClusterCallback() {}

  @Override
  public void beforeEach(QuarkusTestMethodContext context) {
    String name = context.getTestMethod().getDeclaringClass().getName() + "." + context.getTestMethod().getName();
    RUN.set(TestRun.start(name, KlammTestResource.RUNNING));
  }

  @Override
  public void afterEach(QuarkusTestMethodContext context) {
    TestRun run = RUN.get();
    RUN.remove();
    if (run != null) {
      run.finish(context.getTestStatus().getTestErrorCause());
    }
  }
}
