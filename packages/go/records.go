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
}

// Header is a header of a record.
type Header struct {
	Key string
	// Value is nil if the header has no value.
	Value []byte
}

// UnmarshalJSON decodes the control API's format, in which keys and values are strings or base64.
func (r *TopicRecord) UnmarshalJSON(text []byte) error {
	type plain TopicRecord
	*r = TopicRecord{}
	read := struct {
		*plain
		Key           *string `json:"key"`
		Value         *string `json:"value"`
		KeyBase64     []byte  `json:"key_base64"`
		ValueBase64   []byte  `json:"value_base64"`
		Timestamp     int64   `json:"timestamp"`
		TimestampType string  `json:"timestamp_type"`
		Headers       []struct {
			Key         string  `json:"key"`
			Value       *string `json:"value"`
			ValueBase64 []byte  `json:"value_base64"`
		} `json:"headers"`
	}{plain: (*plain)(r), Timestamp: -1}
	if err := json.Unmarshal(text, &read); err != nil {
		return err
	}
	r.Key, r.Value = content(read.Key, read.KeyBase64), content(read.Value, read.ValueBase64)
	r.IsLogAppendTime = read.TimestampType == "LogAppendTime"
	if read.Timestamp != -1 {
		r.Timestamp = time.UnixMilli(read.Timestamp)
	}
	for _, header := range read.Headers {
		r.Headers = append(r.Headers, Header{header.Key, content(header.Value, header.ValueBase64)})
	}
	return nil
}

func content(text *string, bytes []byte) []byte {
	if bytes != nil || text == nil {
		return bytes
	}
	return []byte(*text)
}

// Records returns the records in the leader's log, including those above the high watermark.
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
