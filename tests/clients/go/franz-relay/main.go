// Copies the topic in to out, for python/everyday: franz-relay BOOTSTRAP relay [--fixed]
package main

import (
	"context"
	"log"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	isFixed := slices.Contains(os.Args, "--fixed")
	commits := kgo.AutoCommitInterval(200 * time.Millisecond)
	if isFixed {
		commits = kgo.DisableAutoCommit()
	}
	brokers := kgo.SeedBrokers(strings.Split(os.Args[1], ",")...)
	client, err := kgo.NewClient(brokers, kgo.ConsumerGroup("relay"), kgo.ConsumeTopics("in"), commits, kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	for {
		for _, input := range client.PollFetches(ctx).Records() {
			output := &kgo.Record{Topic: "out", Value: input.Value}
			if !isFixed {
				client.Produce(ctx, output, nil)
				continue
			}
			if err := client.ProduceSync(ctx, output).FirstErr(); err != nil {
				log.Fatal(err)
			}
			if err := client.CommitRecords(ctx, input); err != nil {
				log.Fatal(err)
			}
		}
	}
}
