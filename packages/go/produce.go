package klamm

import (
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"unicode/utf8"
)

// NewRecord is a record for [Cluster.Produce], which describes how its key and value are encoded.
type NewRecord struct {
	// Key is nil for a record without a key.
	Key any
	// Value is nil for a tombstone.
	Value   any
	Headers []Header
	// Partition selects the partition, as in new(2). If it is nil, the partitioner chooses one.
	Partition *int
	// Subject is the subject of the value's schema. The default is TOPIC-value.
	Subject string
	// Version is the version of the value's schema. The default is the latest.
	Version int
}

// RecordMetadata is the position of a record that was produced.
type RecordMetadata struct {
	Partition int   `json:"partition"`
	Offset    int64 `json:"offset"`
}

// Produce writes a record with acks=all to a topic that exists. The value can be:
//
//   - A string, which is sent as text.
//   - A []byte, which is always sent as it is.
//   - Any other data, such as a struct or a map, which is sent as the text that [json.Marshal] returns.
//   - nil, for a tombstone.
//   - A [NewRecord], which adds a key, headers, a partition or a schema.
//
// If the Schema Registry has the subject TOPIC-value or TOPIC-key, text is encoded with that schema.
func (c *Cluster) Produce(topic string, value any) RecordMetadata {
	c.api.Helper()
	return c.ProduceAll(topic, value)[0]
}

// ProduceAll is like [Cluster.Produce] for several records, and returns their positions in the same order. If any
// record is invalid, none is written. Pass a slice of any type as ProduceAll("orders", orders...), and values of
// different types as ProduceAll[any]("orders", "a book", nil).
func (c *Cluster) ProduceAll[T any](topic string, values ...T) []RecordMetadata {
	c.api.Helper()
	request := produceRequest{Records: make([]producedRecord, len(values))}
	for at, value := range values {
		record, err := newProducedRecord(value)
		if err != nil {
			const message = "cannot produce the record at index %d to %s: %v; pass a string, a []byte or data that json.Marshal accepts"
			c.api.Fatal(&Error{Name: "INVALID_RECORD", Message: fmt.Sprintf(message, at, topic, err)})
		}
		request.Records[at] = record
	}
	var response struct{ Records []RecordMetadata }
	c.api.post(topicPath(topic)+"/produce", request, &response)
	return response.Records
}

type produceRequest struct {
	Records []producedRecord `json:"records"`
}

// producedRecord is a record in the control API's format. An empty slice is sent, and a nil slice is omitted.
type producedRecord struct {
	Key         *string          `json:"key,omitzero"`
	KeyBase64   []byte           `json:"key_base64,omitzero"`
	Value       *string          `json:"value,omitzero"`
	ValueBase64 []byte           `json:"value_base64,omitzero"`
	Headers     []producedHeader `json:"headers,omitzero"`
	Partition   *int             `json:"partition,omitzero"`
	ValueSchema schemaSelector   `json:"value_schema,omitzero"`
}

type producedHeader struct {
	Key         string `json:"key"`
	ValueBase64 []byte `json:"value_base64,omitzero"`
}

type schemaSelector struct {
	Subject string `json:"subject,omitzero"`
	Version int    `json:"version,omitzero"`
}

func newProducedRecord(value any) (producedRecord, error) {
	given := NewRecord{Value: value}
	switch record := value.(type) {
	case NewRecord:
		given = record
	case *NewRecord:
		if record != nil {
			given = *record
		}
	}
	record := producedRecord{Partition: given.Partition, ValueSchema: schemaSelector{given.Subject, given.Version}}
	for _, header := range given.Headers {
		record.Headers = append(record.Headers, producedHeader{header.Key, header.Value})
	}
	var err error
	if record.Key, record.KeyBase64, err = textOrBytes(given.Key); err != nil {
		return record, fmt.Errorf("its key is invalid: %w", err)
	}
	if record.Value, record.ValueBase64, err = textOrBytes(given.Value); err != nil {
		return record, fmt.Errorf("its value is invalid: %w", err)
	}
	return record, nil
}

// textOrBytes converts a key or a value to text or to bytes, or to neither if it is nil.
func textOrBytes(data any) (text *string, bytes []byte, err error) {
	value := reflect.Indirect(reflect.ValueOf(data))
	if !value.IsValid() {
		return nil, nil, nil
	}
	switch data.(type) {
	case json.Marshaler, encoding.TextMarshaler, json.Number:
		// These types define their own JSON, even if they are strings or bytes.
	default:
		switch {
		case value.Kind() == reflect.String && utf8.ValidString(value.String()):
			return new(value.String()), nil, nil
		case value.Kind() == reflect.String:
			// JSON would replace the invalid bytes.
			return nil, []byte(value.String()), nil
		case value.Kind() == reflect.Slice && value.Type().Elem().Kind() == reflect.Uint8:
			return nil, value.Bytes(), nil
		}
	}
	encoded, err := json.Marshal(data)
	return new(string(encoded)), nil, err
}
