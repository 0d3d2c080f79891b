package scopes

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"klamm"
)

func TestWaitOmitsEarlierTestsAndIncludesTestMain(t *testing.T) {
	t.Run("first", func(t *testing.T) { kafka.For(t).Produce("prices", "earlier") })
	t.Run("second", func(t *testing.T) {
		cluster := kafka.For(t)
		wantRecords(t, cluster, "prices", "from TestMain")
		err := cluster.Try(func(cluster *klamm.Cluster) { cluster.WaitForRecords("prices", 2, 0) })
		if !errors.Is(err, klamm.ErrorName("TIMEOUT")) {
			t.Errorf("got %v; want a timeout", err)
		}
		isEarlier := func(record klamm.TopicRecord) bool { return record.Text() == "earlier" }
		if !slices.ContainsFunc(cluster.Records("prices", 0), isEarlier) {
			t.Error("Records omits the earlier test's record")
		}
		cluster.IncludeEarlierTests()
		cluster.WaitForMatchingRecords("prices", 1, timeout, isEarlier)
	})
}

func TestSubtestSeesTheRecordsAndKeepsTheFaultsOfItsParent(t *testing.T) {
	cluster := kafka.For(t)
	cluster.Produce("orders", "parent")
	dropped := cluster.OnClient("JoinGroup").MayNotFire().Drop()
	for _, name := range []string{"first", "second"} {
		t.Run(name, func(t *testing.T) {
			inner := kafka.For(t)
			// The parent's cluster works in a subtest too.
			cluster.Produce("orders", name)
			wantRecords(t, inner, "orders", "parent", name)
			inner.Broker(3).Stop()
		})
	}
	wantRecords(t, cluster, "orders", "parent", "first", "second")
	wantHealthy(t, cluster)
	if !dropped.Armed() {
		t.Error("a subtest healed its parent's fault")
	}
}

func TestSecondCallReturnsTheSameScope(t *testing.T) {
	lost := kafka.For(t).LoseAck("orders")
	// A new scope would have its own step session.
	kafka.For(t).Run("producer p retries=3")
	kafka.For(t).Run("produce p tea to=orders-0")
	if lost.Fired() != 1 {
		t.Error(lost)
	}
}

func TestUnfiredFaultFailsOnlyItsOwner(t *testing.T) {
	if isChild() {
		t.Run("owner", func(t *testing.T) {
			t.Parallel()
			klamm.Shared(t, klamm.Topic("orders", 1, 3)).LoseAck("orders")
		})
		t.Run("bystander", func(t *testing.T) {
			t.Parallel()
			cluster := klamm.Shared(t, klamm.Topic("orders", 1, 3))
			cluster.Produce("orders", "tea")
			wantRecords(t, cluster, "orders", "tea")
		})
		return
	}
	runChild(t, t.Name(), 2).has("FAIL: "+t.Name()+"/owner", "it never fired", "PASS: "+t.Name()+"/bystander")
}

func TestAccountOmitsThePoisonPillOfAnEarlierTest(t *testing.T) {
	if !isChild() {
		output := runChild(t, t.Name(), 1)
		output.has("PASS: "+t.Name()+"/first", "an unrelated assertion failed", "klamm: ")
		output.lacks("value-not-decodable")
		return
	}
	schemas := t.TempDir()
	if err := os.WriteFile(filepath.Join(schemas, "orders-value.avsc"), []byte(`"string"`), 0o600); err != nil {
		t.Fatal(err)
	}
	options := []klamm.Option{klamm.Topic("orders", 1, 3), klamm.Schemas(schemas)}
	var client *kgo.Client
	consume := func(t *testing.T) {
		if err := client.CommitRecords(t.Context(), client.PollFetches(t.Context()).Records()...); err != nil {
			t.Fatal(err)
		}
	}
	parent := t
	t.Run("first", func(t *testing.T) {
		cluster := klamm.Shared(t, options...)
		cluster.InsertPoisonPill("orders", 0)
		client = connect(parent, cluster, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))
		consume(t)
	})
	t.Run("second", func(t *testing.T) {
		klamm.Shared(t, options...).Produce("orders", "valid")
		consume(t)
		t.Error("an unrelated assertion failed")
	})
}

func TestCloseReportsTheUnfiredFaultsOfATestAndOfTheFixture(t *testing.T) {
	cluster, err := klamm.Launch(klamm.Brokers(1))
	if err != nil {
		t.Fatal(err)
	}
	cluster.On("JoinGroup").Drop()
	t.Run("passes", func(t *testing.T) { cluster.For(t) })
	cluster.For(t).On("Heartbeat").Drop()
	err = cluster.Close()
	if err == nil || !strings.Contains(err.Error(), "JoinGroup") || !strings.Contains(err.Error(), "Heartbeat") {
		t.Errorf("got %v; want both faults", err)
	}
}
