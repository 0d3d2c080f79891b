package klamm.testcontainers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import klamm.Klamm;
import klamm.TopicRecord;
import klamm.testcontainers.kafka.KafkaContainer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.testcontainers.junit.jupiter.Container;
import org.testcontainers.junit.jupiter.Testcontainers;

/** Tests that each test has its own scope in a static container, without an annotation of klamm. */
@Testcontainers
class StaticContainerTest {
  @Container
  static final KafkaContainer KAFKA =
      new KafkaContainer("apache/kafka:4.0.0").withKlammOptions(options -> options.topic("orders:1"));

  @BeforeAll
  static void produceBeforeAll() {
    KAFKA.getKlamm().produce("orders", "before all");
  }

  @RepeatedTest(2)
  void omitsTheRecordsAndTheOutageOfAnEarlierTest() {
    Klamm klamm = KAFKA.getKlamm();
    klamm.produce("orders", "own");
    assertEquals(List.of("before all", "own"), klamm.waitForRecords("orders", 2).stream().map(TopicRecord::value).toList());
    klamm.broker(1).crash();
  }
}
