package klamm;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A test's scope on one shared cluster. While a test has the turn, the cluster's other tests wait. */
final class Turn {
  /** The order in which every thread takes turns, so that two tests never wait for each other. */
  static final Comparator<Klamm> CLUSTER_ORDER = Comparator.comparingLong(Klamm::pid);

  /** The turns that have been taken and not released, oldest first. */
  private static final Queue<Turn> TAKEN = new ConcurrentLinkedQueue<>();

  private final Klamm klamm;
  private final String name;
  /** The turn of the enclosing test, or null. */
  private final Turn parent;

  /** The test's id in the cluster, or null before the turn is first taken. */
  private volatile Object id;
  /** The thread that has taken the turn, or null while it is released. */
  private volatile Thread owner;

  private volatile boolean hasTestStarted;
  private boolean isChecked;
  private AssertionError unfired;
  private RuntimeException error;

  Turn(Klamm klamm, String name, Turn parent) {
    this.klamm = klamm;
    this.name = name;
    this.parent = parent;
  }

  /** Waits for a test's turn on each of the clusters that are running. */
  static List<Turn> takeOn(Collection<Klamm> clusters, String name) {
    // Several extensions can manage the clusters of one test, and they run in any order.
    List<Turn> ofTest = new ArrayList<>(ofStartingTest());
    List<Turn> turns = new ArrayList<>();
    for (Klamm klamm : new LinkedHashSet<>(clusters)) {
      if (klamm.isStopped()) {
        continue;
      }
      // A thread that joins a ForkJoinTask can start another test, which cannot wait for the thread's own turn.
      Turn turn = innermost(klamm);
      if (turn == null || turn.hasTestStarted) {
        turn = new Turn(klamm, name, turn);
        ofTest.add(turn);
      }
      turns.add(turn);
    }
    takeInOrder(ofTest);
    return turns;
  }

  /** Takes the turns that are released. First releases those that come later in {@link #CLUSTER_ORDER}. */
  static void takeInOrder(List<Turn> turns) {
    List<Turn> remaining =
        turns.stream().sorted(Comparator.comparing(Turn::klamm, CLUSTER_ORDER)).dropWhile(Turn::isTaken).toList();
    releaseAll(remaining);
    try {
      remaining.forEach(Turn::take);
    } catch (RuntimeException e) {
      releaseAll(remaining);
      throw e;
    }
  }

  /** Releases every turn, even if that fails for one. Returns whether the test had faults in any of them. */
  static boolean releaseAll(List<Turn> turns) {
    boolean hadFaults = false;
    RuntimeException failure = null;
    for (Turn turn : turns.reversed()) {
      try {
        hadFaults |= turn.release();
      } catch (RuntimeException e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw failure;
    }
    return hadFaults;
  }

  /** Returns the turns that this thread has taken for a test whose method has not started yet. */
  static List<Turn> ofStartingTest() {
    return TAKEN.stream().filter(turn -> turn.isOfCurrentThread() && !turn.hasTestStarted).toList();
  }

  /** Returns the last turn that this thread has taken on a cluster, or null. */
  static Turn innermost(Klamm klamm) {
    Turn innermost = null;
    for (Turn turn : TAKEN) {
      if (turn.isOfCurrentThread() && turn.klamm.equals(klamm)) {
        innermost = turn;
      }
    }
    return innermost;
  }

  /** Returns a released turn that resumes this test. Each thread that resumes the test needs its own. */
  Turn resumption() {
    Turn resumption = new Turn(klamm, name, parent);
    resumption.id = id;
    return resumption;
  }

  Klamm klamm() {
    return klamm;
  }

  boolean isTaken() {
    return owner != null;
  }

  /** Records that the test's method is starting. A later test on this thread is then a different test. */
  void markTestStarted() {
    hasTestStarted = true;
  }

  /**
   * Heals the test's faults, restores the cluster and lets the next test begin.
   *
   * @return whether the test had injected a fault, stopped a node or paused the clock
   */
  private synchronized boolean release() {
    if (!isTaken()) {
      return false;
    }
    owner = null;
    TAKEN.remove(this);
    try {
      return !klamm.isStopped() && klamm.api().post("/v1/tests/" + id + "/end").get("had_faults").flag();
    } finally {
      klamm.fixtureLock().exitTest();
    }
  }

  /** Checks the test's faults and explains its failure. Keeps an exception for {@link #finish}. */
  synchronized void check(Throwable failure) {
    if (isChecked || !isTaken() || klamm.isStopped()) {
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

  /** Checks the test and releases the turn, unless another extension has done so. */
  synchronized void finish(Throwable failure) {
    if (!isTaken()) {
      return;
    }
    try {
      check(failure);
    } finally {
      release();
    }
    if (error != null) {
      throw error;
    }
    if (unfired != null) {
      throw unfired;
    }
  }

  private void take() {
    Map<String, Object> test = new HashMap<>(Map.of("name", name));
    if (parent != null && parent.id != null) {
      test.put("parent", parent.id);
    }
    if (id != null) {
      test.put("resume", id);
    }
    klamm.fixtureLock().enterTest();
    try {
      id = klamm.api().post("/v1/tests", test).get("id").value();
    } catch (RuntimeException e) {
      klamm.fixtureLock().exitTest();
      // The previous test can stop the cluster, as @DirtiesContext does.
      if (klamm.isStopped()) {
        return;
      }
      throw e;
    }
    owner = Thread.currentThread();
    TAKEN.add(this);
  }

  private boolean isOfCurrentThread() {
    return Thread.currentThread().equals(owner);
  }
}
