package klamm

import (
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// decoding is the cluster's result for a key or a value that has a schema ID. It is zero for other data.
type decoding struct {
	// text is the data as JSON.
	text string
	// failure is the reason why the data cannot be decoded.
	failure string
}

type recordDecoding struct{ key, value decoding }

// decodeOptions are the rules of [json.Unmarshal], except that integers in an interface value stay exact.
var decodeOptions = jsonv2.JoinOptions(json.DefaultOptionsV1(), jsonv2.WithUnmarshalers(jsonv2.UnmarshalFromFunc(decodeInteger)))

// Text returns the value as text, or "" for a tombstone. Invalid UTF-8 is replaced with U+FFFD.
func (r TopicRecord) Text() string {
	return lossyText(r.Value)
}

// Header returns the last header of a name as text, or "" if there is none or it has no value.
func (r TopicRecord) Header(name string) string {
	for _, header := range slices.Backward(r.Headers) {
		if header.Key == name {
			return lossyText(header.Value)
		}
	}
	return ""
}

// DecodeValue stores the decoded value in target, as [json.Unmarshal] does. Data with a schema ID of the cluster's
// Schema Registry is decoded with that schema. Other text is parsed as JSON, or is one string if it is not JSON. A
// tombstone is null. It returns an error for other binary data, and for data that does not match its schema.
//
// In an interface value, an integer is an int, or a [json.Number] if it is too large for that.
func (r TopicRecord) DecodeValue(target any) error {
	return r.decode("value", r.Value, r.decodings().value, target)
}

// DecodeKey is like [TopicRecord.DecodeValue] for the key.
func (r TopicRecord) DecodeKey(target any) error {
	return r.decode("key", r.Key, r.decodings().key, target)
}

// Field returns a field of the decoded value, as in Field("customer", "id") == 7, or nil if there is no such field.
// Without names, it returns the whole value. See [TopicRecord.DecodeValue] for the types.
//
// It panics if the value cannot be decoded. In the condition of [Cluster.WaitForMatchingRecords], that fails only
// the test. Use DecodeValue to get the error instead.
func (r TopicRecord) Field(names ...string) any {
	var value any
	if err := r.DecodeValue(&value); err != nil {
		panic(tryPanic{err})
	}
	for _, name := range names {
		object, _ := value.(map[string]any)
		value = object[name]
	}
	return value
}

func (r TopicRecord) decodings() recordDecoding {
	if r.decoded == nil {
		return recordDecoding{}
	}
	return *r.decoded
}

func (r TopicRecord) decode(part string, data []byte, decoded decoding, target any) error {
	text, err := decoded.asJSON(data)
	if err == nil {
		err = jsonv2.Unmarshal(text, target, decodeOptions)
	}
	if err != nil {
		return fmt.Errorf("cannot decode the %s in partition %d at offset %d: %w", part, r.Partition, r.Offset, err)
	}
	return nil
}

// asJSON returns the JSON of the key or value that has these bytes.
func (d decoding) asJSON(data []byte) ([]byte, error) {
	switch {
	case d.failure != "":
		return nil, errors.New(d.failure)
	case d.text != "":
		return []byte(d.text), nil
	case data == nil:
		return []byte("null"), nil
	case !utf8.Valid(data):
		return nil, errors.New("it is binary data without a schema ID of the cluster's Schema Registry; use its bytes instead")
	case json.Valid(data):
		return data, nil
	default:
		return json.Marshal(string(data))
	}
}

// decodeInteger decodes a JSON integer without the rounding of a float64, and any other number as a float64.
func decodeInteger(decoder *jsontext.Decoder, target *any) error {
	if decoder.PeekKind() != '0' {
		return errors.ErrUnsupported
	}
	number, err := decoder.ReadValue()
	if err != nil {
		return err
	}
	text := string(number)
	if strings.ContainsAny(text, ".eE") {
		*target, err = strconv.ParseFloat(text, 64)
		return err
	}
	if *target, err = strconv.Atoi(text); err != nil {
		*target = json.Number(text)
	}
	return nil
}

func lossyText(data []byte) string {
	return strings.ToValidUTF8(string(data), "\uFFFD")
}
