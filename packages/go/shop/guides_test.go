package shop

// The examples of the guides. tests/src/install/package_examples.rs checks that none differs.

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"klamm"
)

// Go
func TestWritesAndReadsRecords(t *testing.T) {
	cluster := klamm.Start(t, klamm.Topic("orders", 3, 3))
	cluster.Produce("orders", klamm.NewRecord{
		Key:       "o-1",
		Value:     map[string]any{"item": "tea"},
		Headers:   []klamm.Header{{Key: "trace", Value: []byte("7f")}},
		Partition: new(2),
	})
	cluster.ProduceAll("orders", "a book", "a pen")

	isOrder := func(record klamm.TopicRecord) bool { return string(record.Key) == "o-1" }
	order := cluster.WaitForMatchingRecords("orders", 1, 30*time.Second, isOrder)[0]
	var decoded struct{ Item string }
	if err := order.DecodeValue(&decoded); err != nil || decoded.Item != "tea" || order.Field("item") != "tea" {
		t.Error(decoded, err)
	}
	if order.Text() != `{"item":"tea"}` || len(order.Value) != 14 || order.Header("trace") != "7f" {
		t.Error(order)
	}

	cluster.ClearTopics("orders")
	if records := cluster.WaitForRecords("orders", 0, 30*time.Second); len(records) != 0 {
		t.Error(records)
	}
}

// Go
func TestAnOrderIsBilledOnce(t *testing.T) {
	const timeout = 30 * time.Second
	cluster := klamm.Start(t, klamm.Topic("orders", 3, 3), klamm.Topic("invoices", 3, 3))
	startBilling(t, cluster.Addresses())
	cluster.WaitUntilConsuming("billing", "orders", timeout)
	cluster.Produce("orders", "a book")
	if invoice := cluster.WaitForRecords("invoices", 1, timeout)[0]; invoice.Text() != "invoice for a book" {
		t.Error(invoice)
	}

	cluster.WaitUntilCaughtUp("billing", timeout)
	if invoices := cluster.WaitForRecords("invoices", 1, timeout); len(invoices) != 1 {
		t.Error(invoices)
	}
}

// startBilling runs a service that writes an invoice for each order, and then commits the order.
func startBilling(t *testing.T, addresses []string) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(addresses...), kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()), kgo.DisableAutoCommit(), kgo.DefaultProduceTopic("invoices"))
	if err != nil {
		t.Fatal(err)
	}
	ctx, stopped := t.Context(), make(chan struct{})
	t.Cleanup(func() { <-stopped })
	go func() {
		defer close(stopped)
		defer client.Close()
		for ctx.Err() == nil {
			for _, order := range client.PollFetches(ctx).Records() {
				err := client.ProduceSync(ctx, kgo.StringRecord("invoice for "+string(order.Value))).FirstErr()
				if err == nil {
					err = client.CommitRecords(ctx, order)
				}
				if err != nil && ctx.Err() == nil {
					t.Error(err)
				}
			}
		}
	}()
}

func TestFailover(t *testing.T) {
	t.Parallel()
	klamm.Shared(t, klamm.Topic("orders", 1, 3)).FailOver("orders", 0)
}

func TestRecordsAreEncodedWithEachVersion(t *testing.T) {
	t.Parallel()
	const schema = `{"type": "record", "name": "Order", "fields": [{"name": "item", "type": "string"}%s]}`
	cluster := klamm.Start(t, klamm.Brokers(1), klamm.Topic("orders", 1, 1), klamm.SchemaRegistry())
	cluster.RegisterSchema("orders-value", fmt.Sprintf(schema, ""))
	schemaWithCount := fmt.Sprintf(schema, `, {"name": "count", "type": "int", "default": 1}`)
	// Go
	cluster.RegisterSchema("orders-value", schemaWithCount)
	cluster.Produce("orders", map[string]any{"item": "book", "count": 2})
	cluster.Produce("orders", klamm.NewRecord{Value: map[string]any{"item": "tea"}, Version: 1})
	if count := cluster.WaitForRecords("orders", 2, 30*time.Second)[0].Field("count"); count != 2 {
		t.Error(count)
	}
	if older := cluster.Records("orders", 0)[1]; older.Value[0] != 0 || older.Field("count") != nil {
		t.Error(older)
	}
}

func TestRegistryRespondsWithTheFaultsStatus(t *testing.T) {
	t.Parallel()
	cluster := klamm.Start(t, klamm.Brokers(1), klamm.SchemaRegistry())
	// Go
	fault := cluster.OnSchemaRegistry().Path("/schemas/ids/").First(2).Status(503)
	response, err := http.Get(cluster.SchemaRegistryURL() + "/schemas/ids/1")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != 503 || fault.Fired() != 1 {
		t.Error(response.Status, fault)
	}
}

func TestLostAckFiresOnce(t *testing.T) {
	t.Parallel()
	cluster := klamm.Start(t, klamm.Topic("orders", 1, 3))
	// Go
	lost := cluster.LoseAck("orders")
	placeOrder(t, cluster.Addresses())
	if lost.Fired() != 1 {
		t.Error(lost)
	}
}

func placeOrder(t *testing.T, addresses []string) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(addresses...), kgo.DefaultProduceTopic("orders"))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.ProduceSync(t.Context(), kgo.StringRecord("a book")).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

func TestWildcardMatchesAGeneratedTransactionalID(t *testing.T) {
	t.Parallel()
	cluster := klamm.Start(t, klamm.Brokers(1), klamm.Topic("totals", 1, 1))
	// Go
	cluster.TimeOutNextTransaction("totals-*")
	cluster.Run("producer p transactional-id=totals-4f1c; transaction p init; transaction p begin; produce p a")
	cluster.Run("transaction p commit error=INVALID_TXN_STATE")
}

func TestTimeoutShowsTheRecordsThatArrivedInstead(t *testing.T) {
	t.Parallel()
	cluster := klamm.Start(t, klamm.Brokers(1), klamm.Topic("invoices", 1, 1))
	cluster.Produce("invoices", klamm.NewRecord{Key: "o-1", Value: map[string]any{"item": "tea"}})
	err := cluster.Try(func(cluster *klamm.Cluster) {
		// Go
		isSecond := func(record klamm.TopicRecord) bool { return string(record.Key) == "o-2" }
		cluster.WaitForMatchingRecords("invoices", 1, 100*time.Millisecond, isSecond)
	})
	shown := `
expected topic invoices to have 1 committed record for which the condition is true within 100ms, but:
  it has 1 committed record
The condition is true for 0 of them.
The records are:
  invoices-0 at offset 0: key o-1, value {"item":"tea"}
`
	wantError(t, err, strings.TrimSpace(shown))
}
