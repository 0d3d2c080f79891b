package klamm;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The clusters that a test class shares with other classes. */
final class ClassClusters {
  /** The classes in progress. */
  private static final Set<ClassClusters> RUNNING = ConcurrentHashMap.newKeySet();

  private final Set<Klamm> clusters = ConcurrentHashMap.newKeySet();

  void add(Klamm klamm) {
    clusters.add(klamm);
    RUNNING.add(this);
  }

  /**
   * Undoes what the fixtures of classes have done to each cluster that no other class is using.
   *
   * @throws AssertionError if a fault of a fixture never fired
   */
  void finish() {
    RUNNING.remove(this);
    for (Klamm klamm : clusters) {
      if (isUnused(klamm)) {
        try (var _ = Fixture.enter(List.of(klamm))) {
          // Another class can have started during the wait.
          if (isUnused(klamm)) {
            klamm.restore();
          }
        }
      }
    }
  }

  private static boolean isUnused(Klamm klamm) {
    return !klamm.isStopped() && RUNNING.stream().noneMatch(other -> other.clusters.contains(klamm));
  }
}
