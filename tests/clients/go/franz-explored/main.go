// Command franz-explored is a test for `klamm explore`. Its producer is not idempotent, so it fails if a response is lost.
package main

import (
	"context"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	brokers := strings.Split(os.Getenv("KLAMM_BOOTSTRAP_SERVERS"), ",")
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.DisableIdempotentWrite(), kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		log.Fatal(err)
	}
	record, err := client.ProduceSync(context.Background(), &kgo.Record{Topic: "orders", Value: []byte("a")}).First()
	client.Close()
	if err != nil {
		log.Fatal(err)
	}
	if record.Offset != 0 {
		log.Fatal("error: the order was written twice")
	}
}
