package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import klamm.Klamm;
import klamm.KlammTest;
import klamm.TopicRecord;

/** A test that must fail: {@code tests/it/packages/reports.rs} opens its report. */
class LostOrder {
  @KlammTest(topics = "orders:1:3", config = "delegation.token.secret.key=Zq7marker4Xw")
  void theCake(Klamm klamm) {
    try (Shop shop = new Shop(klamm.bootstrapServers())) {
      shop.order("tea");
      klamm.clock().advance(Duration.ofMillis(1));
      assertEquals(List.of("tea", "<b>cake</b>"), klamm.records("orders", 0).stream().map(TopicRecord::value).toList());
    }
  }
}
