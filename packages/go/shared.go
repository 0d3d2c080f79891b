package klamm

import (
	"cmp"
	"errors"
	"fmt"
	"sync"
	"testing"
)

var (
	// sharedClusters holds the clusters of [Shared] by their options.
	sharedClusters = map[string]*Cluster{}
	startingShared sync.Mutex
)

// Shared returns the cluster that all tests of the package share if they pass the same options. The first call
// starts it, and it runs until the test binary exits. The tests take turns, as [Cluster.For] describes.
func Shared(t testing.TB, options ...Option) *Cluster {
	t.Helper()
	cluster, err := sharedCluster(options)
	if err != nil {
		t.Fatal(err)
	}
	return cluster.For(t)
}

func sharedCluster(options []Option) (*Cluster, error) {
	startingShared.Lock()
	defer startingShared.Unlock()
	key := fmt.Sprintf("%q", options)
	if sharedClusters[key] == nil {
		cluster, err := Launch(options...)
		if err != nil {
			return nil, err
		}
		sharedClusters[key] = cluster
	}
	return sharedClusters[key], nil
}

// For returns the cluster for use in one test, whose errors fail that test. Tests take turns, so it waits until no
// other test uses the cluster, except the test's own outer tests. Waits for records and findings omit what other
// tests did; see [Cluster.IncludeEarlierTests]. When the test ends, a fault that never fired fails it, a failure
// writes a report, and its faults are healed and its nodes restored.
//
// Call t.Parallel first. A test that `go test` pauses, in t.Parallel or until its parallel subtests can run, can
// lose its turn. It takes the turn again at its next call of the cluster, and fails if it had injected faults.
func (c *Cluster) For(t testing.TB) *Cluster {
	t.Helper()
	process := c.api.process
	// The cluster may have been started in TestMain.
	process.inputs.declare()
	scope, isNew := process.turns.scopeOf(t)
	if isNew {
		t.Cleanup(func() {
			t.Helper()
			process.finishTest(scope)
		})
	}
	cluster := &Cluster{api{reporter: scope.test, process: process, scope: scope}}
	cluster.api.takeTurn()
	return cluster
}

// finishTest checks the faults of a test, reports its failure, and passes the turn on.
func (s *klammProcess) finishTest(scope *testScope) {
	test := scope.test
	test.Helper()
	wasInterrupted, healedFaults := s.turns.interruption(scope)
	if healedFaults != nil && !test.Skipped() && test.failure != healedFaults.Error() {
		test.Error(healedFaults)
		test.failure = cmp.Or(test.failure, healedFaults.Error())
	}
	hasFailed := test.hasFailed()
	if hasFailed && wasInterrupted && healedFaults == nil {
		test.Log("klamm: this test lost its turn on the shared cluster while it waited for other tests. Until its next " +
			"call of the cluster, its records belonged to another test, whose faults could affect its clients. " +
			"Call t.Parallel first, and then klamm.Shared or For, also in each parallel subtest")
	}
	err := s.turns.finish(scope, hasFailed, func() {
		test.Helper()
		s.checkTest(test)
	})
	if err != nil {
		test.Error(err)
	}
	for _, line := range s.unseenLog() {
		test.Log("klamm:", line)
	}
}

// IncludeEarlierTests makes this test's waits for records, its findings and the account of its failure include
// what the earlier tests on a shared cluster did.
func (c *Cluster) IncludeEarlierTests() {
	c.api.Helper()
	c.api.post("/v1/tests/include-earlier", nil, nil)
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
	c.api.takeTurn()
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
