package shop

import (
	"fmt"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"klamm"
	"klamm/expected"
	"klamm/steps"
)

func TestUnfiredFaultNamesTheLineThatInjectedIt(t *testing.T) {
	cluster := start(t)
	cluster.On("Produce").MayNotFire().Drop()
	_, file, line, _ := runtime.Caller(0)
	cluster.On("Produce").Drop()
	cluster.Do(steps.Disk(1).Error("read"))
	cluster.Run("settle\nfault JoinGroup do=drop")
	cluster.On("Produce").MayNotFire().Drop()
	message := fmt.Sprint(cluster.Try((*klamm.Cluster).End))
	for _, want := range []string{
		fmt.Sprintf("Produce request), injected at %s:%d\n    expected  it fires at least once, or is marked with MayNotFire", file, line+1),
		fmt.Sprintf("), injected at %s:%d\n", file, line+2),
		// The test has written this step in scenario syntax.
		fmt.Sprintf(") of line 2, injected at %s:%d\n    expected  it fires at least once, or has `may-not-fire", file, line+3),
	} {
		if !strings.Contains(message, want) {
			t.Errorf("the message lacks %q:\n%s", want, message)
		}
	}
}

func TestErrorsOfTypedCallsDoNotReferToScenarioText(t *testing.T) {
	cluster := klamm.Start(t, klamm.Topic("orders", 1, 1))
	for want, call := range map[string]func(*klamm.Cluster){
		"^unknown Kafka API .*`Produce`": func(c *klamm.Cluster) { c.On("Prodce").Drop() },
		"✗ orders-0":                     func(c *klamm.Cluster) { c.Do(steps.Expect(expected.Partition("orders-0").LeaderEpoch(7))) },
		"✗ crash the leader":             func(c *klamm.Cluster) { c.LoseUnreplicatedRecords("orders", 0) },
	} {
		if message := fmt.Sprint(cluster.Try(call)); !regexp.MustCompile(want).MatchString(message) {
			t.Errorf("the message does not match %q:\n%s", want, message)
		}
	}
}
