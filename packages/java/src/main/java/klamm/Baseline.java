package klamm;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The state to which a shared cluster returns after a test.
 *
 * @param running the IDs of the nodes that run
 * @param isClockPaused whether the clock is paused
 * @param clockScale the speed of the clock
 */
record Baseline(Set<Integer> running, boolean isClockPaused, double clockScale) {
  /** The cluster time between two checks for recovery. */
  private static final Duration STEP = Duration.ofMillis(250);
  /** The cluster time within which nodes must recover. */
  private static final Duration RECOVERY_TIMEOUT = Duration.ofSeconds(30);

  /** Returns the current state of a cluster. */
  static Baseline current(Klamm klamm) {
    Json clock = klamm.api().get("/v1/clock");
    Set<Integer> running = ids(klamm, node -> node.up() && !isPaused(node));
    return new Baseline(running, clock.get("paused").flag(), clock.get("scale").real());
  }

  /** Returns the state of a cluster that has just started. */
  static Baseline initial(Klamm klamm) {
    return new Baseline(ids(klamm, node -> true), false, 1);
  }

  /** Starts or resumes the nodes that should run, waits for their recovery, and sets the clock. */
  void restore(Klamm klamm) {
    List<NodeState> impaired =
        nodes(klamm).stream().filter(node -> running.contains(node.id()) && !isServing(node)).toList();
    for (NodeState node : impaired) {
      if (!node.up()) {
        klamm.broker(node.id()).start();
      } else if (isPaused(node)) {
        klamm.broker(node.id()).resume();
      }
    }
    if (!impaired.isEmpty()) {
      awaitRecovery(klamm, impaired.stream().map(NodeState::id).toList());
    }
    Baseline now = current(klamm);
    if (now.clockScale != clockScale) {
      klamm.clock().scale(clockScale);
    }
    if (isClockPaused && !now.isClockPaused) {
      klamm.clock().pause();
    } else if (!isClockPaused && now.isClockPaused) {
      klamm.clock().resume();
    }
  }

  /** Advances the clock, because a crashed broker registers only after its session has expired. */
  private static void awaitRecovery(Klamm klamm, List<Integer> nodes) {
    for (long left = RECOVERY_TIMEOUT.dividedBy(STEP); !hasRecovered(klamm.snapshot(), nodes); left--) {
      if (left == 0) {
        Client.warn("the next test gets a cluster in which nodes " + nodes + " have not recovered:\n" + klamm.snapshot());
        return;
      }
      klamm.clock().advance(STEP);
    }
  }

  /** Returns whether the nodes serve requests and are in the ISR of all their partitions. */
  private static boolean hasRecovered(Snapshot snapshot, List<Integer> nodes) {
    return snapshot.nodes().stream().filter(node -> nodes.contains(node.id())).allMatch(Baseline::isServing)
        && snapshot.topics().stream()
            .flatMap(topic -> topic.partitions().stream())
            .allMatch(it -> it.replicas().stream().filter(nodes::contains).allMatch(it.isr()::contains));
  }

  private static boolean isServing(NodeState node) {
    return node.state().equals("up") && !node.fenced();
  }

  private static boolean isPaused(NodeState node) {
    return node.state().equals("paused");
  }

  private static Set<Integer> ids(Klamm klamm, Predicate<NodeState> filter) {
    return nodes(klamm).stream().filter(filter).map(NodeState::id).collect(Collectors.toSet());
  }

  private static List<NodeState> nodes(Klamm klamm) {
    return klamm.api().get("/v1/nodes").list().stream().map(NodeState::of).toList();
  }
}
