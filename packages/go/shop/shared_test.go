package shop

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"klamm"
)

func TestSharedClusterIsCheckedAndRestoredAfterEachTest(t *testing.T) {
	if os.Getenv(failing) != "" {
		shared := func(t *testing.T) *klamm.Cluster { return klamm.Shared(t, klamm.Topic("orders", 1, 3)) }
		t.Run("fails", func(t *testing.T) {
			cluster := shared(t)
			order(t, connect(t, cluster), "tea")
			cluster.FailOver("orders", 0)
			cluster.On("Produce").Drop()
			t.Fatal("on purpose")
		})
		t.Run("unfired", func(t *testing.T) { shared(t).On("Produce").Drop() })
		t.Run("next", func(t *testing.T) {
			cluster := shared(t)
			cluster.Broker(3).Crash()
			// A subtest does not restore the cluster while its parent uses it.
			t.Run("inner", func(t *testing.T) { shared(t) })
			if cluster.Broker(3).IsUp() {
				t.Error("the subtest restored the cluster")
			}
			cluster.Restore()
			order(t, connect(t, cluster), "cake")
			cluster.Expect(`log 1 "tea" "cake"; log 2 "tea" "cake"; log 3 "tea" "cake"`)
		})
		return
	}
	reports := reporting(t)
	output, _ := selfTest(t.Name(), append(reports.environment, failing+"=shared")...).CombinedOutput()
	for _, want := range []string{"FAIL: " + t.Name() + "/unfired", "PASS: " + t.Name() + "/next "} {
		if !strings.Contains(string(output), want) {
			t.Errorf("the output lacks %q:\n%s", want, output)
		}
	}
	files, err := filepath.Glob(filepath.Join(reports.folder, "[^.]*"))
	if len(files) != 2 || strings.Count(string(output), "it never fired") != 1 {
		t.Errorf("want two reports and one unfired fault, got %v, %v:\n%s", files, err, output)
	}
}

func TestResetKeepsOnlyTheStartupState(t *testing.T) {
	cluster := start(t)
	cluster.Run("producer p\nproduce p old\ncreate-topic more partitions=1\ncrash 2")
	cluster.Reset()
	err := cluster.Try(func(cluster *klamm.Cluster) { cluster.Partition("more", 0) })
	if !errors.Is(err, klamm.ErrorName("UNKNOWN_TOPIC_OR_PARTITION")) {
		t.Errorf("the topic still exists: %v", err)
	}
	order(t, connect(t, cluster), "new")
	cluster.Expect(`log 2 "new"`)
}

func TestRecordsHaveExactBytesHeadersAndTimestamps(t *testing.T) {
	cluster := start(t)
	sent := &kgo.Record{Topic: "orders", Value: []byte{255, 0}, Timestamp: time.UnixMilli(1234)}
	sent.Headers = []kgo.RecordHeader{{Key: "h", Value: []byte{254}}, {Key: "h"}}
	if err := connect(t, cluster).ProduceSync(t.Context(), sent).FirstErr(); err != nil {
		t.Fatal(err)
	}
	want := klamm.TopicRecord{Value: sent.Value, Timestamp: time.UnixMilli(1234)}
	want.Headers = []klamm.Header{{Key: "h", Value: []byte{254}}, {Key: "h"}}
	for method, got := range map[string][]klamm.TopicRecord{
		"Records":        cluster.Records("orders", 0),
		"RecordsOf":      cluster.RecordsOf(cluster.Partition("orders", 0).Leader, "orders", 0),
		"WaitForRecords": cluster.WaitForRecords("orders", 1, time.Minute),
	} {
		if !reflect.DeepEqual(got, []klamm.TopicRecord{want}) {
			t.Errorf("%s: got %+v, want %+v", method, got, want)
		}
	}
}

func TestOptionsReachTheBinary(t *testing.T) {
	file := filepath.Join(t.TempDir(), "compose.yaml")
	writeFile(t, file, `services: {kafka: {image: apache/kafka, ports: ["9092:9092"], environment: {KAFKA_NODE_ID: 7}}}`)
	for _, option := range []klamm.Option{klamm.Compose(file), klamm.FirstBrokerID(7)} {
		cluster := klamm.Start(t, option, klamm.Listener("B=127.0.0.1:0"), klamm.Arg("--topic=raw"))
		if !cluster.Broker(7).IsUp() || cluster.Listeners()["B"] == "" || cluster.Client("") != (klamm.Client{}) {
			t.Errorf("listeners %v of\n%v", cluster.Listeners(), cluster.Snapshot())
		}
		cluster.Partition("raw", 0)
	}
}
