package klamm;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** A period in which one thread uses shared clusters outside any test. */
final class Fixture implements AutoCloseable {
  private final List<FixtureLock> locks = new ArrayList<>();

  private Fixture() {}

  /** Waits until no other thread runs a test or a fixture on the clusters. */
  static Fixture enter(Collection<Klamm> clusters) {
    Fixture fixture = new Fixture();
    try {
      for (Klamm klamm : clusters.stream().sorted(Turn.CLUSTER_ORDER).toList()) {
        FixtureLock lock = klamm.fixtureLock();
        boolean hasCluster = lock.isInFixture() || Turn.innermost(klamm) != null;
        if (!hasCluster) {
          lock.enterFixture();
          fixture.locks.add(lock);
        }
      }
    } catch (KlammException e) {
      fixture.close();
      throw e;
    }
    return fixture;
  }

  @Override
  public void close() {
    locks.forEach(FixtureLock::exitFixture);
  }
}
