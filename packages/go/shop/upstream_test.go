package shop

import (
	"testing"

	"klamm"
)

func TestProxyInjectsFaultsInFrontOfUpstream(t *testing.T) {
	upstream := klamm.Start(t, klamm.Brokers(2), klamm.Topic("t", 1, 2))
	cluster := klamm.Start(t, klamm.Upstream(upstream.BootstrapServers()))
	rejected := cluster.On("Produce").Topic("t").Nth(1).Error("NOT_LEADER_OR_FOLLOWER")
	cluster.Run("producer p retries=3\nproduce p a")
	if fired, records := rejected.Fired(), upstream.Records("t", 0); fired != 1 || len(records) != 1 {
		t.Errorf("it fired %d times, and there are %d records", fired, len(records))
	}
}

func TestTestsTakeTurnsAndHealTheirFaultsBehindAProxy(t *testing.T) {
	upstream := klamm.Start(t, klamm.Brokers(1), klamm.Topic("orders", 1, 1))
	proxy := klamm.Start(t, klamm.Upstream(upstream.BootstrapServers()))
	for _, name := range []string{"first", "second"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := proxy.For(t)
			order(t, connect(t, cluster), name)
			cluster.On("Produce").MayNotFire().Error("INVALID_RECORD")
		})
	}
}
