package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import klamm.Fault;
import klamm.Klamm;
import klamm.KlammException;
import klamm.KlammTest;
import klamm.NewRecord;
import klamm.TopicRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.function.Executable;

/** Runs the examples of the guides. {@code tests/src/install/package_examples.rs} checks that none differs. */
class GuidesTest {
  private static final String ORDER =
      """
      {"type": "record", "name": "Order", "fields": [{"name": "item", "type": "string"}%s]}""";

  // Java
  @KlammTest(topics = "orders:3")
  void writesAndReadsRecords(Klamm klamm) {
    klamm.produce("orders", NewRecord.of(Map.of("item", "tea")).key("o-1").header("trace", "7f").partition(2));
    klamm.produceAll("orders", List.of("a book", new byte[] {0, 1}));

    TopicRecord order = klamm.waitForRecords("orders", 1, record -> "o-1".equals(record.key())).getFirst();
    assertEquals(Map.of("item", "tea"), order.decodedValue());
    assertEquals("tea", order.field("item"));
    assertEquals("{\"item\":\"tea\"}", order.value());
    assertEquals(14, order.valueBytes().length);
    assertEquals("7f", order.header("trace"));

    klamm.clearTopics("orders");
    assertEquals(List.of(), klamm.waitForRecords("orders", 0));
  }

  // Java
  @KlammTest(topics = {"orders:3", "invoices:3"})
  void anOrderIsBilledOnce(Klamm klamm) throws Exception {
    try (var _ = new BillingService(klamm.bootstrapServers())) {
      klamm.waitUntilConsuming("billing", "orders");
      klamm.produce("orders", "a book");
      assertEquals("invoice for a book", klamm.waitForRecords("invoices", 1).getFirst().value());

      klamm.waitUntilCaughtUp("billing");
      assertEquals(1, klamm.waitForRecords("invoices", 1).size());
    }
  }

  @KlammTest(brokers = 1, topics = "orders", schemaRegistry = true)
  void recordsAreEncodedWithEachVersion(Klamm klamm) {
    klamm.registerSchema("orders-value", ORDER.formatted(""));
    String schemaWithCount = ORDER.formatted(", {\"name\": \"count\", \"type\": \"int\", \"default\": 1}");
    // Java
    klamm.registerSchema("orders-value", schemaWithCount);
    klamm.produce("orders", Map.of("item", "book", "count", 2));
    klamm.produce("orders", NewRecord.of(Map.of("item", "tea")).version(1));
    assertEquals(2L, klamm.waitForRecords("orders", 2).getFirst().field("count"));
    TopicRecord older = klamm.records("orders", 0).getLast();
    assertEquals(0, older.valueBytes()[0]);
    assertEquals(Map.of("item", "tea"), older.decodedValue());
  }

  @KlammTest(brokers = 1, schemaRegistry = true)
  void registryRespondsWithTheFaultsStatus(Klamm klamm) throws Exception {
    // Java
    Fault fault = klamm.onSchemaRegistry().path("/schemas/ids/").first(2).status(503);
    HttpRequest request = HttpRequest.newBuilder(URI.create(klamm.schemaRegistryUrl() + "/schemas/ids/1")).build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      assertEquals(503, client.send(request, HttpResponse.BodyHandlers.discarding()).statusCode());
    }
    assertEquals(1, fault.fired());
  }

  @KlammTest(topics = "orders")
  void lostAckFiresOnce(Klamm klamm) throws Exception {
    // Java
    Fault lost = klamm.loseAck("orders");
    placeOrder(klamm.bootstrapServers());
    assertEquals(1, lost.fired());
  }

  @KlammTest(brokers = 1, topics = "totals")
  void wildcardMatchesAGeneratedTransactionalId(Klamm klamm) {
    // Java
    klamm.timeOutNextTransaction("totals-*");
    klamm.run("producer p transactional-id=totals-4f1c; transaction p init; transaction p begin; produce p a");
    klamm.run("transaction p commit error=INVALID_TXN_STATE");
  }

  @KlammTest(brokers = 1, topics = "invoices")
  void timeoutShowsTheRecordsThatArrivedInstead(Klamm klamm) {
    klamm.produce("invoices", "o-1", Map.of("item", "tea"));
    Executable wait =
        () -> {
          // Java
          klamm.waitForRecords("invoices", 1, record -> "o-2".equals(record.key()), Duration.ofMillis(100));
        };
    String shown =
        """
        expected topic invoices to have 1 committed record for which the condition is true within 100ms, but:
          it has 1 committed record
        The condition is true for 0 of them.
        The records are:
          invoices-0 at offset 0: key o-1, value {"item":"tea"}
        """;
    String message = assertThrows(KlammException.class, wait).getMessage();
    assertTrue(message.contains(shown.strip()), message);
  }

  private static void placeOrder(String bootstrapServers) throws InterruptedException, ExecutionException {
    Map<String, Object> servers = Map.of("bootstrap.servers", bootstrapServers);
    try (var producer = new KafkaProducer<>(servers, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>("orders", "a book")).get();
    }
  }

  /** A service that writes an invoice for each order, and then commits the order. */
  private static final class BillingService implements AutoCloseable {
    private final FutureTask<Void> task;
    private volatile boolean isStopped;

    BillingService(String bootstrapServers) {
      task = new FutureTask<>(() -> bill(bootstrapServers));
      new Thread(task).start();
    }

    private Void bill(String bootstrapServers) throws InterruptedException, ExecutionException {
      Map<String, Object> servers = Map.of("bootstrap.servers", bootstrapServers);
      Map<String, Object> group =
          Map.of("bootstrap.servers", bootstrapServers, "group.id", "billing", "enable.auto.commit", false);
      try (var producer = new KafkaProducer<>(servers, new StringSerializer(), new StringSerializer());
          var consumer = new KafkaConsumer<>(group, new StringDeserializer(), new StringDeserializer())) {
        consumer.subscribe(List.of("orders"));
        while (!isStopped) {
          for (var order : consumer.poll(Duration.ofMillis(100))) {
            producer.send(new ProducerRecord<>("invoices", "invoice for " + order.value())).get();
            consumer.commitSync();
          }
        }
      }
      return null;
    }

    @Override
    public void close() throws ExecutionException {
      isStopped = true;
      try {
        task.get();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted while the service stopped", e);
      }
    }
  }
}
