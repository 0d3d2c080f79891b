package klamm;

import java.util.Set;
import java.util.stream.Collectors;

/** The state of a cluster's nodes and clock, which a test must leave as it found it. */
record ClusterState(Set<Integer> running, boolean isClockPaused, double clockScale) {
  static ClusterState of(Klamm klamm) {
    Json clock = klamm.api().get("/v1/clock");
    Set<Integer> running =
        klamm.snapshot().nodes().stream()
            .filter(node -> node.state().equals("up"))
            .map(NodeState::id)
            .collect(Collectors.toSet());
    return new ClusterState(running, clock.get("paused").flag(), clock.get("scale").real());
  }
}
