package shop

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"

	"klamm"
)

func TestClientConnectsWithTLSAndSASL(t *testing.T) {
	t.Parallel()
	cluster := klamm.Start(t, klamm.Topic("orders", 1, 3), klamm.Secure("sasl_ssl"), klamm.User("alice", "a secret"))
	alice := cluster.Client("alice")
	mechanism := plain.Auth{User: alice.Username, Pass: alice.Password}.AsMechanism()
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Addresses()...), kgo.DefaultProduceTopic("orders"),
		kgo.DialTLSConfig(alice.TLS), kgo.SASL(mechanism))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	if offset := order(t, client, "tea"); offset != 0 {
		t.Errorf("the first order has offset %d", offset)
	}
	err = cluster.Try(func(cluster *klamm.Cluster) { cluster.Client("bob") })
	if !errors.Is(err, klamm.ErrorName("UNKNOWN_USER")) {
		t.Errorf("want UNKNOWN_USER for bob, got %v", err)
	}
}
