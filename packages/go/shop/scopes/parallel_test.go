package scopes

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"klamm"
)

// several runs subtests that are named after their index.
func several(t *testing.T, count int, test func(t *testing.T)) {
	for index := range count {
		t.Run(fmt.Sprint(index), test)
	}
}

// TestEveryParallelLimit reruns the tests whose names start with TestParallel.
func TestEveryParallelLimit(t *testing.T) {
	for _, limit := range []int{1, 2, 8} {
		output := runChild(t, "^TestParallel", limit)
		output.has("--- PASS: TestParallel", "\nPASS\n")
		output.lacks("FAIL")
	}
}

func TestParallelOutageDoesNotFailAnotherTest(t *testing.T) {
	several(t, 3, func(t *testing.T) {
		t.Parallel()
		cluster := kafka.For(t)
		wantHealthy(t, cluster)
		if err := connect(t, cluster).ProduceSync(t.Context(), kgo.StringRecord(t.Name())).FirstErr(); err != nil {
			t.Fatal(err)
		}
		wantRecords(t, cluster, "orders", t.Name())
		cluster.BrokersDown()
	})
}

func TestParallelAfterForKeepsTheRecordsOfTheTest(t *testing.T) {
	several(t, 4, func(t *testing.T) {
		cluster := kafka.For(t)
		cluster.Produce("orders", "before "+t.Name())
		t.Parallel()
		// Addresses takes the turn again.
		if err := connect(t, cluster).ProduceSync(t.Context(), kgo.StringRecord("after "+t.Name())).FirstErr(); err != nil {
			t.Fatal(err)
		}
		wantRecords(t, cluster, "orders", "before "+t.Name(), "after "+t.Name())
	})
}

// The next two tests are paused with the turn until all serial tests of the package have finished.
func TestParallelAfterForAtTheTopLevel(t *testing.T) {
	cluster := kafka.For(t)
	cluster.Produce("orders", "tea")
	t.Parallel()
	wantRecords(t, cluster, "orders", "tea")
}

func TestParallelAfterForWithASubtest(t *testing.T) {
	kafka.For(t).Produce("orders", "cake")
	t.Parallel()
	t.Run("inner", func(t *testing.T) { wantRecords(t, kafka.For(t), "orders", "cake") })
}

func TestParallelSubtestsGetASlotThatWaitersOccupy(t *testing.T) {
	several(t, 10, func(t *testing.T) {
		t.Parallel()
		parent := t.Name()
		kafka.For(t).Produce("orders", parent)
		several(t, 2, func(t *testing.T) {
			t.Parallel()
			cluster := kafka.For(t)
			cluster.Produce("orders", t.Name())
			wantRecords(t, cluster, "orders", parent, t.Name())
		})
	})
}

func TestParallelSubtestsUseTheClusterOfTheirParent(t *testing.T) {
	several(t, 3, func(t *testing.T) {
		t.Parallel()
		cluster := kafka.For(t)
		several(t, 3, func(t *testing.T) {
			t.Parallel()
			cluster.Produce("orders", t.Name())
			cluster.WaitForMatchingRecords("orders", 1, timeout, func(record klamm.TopicRecord) bool { return record.Text() == t.Name() })
		})
	})
}

func TestParallelSubtestsKeepTheFaultsOfASerialParent(t *testing.T) {
	cluster := kafka.For(t)
	several(t, 3, func(t *testing.T) {
		inner := kafka.For(t)
		t.Parallel()
		if inner.Broker(3).IsUp() {
			t.Error("the parent's broker was started")
		}
	})
	// The last subtest is paused with the turn, and must not own this fault.
	cluster.Broker(3).Stop()
}

func TestParallelSubtestThatBeganBeforeItsParent(t *testing.T) {
	t.Run("inner", func(t *testing.T) {
		cluster := kafka.For(t)
		cluster.Produce("orders", "inner")
		t.Parallel()
		wantRecords(t, cluster, "orders", "inner", "parent")
	})
	kafka.For(t).Produce("orders", "parent")
}

func TestParallelTestsTakeTwoClustersInOppositeOrder(t *testing.T) {
	other := klamm.Start(t, klamm.Brokers(1), klamm.Topic("orders", 1, 1))
	for name, clusters := range map[string][]*klamm.Cluster{"forward": {kafka, other}, "backward": {other, kafka}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, cluster := range clusters {
				cluster.For(t).Produce("orders", name)
			}
			for _, cluster := range clusters {
				wantRecords(t, cluster.For(t), "orders", name)
			}
		})
	}
}

func TestPausedTestLosesItsTurnIfAnotherTestBlocksOnItsOwnLock(t *testing.T) {
	t.Run("paused", func(t *testing.T) {
		cluster := kafka.For(t)
		cluster.Produce("orders", "paused")
		t.Parallel()
		wantRecords(t, cluster, "orders", "paused")
	})
	var group sync.WaitGroup
	group.Go(func() { t.Run("waiter", func(t *testing.T) { wantRecords(t, kafka.For(t), "orders") }) })
	group.Wait()
}

func TestPausedTestFailsIfItsFaultsWereHealed(t *testing.T) {
	if isChild() {
		t.Run("calls", func(t *testing.T) {
			cluster := kafka.For(t)
			cluster.Broker(1).Crash()
			t.Parallel()
			cluster.Addresses()
			fmt.Fprintln(os.Stderr, "the test continued")
		})
		t.Run("returns", func(t *testing.T) {
			kafka.For(t).LoseAck("orders")
			t.Parallel()
		})
		t.Run("fails", func(t *testing.T) {
			kafka.For(t)
			t.Parallel()
			t.Error("on purpose")
		})
		t.Run("bystander", func(t *testing.T) { wantHealthy(t, kafka.For(t)) })
		return
	}
	for _, limit := range []int{1, 2, 8} {
		output := runChild(t, t.Name(), limit)
		output.has("FAIL: "+t.Name()+"/calls", "FAIL: "+t.Name()+"/returns", "PASS: "+t.Name()+"/bystander", "this test lost its turn")
		output.lacks("the test continued", "never fired")
		if count := strings.Count(output.text, "Call t.Parallel before injecting faults"); count != 2 {
			t.Errorf("the advice appears %d times, want 2:\n%s", count, output.text)
		}
	}
}
