package shop;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import klamm.Fault;
import klamm.Klamm;
import klamm.KlammException;
import klamm.KlammTest;
import klamm.NewRecord;
import klamm.RecordPosition;
import klamm.SchemaType;
import klamm.TopicRecord;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Tests producing, waiting for, decoding and deleting records. */
@KlammTest(brokers = 1, topics = {"orders:1", "events:3"}, schemaRegistry = true)
class RecordsTest {
  private static final String SCHEMA =
      """
      {"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}%s]}""";
  private static final byte[] BINARY = {(byte) 0xff, 0x01};

  private enum Status {
    PAID
  }

  private record Customer(String name) {}

  private record Order(long id, Status status, Customer customer, List<Double> prices) {}

  @Test
  void consumerReceivesTheKeyHeadersAndPartition(Klamm klamm) {
    NewRecord record = NewRecord.of("a book").key("o-1").header("trace", "7f").header("raw", BINARY).partition(2);
    assertEquals(new RecordPosition(2, 0), klamm.produce("events", record));

    List<ConsumerRecord<byte[], byte[]>> received = new ArrayList<>();
    try (var consumer = new KafkaConsumer<>(klamm.clientConfig(), new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(List.of(new TopicPartition("events", 2)));
      consumer.seekToBeginning(List.of());
      klamm.waitUntil(
          () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(received::add);
            return !received.isEmpty();
          });
    }
    assertEquals("o-1", new String(received.getFirst().key(), StandardCharsets.UTF_8));
    assertEquals("a book", new String(received.getFirst().value(), StandardCharsets.UTF_8));
    assertArrayEquals(BINARY, received.getFirst().headers().lastHeader("raw").value());
  }

  @Test
  void plainDataIsSentAsJsonAndDecoded(Klamm klamm) {
    Order order = new Order(Long.MAX_VALUE, Status.PAID, new Customer("Zoë"), List.of(1.5));
    klamm.produceAll("orders", Arrays.asList(order, Map.of("a", new int[] {1}), 7, true, Status.PAID, "12f", null));

    List<TopicRecord> records = klamm.waitForRecords("orders", 7);
    TopicRecord first = records.getFirst();
    assertEquals(
        """
        {"id":9223372036854775807,"status":"PAID","customer":{"name":"Zoë"},"prices":[1.5]}""",
        first.value());
    assertEquals(Long.MAX_VALUE, first.field("id"));
    assertEquals("Zoë", first.field("customer", "name"));
    assertNull(first.field("status", "missing"));
    assertEquals(
        Arrays.asList(Map.of("a", List.of(1L)), 7L, true, "PAID", "12f", null),
        records.stream().skip(1).map(TopicRecord::decodedValue).toList());
  }

  @Test
  void otherDataIsRejectedWithItsPath(Klamm klamm) {
    List<Object> cycle = new ArrayList<>();
    cycle.add(cycle);
    assertInvalid("value.when[0]: java.lang.Object is not plain", () -> NewRecord.of(Map.of("when", List.of(new Object()))));
    assertInvalid("value: JSON has no number NaN", () -> NewRecord.of(Double.NaN));
    assertInvalid("key[0]: JSON has no bytes", () -> klamm.produce("orders", List.of(BINARY), "a book"));
    assertInvalid("contains itself", () -> NewRecord.of(cycle));
  }

  @Test
  void binaryValueHasBytesAndTextButCannotBeDecoded(Klamm klamm) {
    klamm.produce("orders", NewRecord.of(BINARY).key(5).header("try", "first").header("try", "second"));

    TopicRecord record = klamm.waitForRecords("orders", 1).getFirst();
    assertArrayEquals(BINARY, record.valueBytes());
    assertEquals("\ufffd\u0001", record.value());
    assertEquals("/wE=", record.valueBase64());
    assertEquals(5L, record.decodedKey());
    assertEquals("second", record.header("try"));
    assertNull(record.header("missing"));
    assertEquals(List.of(record), klamm.records("orders", 0));
    assertRejected("partition 0, offset 0: it is binary", record::decodedValue);
  }

  @Test
  void schemaEncodesAndDecodesEachVersion(Klamm klamm) {
    int first = klamm.registerSchema("orders-value", SCHEMA.formatted(""));
    String note = ", {\"name\": \"note\", \"type\": \"string\", \"default\": \"\"}";
    int second = klamm.registerSchema("orders-value", SCHEMA.formatted(note));
    klamm.registerSchema("orders-key", "\"string\"");
    assertNotEquals(first, second);

    klamm.produce("orders", "o-1", Map.of("id", Long.MAX_VALUE, "note", "gift"));
    klamm.produce("orders", NewRecord.of(Map.of("id", 2)).version(1));
    List<TopicRecord> records = klamm.waitForRecords("orders", 2);
    assertEquals(List.of(second, first), records.stream().map(it -> ByteBuffer.wrap(it.valueBytes()).getInt(1)).toList());
    assertEquals(Map.of("id", Long.MAX_VALUE, "note", "gift"), records.get(0).decodedValue());
    assertEquals("o-1", records.get(0).decodedKey());
    assertEquals(Map.of("id", 2L), records.get(1).decodedValue());

    byte[] truncated = Arrays.copyOf(records.get(0).valueBytes(), 7);
    klamm.produce("events", NewRecord.of(truncated).partition(1));
    assertRejected("partition 1, offset 0", klamm.waitForRecords("events", 1).getFirst()::decodedValue);
  }

  @Test
  void subjectSelectsAnotherSchema(Klamm klamm) {
    klamm.registerSchema("shop.Item", "syntax = \"proto3\"; message Item { string name = 1; }", SchemaType.PROTOBUF);
    klamm.produce("orders", NewRecord.of(new Customer("tea")).subject("shop.Item"));

    TopicRecord record = klamm.waitForRecords("orders", 1).getFirst();
    assertEquals(0, record.valueBytes()[0]);
    assertEquals("tea", record.field("name"));
  }

  @Test
  void invalidSchemaOrRecordIsRejected(Klamm klamm) {
    klamm.registerSchema("orders-value", SCHEMA.formatted(""));
    String required = SCHEMA.formatted(", {\"name\": \"note\", \"type\": \"string\"}");
    assertRejected("incompatible", () -> klamm.registerSchema("orders-value", required));
    assertThrows(KlammException.class, () -> klamm.produceAll("orders", List.of(Map.of("id", 1), Map.of("id", "x"))));
    assertEquals(List.of(), klamm.records("orders", 0));
    assertRejected("missing", () -> klamm.produce("missing", "a book"));
  }

  @KlammTest(brokers = 1, schemaRegistry = true, secure = "ssl", users = "alice:a secret")
  void schemaIsRegisteredOnASecuredCluster(Klamm klamm) {
    assertEquals(1, klamm.registerSchema("orders-value", SCHEMA.formatted("")));
  }

  @Test
  void conditionSeesEachRecordOnceAndSelectsTheResult(Klamm klamm) {
    // The values need several pages.
    klamm.produceAll("events", Collections.nCopies(30, "x".repeat(100_000)));
    klamm.produceAll("events", List.of(NewRecord.of("b").partition(2), NewRecord.of("a").partition(0)));

    AtomicInteger calls = new AtomicInteger();
    List<TopicRecord> matches = klamm.waitForRecords("events", 2, it -> calls.incrementAndGet() > 0 && it.value().length() == 1);
    assertEquals(List.of("a", "b"), matches.stream().map(TopicRecord::value).toList());
    assertEquals(32, calls.get());
  }

  @Test
  void timeoutShowsTheRecordsThatArrivedInstead(Klamm klamm) {
    klamm.produce("orders", "a teapot");
    assertRejected("a teapot", () -> klamm.waitForRecords("orders", 1, it -> it.key() != null, Duration.ofMillis(50)));
  }

  @Test
  void exceptionOfTheConditionPropagates(Klamm klamm) {
    klamm.produce("orders", "a book");
    var thrown = new IllegalStateException("in the condition");
    Executable wait =
        () ->
            klamm.waitForRecords(
                "orders",
                1,
                _ -> {
                  throw thrown;
                });
    assertSame(thrown, assertThrows(IllegalStateException.class, wait));
  }

  @Test
  void clearedTopicKeepsItsOffsetsAndClients(Klamm klamm) {
    klamm.produce("events", NewRecord.of("kept").partition(0));
    try (Shop shop = new Shop(klamm.bootstrapServers())) {
      shop.order("old");
      klamm.clearTopics("orders");
      assertEquals(1, shop.order("new"));
    }
    assertEquals(List.of("new"), klamm.waitForRecords("orders", 1).stream().map(TopicRecord::value).toList());
    assertEquals(1, klamm.records("events", 0).size());
    klamm.clearTopics();
    assertEquals(List.of(), klamm.records("events", 0));
  }

  @Test
  void wildcardMatchesAGeneratedClientId(Klamm klamm) throws Exception {
    Fault rejected = klamm.on("Produce").client("totals-*").nth(1).error("NOT_ENOUGH_REPLICAS");
    Map<String, Object> settings = Map.of("bootstrap.servers", klamm.bootstrapServers(), "client.id", "totals-4f1c-1");
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>("orders", "3")).get();
    }
    assertEquals(1, rejected.fired());
  }

  private static void assertInvalid(String expected, Executable call) {
    String message = assertThrows(IllegalArgumentException.class, call).getMessage();
    assertTrue(message.contains(expected), message);
  }

  private static void assertRejected(String expected, Executable call) {
    String message = assertThrows(KlammException.class, call).getMessage();
    assertTrue(message.contains(expected), message);
  }
}
