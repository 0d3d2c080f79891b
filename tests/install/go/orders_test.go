// Package orders has the first test that a new user writes after adding klamm to a module.
package orders

import (
	"testing"
	"time"

	"klamm"
)

func TestOrdersSurviveTheLossOfALeader(t *testing.T) {
	cluster := klamm.Start(t, klamm.Topic("orders", 6, 3))
	leader := cluster.Partition("orders", 0).Leader
	cluster.Broker(leader).Crash()
	cluster.Clock().Advance(12 * time.Second)
	cluster.ExpectWithin(10*time.Second, "partition orders-0 leader-epoch=1")
}
