package klamm

import (
	"bytes"
	"encoding/json"
	"net/url"
	"strconv"
	"time"
)

// Event is a trace event: a decision made by a node.
type Event struct {
	// ID increases with each event.
	ID uint64 `json:"id"`
	// Cause is the ID of the event that caused this one, or 0 if there is none.
	Cause uint64 `json:"cause"`
	// At is the cluster time of the event.
	At time.Duration `json:"at"`
	// Node is the ID of the node that emitted the event.
	Node int `json:"node"`
	// Kind is the event kind, such as LeaderElected.
	Kind string `json:"kind"`
	// Topic is the affected topic, if any.
	Topic string `json:"topic"`
	// Partition is the affected partition, if any.
	Partition int `json:"partition"`
	// Text is a human-readable description.
	Text string `json:"text"`
}

// Filter selects the events that match all of its non-zero fields.
type Filter struct {
	// Kind is an event kind, such as LeaderElected or IsrChanged.
	Kind string
	// Node is the ID of the node that emitted the event.
	Node int
	// Topic is the affected topic.
	Topic string
	// After selects events with a greater ID.
	After uint64
}

// Trace returns the matching events in chronological order. The cluster retains only the most recent events.
func (c *Cluster) Trace(filter Filter) []Event {
	c.api.Helper()
	query := url.Values{}
	if filter.Kind != "" {
		query.Set("kind", filter.Kind)
	}
	if filter.Node != 0 {
		query.Set("node", strconv.Itoa(filter.Node))
	}
	if filter.Topic != "" {
		query.Set("topic", filter.Topic)
	}
	if filter.After != 0 {
		query.Set("after", strconv.FormatUint(filter.After, 10))
	}
	var text []byte
	c.api.get("/v1/trace?"+query.Encode(), &text)
	var events []Event
	for line := range bytes.Lines(text) {
		var event Event
		if err := json.Unmarshal(line, &event); err != nil {
			c.api.Fatal(err)
		}
		events = append(events, event)
	}
	return events
}
