package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import klamm.Klamm;
import klamm.KlammException;
import klamm.KlammTest;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** Tests the waits for records and groups, with consumers that start at the latest offset. */
@KlammTest(topics = "orders:3:3", fast = true)
class WaitsTest {
  private final List<String> received = new CopyOnWriteArrayList<>();
  private final AtomicBoolean isStopped = new AtomicBoolean();

  @Test
  void eagerGroupReceivesTheRecordsThatFollowTheWait(Klamm klamm) throws Exception {
    check(klamm, Map.of("heartbeat.interval.ms", 100));
  }

  @Test
  void cooperativeGroupReceivesTheRecordsThatFollowTheWait(Klamm klamm) throws Exception {
    String assignor = CooperativeStickyAssignor.class.getName();
    check(klamm, Map.of("heartbeat.interval.ms", 100, "partition.assignment.strategy", assignor));
  }

  @Test
  void consumerGroupReceivesTheRecordsThatFollowTheWait(Klamm klamm) throws Exception {
    check(klamm, Map.of("group.protocol", "consumer"));
  }

  private void check(Klamm klamm, Map<String, Object> protocol) throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", klamm.bootstrapServers(), "linger.ms", 0);
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      send(producer, "old");
      FutureTask<Void> first = startMember(klamm, protocol);
      klamm.waitUntilConsuming("billing", "orders");
      FutureTask<Void> second = startMember(klamm, protocol);
      klamm.waitUntil(() -> klamm.group("billing").members().size() == 2);
      klamm.waitUntilConsuming("billing", "orders");
      send(producer, "new");
      klamm.waitUntilCaughtUp("billing");
      isStopped.set(true);
      first.get();
      second.get();
    } finally {
      isStopped.set(true);
    }
    assertEquals(List.of("new", "new", "new"), received);

    List<String> records =
        klamm.waitForRecords("orders", 6).stream().map(record -> record.partition() + ":" + record.value()).toList();
    assertEquals(List.of("0:old", "0:new", "1:old", "1:new", "2:old", "2:new"), records);
    KlammException timeout =
        assertThrows(KlammException.class, () -> klamm.waitUntilConsuming("billing", "orders", Duration.ZERO));
    assertTrue(timeout.getMessage().contains("group billing has no members"), timeout.getMessage());
    assertTrue(klamm.snapshot().toString().contains("committed offsets orders-0 at 2"));
  }

  private static void send(KafkaProducer<String, String> producer, String value)
      throws InterruptedException, ExecutionException {
    for (int partition = 0; partition < 3; partition++) {
      producer.send(new ProducerRecord<>("orders", partition, null, value)).get();
    }
  }

  private FutureTask<Void> startMember(Klamm klamm, Map<String, Object> protocol) {
    Map<String, Object> settings = new HashMap<>(protocol);
    settings.put("bootstrap.servers", klamm.bootstrapServers());
    settings.put("group.id", "billing");
    settings.put("enable.auto.commit", false);
    FutureTask<Void> member = new FutureTask<>(() -> consume(settings), null);
    new Thread(member).start();
    return member;
  }

  private void consume(Map<String, Object> settings) {
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("orders"));
      while (!isStopped.get()) {
        var records = consumer.poll(Duration.ofMillis(20));
        records.forEach(record -> received.add(record.value()));
        if (!records.isEmpty()) {
          consumer.commitSync();
        }
      }
    }
  }
}
