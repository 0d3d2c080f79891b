package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.List;
import klamm.Fault;
import klamm.Klamm;
import klamm.KlammException;
import klamm.KlammTest;
import klamm.SentRequest;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.junit.jupiter.api.Test;

/** Tests the list of the clients' requests, and the waits for requests and faults. */
@KlammTest(topics = "orders:1:3")
class RequestsTest {
  @Test
  void retryIsListedAfterTheRejectedRequest(Klamm klamm) {
    Fault fault = klamm.onClient("Produce").nth(1).error("NOT_ENOUGH_REPLICAS");
    KlammException timeout = assertThrows(KlammException.class, () -> fault.waitUntilFired(1, Duration.ZERO));
    assertTrue(timeout.getMessage().contains("no request matched"), timeout.getMessage());
    try (Shop shop = new Shop(klamm.bootstrapServers())) {
      shop.order("tea");
    }
    fault.waitUntilFired();
    List<SentRequest> sent = klamm.onClient("Produce").topic("orders").waitForRequests(2);
    assertEquals(List.of("NOT_ENOUGH_REPLICAS"), sent.get(0).errors());
    assertEquals(1, sent.get(0).faults().size());
    assertTrue(sent.get(1).atMs() > sent.get(0).atMs());
    assertEquals(List.of(), klamm.onClient().client("other").requests());
  }

  @Test
  void incrementalFetchMatchesThePartitionsOfItsSession(Klamm klamm) {
    try (Shop shop = new Shop(klamm.bootstrapServers());
        KafkaConsumer<String, String> consumer = shop.billing()) {
      klamm.waitUntil(
          () -> consumer.poll(Duration.ofMillis(200)).isEmpty() && klamm.onClient("Fetch").requests().size() > 1);
      SentRequest incremental = klamm.onClient("Fetch").topic("orders").requests().get(1);
      assertEquals("same offsets as before", incremental.summary());
      assertEquals(List.of("orders-0"), incremental.partitions());
    }
  }
}
