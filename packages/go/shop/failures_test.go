package shop

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"klamm"
	"klamm/steps"
)

// failing is the environment variable that selects the failure case to run in a child process.
const failing = "KLAMM_TEST_FAILING"

// failures are tests that must fail, with their expected output. The line that the failure must point to ends
// in "// fails".
var failures = map[string]struct {
	test func(t *testing.T)
	want string
}{
	"an expectation": {func(t *testing.T) {
		start(t).Expect("partition orders-0 leader-epoch=7") // fails
	}, "actual    leader epoch 0"},
	"an error of its own": {func(t *testing.T) {
		start(t)
		// The report can only refer to the test output for this message.
		t.Error("it is in the output of the test") // fails
	}, "is in the output of the test"},
	// tests/it/packages/reports.rs opens the report that this case writes.
	"a lost order": {func(t *testing.T) {
		cluster := klamm.Start(t, klamm.Topic("orders", 1, 3), klamm.Config("delegation.token.secret.key", "Zq7marker4Xw"))
		order(t, connect(t, cluster), "tea")
		cluster.Expect(`log 1 "tea" "<b>cake</b>"`) // fails
	}, "<b>cake</b>"},
	"a condition": {func(t *testing.T) {
		start(t).WaitUntil(func() bool { return false }, 20*time.Millisecond) // fails
	}, "the condition was not met within 20ms"},
	"a field of binary data": {func(t *testing.T) {
		cluster := start(t)
		cluster.Produce("orders", []byte{255})
		isFirst := func(record klamm.TopicRecord) bool { return record.Field("id") == 1 }
		cluster.WaitForMatchingRecords("orders", 1, timeout, isFirst) // fails
	}, "cannot decode the value in partition 0 at offset 0"},
	"a rejected request": {func(t *testing.T) {
		start(t).Broker(9).Crash() // fails
	}, "the nodes are 1, 2, 3, 100 (BROKER_ID_NOT_REGISTERED)"},
	"an unfired fault": {func(t *testing.T) {
		start(t).On("Produce").Nth(7).Delay(time.Second).Armed()
	}, "it never fired"},
	"a cluster that cannot start": {func(t *testing.T) {
		klamm.Start(t, klamm.Brokers(0)) // fails
	}, "brokers"},
	"a cluster that cannot bind its port": {func(t *testing.T) {
		var port int
		if _, err := fmt.Sscanf(start(t).Addresses()[0], "127.0.0.1:%d", &port); err != nil {
			t.Fatal(err)
		}
		klamm.Start(t, klamm.Port(port)) // fails
	}, "in use"},
}

// selfTest returns a command that runs one test of this test binary.
func selfTest(test string, environment ...string) *exec.Cmd {
	command := exec.Command(os.Args[0], "-test.run=^"+test+"$", "-test.v")
	command.Env = append(os.Environ(), environment...)
	return command
}

func TestFailures(t *testing.T) {
	if name := os.Getenv(failing); name != "" {
		failures[name].test(t)
		return
	}
	source, err := os.ReadFile("failures_test.go")
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(string(source), "\n")
	for name, failure := range failures {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			reports := reporting(t)
			output, err := selfTest("TestFailures", append(reports.environment, failing+"="+name)...).CombinedOutput()
			if err == nil || !strings.Contains(string(output), failure.want) {
				t.Fatalf("%v, and the output lacks %q:\n%s", err, failure.want, output)
			}
			if !strings.HasPrefix(name, "a cluster that cannot") {
				reports.expect(t, string(output), "shop-TestFailures.html", failure.want)
			}
			var at int
			place := regexp.MustCompile(`failures_test\.go:(\d+)`).FindStringSubmatch(string(output))
			if name == "an unfired fault" {
				return
			}
			if place == nil {
				t.Fatalf("the output has no line number:\n%s", output)
			}
			if _, err := fmt.Sscan(place[1], &at); err != nil || !strings.HasSuffix(lines[at-1], "// fails") {
				t.Errorf("the failure points to line %d:\n%s", at, output)
			}
		})
	}
}

func TestClusterExitsWithKilledTest(t *testing.T) {
	const killed = "KLAMM_TEST_KILLED"
	if file := os.Getenv(killed); file != "" {
		if err := os.WriteFile(file+".part", []byte(start(t).ControlAddress()), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(file+".part", file); err != nil {
			t.Fatal(err)
		}
		select {}
	}
	file := filepath.Join(t.TempDir(), "address")
	test := selfTest("TestClusterExitsWithKilledTest", killed+"="+file)
	if err := test.Start(); err != nil {
		t.Fatal(err)
	}
	address := ""
	until(t, "the cluster is up", func() bool {
		text, err := os.ReadFile(file)
		address = string(text)
		return err == nil
	})
	responds := func() bool {
		response, err := http.Get(address + "/v1/clock")
		if err == nil {
			_ = response.Body.Close()
		}
		return err == nil
	}
	if !responds() {
		t.Error("the cluster does not respond at", address)
	}
	if err := test.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = test.Wait()
	until(t, "the cluster is gone", func() bool { return !responds() })
}

func until(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(timeout); !condition(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("not within %v: %s", timeout, what)
		}
	}
}

func TestErrorsUseKafkaNames(t *testing.T) {
	t.Parallel()
	cluster := start(t)
	whole := filepath.Join(t.TempDir(), "whole.kdl")
	if err := os.WriteFile(whole, []byte("scenario \"X\" title=\"a whole one\"\ntopic t\ncrash 1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, rejected := range []struct {
		name klamm.ErrorName
		want string
		what func(cluster *klamm.Cluster)
	}{
		{"UNKNOWN_TOPIC_OR_PARTITION", `did you mean "orders"?`, func(c *klamm.Cluster) { c.Partition("order", 0) }},
		{"INVALID_TOPIC_EXCEPTION", "a b", func(c *klamm.Cluster) { c.CreateTopic("a b", 1, 1, nil) }},
		{"METRIC_NOT_FOUND", "LeaderCount", func(c *klamm.Cluster) { c.Metric("LeadersCount") }},
		{"GROUP_ID_NOT_FOUND", "a/é?", func(c *klamm.Cluster) { c.Group("a/é?") }},
		{"INVALID_STEPS", "crush", func(c *klamm.Cluster) { c.Run("crush 1") }},
		{"INVALID_STEPS", "broker", func(c *klamm.Cluster) { c.Do(steps.Crash(1), steps.Crash(7)) }},
		{"INVALID_STEPS", "chance", func(c *klamm.Cluster) { c.On("Produce").Chance(7).Drop() }},
		{"INVALID_STEPS", "klamm scenario run " + whole, func(c *klamm.Cluster) { c.Scenario(whole) }},
	} {
		err := cluster.Try(rejected.what)
		var rejection *klamm.Error
		if !errors.Is(err, rejected.name) || !errors.As(err, &rejection) || !strings.Contains(rejection.Message, rejected.want) {
			t.Errorf("%v; want %s: %s", err, rejected.name, rejected.want)
		}
	}
	if !cluster.Broker(1).IsUp() {
		t.Error("steps ran although one was invalid")
	}
	var failure *klamm.Failure
	if err := cluster.Try(func(c *klamm.Cluster) { c.Expect("broker 1 up=#false") }); !errors.As(err, &failure) {
		t.Error(err)
	}
	if err := cluster.Try(func(*klamm.Cluster) {}); err != nil {
		t.Error(err)
	}
}
