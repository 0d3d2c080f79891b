// franz-go authenticates with a delegation token, produces a record to topic t and consumes it. Arguments:
// BOOTSTRAP ID HMAC.
package main

import (
	"context"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	. "klamm/clients/common"
)

func main() { Main("franz-token", run) }

func run(bootstrap, _ string) string {
	token := scram.Auth{User: os.Args[2], Pass: os.Args[3], IsToken: true}
	ctx, cancel := context.WithTimeout(context.Background(), 60*time.Second)
	defer cancel()
	for _, mechanism := range []string{"SCRAM-SHA-256", "SCRAM-SHA-512"} {
		saslMechanism := token.AsSha256Mechanism()
		if mechanism == "SCRAM-SHA-512" {
			saslMechanism = token.AsSha512Mechanism()
		}
		client, err := kgo.NewClient(kgo.SeedBrokers(Seeds(bootstrap)...), kgo.SASL(saslMechanism), kgo.ConsumeTopics("t"))
		Must(err, "client")
		Must(client.ProduceSync(ctx, &kgo.Record{Topic: "t", Value: []byte(mechanism)}).FirstErr(), mechanism)
		for found := false; !found; {
			fetches := client.PollFetches(ctx)
			Must(fetches.Err0(), "poll")
			fetches.EachRecord(func(record *kgo.Record) { found = found || string(record.Value) == mechanism })
		}
		client.Close()
	}
	return "mechanisms=2"
}
