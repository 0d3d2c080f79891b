package shop

import (
	"slices"
	"strings"
	"testing"
	"time"

	"klamm"
)

func TestRetryIsListedAfterTheLostAcknowledgement(t *testing.T) {
	t.Parallel()
	cluster := start(t)
	lost := cluster.LoseAck("orders")
	order(t, connect(t, cluster), "tea")
	lost.WaitUntilFired(1, time.Minute)
	sent := cluster.OnClient("Produce").Partition("orders", 0).WaitForRequests(2, time.Minute)
	first, retry := sent[0], sent[1]
	if first.Outcome != "closed-by-broker" || len(first.Faults) != 1 || !slices.Equal(first.Topics, []string{"orders"}) {
		t.Errorf("%+v", first)
	}
	if len(retry.Faults) != 0 || retry.AtMs <= first.AtMs {
		t.Errorf("%+v", retry)
	}
	if others := cluster.OnClient("").Client("other").Requests(); len(others) != 0 {
		t.Errorf("%+v", others)
	}
}

func TestWaitForAFaultReportsWhyItHasNotFired(t *testing.T) {
	t.Parallel()
	err := start(t).Try(func(c *klamm.Cluster) {
		c.OnClient("Fetch").MayNotFire().Drop().WaitUntilFired(1, 20*time.Millisecond)
	})
	if err == nil || !strings.Contains(err.Error(), "never fired: no request matched") {
		t.Error(err)
	}
}
