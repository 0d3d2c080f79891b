package klamm;

/**
 * A lock that keeps the fixtures of a class, such as {@code @BeforeAll}, from running during another
 * class's test. The cluster would attribute their records and faults to that test.
 */
final class FixtureLock {
  /** The number of tests that have the cluster's turn or wait for it. */
  private int tests;
  /** The thread that is running a fixture, or null. */
  private Thread fixture;

  synchronized void enterTest() {
    while (fixture != null && !isInFixture()) {
      awaitChange();
    }
    tests++;
  }

  synchronized void exitTest() {
    tests--;
    notifyAll();
  }

  synchronized void enterFixture() {
    while (tests > 0 || fixture != null) {
      awaitChange();
    }
    fixture = Thread.currentThread();
  }

  synchronized void exitFixture() {
    fixture = null;
    notifyAll();
  }

  synchronized boolean isInFixture() {
    return Thread.currentThread().equals(fixture);
  }

  @SuppressWarnings("WaitNotInLoop") // The callers loop.
  private synchronized void awaitChange() {
    try {
      wait();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new KlammException("INTERRUPTED", "the test was interrupted while waiting for a shared cluster", e);
    }
  }
}
