package klamm

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
)

// testScope is a test that uses a shared cluster. The mutex of [turns] guards the fields that change.
type testScope struct {
	name string
	test *failing
	// goroutine is the ID of the test's goroutine.
	goroutine string
	// id is the control API's ID of the test, or nil before its first turn.
	id *int64
	// wasInterrupted is true if the test has lost its turn in a deadlock.
	wasInterrupted bool
	// healedFaults is the test's failure if an interruption has healed its faults.
	healedFaults error
}

// waiter is a call that waits for the turn of a test.
type waiter struct {
	test *testScope
	// mayInterrupt is true if the tests that block the call cannot continue.
	mayInterrupt bool
}

// turns lets the tests of one cluster take turns. They wait here and not in a request, because a deadlock is
// detected from the goroutines that are blocked here; see deadlock.go.
type turns struct {
	process *klammProcess

	mutex sync.Mutex
	// changed signals that running, a waiter or isClosed has changed.
	changed sync.Cond
	// tests have called [Cluster.For] and have not finished, in the order of their calls.
	tests []*testScope
	// running are the tests that the cluster has begun, outermost first.
	running []*testScope
	waiters []*waiter
	// isWatched is true while a goroutine checks for deadlocks.
	isWatched bool
	// isClosed is true after [Cluster.Close].
	isClosed bool
}

func newTurns(process *klammProcess) *turns {
	created := &turns{process: process}
	created.changed.L = &created.mutex
	return created
}

// scopeOf returns the scope of a test, and whether this call has created it.
func (t *turns) scopeOf(test testing.TB) (scope *testScope, isNew bool) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	isComparable := reflect.ValueOf(test).Comparable()
	for _, scope := range t.tests {
		if isComparable && scope.test.TB == test {
			return scope, false
		}
	}
	scope = &testScope{name: test.Name(), test: &failing{TB: test}, goroutine: currentGoroutine()}
	t.tests = append(t.tests, scope)
	return scope, true
}

// lineage returns a test and its outer tests, outermost first. An earlier test of the same name is an outer test,
// because a testing.TB can wrap another.
func (t *turns) lineage(test *testScope) []*testScope {
	var lineage []*testScope
	position := slices.Index(t.tests, test)
	for at, other := range t.tests {
		if strings.HasPrefix(test.name, other.name+"/") || other.name == test.name && at <= position {
			lineage = append(lineage, other)
		}
	}
	slices.SortStableFunc(lineage, func(a, b *testScope) int { return len(a.name) - len(b.name) })
	return lineage
}

// enclosing returns how many running tests can stay when a test takes the turn. The later ones block it.
func (t *turns) enclosing(test *testScope) int {
	lineage := t.lineage(test)
	count := len(t.running)
	for count > 0 && !slices.Contains(lineage, t.running[count-1]) {
		count--
	}
	return count
}

// take waits until a test has the turn. It fails if the faults of the test or of an outer test were healed.
func (t *turns) take(test *testScope) error {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	// A subtest can use the cluster of an outer test, so only that test's own goroutine waits for subtests.
	position := slices.Index(t.running, test)
	isOuterTest := position >= 0 && position < len(t.running)-1
	if isOuterTest && currentGoroutine() != test.goroutine {
		return nil
	}
	err := t.makeInnermost(test)
	for _, scope := range t.lineage(test) {
		if scope.healedFaults != nil {
			return scope.healedFaults
		}
	}
	// The call itself reports a cluster that has died, unless it is Reset, which replaces that cluster.
	if errors.Is(err, ErrorName("CLUSTER_DEAD")) {
		return nil
	}
	return err
}

// makeInnermost waits until only a test's outer tests are running, and begins or resumes those and the test. It
// does nothing if the test has finished or the cluster is closed. The caller holds the mutex.
func (t *turns) makeInnermost(test *testScope) error {
	isActive := func() bool { return !t.isClosed && slices.Contains(t.tests, test) }
	isBlocked := func() bool { return isActive() && t.enclosing(test) < len(t.running) }
	if isBlocked() {
		call := &waiter{test: test}
		t.waiters = append(t.waiters, call)
		if !t.isWatched {
			t.isWatched = true
			go t.watch()
		}
		for isBlocked() && !call.mayInterrupt {
			t.changed.Wait()
		}
		t.waiters = slices.DeleteFunc(t.waiters, func(other *waiter) bool { return other == call })
	}
	for isBlocked() {
		if err := t.interruptInnermost(test); err != nil {
			return err
		}
	}
	if !isActive() {
		return nil
	}
	missing := t.lineage(test)
	if len(t.running) > 0 {
		missing = missing[slices.Index(missing, t.running[len(t.running)-1])+1:]
	}
	for _, scope := range missing {
		if err := t.begin(scope); err != nil {
			return err
		}
	}
	return nil
}

// begin begins or resumes a test inside the innermost running test.
func (t *turns) begin(test *testScope) error {
	request := struct {
		Name   string `json:"name"`
		Parent *int64 `json:"parent,omitempty"`
		Resume *int64 `json:"resume,omitempty"`
	}{Name: test.name, Resume: test.id}
	if len(t.running) > 0 {
		request.Parent = t.running[len(t.running)-1].id
	}
	var begun struct{ ID int64 }
	if err := t.process.send("POST", "/v1/tests", request, &begun); err != nil {
		return err
	}
	test.id = &begun.ID
	t.running = append(t.running, test)
	t.changed.Broadcast()
	return nil
}

// endInnermost ends the innermost running test, and passes the turn on even if the request fails.
func (t *turns) endInnermost() (hadFaults bool, err error) {
	last := len(t.running) - 1
	var ended struct {
		HadFaults bool `json:"had_faults"`
	}
	err = t.process.send("POST", fmt.Sprintf("/v1/tests/%d/end", *t.running[last].id), nil, &ended)
	t.running = t.running[:last]
	t.changed.Broadcast()
	return ended.HadFaults, err
}

// interruptInnermost ends the turn of the innermost running test, which resumes at its next call.
func (t *turns) interruptInnermost(next *testScope) error {
	paused := t.running[len(t.running)-1]
	paused.wasInterrupted = true
	hadFaults, err := t.endInnermost()
	if hadFaults && paused.healedFaults == nil {
		const message = "%s injected faults into a shared cluster, and then had to wait for other tests. " +
			"klamm healed the faults and restored the cluster, so that %s could use it. " +
			"Call t.Parallel before injecting faults, inject the faults of parallel subtests in those subtests, " +
			"or give the test its own cluster with klamm.Start"
		paused.healedFaults = &Failure{Message: fmt.Sprintf(message, paused.name, next.name)}
	}
	return err
}

// finish calls check while a test has the turn, and then ends the test. An interrupted test has no faults to check,
// so it takes the turn again only if needsTurn is true.
func (t *turns) finish(test *testScope, needsTurn bool, check func()) (err error) {
	test.test.Helper()
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if needsTurn || slices.Contains(t.running, test) {
		err = t.makeInnermost(test)
	}
	t.tests = slices.DeleteFunc(t.tests, func(other *testScope) bool { return other == test })
	t.changed.Broadcast()
	if !slices.Contains(t.running, test) {
		return err
	}
	check()
	for slices.Contains(t.running, test) {
		_, endErr := t.endInnermost()
		err = errors.Join(err, endErr)
	}
	return err
}

// interruption returns whether a test has lost its turn, and its failure if that has healed its faults.
func (t *turns) interruption(test *testScope) (wasInterrupted bool, healedFaults error) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	return test.wasInterrupted, test.healedFaults
}

// close ends the running tests and releases the waiters. It returns an error if a fault of those tests never fired.
func (t *turns) close() error {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.isClosed = true
	var failures []error
	for len(t.running) > 0 {
		failures = append(failures, end(t.process))
		// The cluster is about to stop, so it does not have to be restored.
		_, _ = t.endInnermost()
	}
	return errors.Join(failures...)
}
