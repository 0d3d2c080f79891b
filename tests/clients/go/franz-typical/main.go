// Runs a typical test with franz-go for each line of stdin.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

const topic = "typical"

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	ctx, brokers := context.Background(), kgo.SeedBrokers(strings.Split(os.Args[1], ",")...)
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		ending, group, _ := strings.Cut(lines.Text(), " ")
		producer, err := kgo.NewClient(brokers, kgo.RecordPartitioner(kgo.ManualPartitioner()))
		must(err)
		for partition := range int32(2) {
			must(producer.ProduceSync(ctx, &kgo.Record{Topic: topic, Partition: partition, Value: []byte("a")}).FirstErr())
		}
		producer.Close()
		consumer, err := kgo.NewClient(brokers, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit())
		must(err)
		for count := 0; count == 0; {
			fetches := consumer.PollFetches(ctx)
			must(fetches.Err())
			count = fetches.NumRecords()
		}
		if ending != "keep" {
			must(consumer.CommitUncommittedOffsets(ctx))
			consumer.Close()
		}
		fmt.Println("done")
	}
}
