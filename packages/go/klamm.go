// Package klamm starts a Kafka-compatible cluster for a test. The test can crash brokers, drop responses and
// advance the clock.
//
//	func TestOrders(t *testing.T) {
//		cluster := klamm.Start(t, klamm.Topic("orders", 6, 3))
//		// The service under test connects to cluster.BootstrapServers(), or Addresses().
//		cluster.FailOver("orders", 0) // Crash the leader. Another replica takes over.
//	}
//
// Any error fails the test at the calling line, like t.Fatal, so call this package from the test's own
// goroutine. [Cluster.Try] returns the error instead.
package klamm

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"
	"time"

	"klamm/internal/line"
	"klamm/steps"
)

// pollInterval is the time between two checks in WaitUntil.
const pollInterval = 5 * time.Millisecond

// Cluster is a running cluster. It stops when its test ends or the process that started it exits.
type Cluster struct {
	api api
}

// Start starts a cluster that runs until the test ends. A fault that never fired fails the test at the end,
// unless it was marked with MayNotFire or the test was skipped.
func Start(t testing.TB, options ...Option) *Cluster {
	t.Helper()
	return startCluster(t, options)
}

// startCluster is like Start, with further environment variables for the cluster's process.
func startCluster(t testing.TB, options []Option, environment ...string) *Cluster {
	t.Helper()
	process, err := serve(arguments(options), environment...)
	if err != nil {
		t.Fatal(err)
	}
	for _, warning := range process.ready.Warnings {
		t.Log("klamm: warning:", warning)
	}
	// Cleanups run in reverse order, so the log is complete by then.
	t.Cleanup(func() {
		t.Helper()
		for _, line := range process.unseenLog() {
			t.Log("klamm:", line)
		}
	})
	test := &failing{TB: t}
	t.Cleanup(func() {
		t.Helper()
		defer process.stop()
		process.checkTest(test)
	})
	cluster := &Cluster{api{reporter: test, process: process}}
	cluster.checkVersion()
	return cluster
}

// checkTest reports the failure of a test that has finished, or fails it if one of its faults never fired.
func (s *klammProcess) checkTest(test *failing) {
	test.Helper()
	// Report only the first failure.
	if test.hasFailed() {
		s.report(test.TB, cmp.Or(test.failure, unknownFailure), test.source)
	} else if err := end(s); err != nil && !test.Skipped() {
		test.Error(err)
		s.report(test.TB, err.Error(), "")
	}
}

func (c *Cluster) checkVersion() {
	c.api.Helper()
	var about struct {
		KlammVersion string `json:"klamm_version"`
	}
	c.api.get("/v1/cluster", &about)
	checkVersion(about.KlammVersion)
}

// BootstrapServers returns the comma-separated broker addresses, for bootstrap.servers.
func (c *Cluster) BootstrapServers() string {
	c.api.Helper()
	c.api.takeTurn()
	// The cluster may have been started in TestMain.
	c.api.process.inputs.declare()
	return c.api.process.ready.Bootstrap
}

// Addresses returns the broker addresses as a slice, for example for kgo.SeedBrokers(cluster.Addresses()...).
func (c *Cluster) Addresses() []string {
	c.api.Helper()
	return strings.Split(c.BootstrapServers(), ",")
}

// Listeners returns the comma-separated broker addresses of each additional listener, by name.
func (c *Cluster) Listeners() map[string]string {
	c.api.Helper()
	c.api.takeTurn()
	return maps.Clone(c.api.process.ready.Listeners)
}

// ContainerPorts returns the port on this machine for each container port, if the cluster replaces a
// Testcontainers container.
func (c *Cluster) ContainerPorts() map[int]int {
	c.api.Helper()
	c.api.takeTurn()
	return maps.Clone(c.api.process.ready.ContainerPorts)
}

// ControlAddress returns the base URL of the control API, for operations that this package does not wrap. The
// API is described at /v1/openapi.json.
func (c *Cluster) ControlAddress() string {
	c.api.Helper()
	c.api.takeTurn()
	return c.api.process.ready.HTTP
}

// tryPanic is the panic value that aborts a Try.
type tryPanic struct{ err error }

// Error returns the message that a panic outside a Try prints.
func (p tryPanic) Error() string {
	return p.err.Error()
}

// catcher is a reporter that aborts a Try instead of failing the test.
type catcher struct{}

func (catcher) Helper() {}

func (catcher) Fatal(args ...any) {
	err, isError := args[0].(error)
	if !isError {
		err = errors.New(fmt.Sprint(args...))
	}
	panic(tryPanic{err})
}

// Try calls a function with the cluster and returns the error that would have failed the test: an [Error],
// whose name can be matched with [errors.Is], or a [Failure]. It may be called from any goroutine.
func (c *Cluster) Try(what func(cluster *Cluster)) error {
	return catch(func() { what(&Cluster{api{reporter: catcher{}, process: c.api.process, scope: c.api.scope}}) })
}

// catch calls a function, and returns the error of a [tryPanic].
func catch(function func()) (err error) {
	defer func() {
		if caught := recover(); caught != nil {
			end, isOurs := caught.(tryPanic)
			if !isOurs {
				panic(caught)
			}
			err = end.err
		}
	}()
	function()
	return nil
}

// WaitUntil polls a condition until it is true. It waits in real time, so that clients can make progress.
func (c *Cluster) WaitUntil(condition func() bool, timeout time.Duration) {
	c.api.Helper()
	c.api.takeTurn()
	deadline := time.Now().Add(timeout)
	for !condition() {
		if time.Now().After(deadline) {
			c.api.Fatal(&Failure{Message: fmt.Sprintf("the condition was not met within %v", timeout)})
		}
		time.Sleep(pollInterval)
	}
}

// Expect checks scenario expectations immediately, one per line, for example "partition orders-0 leader=2".
func (c *Cluster) Expect(expectations string) {
	c.api.Helper()
	c.api.steps("expect {" + expectations + "\n}")
}

// ExpectWithin waits until all expectations pass at the same time. The timeout is in cluster time.
func (c *Cluster) ExpectWithin(within time.Duration, expectations string) {
	c.api.Helper()
	c.api.steps("expect-eventually within=" + line.Time(within) + " {" + expectations + "\n}")
}

// Run runs scenario steps, one per line, for example "crash 1". It stops at the first failure.
func (c *Cluster) Run(text string) {
	c.api.Helper()
	c.api.steps(text)
}

// Do runs typed steps and stops at the first failure. If any step is invalid, none is run.
func (c *Cluster) Do(all ...steps.Step) {
	c.api.Helper()
	lines := make([]*line.Line, len(all))
	for at, step := range all {
		lines[at] = step.Step()
	}
	c.api.steps(lines)
}

// PlayScenario plays the steps of the [Scenario] option, once the scenario's application is ready. Unlike in
// [Cluster.Run], advance waits instead of moving the cluster's clock, so clients keep sending heartbeats.
func (c *Cluster) PlayScenario() {
	c.api.Helper()
	c.api.runScript("/v1/steps/play", nil, script{Steps: ""})
}

// Scenario runs a scenario file. The file must contain only steps.
func (c *Cluster) Scenario(file string) {
	c.api.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		c.api.Fatal(err)
	}
	err = c.Try(func(c *Cluster) { c.Run(string(text)) })
	var apiErr *Error
	if errors.As(err, &apiErr) && apiErr.Name == "INVALID_STEPS" {
		why := "%s is not valid for this cluster, so no step was run. " +
			"If the file configures its own cluster, run it with: klamm scenario run %s\n%s"
		apiErr.Message = fmt.Sprintf(why, file, file, apiErr.Message)
	}
	if err != nil {
		c.api.Fatal(err)
	}
}

// End heals all faults and frees the names defined by steps, so that another test can reuse the cluster. A
// fault that never fired fails the test, unless it was marked with MayNotFire. The same happens automatically
// when the test ends.
func (c *Cluster) End() {
	c.api.Helper()
	c.api.takeTurn()
	if err := end(c.api.process); err != nil {
		c.api.Fatal(err)
	}
}
