// The franz-go programs of python/everyday: franz-everyday BOOTSTRAP relay|send-order [--fixed]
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
	brokers := kgo.SeedBrokers(strings.Split(os.Args[1], ",")...)
	if os.Args[2] == "relay" {
		relay(brokers, isFixed)
	} else {
		sendOrder(brokers, isFixed)
	}
}

func sendOrder(brokers kgo.Opt, isFixed bool) {
	options := []kgo.Opt{brokers, kgo.ClientID("shop"), kgo.MetadataMinAge(100 * time.Millisecond)}
	if !isFixed {
		options = append(options, kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck()))
	}
	client, err := kgo.NewClient(options...)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	if err := client.ProduceSync(context.Background(), &kgo.Record{Topic: "orders", Value: []byte("tea")}).FirstErr(); err != nil {
		log.Fatal(err)
	}
}

// relay copies the topic in to out.
func relay(brokers kgo.Opt, isFixed bool) {
	commits := kgo.AutoCommitInterval(200 * time.Millisecond)
	if isFixed {
		commits = kgo.DisableAutoCommit()
	}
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
