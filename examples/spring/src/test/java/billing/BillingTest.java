package billing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import klamm.Fault;
import klamm.Klamm;
import klamm.KlammTest;
import klamm.NewRecord;
import klamm.TopicRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.kafka.support.KafkaHeaders;

/** Tests the service with one application, cluster and database. A test's waits omit the records of other tests. */
@SpringBootTest(properties = {"billing.retry-interval=10ms", "logging.level.root=off", "spring.main.banner-mode=off"})
@KlammTest(topics = {"orders:1:3", "receipts:1:3", "orders-dlt:1:3"}, fast = true)
@Import(Postgres.class)
class BillingTest {
  @Autowired private Klamm klamm;
  @Autowired private JdbcClient database;

  @AfterEach
  void resetDatabase() {
    // Otherwise the service could still be processing this test's orders during the next test.
    klamm.waitUntilCaughtUp("billing");
    database.sql("TRUNCATE charges; DROP FUNCTION IF EXISTS fail CASCADE; DROP SEQUENCE IF EXISTS attempts").update();
  }

  @Test
  void orderIsChargedAndGetsAReceipt() {
    klamm.produce("orders", "o-1", new Order("o-1", 1250));

    TopicRecord receipt = klamm.waitForRecords("receipts", 1).getFirst();
    assertThat(receipt.key()).isEqualTo("o-1");
    assertThat(receipt.decodedValue()).isEqualTo(Map.of("orderId", "o-1", "cents", 1250L));
    assertThat(charges()).containsExactly(new Order("o-1", 1250));
  }

  @Test
  void orderIsRetriedUntilTheDatabaseAcceptsIt() {
    failInserts(2);
    klamm.produce("orders", new Order("o-1", 1250));

    klamm.waitForRecords("receipts", 1);
    assertThat(attempts()).isEqualTo(3);
    assertThat(charges()).containsExactly(new Order("o-1", 1250));
  }

  @Test
  void orderGoesToTheDeadLetterTopicAfterTheLastRetry() {
    failInserts(100);
    klamm.produce("orders", NewRecord.of(new Order("o-1", 1250)).header("trace-id", "7f"));

    TopicRecord dead = klamm.waitForRecords("orders-dlt", 1).getFirst();
    assertThat(dead.field("id")).isEqualTo("o-1");
    assertThat(dead.header("trace-id")).isEqualTo("7f");
    assertThat(dead.header(KafkaHeaders.DLT_EXCEPTION_STACKTRACE)).contains("the database is overloaded");
    assertThat(attempts()).isEqualTo(4);
    assertThat(charges()).isEmpty();
  }

  @Test
  void poisonPillDoesNotBlockTheNextOrder() {
    byte[] poisonPill = {(byte) 0xff, 0x00};
    klamm.produceAll("orders", List.of(poisonPill, new Order("o-2", 300)));

    klamm.waitForRecords("receipts", 1, receipt -> "o-2".equals(receipt.field("orderId")));
    assertThat(klamm.waitForRecords("orders-dlt", 1).getFirst().valueBytes()).isEqualTo(poisonPill);
  }

  @Test
  void orderThatARebalanceRedeliversIsChargedOnce() {
    klamm.rebalanceMidBatch("billing");
    klamm.produce("orders", new Order("o-1", 1250));

    klamm.waitForRecords("receipts", 2);
    assertThat(charges()).containsExactly(new Order("o-1", 1250));
  }

  @Test
  void receiptIsWrittenAfterAnOutage() {
    Fault outage = klamm.notEnoughReplicas("receipts");
    klamm.produce("orders", new Order("o-1", 1250));
    outage.waitUntilFired();
    outage.heal();

    assertThat(klamm.waitForRecords("receipts", 1)).extracting(TopicRecord::key).containsExactly("o-1");
  }

  @Test
  void ordersAreChargedAcrossARollingRestart() {
    klamm.produce("orders", new Order("o-1", 1250));
    klamm.rollingRestart();
    klamm.produce("orders", new Order("o-2", 300));

    klamm.waitForRecords("receipts", 1, receipt -> "o-2".equals(receipt.key()));
    assertThat(charges()).containsExactly(new Order("o-1", 1250), new Order("o-2", 300));
  }

  private List<Order> charges() {
    return database.sql("SELECT order_id AS id, cents FROM charges ORDER BY id").query(Order.class).list();
  }

  /** Makes the next inserts fail. A sequence counts the attempts, because a rollback does not reset it. */
  private void failInserts(int count) {
    String trigger =
        """
        CREATE SEQUENCE attempts;
        CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          IF nextval('attempts') <= %d THEN RAISE 'the database is overloaded'; END IF;
          RETURN NEW;
        END $$;
        CREATE TRIGGER fail BEFORE INSERT ON charges FOR EACH ROW EXECUTE FUNCTION fail();
        """;
    database.sql(trigger.formatted(count)).update();
  }

  private int attempts() {
    return database.sql("SELECT last_value FROM attempts").query(Integer.class).single();
  }
}
