package shop

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"klamm"
)

func TestOtherPartitionContinuesDuringAnError(t *testing.T) {
	t.Parallel()
	cluster := klamm.Start(t, klamm.Brokers(1), klamm.Topic("orders", 2, 1))
	cluster.OnClient("Produce").Partition("orders", 0).Error("INVALID_RECORD")
	cluster.OnClient("Fetch").Partition("orders", 0).Error("TOPIC_AUTHORIZATION_FAILED")
	client := connectWithDefaults(t, cluster, kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(100*time.Millisecond), kgo.ConsumeTopics("orders"), kgo.FetchMaxWait(100*time.Millisecond))
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	expected := []error{kerr.InvalidRecord, nil}
	for _, result := range client.ProduceSync(ctx, &kgo.Record{Partition: 0}, &kgo.Record{Partition: 1}) {
		if !errors.Is(result.Err, expected[result.Record.Partition]) {
			t.Errorf("partition %d: %v", result.Record.Partition, result.Err)
		}
	}
	for hasError, hasRecord := false, false; !hasError || !hasRecord; {
		fetches := client.PollFetches(ctx)
		for _, failure := range fetches.Errors() {
			if failure.Partition != 0 || !errors.Is(failure.Err, kerr.TopicAuthorizationFailed) {
				t.Fatal(failure)
			}
			hasError = true
		}
		hasRecord = hasRecord || fetches.NumRecords() == 1
	}
}
