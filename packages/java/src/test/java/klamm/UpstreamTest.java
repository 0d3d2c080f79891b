package klamm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;

/** Tests the proxy in front of an existing cluster. */
class UpstreamTest {
  @Test
  void proxyInjectsFaultsInFrontOfUpstream() {
    try (Klamm upstream = Klamm.start(options -> options.brokers(2).topic("t:1:2"));
        Klamm klamm = Klamm.start(options -> options.upstream(upstream.bootstrapServers()))) {
      Fault rejected = klamm.on("Produce").topic("t").nth(1).error("NOT_LEADER_OR_FOLLOWER");
      klamm.run("producer p retries=3\nproduce p a");
      assertEquals(1, rejected.fired());
      assertEquals(1, upstream.records("t", 0).size());
      assertThrows(KlammException.class, () -> klamm.broker(1).crash());
    }
  }
}
