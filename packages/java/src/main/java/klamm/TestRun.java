package klamm;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * One test's use of a cluster that outlives it. Integrations with test frameworks call {@link
 * #start} before each test and {@link #finish} after it.
 */
public final class TestRun {
  /** The tests in progress. Tests that run in parallel must not restart each other's nodes. */
  private static final Set<TestRun> RUNNING = ConcurrentHashMap.newKeySet();

  private final Klamm klamm;
  private final Runnable restore;

  private Runnable onFinish = () -> {};
  private boolean isChecked;
  private AssertionError unfired;
  private RuntimeException error;

  /** Starts a test. {@code restore} prepares the cluster for the next one. */
  TestRun(Klamm klamm, Runnable restore) {
    this.klamm = klamm;
    this.restore = restore;
    if (isIdle(klamm)) {
      try {
        klamm.clearFindings();
      } catch (KlammException ignored) {
        // A proxy has no findings, and a cluster that has died fails the test's first call.
      }
    }
    RUNNING.add(this);
  }

  /**
   * Starts a test, and saves the state of the nodes and the clock.
   *
   * @param klamm the cluster
   * @return the test in progress
   */
  public static TestRun start(Klamm klamm) {
    if (klamm.isStopped()) {
      return new TestRun(klamm, () -> {});
    }
    Baseline baseline = Baseline.current(klamm);
    return new TestRun(klamm, () -> baseline.restore(klamm));
  }

  /** Undoes what a test class has done to the nodes and the clock, and heals its faults. */
  static void finishClass(Klamm klamm) {
    if (isIdle(klamm)) {
      klamm.api().post("/v1/steps/end");
      Baseline.initial(klamm).restore(klamm);
    }
  }

  /**
   * Adds the first line of a failure's explanation to its message, so that the summary of the build has it.
   *
   * @param failure what the test method threw
   * @return the failure to throw instead, which has the same class
   */
  public Throwable diagnose(Throwable failure) {
    return klamm.diagnose(failure);
  }

  /** Sets an action that {@link #finish} runs first. */
  synchronized void onFinish(Runnable action) {
    onFinish = action;
  }

  /**
   * Writes a report if the test failed, heals all faults, and undoes what the test has done to the
   * nodes and the clock. Does nothing if the cluster has stopped.
   *
   * @param name the test's name
   * @param failure the test's failure, or null if it passed
   * @throws AssertionError if the test passed, but a fault never fired
   */
  public synchronized void finish(String name, Throwable failure) {
    onFinish.run();
    RUNNING.remove(this);
    checkOnce(name, failure);
    if (error != null) {
      throw error;
    }
    if (isIdle(klamm)) {
      restore.run();
    }
    if (unfired != null) {
      throw unfired;
    }
  }

  /** Keeps the failure for {@link #finish}, because Spring only logs the exceptions of listeners. */
  synchronized void checkOnce(String name, Throwable failure) {
    if (isChecked || klamm.isStopped()) {
      return;
    }
    isChecked = true;
    try {
      KlammExtension.end(klamm, name, failure);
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
