package klamm

import (
	"fmt"
	"net/url"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Exploration configures [Explore]. Its zero value explores the default faults for all clients.
type Exploration struct {
	// Faults selects the faults, separated by commas: "default", "all", or names such as "rebalance".
	Faults string
	// IgnoreClients are glob patterns for the client IDs that get no faults, such as "test-*".
	IgnoreClients []string
	// Options configure the cluster of each run.
	Options []Option
}

// ReplayFault injects the faults of a token from an exploration when their requests arrive. The test fails at
// its end if they never do.
func (c *Cluster) ReplayFault(token string) {
	c.api.Helper()
	c.api.post("/v1/exploration/replay", map[string]any{"token": token}, nil)
}

// Explore calls test once without faults, and again for each fault that could affect it, each time with a new
// cluster. It fails if the test fails twice under the same fault. The test must use the testing.TB that it
// receives.
func Explore(t testing.TB, exploration Exploration, test func(t testing.TB, cluster *Cluster)) {
	t.Helper()
	withoutFaults := func() []string {
		t.Helper()
		run := exploration.execute(t, nil, test)
		if run.failed {
			t.Fatal("the test failed without faults:\n" + run.output())
		}
		return run.state.Tokens
	}
	tokens := withoutFaults()
	var failures []string
	passed := 0
	for _, token := range tokens {
		switch run := exploration.execute(t, &token, test); {
		case run.isBroken() && exploration.execute(t, &token, test).isBroken():
			failures = append(failures, fmt.Sprintf("%s\nThen the test failed:\n%s\nIn a test: cluster.ReplayFault(%q)",
				strings.Join(run.state.Fired, "\n"), run.output(), token))
		case run.failed:
			t.Log("klamm: flaky:", token)
		case len(run.state.Fired) == 0:
			t.Log("klamm: never fired:", token)
		default:
			passed++
		}
	}
	if len(failures) > 0 {
		// The machine or a shared resource may have broken the test in the meantime.
		withoutFaults()
		t.Fatalf("FAILED under %d of %d faults\n\n%s", len(failures), len(tokens), strings.Join(failures, "\n\n"))
	}
	if passed == 0 {
		t.Fatal("no fault was tested; check that the test produces or consumes on its cluster")
	}
	t.Logf("klamm: passed under %d of %d faults", passed, len(tokens))
}

// execute runs the test in its own goroutine, which FailNow ends, and then runs its cleanups.
func (e Exploration) execute(t testing.TB, token *string, test func(testing.TB, *Cluster)) *exploredRun {
	run := &exploredRun{TB: t}
	query := url.Values{"ignore_clients": {strings.Join(e.IgnoreClients, ",")}}
	if e.Faults != "" {
		query.Set("faults", e.Faults)
	}
	run.call(func() {
		cluster := Start(run, e.Options...)
		cluster.api.post("/v1/exploration", map[string]any{"token": token}, nil)
		run.Cleanup(func() { cluster.api.get("/v1/exploration?"+query.Encode(), &run.state) })
		test(run, cluster)
	})
	for _, cleanup := range slices.Backward(run.cleanups) {
		run.call(cleanup)
	}
	return run
}

// exploredRun is a testing.TB that keeps the failures of one run to itself.
type exploredRun struct {
	testing.TB
	state struct{ Fired, Tokens []string }

	mutex    sync.Mutex
	failed   bool
	lines    []string
	cleanups []func()
}

func (r *exploredRun) call(function func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer func() {
			if caught := recover(); caught != nil {
				r.Error("panic:", caught)
			}
		}()
		function()
	}()
	<-done
}

func (r *exploredRun) isBroken() bool { return r.failed && len(r.state.Fired) > 0 }

func (r *exploredRun) output() string { return strings.Join(r.lines, "\n") }

func (r *exploredRun) Cleanup(cleanup func()) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.cleanups = append(r.cleanups, cleanup)
}

func (r *exploredRun) Fail() {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.failed = true
}

func (r *exploredRun) Failed() bool {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return r.failed
}

func (r *exploredRun) Log(args ...any) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.lines = append(r.lines, strings.TrimSpace(fmt.Sprintln(args...)))
}

func (r *exploredRun) Logf(format string, args ...any) { r.Log(fmt.Sprintf(format, args...)) }

func (r *exploredRun) FailNow() {
	r.Fail()
	runtime.Goexit()
}

func (r *exploredRun) Error(args ...any) {
	r.Log(args...)
	r.Fail()
}

func (r *exploredRun) Errorf(format string, args ...any) { r.Error(fmt.Sprintf(format, args...)) }

func (r *exploredRun) Fatal(args ...any) {
	r.Log(args...)
	r.FailNow()
}

func (r *exploredRun) Fatalf(format string, args ...any) { r.Fatal(fmt.Sprintf(format, args...)) }
