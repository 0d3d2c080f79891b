import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.time.Duration;
import klamm.Klamm;
import klamm.KlammTest;
import org.junit.jupiter.api.Test;

/** The first test that a new user writes after adding klamm to a project. */
@KlammTest(topics = "orders:6:3")
class OrdersTest {
  @Test
  void ordersSurviveTheLossOfALeader(Klamm klamm) {
    int leader = klamm.partition("orders", 0).leader();
    klamm.broker(leader).crash();
    klamm.clock().advance("12s");
    klamm.expect("partition orders-0 leader-epoch=1", Duration.ofSeconds(10));
    assertNotEquals(leader, klamm.partition("orders", 0).leader());
  }
}
