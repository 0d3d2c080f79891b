package shop

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"klamm"
)

const duplicate = "warning[record-duplicated]: shop wrote 1 record twice to orders-0 at offsets 0 and 1"

// orderTwice returns a cluster in which a retry has duplicated an order.
func orderTwice(t *testing.T) *klamm.Cluster {
	t.Helper()
	cluster := start(t)
	cluster.On("Produce").Nth(1).CloseAfter()
	order(t, connect(t, cluster, kgo.ClientID("shop"), kgo.DisableIdempotentWrite()), "tea")
	return cluster
}

func TestDuplicateFailsAssertionUnlessAllowed(t *testing.T) {
	t.Parallel()
	cluster := orderTwice(t)
	finding := cluster.Findings()[0]
	if finding.String() != duplicate || !slices.Equal(finding.Offsets, []int64{0, 1}) || finding.Fault.Fired != 1 {
		t.Errorf("%#v", finding)
	}
	cluster.AssertNoFindings("record-duplicated")
	err := cluster.Try(func(c *klamm.Cluster) { c.AssertNoFindings() })
	if err == nil || !strings.Contains(err.Error(), duplicate) {
		t.Error(err)
	}
}

func TestNextTestOnASharedClusterHasNoEarlierFindings(t *testing.T) {
	t.Parallel()
	cluster := orderTwice(t)
	t.Run("next", func(t *testing.T) { cluster.For(t).AssertNoFindings() })
}

func TestFailedTestLogsFindings(t *testing.T) {
	t.Parallel()
	if os.Getenv(failing) != "" {
		orderTwice(t)
		t.Fatal("charged twice")
	}
	output, err := selfTest(t.Name(), failing+"=1", "KLAMM_REPORT=", "CI=", "KLAMM_SEED=42").CombinedOutput()
	if err == nil || !strings.Contains(string(output), "klamm: "+duplicate) || !strings.Contains(string(output), "set KLAMM_SEED=42 ") {
		t.Errorf("%v:\n%s", err, output)
	}
}

func TestFaultThatCannotApplyHasAShortErrorAboutItsOwnPartition(t *testing.T) {
	t.Parallel()
	cluster := klamm.Start(t, klamm.Topic("audit", 3, 3), klamm.Topic("orders", 1, 3))
	cluster.BrokersDown()
	err := cluster.Try(func(c *klamm.Cluster) { c.InsertPoisonPill("orders", 0) })
	if err == nil || !strings.HasSuffix(err.Error(), "start or resume its brokers") || strings.Contains(err.Error(), "audit") {
		t.Error(err)
	}
}
