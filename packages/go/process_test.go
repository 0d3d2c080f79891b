//go:build unix

package klamm

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"
)

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v; want an error with %q", err, want)
	}
}

func TestCallToFrozenProcessTimesOut(t *testing.T) {
	t.Setenv("KLAMM_TIMEOUT_SECONDS", "1")
	cluster := Start(t, Brokers(1))
	process := cluster.api.process.command.Process
	if err := process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = process.Signal(syscall.SIGCONT) }()
	// On a busy machine, the process can still respond before the signal stops it.
	if _, err := syscall.Wait4(process.Pid, nil, syscall.WUNTRACED, nil); err != nil {
		t.Fatal(err)
	}
	wantError(t, cluster.Try(func(c *Cluster) { c.Run("advance 1s") }), "did not respond within 1s")
	wantError(t, cluster.Try(func(c *Cluster) { c.Snapshot() }), "did not respond within 1s")
}

func TestStepMayTakeLongerThanTimeout(t *testing.T) {
	t.Setenv("KLAMM_TIMEOUT_SECONDS", "1")
	err := Start(t, Brokers(1)).Try(func(c *Cluster) { c.ExpectWithin(1500*time.Millisecond, "broker 1 up=#false") })
	if failure := new(Failure); !errors.As(err, &failure) {
		t.Errorf("got %v; want a failed expectation", err)
	}
}

func TestInvalidTimeoutIsRejected(t *testing.T) {
	t.Setenv("KLAMM_TIMEOUT_SECONDS", "1m")
	_, err := serve(nil)
	wantError(t, err, `KLAMM_TIMEOUT_SECONDS is set to "1m"`)
}

// logging captures the log of a test.
type logging struct {
	testing.TB
	lines *[]string
}

func (l logging) Log(args ...any) {
	*l.lines = append(*l.lines, fmt.Sprintln(args...))
}

func TestEachWarningIsLoggedOnce(t *testing.T) {
	var lines []string
	t.Run("cluster", func(t *testing.T) {
		cluster := Start(logging{t, &lines}, Brokers(1), Config("num.io.threads", "3"))
		connection, err := net.Dial("tcp", cluster.BootstrapServers())
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = connection.Close() }()
		if _, err := connection.Write([]byte{0xff, 0xff, 0xff, 0xff}); err != nil {
			t.Fatal(err)
		}
		isLogged := func() bool { return strings.Contains(cluster.api.process.stderr.String(), "invalid request") }
		cluster.WaitUntil(isLogged, 30*time.Second)
	})
	if len(lines) != 2 || !strings.HasPrefix(lines[0], "klamm: warning: server properties") || !strings.Contains(lines[1], "invalid request") {
		t.Errorf("logged %q", lines)
	}
}

func TestProcessIsOutsideTheGroupThatCtrlCSignals(t *testing.T) {
	group, err := syscall.Getpgid(Start(t, Brokers(1)).api.process.ready.PID)
	if err != nil || group == syscall.Getpgrp() {
		t.Errorf("the process is in group %d, %v", group, err)
	}
}

func TestLegacyBehaviorReachesBinary(t *testing.T) {
	_, err := serve([]string{LegacyBehavior("els=on").argument})
	wantError(t, err, `unknown legacy behavior "els"`)
}

func TestFastModeAllowsShortHeartbeatIntervals(t *testing.T) {
	Start(t, Fast()).Run("alter-config group=g consumer.heartbeat.interval.ms=200 error=NONE")
}

func TestCrashOfACombinedNodeEndsItsController(t *testing.T) {
	Start(t, BrokerIDs(11, 25), Combined()).Run("crash 25; expect { controller 101 up=#false; }")
}
