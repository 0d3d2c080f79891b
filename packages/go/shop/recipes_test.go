package shop

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"klamm"
)

// connectWithDefaults creates a client that has its default timeouts.
func connectWithDefaults(t *testing.T, cluster *klamm.Cluster, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(cluster.Addresses()...), kgo.DefaultProduceTopic("orders"))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

func TestIdempotentProducerSurvivesALostAckAndReportsARejection(t *testing.T) {
	t.Parallel()
	cluster := start(t)
	client := connectWithDefaults(t, cluster)
	order(t, client, "tea")
	cluster.LoseAck("orders")
	order(t, client, "cake")
	cluster.RejectProduce("orders")
	if err := client.ProduceSync(t.Context(), kgo.StringRecord("pie")).FirstErr(); !errors.Is(err, kerr.InvalidRecord) {
		t.Error(err)
	}
	if records := cluster.Records("orders", 0); len(records) != 2 {
		t.Error(records)
	}
}

func TestWriteFollowsTheInitialRecordsAfterAnOutage(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "orders")
	if err := os.WriteFile(file, []byte("tea\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	cluster := klamm.Start(t, klamm.Records("orders", file))
	cluster.BrokersDown().Heal()
	order(t, connectWithDefaults(t, cluster), "cake")
	if records := cluster.Records("orders", 0); len(records) != 2 {
		t.Error(records)
	}
}

func TestRebalanceMidBatchRejectsTheCommit(t *testing.T) {
	t.Parallel()
	cluster := start(t)
	cluster.InsertTombstone("orders", 0)
	cluster.RebalanceMidBatch("billing")
	client := connectWithDefaults(t, cluster, kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("billing"))
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	records := client.PollFetches(ctx).Records()
	if len(records) != 1 || records[0].Value != nil {
		t.Fatal(records)
	}
	if err := client.CommitRecords(ctx, records...); !errors.Is(err, kerr.UnknownMemberID) {
		t.Error(err)
	}
}
