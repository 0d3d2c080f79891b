// Package shop tests the klamm module as users do: from another module, with a real client.
package shop

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"klamm"
	"klamm/expected"
	"klamm/steps"
)

const timeout = 20 * time.Second

// start starts a cluster with the topic that the service needs.
func start(t *testing.T) *klamm.Cluster {
	t.Helper()
	return klamm.Start(t, klamm.Topic("orders", 1, 3), klamm.Config("group.initial.rebalance.delay.ms", "0"))
}

// connect creates the service's client. Its timeouts are short, because clients wait in real time.
func connect(t *testing.T, cluster *klamm.Cluster, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	options = append(options, kgo.SeedBrokers(cluster.Addresses()...), kgo.DefaultProduceTopic("orders"),
		kgo.ProduceRequestTimeout(200*time.Millisecond), kgo.RequestTimeoutOverhead(300*time.Millisecond))
	client, err := kgo.NewClient(options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// order produces an order and returns its offset.
func order(t *testing.T, client *kgo.Client, what string) int64 {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	record, err := client.ProduceSync(ctx, kgo.StringRecord(what)).First()
	if err != nil {
		t.Fatal("failed to produce the order:", err)
	}
	return record.Offset
}

func TestOrdersArrive(t *testing.T) {
	t.Parallel()
	cluster := start(t)
	client := connect(t, cluster, kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("billing"))
	order(t, client, "tea")
	order(t, client, "cake")
	var billed []string
	cluster.WaitUntil(func() bool {
		ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
		defer cancel()
		client.PollFetches(ctx).EachRecord(func(record *kgo.Record) { billed = append(billed, string(record.Value)) })
		return len(billed) == 2
	}, timeout)
	if !slices.Equal(billed, []string{"tea", "cake"}) {
		t.Error(billed)
	}
	if watermark := cluster.Partition("orders", 0).HighWatermark; watermark != 2 {
		t.Error(watermark)
	}
}

func TestLostAcknowledgementDoesNotDuplicateOrder(t *testing.T) {
	t.Parallel()
	cluster := start(t)
	lost := cluster.On("Produce").Topic("orders").Nth(1).DropResponse()
	order(t, connect(t, cluster), "tea")
	if lost.Fired() != 1 || lost.Armed() {
		t.Error(lost)
	}
	records := cluster.RecordsOf(2, "orders", 0)
	if len(records) != 1 || string(records[0].Value) != "tea" || records[0].Key != nil {
		t.Error(records)
	}
}

func TestOrdersSurviveTheLossOfALeader(t *testing.T) {
	t.Parallel()
	cluster := start(t)
	client := connect(t, cluster)
	order(t, client, "tea")
	leader := cluster.Partition("orders", 0).Leader
	if next := cluster.FailOver("orders", 0); next == leader || next != cluster.Partition("orders", 0).Leader {
		t.Error(next)
	}
	if offset := order(t, client, "cake"); offset != 1 {
		t.Error(offset)
	}
	cluster.Broker(leader).Start()
	cluster.ExpectWithin(30*time.Second, `partition orders-0 isr="1,2,3"`)
}

func TestMemberIsRemovedAfterSessionTimeout(t *testing.T) {
	t.Parallel()
	cluster := start(t)
	connect(t, cluster, kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("billing"))
	isStable := func() bool {
		groups := cluster.Groups()
		return len(groups) == 1 && groups[0].State == "Stable"
	}
	cluster.WaitUntil(isStable, timeout)
	billing := cluster.Group("billing").Members[0]
	if want := []klamm.TopicPartition{{Topic: "orders"}}; !slices.Equal(billing.Assigned, want) {
		t.Error(billing.Assigned)
	}
	cluster.Clock().Advance(46 * time.Second)
	isMember := func(other klamm.Member) bool { return other.ID == billing.ID }
	if members := cluster.Group("billing").Members; slices.ContainsFunc(members, isMember) {
		t.Error(members)
	}
	cluster.WaitUntil(isStable, timeout)
}

func TestTypedStepsRun(t *testing.T) {
	t.Parallel()
	cluster := start(t)
	cluster.Do(
		steps.Producer("p").Acks("1"),
		steps.Produce("p", `a "quoted" tea`, "2").To("orders-0").Offset(0),
		steps.Cut(steps.Clients, 1).As("cable").MayNotFire(true),
		steps.Heal("cable"),
		steps.PowerLoss(2).Block(steps.Survives("orders-0").Below(0)),
		steps.CreateTopic("late", steps.Partition(0).Replicas(3, 1)).Config("min.insync.replicas", 2),
		steps.At(10*time.Minute, steps.Start(2)),
		steps.Expect(expected.Partition("late-0").Leader(3).ISR(3, 1), expected.Topic("late").Partitions(1)),
		steps.ExpectEventually(expected.Partition("orders-0").ISR(1, 2, 3).ELR()).Within(30*time.Second),
	)
	if value := string(cluster.Records("orders", 0)[0].Value); value != `a "quoted" tea` {
		t.Error(value)
	}
}

func TestOptionsConfigureCluster(t *testing.T) {
	t.Parallel()
	record, data := filepath.Join(t.TempDir(), "run.klamm"), t.TempDir()
	t.Run("cluster", func(t *testing.T) {
		cluster := klamm.Start(t, klamm.Brokers(1), klamm.Advertise("localhost"), klamm.RecordFile(record), klamm.DataDir(data))
		if servers := cluster.BootstrapServers(); !strings.HasPrefix(servers, "localhost:") {
			t.Error(servers)
		}
	})
	if text, err := os.ReadFile(record); err != nil || !strings.HasPrefix(string(text), "KLAMMREC") {
		t.Errorf("%v: %.20q", err, text)
	}
	if files, err := os.ReadDir(data); err != nil || len(files) == 0 {
		t.Error(err, files)
	}
}

func TestClusterStateCanBeInspected(t *testing.T) {
	t.Parallel()
	cluster := start(t)
	if bills := cluster.CreateTopic("bills", 2, 1, map[string]string{"cleanup.policy": "compact"}); len(bills.Partitions) != 2 {
		t.Error(bills)
	}
	cluster.DeleteTopic("bills")
	if topics := cluster.Topics(); len(topics) != 1 || topics[0].Name != "orders" {
		t.Error(topics)
	}
	if elected := cluster.Trace(klamm.Filter{Kind: "LeaderElected", Topic: "orders"}); len(elected) != 1 {
		t.Error(elected)
	}
	leader := cluster.Partition("orders", 0).Leader
	if all, its, other := cluster.Metric("LeaderCount"), cluster.MetricOf(leader, "LeaderCount"), cluster.MetricOf(leader%3+1, "LeaderCount"); all != 1 || its != 1 || other != 0 {
		t.Error(all, its, other)
	}
	cluster.Run("crash 100\nadvance 1s\nstart 100")
	if !cluster.Controller(100).IsUp() {
		t.Error(cluster.Snapshot())
	}
	clock := cluster.Clock()
	clock.Pause()
	pausedAt := clock.Elapsed()
	cluster.Run("advance 1h")
	if passed := clock.Elapsed() - pausedAt; passed.Round(time.Millisecond) != time.Hour {
		t.Error(passed)
	}
	clock.Resume()
	clock.Scale(100)
}
