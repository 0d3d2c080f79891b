// Package scopes tests how tests share a cluster. It is a separate package because it has a TestMain.
package scopes

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"klamm"
)

const (
	timeout = 30 * time.Second
	// childVariable is set in a child process, which runs tests that must fail.
	childVariable = "KLAMM_TEST_CHILD"
)

// kafka is the cluster of TestMain.
var kafka *klamm.Cluster

func TestMain(m *testing.M) {
	var err error
	if kafka, err = klamm.Launch(klamm.Topic("orders", 1, 3), klamm.Topic("prices", 1, 3)); err != nil {
		panic(err)
	}
	kafka.Produce("prices", "from TestMain")
	code := m.Run()
	if err := kafka.Close(); err != nil {
		panic(err)
	}
	os.Exit(code)
}

// childOutput is the verbose output of a child process.
type childOutput struct {
	t    *testing.T
	text string
}

func isChild() bool {
	return os.Getenv(childVariable) != ""
}

// runChild runs the tests that match a pattern in a child process.
func runChild(t *testing.T, pattern string, parallel int) childOutput {
	command := exec.Command(os.Args[0], "-test.v", "-test.timeout=3m", "-test.run="+pattern, fmt.Sprint("-test.parallel=", parallel))
	command.Env = append(os.Environ(), childVariable+"=1", "KLAMM_REPORT=", "CI=")
	// The output shows the result of each test.
	output, _ := command.CombinedOutput()
	child := childOutput{t, string(output)}
	child.lacks("DATA RACE", "panic: ")
	return child
}

func (c childOutput) has(texts ...string) {
	c.t.Helper()
	for _, text := range texts {
		if !strings.Contains(c.text, text) {
			c.t.Errorf("the output lacks %q:\n%s", text, c.text)
		}
	}
}

func (c childOutput) lacks(texts ...string) {
	c.t.Helper()
	for _, text := range texts {
		if strings.Contains(c.text, text) {
			c.t.Errorf("the output has %q:\n%s", text, c.text)
		}
	}
}

func connect(t *testing.T, cluster *klamm.Cluster, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(cluster.Addresses()...), kgo.DefaultProduceTopic("orders"))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// wantRecords checks that a test sees exactly the given values in a topic.
func wantRecords(t *testing.T, cluster *klamm.Cluster, topic string, want ...string) {
	t.Helper()
	var got []string
	for _, record := range cluster.WaitForRecords(topic, len(want), timeout) {
		got = append(got, record.Text())
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// wantHealthy checks that all brokers are running.
func wantHealthy(t *testing.T, cluster *klamm.Cluster) {
	t.Helper()
	for id := 1; id <= 3; id++ {
		if !cluster.Broker(id).IsUp() {
			t.Errorf("broker %d is down", id)
		}
	}
}
