// Package launch starts and stops a cluster with the Go module.
package launch

import (
	"os"
	"strconv"
	"testing"
	"time"

	"klamm"
)

func TestFailOver(t *testing.T) {
	cluster := klamm.Start(t, klamm.Topic("orders", 1, 3), klamm.DataDir("data"))
	cluster.FailOver("orders", 0)
	seconds, _ := strconv.Atoi(os.Getenv("SLEEP_SECONDS"))
	duration := time.Duration(seconds) * time.Second
	time.Sleep(duration)
	if elapsed := cluster.Clock().Elapsed(); elapsed < duration {
		t.Errorf("the cluster's clock is behind: %v", elapsed)
	}
}
