package klamm;

import java.util.Collection;
import java.util.List;

/**
 * One test's use of the clusters that outlive it. Integrations with test frameworks call {@link
 * #start} before each test and {@link #finish} after it, on the test's thread.
 *
 * <p>Tests on one cluster take turns. A test's waits, findings and report omit what other tests did.
 */
public final class TestRun {
  private final List<Turn> turns;

  TestRun(List<Turn> turns) {
    this.turns = turns;
  }

  /**
   * Waits until no other test uses the clusters, and starts a test on them.
   *
   * @param name the test's name
   * @param clusters the clusters; those that have stopped are ignored
   * @return the test in progress
   */
  public static TestRun start(String name, Collection<Klamm> clusters) {
    return new TestRun(Turn.takeOn(clusters, name));
  }

  /**
   * Adds the first line of a failure's explanation to its message, so that the summary of the build has it.
   *
   * @param failure what the test method threw
   * @return the failure to throw instead, which has the same class
   */
  public Throwable diagnose(Throwable failure) {
    return turns.isEmpty() ? failure : turns.getFirst().klamm().diagnose(failure);
  }

  /**
   * Writes a report if the test failed, heals its faults, undoes what it has done to the nodes and
   * the clock, and lets the next test start.
   *
   * @param failure the test's failure, or null if it passed
   * @throws AssertionError if the test passed, but one of its faults never fired
   */
  public void finish(Throwable failure) {
    finish(turns, failure);
  }

  /** Finishes every turn, even if that fails for one. */
  private static void finish(List<Turn> turns, Throwable failure) {
    if (turns.isEmpty()) {
      return;
    }
    try {
      turns.getFirst().finish(failure);
    } finally {
      finish(turns.subList(1, turns.size()), failure);
    }
  }

  /** Checks the test on a cluster that is about to stop. {@link #finish} throws the result. */
  void check(Klamm klamm, Throwable failure) {
    for (Turn turn : turns) {
      if (turn.klamm().equals(klamm)) {
        turn.check(failure);
      }
    }
  }
}
