package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import klamm.Fault;
import klamm.Klamm;
import klamm.KlammTest;
import klamm.TopicRecord;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the common failures, with clients that have their default timeouts. */
@KlammTest(topics = "orders:1:3")
class RecipesTest {
  @Test
  void idempotentProducerSurvivesALostAckAndReportsARejection(Klamm klamm) throws Exception {
    try (KafkaProducer<String, String> producer = producer(klamm, "acks", "all")) {
      klamm.loseAck("orders");
      send(producer, "tea");
      klamm.rejectProduce("orders");
      ExecutionException rejection = assertThrows(ExecutionException.class, () -> send(producer, "cake"));
      assertInstanceOf(InvalidRecordException.class, rejection.getCause());
    }
    assertEquals(List.of("tea"), values(klamm));
  }

  @Test
  void recreatedTopicLosesItsInitialRecords(@TempDir Path directory) throws Exception {
    Path file = Files.writeString(directory.resolve("orders"), "tea\n");
    try (Klamm klamm = Klamm.start(options -> options.records("orders", file))) {
      assertEquals(List.of("tea"), values(klamm));
      klamm.recreateTopic("orders");
      assertEquals(List.of(), values(klamm));
    }
  }

  @Test
  void unreplicatedRecordIsLostWithAcks1(Klamm klamm) throws Exception {
    try (KafkaProducer<String, String> producer = producer(klamm, "acks", "1")) {
      klamm.loseUnreplicatedRecords("orders", 0);
      send(producer, "tea");
      send(producer, "cake");
    }
    assertEquals(List.of("cake"), values(klamm));
  }

  @Test
  void rebalanceMidBatchRedeliversTheBatch(Klamm klamm) throws Exception {
    Map<String, Object> config =
        Map.of("bootstrap.servers", klamm.bootstrapServers(), "group.id", "billing", "auto.offset.reset", "earliest");
    try (KafkaProducer<String, String> producer = producer(klamm, "acks", "all");
        KafkaConsumer<String, String> consumer =
            new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      send(producer, "tea");
      klamm.rebalanceMidBatch("billing");
      consumer.subscribe(List.of("orders"));
      assertEquals(List.of("tea"), poll(klamm, consumer));
      assertThrows(CommitFailedException.class, consumer::commitSync);
      assertEquals(List.of("tea"), poll(klamm, consumer));
    }
  }

  @Test
  void producerWaitsForALeaderWithALimitedApiVersion(Klamm klamm) throws Exception {
    klamm.limitApiVersion(klamm.partition("orders", 0).leader(), "Produce", 7);
    Fault leaderless = klamm.removeLeader("orders", 0);
    try (KafkaProducer<String, String> producer = producer(klamm, "acks", "all")) {
      var sent = producer.send(new ProducerRecord<>("orders", "tea"));
      assertNull(producer.partitionsFor("orders").get(0).leader());
      leaderless.heal();
      assertEquals(0, sent.get().offset());
    }
  }

  @Test
  void staleLeaderAcknowledgesARecordThatIsLost(Klamm klamm) throws Exception {
    try (KafkaProducer<String, String> producer = producer(klamm, "acks", "1")) {
      send(producer, "tea");
      klamm.run("settle");
      List<Integer> replicas = klamm.partition("orders", 0).replicas();
      Fault stale = klamm.staleMetadata(replicas.get(0));
      klamm.run("move-leader orders-0 " + replicas.get(1));
      send(producer, "cake");
      stale.heal();
    }
    assertEquals(List.of("tea"), values(klamm));
  }

  @Test
  void offsetFetchFailsForOnlyOneGroup(Klamm klamm) throws Exception {
    klamm.on("OffsetFetch").group("billing").error("GROUP_AUTHORIZATION_FAILED");
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", klamm.bootstrapServers()))) {
      assertEquals(Map.of(), admin.listConsumerGroupOffsets("audit").partitionsToOffsetAndMetadata().get());
      var offsets = admin.listConsumerGroupOffsets("billing").partitionsToOffsetAndMetadata();
      assertInstanceOf(GroupAuthorizationException.class, assertThrows(ExecutionException.class, offsets::get).getCause());
    }
  }

  @Test
  void timedOutTransactionCannotCommit(Klamm klamm) throws Exception {
    try (KafkaProducer<String, String> producer = producer(klamm, "transactional.id", "checkout")) {
      producer.initTransactions();
      assertTrue(klamm.broker(klamm.transactionCoordinator("checkout")).isUp());
      producer.beginTransaction();
      send(producer, "tea");
      klamm.timeOutTransaction("checkout");
      assertThrows(KafkaException.class, producer::commitTransaction);
    }
  }

  private static KafkaProducer<String, String> producer(Klamm klamm, String key, String value) {
    Map<String, Object> config = Map.of("bootstrap.servers", klamm.bootstrapServers(), key, value);
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  private static void send(KafkaProducer<String, String> producer, String value) throws Exception {
    producer.send(new ProducerRecord<>("orders", value)).get();
  }

  private static List<String> poll(Klamm klamm, KafkaConsumer<String, String> consumer) {
    List<String> read = new ArrayList<>();
    klamm.waitUntil(
        () -> {
          consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.value()));
          return !read.isEmpty();
        });
    return read;
  }

  private static List<String> values(Klamm klamm) {
    return klamm.records("orders", 0).stream().map(TopicRecord::value).toList();
  }
}
