package klamm

// `go test` can pause the test that has the turn until a test that waits for the turn has finished:
//
//   - A test that calls t.Parallel after Shared is paused until all serial tests have finished.
//   - Parallel subtests wait for -parallel slots, which the tests that wait for the turn can occupy.
//
// This file detects those deadlocks, and lets a waiter interrupt the paused tests.

import (
	"reflect"
	"sync"
	"time"
)

const (
	// A goroutine dump stops the program, so the interval between two checks doubles up to a limit.
	minCheckInterval = time.Millisecond
	maxCheckInterval = 200 * time.Millisecond
	// maxPause is how long a paused test keeps the turn if no deadlock is certain. A dump does not show what a
	// test waits for if it is blocked on its own lock or channel, which can be part of a deadlock.
	maxPause = 5 * time.Second
)

// checkingDeadlock keeps two clusters from interrupting a test each for the same deadlock.
var checkingDeadlock sync.Mutex

// pause is the period in which every check has found a test paused.
type pause struct {
	test  *testScope
	since time.Time
}

// watch resolves deadlocks until no test waits for the turn.
func (t *turns) watch() {
	var observed pause
	interval := minCheckInterval
	for {
		time.Sleep(interval)
		interval = min(2*interval, maxCheckInterval)
		t.mutex.Lock()
		if len(t.waiters) == 0 {
			t.isWatched = false
			t.mutex.Unlock()
			return
		}
		if t.resolveDeadlock(&observed) {
			interval = minCheckInterval
		}
		t.mutex.Unlock()
	}
}

// resolveDeadlock lets a waiter interrupt the tests that block it, if they cannot continue. It reports whether it did.
func (t *turns) resolveDeadlock(observed *pause) bool {
	// Choose the waiter that interrupts the fewest tests.
	next := t.waiters[0]
	for _, waiter := range t.waiters {
		if t.enclosing(waiter.test) > t.enclosing(next.test) {
			next = waiter
		}
	}
	blockers := t.running[t.enclosing(next.test):]
	if len(blockers) == 0 {
		return false
	}

	checkingDeadlock.Lock()
	defer checkingDeadlock.Unlock()
	dump := dumpGoroutines()
	if !dump.isTestPaused(blockers[0].goroutine) {
		*observed = pause{}
	} else if observed.test != blockers[0] {
		*observed = pause{test: blockers[0], since: time.Now()}
	}
	isPausedTooLong := observed.test != nil && time.Since(observed.since) > maxPause
	if !isDeadlocked(dump) && !isPausedTooLong {
		return false
	}
	*observed = pause{}
	next.mayInterrupt = true
	t.changed.Broadcast()
	return true
}

// isDeadlocked reports whether every test is paused, or waits for its turn on any cluster.
func isDeadlocked(dump goroutineDump) bool {
	methodOfTurns := reflect.TypeFor[turns]().PkgPath() + ".(*turns)."
	for _, goroutine := range dump {
		waitsForTurn := goroutine.isBlockedIn("sync.Cond.Wait", methodOfTurns)
		if goroutine.runsTest() && !goroutine.isPaused() && !waitsForTurn {
			return false
		}
	}
	return true
}
