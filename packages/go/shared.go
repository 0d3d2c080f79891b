package klamm

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
)

// sharing tracks the tests that use a shared cluster.
type sharing struct {
	mutex sync.Mutex
	// tests is the number of tests that are running.
	tests int
	// hasPassed is true if a test has passed since the faults were last checked.
	hasPassed bool
	// logged is the latest line of klamm's log that a test has shown.
	logged string
	// isClosed is true after [Cluster.Close].
	isClosed bool
}

var (
	// sharedClusters holds the clusters of [Shared] by their options.
	sharedClusters = map[string]*Cluster{}
	startingShared sync.Mutex
)

// Shared returns the cluster that all tests of the package share if they pass the same options. The first call
// starts it, and it runs until the test binary exits. See [Cluster.For] for what happens when a test ends.
func Shared(t testing.TB, options ...Option) *Cluster {
	t.Helper()
	startingShared.Lock()
	defer startingShared.Unlock()
	key := fmt.Sprintf("%q", options)
	if sharedClusters[key] == nil {
		cluster, err := Launch(options...)
		if err != nil {
			t.Fatal(err)
		}
		sharedClusters[key] = cluster
	}
	return sharedClusters[key].For(t)
}

// For returns the cluster for use in one test, whose errors fail that test. When the test ends, a fault that
// never fired fails it, a failure writes a report, and the cluster is restored as by [Cluster.Restore].
//
// If tests use the cluster at the same time, the faults are checked and the cluster is restored when the last of
// them ends.
func (c *Cluster) For(t testing.TB) *Cluster {
	t.Helper()
	process, test := c.api.process, &failing{TB: t}
	// The cluster may have been started in TestMain.
	process.inputs.declare()
	state := &process.sharing
	state.mutex.Lock()
	defer state.mutex.Unlock()
	if state.tests == 0 {
		// A proxy has no findings, and a cluster that has died fails the test's first call.
		_ = process.send("POST", "/v1/findings/clear", nil, nil)
	}
	state.tests++
	t.Cleanup(func() {
		t.Helper()
		state.mutex.Lock()
		defer state.mutex.Unlock()
		state.tests--
		if state.isClosed {
			return
		}
		hasFailed := test.hasFailed()
		state.hasPassed = state.hasPassed || !hasFailed && !t.Skipped()
		if hasFailed {
			process.report(t, cmp.Or(test.failure, unknownFailure), test.source)
		}
		if state.tests > 0 {
			return
		}
		// Report only the first failure. A skipped test fails only for a test that has passed alongside it.
		mustFire := state.hasPassed && !hasFailed
		state.hasPassed = false
		if err := end(process); err != nil && mustFire {
			t.Error(err)
			process.report(t, err.Error(), "")
		}
		if err := process.send("POST", "/v1/restore", nil, nil); err != nil {
			t.Error(err)
		}
		for _, line := range state.unseen(process.laterLog()) {
			t.Log("klamm:", strings.TrimPrefix(line, "klamm: "))
		}
	})
	return &Cluster{api{test, process}}
}

// unseen returns the lines of the log that no test has shown yet.
func (s *sharing) unseen(log []string) []string {
	first := len(log)
	for first > 0 && log[first-1] != s.logged {
		first--
	}
	if len(log) > 0 {
		s.logged = log[len(log)-1]
	}
	return log[first:]
}

// Restore heals all faults, starts all nodes and lets the clock run at normal speed. Topics, groups and
// connections remain. It returns once all replicas are in sync. Like [Cluster.End], it fails the test if a fault
// never fired.
func (c *Cluster) Restore() {
	c.api.Helper()
	c.endThen("/v1/restore")
}

// Reset returns the cluster to its initial state, at the same addresses. Only the topics, users and configuration
// that it was started with remain. Clients must be created again. Like [Cluster.End], it fails the test if a fault
// never fired.
func (c *Cluster) Reset() {
	c.api.Helper()
	c.endThen("/v1/reset")
}

func (c *Cluster) endThen(path string) {
	c.api.Helper()
	err := end(c.api.process)
	c.api.post(path, nil, nil)
	if path == "/v1/reset" {
		// The new cluster reuses the IDs of faults.
		c.api.process.origins.Clear()
	}
	// A reset also replaces a cluster that has died.
	if err != nil && !errors.Is(err, ErrorName("CLUSTER_DEAD")) {
		c.api.Fatal(err)
	}
}
