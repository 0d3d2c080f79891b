package klamm

import (
	"encoding/json"
	"fmt"
	"time"
)

// TopicRecord is a record in a partition of a topic.
type TopicRecord struct {
	Partition int   `json:"partition"`
	Offset    int64 `json:"offset"`
	// LeaderEpoch is the leader epoch of the record's batch.
	LeaderEpoch int `json:"leader_epoch"`
	// Key is nil if the record has no key.
	Key []byte
	// Value is nil for a tombstone.
	Value []byte
	// Headers are in order, and include duplicates.
	Headers []Header
	// Timestamp is the time that a consumer sees. It is zero if the record has none.
	Timestamp time.Time
	// IsLogAppendTime is true if the broker set the timestamp rather than the producer.
	IsLogAppendTime bool
	// Control is true for a transaction marker.
	Control bool `json:"control"`

	// decoded is nil unless the key or the value has a schema ID.
	decoded *recordDecoding
}

// Header is a header of a record.
type Header struct {
	Key string
	// Value is nil if the header has no value.
	Value []byte
}

// fetchedRecord is a record in the control API's format, in which keys and values are strings or base64.
type fetchedRecord struct {
	Partition     int             `json:"partition"`
	Offset        int64           `json:"offset"`
	LeaderEpoch   int             `json:"leader_epoch"`
	Control       bool            `json:"control"`
	Key           *string         `json:"key"`
	KeyBase64     []byte          `json:"key_base64"`
	DecodedKey    string          `json:"decoded_key"`
	KeyError      string          `json:"key_error"`
	Value         *string         `json:"value"`
	ValueBase64   []byte          `json:"value_base64"`
	DecodedValue  string          `json:"decoded_value"`
	ValueError    string          `json:"value_error"`
	Timestamp     *int64          `json:"timestamp"`
	TimestampType string          `json:"timestamp_type"`
	Headers       []fetchedHeader `json:"headers"`
}

type fetchedHeader struct {
	Key         string  `json:"key"`
	Value       *string `json:"value"`
	ValueBase64 []byte  `json:"value_base64"`
}

func (f *fetchedRecord) topicRecord() TopicRecord {
	record := TopicRecord{
		Partition:       f.Partition,
		Offset:          f.Offset,
		LeaderEpoch:     f.LeaderEpoch,
		Key:             content(f.Key, f.KeyBase64),
		Value:           content(f.Value, f.ValueBase64),
		IsLogAppendTime: f.TimestampType == "LogAppendTime",
		Control:         f.Control,
	}
	if f.Timestamp != nil && *f.Timestamp != -1 {
		record.Timestamp = time.UnixMilli(*f.Timestamp)
	}
	for _, header := range f.Headers {
		record.Headers = append(record.Headers, Header{header.Key, content(header.Value, header.ValueBase64)})
	}
	decoded := recordDecoding{key: decoding{f.DecodedKey, f.KeyError}, value: decoding{f.DecodedValue, f.ValueError}}
	if decoded != (recordDecoding{}) {
		record.decoded = new(decoded)
	}
	return record
}

// UnmarshalJSON decodes the control API's format.
func (r *TopicRecord) UnmarshalJSON(text []byte) error {
	var fetched fetchedRecord
	if err := json.Unmarshal(text, &fetched); err != nil {
		return err
	}
	*r = fetched.topicRecord()
	return nil
}

func content(text *string, bytes []byte) []byte {
	if bytes != nil || text == nil {
		return bytes
	}
	return []byte(*text)
}

// Records returns the records in the leader's log, including those above the high watermark and those of
// other tests.
func (c *Cluster) Records(topic string, partition int) []TopicRecord {
	c.api.Helper()
	return c.records(partitionPath(topic, partition) + "/records?")
}

// RecordsOf returns the records in one broker's replica of a partition.
func (c *Cluster) RecordsOf(broker int, topic string, partition int) []TopicRecord {
	c.api.Helper()
	return c.records(fmt.Sprintf("%s/records?broker=%d&", partitionPath(topic, partition), broker))
}

func (c *Cluster) records(path string) []TopicRecord {
	c.api.Helper()
	// The API's maximum page size.
	const limit = 1000
	var all []TopicRecord
	for from := int64(0); ; from = all[len(all)-1].Offset + 1 {
		var page []TopicRecord
		c.api.get(fmt.Sprintf("%sfrom=%d&limit=%d", path, from, limit), &page)
		all = append(all, page...)
		if len(page) < limit {
			return all
		}
	}
}
