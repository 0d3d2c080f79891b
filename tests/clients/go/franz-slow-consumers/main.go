// Runs slow franz-go consumers. The first argument is the group protocol, and each other one is a consumer.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

const processingTime = 700 * time.Millisecond

func consume(line string) {
	words := strings.Fields(line)
	ctx := context.Background()
	options := []kgo.Opt{
		kgo.SeedBrokers(strings.Split(words[0], ",")...),
		kgo.SASL(plain.Auth{User: "app", Pass: "secret"}.AsMechanism()),
		kgo.ConsumerGroup(words[1]),
		kgo.ConsumeTopics("in"),
		kgo.DisableAutoCommit(),
		kgo.FetchMinBytes(2), // Fast mode does not shorten such a fetch, which saves CPU time.
		kgo.RequestTimeoutOverhead(3 * time.Second),
	}
	if os.Args[1] == "consumer" {
		options = append(options, kgo.ServerSideBalancer())
	}
	consumer, err := kgo.NewClient(options...)
	if err != nil {
		log.Fatal(err)
	}
	for {
		records := consumer.PollRecords(ctx, 1).Records()
		time.Sleep(processingTime)
		if len(records) == 0 {
			continue
		}
		if words[2] == "commit" {
			if err := consumer.CommitRecords(ctx, records...); err != nil {
				log.Println(line, err)
				continue
			}
		}
		fmt.Println(line)
	}
}

func main() {
	for _, line := range os.Args[2:] {
		go consume(line)
	}
	select {}
}
