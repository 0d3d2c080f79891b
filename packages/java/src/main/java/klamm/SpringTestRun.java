package klamm;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * One test's use of the cluster of a Spring application context.
 *
 * <p>{@code @DirtiesContext} closes the context before or after {@link KlammExtension#afterEach},
 * depending on the order of the annotations. The test is checked at whichever comes first.
 */
final class SpringTestRun {
  /** The tests in progress. Tests that run in parallel must not restart each other's nodes. */
  private static final Set<SpringTestRun> RUNNING = ConcurrentHashMap.newKeySet();

  private final Klamm klamm;
  private final Runnable check;
  private final Runnable unregister;
  /** The state to restore after the test, or null to leave the cluster as it is. */
  private final Baseline baseline;

  private boolean isChecked;
  private AssertionError unfired;
  private RuntimeException error;

  /** Starts a test. {@code check} checks for unfired faults and writes the report. */
  SpringTestRun(SpringClusters.Application application, boolean restores, Runnable check) {
    this.klamm = application.klamm();
    this.check = check;
    this.baseline = restores ? Baseline.current(klamm) : null;
    this.unregister = application.beforeClose(this::checkOnce);
    RUNNING.add(this);
  }

  /** Undoes what a test class has done to the nodes and the clock, and heals its faults. */
  static void finishClass(Klamm klamm) {
    if (isIdle(klamm)) {
      klamm.api().post("/v1/steps/end");
      Baseline.initial(klamm).restore(klamm);
    }
  }

  /** Checks the test, and undoes what it has done to the nodes and the clock. */
  synchronized void finish() {
    unregister.run();
    RUNNING.remove(this);
    checkOnce();
    if (error != null) {
      throw error;
    }
    if (baseline != null && isIdle(klamm)) {
      baseline.restore(klamm);
    }
    if (unfired != null) {
      throw unfired;
    }
  }

  /** Keeps the failure for {@link #finish}, because Spring only logs the exceptions of listeners. */
  private synchronized void checkOnce() {
    if (isChecked || klamm.isStopped()) {
      return;
    }
    isChecked = true;
    try {
      check.run();
    } catch (AssertionError e) {
      unfired = e;
    } catch (RuntimeException e) {
      error = e;
    }
  }

  private static boolean isIdle(Klamm klamm) {
    return !klamm.isStopped() && RUNNING.stream().noneMatch(test -> test.klamm.equals(klamm));
  }
}
