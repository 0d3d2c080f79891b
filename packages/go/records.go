package klamm

import (
	"encoding/json"
	"time"
)

// FullRecord is a [Record] with its timestamp and headers.
type FullRecord struct {
	Record
	// Timestamp is the time that a consumer sees. It is zero if the record has none.
	Timestamp time.Time
	// IsLogAppendTime is true if the broker set the timestamp rather than the producer.
	IsLogAppendTime bool
	// Headers are in order, and include duplicates.
	Headers []Header
}

// Header is a header of a record.
type Header struct {
	Key string
	// Value is nil if the header has no value.
	Value []byte
}

// UnmarshalJSON decodes the control API's format.
func (r *FullRecord) UnmarshalJSON(text []byte) error {
	read := struct {
		Timestamp     int64  `json:"timestamp"`
		TimestampType string `json:"timestamp_type"`
		Headers       []struct {
			Key         string  `json:"key"`
			Value       *string `json:"value"`
			ValueBase64 []byte  `json:"value_base64"`
		} `json:"headers"`
	}{Timestamp: -1}
	if err := json.Unmarshal(text, &read); err != nil {
		return err
	}
	*r = FullRecord{IsLogAppendTime: read.TimestampType == "LogAppendTime"}
	if read.Timestamp != -1 {
		r.Timestamp = time.UnixMilli(read.Timestamp)
	}
	for _, header := range read.Headers {
		r.Headers = append(r.Headers, Header{header.Key, content(header.Value, header.ValueBase64)})
	}
	return r.Record.UnmarshalJSON(text)
}

// FullRecords is like [Cluster.Records], and also returns each record's timestamp and headers.
func (c *Cluster) FullRecords(topic string, partition int) []FullRecord {
	c.api.Helper()
	return c.fullRecords(partitionPath(topic, partition) + "/records?")
}
