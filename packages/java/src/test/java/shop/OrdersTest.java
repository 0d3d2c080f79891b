package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import klamm.Expected;
import klamm.Fault;
import klamm.Group;
import klamm.Kept;
import klamm.Klamm;
import klamm.KlammTest;
import klamm.Placed;
import klamm.Steps;
import klamm.Topic;
import klamm.TopicRecord;
import klamm.Trace;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a service under faults, with the Apache Kafka clients. */
@KlammTest(topics = "orders:1:3", config = "group.initial.rebalance.delay.ms=0")
class OrdersTest {
  @Test
  void ordersArrive(Klamm klamm) {
    try (Shop shop = new Shop(klamm.bootstrapServers());
        KafkaConsumer<String, String> billing = shop.billing()) {
      assertEquals(0, shop.order("tea"));
      assertEquals(1, shop.order("cake"));
      List<String> billed = new ArrayList<>();
      klamm.waitUntil(
          () -> {
            billing.poll(Duration.ofMillis(100)).forEach((ConsumerRecord<String, String> it) -> billed.add(it.value()));
            return billed.size() == 2;
          });
      assertEquals(List.of("tea", "cake"), billed);
      billing.commitSync();
      assertEquals(2, klamm.group("billing").committed("orders", 0));
      assertEquals(2, klamm.partition("orders", 0).highWatermark());
      assertEquals(List.of("tea", "cake"), klamm.records("orders", 0).stream().map(TopicRecord::value).toList());
    }
  }

  @Test
  void lostAcknowledgementDoesNotDuplicateOrder(Klamm klamm) {
    Fault lost = klamm.on("Produce").topic("orders").nth(1).dropResponse();
    assertTrue(lost.armed());
    try (Shop shop = new Shop(klamm.bootstrapServers())) {
      shop.order("tea");
    }
    assertEquals(1, lost.fired());
    assertFalse(lost.armed());
    assertEquals(1, klamm.records("orders", 0, 2).size());
  }

  @Test
  void ordersSurviveTheLossOfALeader(Klamm klamm) {
    try (Shop shop = new Shop(klamm.bootstrapServers())) {
      shop.order("tea");
      int leader = klamm.partition("orders", 0).leader();
      int next = klamm.failOver("orders", 0);
      assertFalse(klamm.broker(leader).isUp());
      klamm.expect("partition orders-0 leader-epoch=1 leader=" + next);
      assertEquals(1, shop.order("cake"));
      klamm.broker(leader).start();
      klamm.expect("partition orders-0 isr=\"1,2,3\"", Duration.ofSeconds(30));
    }
  }

  @Test
  void memberIsRemovedAfterSessionTimeout(Klamm klamm) {
    try (Shop shop = new Shop(klamm.bootstrapServers());
        KafkaConsumer<String, String> billing = shop.billing()) {
      klamm.waitUntil(() -> !billing.poll(Duration.ofMillis(50)).isEmpty() || !billing.assignment().isEmpty());
      Group before = klamm.group("billing");
      assertEquals(List.of(new Group.TopicPartition("orders", 0)), before.members().get(0).assigned());
      klamm.clock().advance(Duration.ofSeconds(46));
      assertEquals(List.of(), klamm.group("billing").members());
      klamm.waitUntil(
          () -> {
            billing.poll(Duration.ofMillis(50));
            return klamm.group("billing").state().equals("Stable");
          });
      assertNotEquals(before.generation(), klamm.group("billing").generation());
    }
  }

  @Test
  void typedStepsRun(Klamm klamm) {
    klamm.run(
        Steps.producer("p").acks("1"),
        Steps.produce("p", "a \"quoted\" tea", "2").to("orders-0").offset(0),
        Steps.cut("clients", "1").as("cable").mayNotFire(true),
        Steps.heal("cable"),
        Steps.powerLoss(2).block(Kept.survives("orders-0").below(0)),
        Steps.createTopic("late", Placed.partition(0).replicas(3, 1)).config("min.insync.replicas", 2),
        Steps.at(Duration.ofMinutes(10), Steps.start(2)));
    klamm.expect(Expected.partition("late-0").leader(3).isr(3, 1), Expected.topic("late").partitions(1));
    klamm.run(Steps.expectEventually(Expected.partition("orders-0").isr("1,2,3").elr()).within("30s"));
    assertEquals("a \"quoted\" tea", klamm.records("orders", 0).get(0).value());
  }

  @Test
  void optionsConfigureCluster(@TempDir Path folder) throws IOException {
    Path record = folder.resolve("run.klamm");
    Path data = folder.resolve("data");
    try (Klamm klamm = Klamm.start(it -> it.brokers(1).advertise("localhost").record(record).dataDir(data))) {
      assertTrue(klamm.bootstrapServers().startsWith("localhost:"), klamm.bootstrapServers());
    }
    assertTrue(Files.isDirectory(data));
    assertTrue(Files.readString(record, StandardCharsets.ISO_8859_1).startsWith("KLAMMREC"));
  }

  @Test
  void clusterStateCanBeInspected(Klamm klamm, @TempDir Path folder) throws IOException {
    assertEquals(2, klamm.createTopic("bills", 2, 1, Map.of("cleanup.policy", "compact")).partitions().size());
    assertEquals(List.of("bills", "orders"), klamm.topics().stream().map(Topic::name).toList());
    klamm.deleteTopic("bills");
    assertEquals(1, klamm.topics().size());
    assertTrue(klamm.snapshot().toString().contains("orders-0  leader "), klamm.snapshot().toString());

    List<Trace.Event> elected = klamm.trace().kind("LeaderElected").partition("orders", 0).events();
    klamm.run("crash 100\nadvance 1s\nstart 100");
    assertTrue(klamm.controller(100).isUp());
    assertEquals(1, elected.size());
    assertEquals(List.of(), klamm.trace().topic("orders").kind("LeaderElected").after(elected.get(0)).events());

    klamm.clock().pause();
    Duration pausedAt = klamm.clock().elapsed();
    assertEquals(pausedAt, klamm.clock().elapsed());
    Path steps = folder.resolve("steps.kdl");
    Files.writeString(steps, "advance 1h\nexpect {\n    broker 1 2 3 up=#true\n}\n");
    klamm.scenario(steps);
    assertEquals(pausedAt.plusHours(1), klamm.clock().elapsed());
    klamm.clock().resume();
    klamm.clock().scale(100);
  }
}
