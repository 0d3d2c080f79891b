package klamm

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"time"

	"klamm/internal/line"
)

// exploreDirVariable names the directory from which an explored cluster reads its faults.
const exploreDirVariable = "KLAMM_EXPLORE_DIR"

// Exploration configures [Explore]. Its zero value explores the default faults for all clients.
type Exploration struct {
	// Faults selects the faults, separated by commas: "default", "all", or names such as "rebalance".
	Faults string
	// IgnoreClients are glob patterns for the client IDs that get no faults, such as "test-*".
	IgnoreClients []string
	// Options configure the cluster of each run.
	Options []Option
	// Allow lists the classes of failures to accept, such as "duplicate".
	Allow []string
	// Baseline is the path of a file that lists accepted failures.
	Baseline string
	// Guarantee fails the runs whose findings break it: "at-least-once", which is the default,
	// "exactly-once" or "none".
	Guarantee string
	// Budget limits the duration of the exploration. Zero means no limit.
	Budget time.Duration
	// AsConfigured keeps the configured brokers and replication factors, instead of raising them to three.
	AsConfigured bool
}

func (e Exploration) arguments() []string {
	var all []string
	add := func(name string, values ...string) {
		for _, value := range values {
			if value != "" {
				all = append(all, "--"+name+"="+value)
			}
		}
	}
	add("faults", e.Faults)
	add("ignore-client", e.IgnoreClients...)
	add("allow", e.Allow...)
	add("baseline", e.Baseline)
	add("guarantee", e.Guarantee)
	if e.Budget != 0 {
		add("budget", line.Time(e.Budget))
	}
	if e.AsConfigured {
		all = append(all, "--as-configured")
	}
	return all
}

// ReplayFault injects the faults of a token from an exploration when their requests arrive. The test fails at
// its end if they never do.
func (c *Cluster) ReplayFault(token string) {
	c.api.Helper()
	c.api.post("/v1/exploration/replay", map[string]any{"token": token}, nil)
}

// Explore calls test once without faults, and again for each fault that could affect it, each time with a new
// cluster. It fails if a fault breaks the test, or if the test could not be explored. The test must use the
// testing.TB that it receives.
//
// Under the command `klamm explore`, which does the reruns itself, Explore calls test only once.
func Explore(t testing.TB, exploration Exploration, test func(t testing.TB, cluster *Cluster)) {
	t.Helper()
	if os.Getenv(exploreDirVariable) != "" {
		test(t, Start(t, exploration.Options...))
		return
	}
	if exploration.Baseline != "" {
		newCacheInputs(exploration.Baseline).declare()
	}
	arguments := append(exploration.arguments(), "--name="+uniqueName(fullName(t)))
	isFirst := true
	result, err := explore(arguments, func(directory string) runResponse {
		t.Helper()
		run := execute(t, directory, exploration.Options, test)
		if run.Skipped() && !run.Failed() {
			if isFirst {
				t.Skip(run.response().Output)
			}
			run.Error("the test was skipped in a rerun:", run.response().Output)
		}
		isFirst = false
		return run.response()
	})
	switch {
	case err != nil:
		t.Fatal(err)
	case result.ExitCode != 0:
		t.Fatalf("%s", result.Text)
	default:
		t.Log("klamm:", result.Text)
	}
}

// runResponse is the result of one run. See crates/scenario/klamm-explore/PROTOCOL.md.
type runResponse struct {
	Failure string `json:"failure,omitempty"`
	Output  string `json:"output,omitempty"`
	Error   string `json:"error,omitempty"`
}

type explorationResult struct {
	ExitCode int    `json:"exit_code"`
	Text     string `json:"text"`
}

// explore starts `klamm explore`, and calls run for each of its requests.
func explore(arguments []string, run func(directory string) runResponse) (*explorationResult, error) {
	path, err := binary()
	if err != nil {
		return nil, err
	}
	command := exec.Command(path, append([]string{"explore", "--runner=go"}, arguments...)...)
	command.Env = append(os.Environ(), "KLAMM_REPORT_DIR="+reportDir())
	var stderr output
	command.Stderr = &stderr
	stdin, stdinErr := command.StdinPipe()
	stdout, stdoutErr := command.StdoutPipe()
	if err := errors.Join(stdinErr, stdoutErr, command.Start()); err != nil {
		return nil, &Error{Name: "START_FAILED", Message: fmt.Sprintf("cannot start %s: %v", path, err)}
	}
	stop := sync.OnceFunc(func() {
		// klamm exits at the end of its input. Its exit status is available in ProcessState.
		_ = stdin.Close()
		_ = command.Wait()
	})
	defer stop()
	requests, responses := json.NewDecoder(stdout), json.NewEncoder(stdin)
	for {
		var message struct {
			Run  *struct{ Directory string }
			Done *explorationResult
		}
		if requests.Decode(&message) != nil {
			stop()
			return nil, fmt.Errorf("klamm explore ended without a result (%v): %s", command.ProcessState, &stderr)
		}
		if message.Done != nil {
			return message.Done, nil
		}
		if message.Run != nil {
			// If klamm has exited, the next read fails.
			_ = responses.Encode(run(message.Run.Directory))
		}
	}
}

// execute runs the test with a new cluster, and then its cleanups.
func execute(t testing.TB, directory string, options []Option, test func(testing.TB, *Cluster)) *exploredRun {
	ctx, cancel := context.WithCancel(t.Context())
	run := &exploredRun{TB: t, ctx: ctx}
	run.call(func() {
		cluster := startCluster(run, options, exploreDirVariable+"="+directory)
		run.Cleanup(func() {
			if err := cluster.api.process.send("GET", "/v1/snapshot", nil, nil); errors.Is(err, ErrorName("CLUSTER_DEAD")) {
				run.crash = err.Error()
			}
		})
		test(run, cluster)
	})
	cancel()
	for cleanup := run.nextCleanup(); cleanup != nil; cleanup = run.nextCleanup() {
		run.call(cleanup)
	}
	return run
}

// exploredRun is a testing.TB that keeps the result of one run to itself.
type exploredRun struct {
	testing.TB
	ctx context.Context
	// crash describes the end of the cluster's process, if it died during the run.
	crash string

	mutex   sync.Mutex
	failed  bool
	skipped bool
	// failure is the message of the first error.
	failure  string
	lines    []string
	cleanups []func()
}

// call calls a function in its own goroutine, which FailNow and SkipNow end.
func (r *exploredRun) call(function func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer func() {
			if caught := recover(); caught != nil {
				r.Error("panic:", caught)
				r.Log(string(debug.Stack()))
			}
		}()
		function()
	}()
	<-done
}

func (r *exploredRun) response() runResponse {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	response := runResponse{Output: strings.Join(r.lines, "\n"), Error: r.crash}
	if r.failed {
		response.Failure = cmp.Or(r.failure, response.Output, "the test failed without a message")
	}
	return response
}

// nextCleanup removes and returns the latest cleanup, or returns nil.
func (r *exploredRun) nextCleanup() (cleanup func()) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if last := len(r.cleanups) - 1; last >= 0 {
		cleanup, r.cleanups = r.cleanups[last], r.cleanups[:last]
	}
	return cleanup
}

func (r *exploredRun) Cleanup(cleanup func()) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.cleanups = append(r.cleanups, cleanup)
}

func (r *exploredRun) Context() context.Context { return r.ctx }

func (r *exploredRun) TempDir() string {
	directory, err := os.MkdirTemp("", "klamm-run-")
	if err != nil {
		r.Fatal("TempDir:", err)
	}
	r.Cleanup(func() {
		if err := os.RemoveAll(directory); err != nil {
			r.Error("TempDir cleanup:", err)
		}
	})
	return directory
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
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.failed, r.failure = true, cmp.Or(r.failure, strings.TrimSpace(fmt.Sprintln(args...)))
}

func (r *exploredRun) Errorf(format string, args ...any) { r.Error(fmt.Sprintf(format, args...)) }

func (r *exploredRun) Fatal(args ...any) {
	r.Error(args...)
	r.FailNow()
}

func (r *exploredRun) Fatalf(format string, args ...any) { r.Fatal(fmt.Sprintf(format, args...)) }

func (r *exploredRun) SkipNow() {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.skipped = true
	runtime.Goexit()
}

func (r *exploredRun) Skipped() bool {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return r.skipped
}

func (r *exploredRun) Skip(args ...any) {
	r.Log(args...)
	r.SkipNow()
}

func (r *exploredRun) Skipf(format string, args ...any) { r.Skip(fmt.Sprintf(format, args...)) }
