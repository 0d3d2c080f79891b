package klamm

import (
	"runtime"
	"strings"
)

// goroutine is an entry of a goroutine dump. The dump is the only way to learn that `go test` has paused a test.
type goroutine struct {
	id string
	// creator is the ID of the goroutine that started this one.
	creator string
	// state is the reason why the goroutine is blocked, such as "chan receive", or "running" or "runnable".
	state string
	// functions are the callers, innermost first, without those of the packages runtime and sync.
	functions []string
}

// goroutineDump is the state of all goroutines at one point in time, by ID.
type goroutineDump map[string]goroutine

// currentGoroutine returns the ID of the calling goroutine.
func currentGoroutine() string {
	var header [64]byte
	return parseGoroutine(string(header[:runtime.Stack(header[:], false)])).id
}

func dumpGoroutines() goroutineDump {
	text := make([]byte, 4096*runtime.NumGoroutine())
	length := runtime.Stack(text, true)
	for length == len(text) {
		text = make([]byte, 2*len(text))
		length = runtime.Stack(text, true)
	}
	dump := goroutineDump{}
	for entry := range strings.SplitSeq(string(text[:length]), "\n\n") {
		parsed := parseGoroutine(entry)
		dump[parsed.id] = parsed
	}
	return dump
}

// parseGoroutine parses an entry that starts like "goroutine 7 [chan receive, 2 minutes]:".
func parseGoroutine(entry string) goroutine {
	var parsed goroutine
	header, frames, _ := strings.Cut(entry, "\n")
	parsed.id, _, _ = strings.Cut(strings.TrimPrefix(header, "goroutine "), " ")
	_, parsed.state, _ = strings.Cut(header, "[")
	for frame := range strings.SplitSeq(frames, "\n") {
		if strings.HasPrefix(frame, "created by ") {
			_, parsed.creator, _ = strings.Cut(frame, " in goroutine ")
			break
		}
		isLocation := strings.HasPrefix(frame, "\t")
		if !isLocation && !strings.HasPrefix(frame, "runtime.") && !strings.HasPrefix(frame, "sync.") {
			parsed.functions = append(parsed.functions, frame)
		}
	}
	return parsed
}

// runsTest reports whether the goroutine runs a test or a benchmark.
func (g goroutine) runsTest() bool {
	for _, function := range g.functions {
		if strings.HasPrefix(function, "testing.") {
			return true
		}
	}
	return false
}

// isBlockedIn reports whether the goroutine has a state, in a function whose name has a prefix.
func (g goroutine) isBlockedIn(state, functionPrefix string) bool {
	return strings.HasPrefix(g.state, state) && len(g.functions) > 0 && strings.HasPrefix(g.functions[0], functionPrefix)
}

// isPaused reports whether the goroutine waits in t.Parallel, for its subtests or for a -parallel slot.
func (g goroutine) isPaused() bool {
	return g.isBlockedIn("chan receive", "testing.")
}

// isWithin reports whether a goroutine is the given ancestor, or was started by it directly or indirectly.
func (d goroutineDump) isWithin(id, ancestor string) bool {
	for id != "" && id != ancestor {
		id = d[id].creator
	}
	return id == ancestor
}

// isTestPaused reports whether the test that a goroutine runs is paused, and all its subtests are too.
func (d goroutineDump) isTestPaused(id string) bool {
	for _, other := range d {
		if other.runsTest() && !other.isPaused() && d.isWithin(other.id, id) {
			return false
		}
	}
	return d[id].isPaused()
}
