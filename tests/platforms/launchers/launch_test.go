// Package launch starts and stops a cluster with the Go module.
package launch

import (
	"testing"

	"klamm"
)

func TestFailOver(t *testing.T) {
	cluster := klamm.Start(t, klamm.Topic("orders", 1, 3), klamm.DataDir("data"))
	cluster.FailOver("orders", 0)
}
