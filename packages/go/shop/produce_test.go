package shop

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"klamm"
)

const (
	orderSchema = `{"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}, {"name": "item", "type": "string"}]}`
	// orderSchemaV2 adds a field with a default.
	orderSchemaV2 = `{"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}, {"name": "item", "type": "string"},
		{"name": "count", "type": "int", "default": 1}]}`
)

type Order struct {
	ID   int64  `json:"id"`
	Item string `json:"item"`
}

// startSmall starts one broker, with a topic of three partitions.
func startSmall(t *testing.T, options ...klamm.Option) *klamm.Cluster {
	t.Helper()
	return klamm.Start(t, append(options, klamm.Brokers(1), klamm.Topic("orders", 3, 1), klamm.Topic("audit", 1, 1))...)
}

func wantError(t *testing.T, err error, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("got %v; want an error with %q", err, part)
		}
	}
}

func TestClientReceivesTheKeyHeadersAndPartitionOfAProducedRecord(t *testing.T) {
	t.Parallel()
	cluster := startSmall(t)
	headers := []klamm.Header{{Key: "h", Value: []byte{255}}, {Key: "empty", Value: []byte{}}, {Key: "null"}, {Key: "h", Value: []byte("last")}}
	position := cluster.Produce("orders", klamm.NewRecord{Key: 7, Value: "tea", Headers: headers, Partition: new(2)})
	if position != (klamm.RecordMetadata{Partition: 2, Offset: 0}) {
		t.Error(position)
	}
	got := connect(t, cluster, kgo.ConsumeTopics("orders")).PollFetches(t.Context()).Records()[0]
	if got.Partition != 2 || string(got.Key) != "7" || string(got.Value) != "tea" || len(got.Headers) != 4 {
		t.Errorf("%+v", got)
	}
	record := cluster.WaitForRecords("orders", 1, timeout)[0]
	if !reflect.DeepEqual(record.Headers, headers) || record.Header("h") != "last" || record.Header("missing") != "" {
		t.Errorf("%+v", record)
	}
}

func TestEachKindOfValueIsProducedAndDecoded(t *testing.T) {
	t.Parallel()
	type name string
	cases := []struct {
		value   any
		bytes   []byte
		decoded any
	}{
		{"tea", []byte("tea"), "tea"},
		{name("tea"), []byte("tea"), "tea"},
		{new("tea"), []byte("tea"), "tea"},
		{"", []byte{}, ""},
		{[]byte{}, []byte{}, ""},
		{[]byte("[1.5]"), []byte("[1.5]"), []any{1.5}},
		{json.RawMessage(`{"a":true}`), []byte(`{"a":true}`), map[string]any{"a": true}},
		{Order{math.MaxInt64, "é"}, []byte(`{"id":9223372036854775807,"item":"é"}`), map[string]any{"id": math.MaxInt64, "item": "é"}},
		{uint64(math.MaxUint64), []byte("18446744073709551615"), json.Number("18446744073709551615")},
		{&klamm.NewRecord{Value: 7}, []byte("7"), 7},
		{nil, nil, nil},
		{(*Order)(nil), nil, nil},
		{[]byte(nil), nil, nil},
	}
	cluster := startSmall(t)
	for at, given := range cases {
		cluster.Produce("audit", given.value)
		record := cluster.WaitForRecords("audit", at+1, timeout)[at]
		if !reflect.DeepEqual(record.Value, given.bytes) || !reflect.DeepEqual(record.Field(), given.decoded) {
			t.Errorf("%#v became %#v, decoded as %#v", given.value, record.Value, record.Field())
		}
	}
}

func TestBinaryDataHasBytesAndLossyTextButNoDecodedValue(t *testing.T) {
	t.Parallel()
	cluster := startSmall(t)
	cluster.ProduceAll[any]("audit", []byte("a\xff"), "a\xff")
	for offset, record := range cluster.WaitForRecords("audit", 2, timeout) {
		if string(record.Value) != "a\xff" || record.Text() != "a\uFFFD" {
			t.Errorf("%+v", record)
		}
		wantError(t, record.DecodeValue(new(any)), fmt.Sprint("partition 0 at offset ", offset), "binary data")
	}
}

func TestProduceAllWritesNothingIfARecordIsInvalid(t *testing.T) {
	t.Parallel()
	cluster := startSmall(t)
	wantError(t, cluster.Try(func(c *klamm.Cluster) { c.ProduceAll[any]("audit", "tea", make(chan int)) }), "index 1", "chan int")
	wantError(t, cluster.Try(func(c *klamm.Cluster) { c.ProduceAll[any]("audit", "tea", klamm.NewRecord{Partition: new(9)}) }), "9")
	if err := cluster.Try(func(c *klamm.Cluster) { c.Produce("order", "tea") }); !errors.Is(err, klamm.ErrorName("UNKNOWN_TOPIC_OR_PARTITION")) {
		t.Error(err)
	}
	if positions, records := cluster.ProduceAll[string]("audit"), cluster.Records("audit", 0); len(positions)+len(records) != 0 {
		t.Error(positions, records)
	}
}

func TestRecordsAreEncodedAndDecodedWithTheirSchemas(t *testing.T) {
	t.Parallel()
	cluster := startSmall(t, klamm.SchemaRegistry())
	id := cluster.RegisterSchema("audit-value", orderSchema)
	cluster.RegisterSchema("audit-key", `"string"`)
	cluster.ProduceAll("audit", []Order{{1, "tea"}, {math.MaxInt64, "cake"}}...)
	cluster.RegisterSchema("audit-value", orderSchemaV2)
	cluster.ProduceAll("audit", klamm.NewRecord{Key: "o3", Value: Order{3, "pie"}}, klamm.NewRecord{Value: Order{4, "jam"}, Version: 1})

	records := cluster.WaitForRecords("audit", 4, timeout)
	if want := []byte{0, 0, 0, 0, byte(id), 2, 6, 't', 'e', 'a'}; !bytes.Equal(records[0].Value, want) {
		t.Errorf("got %v, want %v", records[0].Value, want)
	}
	var order Order
	var key string
	if err := errors.Join(records[1].DecodeValue(&order), records[2].DecodeKey(&key)); err != nil || order != (Order{math.MaxInt64, "cake"}) || key != "o3" {
		t.Error(err, order, key)
	}
	if records[2].Field("count") != 1 || records[3].Field("count") != nil || records[3].Field("item", "missing") != nil {
		t.Error(records[2].Field(), records[3].Field())
	}
	cluster.Produce("orders", klamm.NewRecord{Value: Order{5, "tea"}, Subject: "audit-value", Partition: new(0)})
	if record := cluster.Records("orders", 0)[0]; record.Value[0] != 0 || record.Field("id") != 5 {
		t.Errorf("%+v", record)
	}
	wantError(t, cluster.Try(func(c *klamm.Cluster) { c.Produce("audit", map[string]int{"id": 6}) }), "item")
}

func TestValueThatDoesNotMatchItsSchemaFailsTheWaitThatReadsIt(t *testing.T) {
	t.Parallel()
	cluster := startSmall(t, klamm.SchemaRegistry())
	id := cluster.RegisterSchema("audit-value", orderSchema)
	cluster.Produce("audit", []byte{0, 0, 0, 0, byte(id), 2, 100})
	wantError(t, cluster.WaitForRecords("audit", 1, timeout)[0].DecodeValue(new(Order)), "cannot decode the value in partition 0 at offset 0: ")
	err := cluster.Try(func(c *klamm.Cluster) {
		c.WaitForMatchingRecords("audit", 1, timeout, func(record klamm.TopicRecord) bool { return record.Field("id") == 1 })
	})
	wantError(t, err, "cannot decode the value in partition 0 at offset 0: ")
}

func TestRegisterSchemaOnASecuredClusterReportsARejection(t *testing.T) {
	t.Parallel()
	cluster := startSmall(t, klamm.SchemaRegistry(), klamm.User("alice", "secret"))
	cluster.RegisterSchema("orders-value", `syntax = "proto3"; message Order { string item = 1; }`, "PROTOBUF")
	cluster.Produce("orders", map[string]string{"item": "tea"})
	if item := cluster.WaitForRecords("orders", 1, timeout)[0].Field("item"); item != "tea" {
		t.Error(item)
	}
	cluster.RegisterSchema("a/b", orderSchema)
	wantError(t, cluster.Try(func(c *klamm.Cluster) { c.RegisterSchema("a/b", `"int"`) }), "subject a/b", "409", "incompatible")
	wantError(t, cluster.Try(func(c *klamm.Cluster) { c.RegisterSchema("a/b", `"int"`, "AVRO", "JSON") }), "at most one")
}

func TestWaitChecksEachRecordOnceAndSortsTheMatches(t *testing.T) {
	t.Parallel()
	cluster := startSmall(t)
	// These records need several pages.
	records := make([]klamm.NewRecord, 300)
	for at := range records {
		records[at] = klamm.NewRecord{Value: Order{int64(at), strings.Repeat("x", 10_000)}, Partition: new(at % 3)}
	}
	var want, got []klamm.RecordMetadata
	for at, position := range cluster.ProduceAll("orders", records...) {
		if position != (klamm.RecordMetadata{Partition: at % 3, Offset: int64(at / 3)}) {
			t.Fatal(at, position)
		}
		if at%2 == 0 {
			want = append(want, position)
		}
	}
	slices.SortStableFunc(want, func(a, b klamm.RecordMetadata) int { return a.Partition - b.Partition })
	checks := 0
	isEven := func(record klamm.TopicRecord) bool {
		checks++
		return record.Field("id").(int)%2 == 0
	}
	for _, record := range cluster.WaitForMatchingRecords("orders", 1, timeout, isEven) {
		got = append(got, klamm.RecordMetadata{Partition: record.Partition, Offset: record.Offset})
	}
	if checks != len(records) || !slices.Equal(got, want) {
		t.Errorf("%d checks returned %v", checks, got)
	}
}

func TestWaitReceivesALaterMatchAndItsTimeoutShowsTheOtherRecords(t *testing.T) {
	t.Parallel()
	cluster := startSmall(t)
	cluster.Produce("audit", "coffee")
	isTea := func(record klamm.TopicRecord) bool { return record.Text() == "tea" }
	err := cluster.Try(func(c *klamm.Cluster) { c.WaitForMatchingRecords("audit", 1, 0, isTea) })
	if !errors.Is(err, klamm.ErrorName("TIMEOUT")) || !strings.Contains(err.Error(), "coffee") {
		t.Error(err)
	}
	matches := cluster.WaitForMatchingRecords("audit", 1, timeout, func(record klamm.TopicRecord) bool {
		if record.Offset == 0 {
			cluster.Produce("audit", "tea")
		}
		return isTea(record)
	})
	if len(matches) != 1 || matches[0].Offset != 1 {
		t.Error(matches)
	}
}

func TestClearTopicsDeletesRecordsWhileAClientStaysConnected(t *testing.T) {
	t.Parallel()
	cluster := start(t)
	cluster.CreateTopic("prices", 1, 3, map[string]string{"cleanup.policy": "compact"})
	cluster.Produce("prices", klamm.NewRecord{Key: "tea", Value: 3})
	client := connect(t, cluster)
	order(t, client, "tea")
	cluster.ClearTopics("orders")
	if offset := order(t, client, "cake"); offset != 1 {
		t.Error(offset)
	}
	if orders, prices := cluster.WaitForRecords("orders", 1, timeout), cluster.Records("prices", 0); len(orders) != 1 || len(prices) != 1 {
		t.Error(orders, prices)
	}
	cluster.ClearTopics()
	if orders, prices := cluster.WaitForRecords("orders", 0, timeout), cluster.Records("prices", 0); len(orders)+len(prices) != 0 {
		t.Error(orders, prices)
	}
}

func TestWildcardMatchesAGeneratedClientID(t *testing.T) {
	t.Parallel()
	cluster := start(t)
	closed := cluster.On("Produce").Client("shop-*").First(1).CloseBefore()
	order(t, connect(t, cluster, kgo.ClientID("billing-1")), "tea")
	if closed.Fired() != 0 {
		t.Error(closed)
	}
	order(t, connect(t, cluster, kgo.ClientID("shop-8f3a")), "cake")
	if closed.Fired() != 1 {
		t.Error(closed)
	}
}
