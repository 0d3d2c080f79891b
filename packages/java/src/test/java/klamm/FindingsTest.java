package klamm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** Tests findings, their assertion, and their place in a failure. */
class FindingsTest {
  private static final String DUPLICATE =
      "warning[record-duplicated]: shop wrote 1 record twice to orders-0 at offsets 0 and 1";

  @Test
  void duplicateIsReported() throws Exception {
    try (Klamm klamm = Klamm.start(options -> options.brokers(1))) {
      klamm.createTopic("orders", 1, 1);
      checkDuplicate(klamm);
    }
  }

  private static void checkDuplicate(Klamm klamm) throws Exception {
    klamm.assertNoFindings();
    klamm.on("Produce").nth(1).closeAfter();
    Map<String, Object> settings =
        Map.of("bootstrap.servers", klamm.bootstrapServers(), "client.id", "shop", "enable.idempotence", false);
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>("orders", "tea")).get();
    }
    Finding finding = klamm.findings().get(0);
    assertEquals(DUPLICATE, finding.toString());
    assertEquals(List.of(0L, 1L), finding.offsets());
    assertEquals(1, finding.fault().fired());
    klamm.assertNoFindings("record-lost", "record-duplicated");
    assertTrue(assertThrows(AssertionError.class, klamm::assertNoFindings).getMessage().contains(DUPLICATE));

    AssertionError failure = new AssertionError("charged twice");
    Findings.explain(klamm.api(), failure, null);
    assertTrue(failure.getSuppressed()[0].getMessage().contains(DUPLICATE));
    assertTrue(failure.getSuppressed()[0].getMessage().contains("klamm: set KLAMM_SEED="));

    // The end of a test keeps its findings, and the start of the next one clears them.
    klamm.end();
    assertEquals(DUPLICATE, klamm.findings().get(0).toString());
    TestRun next = TestRun.start("next", List.of(klamm));
    assertEquals(List.of(), klamm.findings());
    next.finish(null);
  }
}
