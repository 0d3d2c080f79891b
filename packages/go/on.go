// Generated from the scenario grammar by `cargo xtask codegen packages`. Do not edit.

package klamm

import (
	"fmt"
	"time"

	"klamm/internal/line"
)

// On builds a request fault. Add filters, then call an action, which injects the fault immediately.
type On struct {
	api  api
	line *line.Line
}

// From: match requests from clients, nodes, any or one node id (default: clients for Fetch, otherwise any).
func (o *On) From(value string) *On {
	return o.put("from", line.Number(value))
}

// To: match requests sent to this node.
func (o *On) To(value int) *On {
	return o.put("to", value)
}

// Client: match requests with this client.id.
func (o *On) Client(value string) *On {
	return o.put("client", value)
}

// Group: match requests that name this group, such as JoinGroup and OffsetCommit.
func (o *On) Group(value string) *On {
	return o.put("group", value)
}

// Topic: match requests for this topic.
func (o *On) Topic(value string) *On {
	return o.put("topic", value)
}

// Partition: match requests for this partition.
func (o *On) Partition(topic string, partition int) *On {
	return o.put("of", fmt.Sprintf("%s-%d", topic, partition))
}

// Nth: affect only the nth matching request, counting from 1.
func (o *On) Nth(value int) *On {
	return o.put("nth", value)
}

// Skip: skip this many matching requests first.
func (o *On) Skip(value int) *On {
	return o.put("skip", value)
}

// First: affect only this many matching requests (default: all).
func (o *On) First(value int) *On {
	return o.put("first", value)
}

// Chance: affect each matching request with this probability.
func (o *On) Chance(value float64) *On {
	return o.put("chance", value)
}

// Drop: drop the request without processing it; the connection goes silent.
func (o *On) Drop() *Fault {
	o.api.Helper()
	return o.inject("do", "drop")
}

// DropResponse: process the request but drop the response, like a lost acknowledgement.
func (o *On) DropResponse() *Fault {
	o.api.Helper()
	return o.inject("do", "drop-response")
}

// Hold: hold the request until the fault is healed.
func (o *On) Hold() *Fault {
	o.api.Helper()
	return o.inject("do", "hold")
}

// HoldResponse: process the request but hold the response until the fault is healed.
func (o *On) HoldResponse() *Fault {
	o.api.Helper()
	return o.inject("do", "hold-response")
}

// CloseBefore: close the connection without processing the request.
func (o *On) CloseBefore() *Fault {
	o.api.Helper()
	return o.inject("do", "close-before")
}

// CloseAfter: process the request, then close the connection instead of responding.
func (o *On) CloseAfter() *Fault {
	o.api.Helper()
	return o.inject("do", "close-after")
}

// Error: return this error for the selected resources, without handling them.
func (o *On) Error(value string) *Fault {
	o.api.Helper()
	return o.inject("error", value)
}

// Delay: delay the request by this duration.
func (o *On) Delay(value time.Duration) *Fault {
	o.api.Helper()
	return o.inject("delay", line.Time(value))
}

// DelayResponse: delay the response by this duration.
func (o *On) DelayResponse(value time.Duration) *Fault {
	o.api.Helper()
	return o.inject("delay-response", line.Time(value))
}

// TruncateResponse: deliver only this many bytes of the response, then close the connection.
func (o *On) TruncateResponse(value int) *Fault {
	o.api.Helper()
	return o.inject("truncate-response", value)
}

// CorruptResponse: flip the byte at this position in the response.
func (o *On) CorruptResponse(value int) *Fault {
	o.api.Helper()
	return o.inject("corrupt-response", value)
}

// Throttle: throttle the client for this duration, and report that in the response.
func (o *On) Throttle(value time.Duration) *Fault {
	o.api.Helper()
	return o.inject("throttle", line.Time(value))
}

// As: a name for the fault, for use with heal and fired.
func (o *On) As(value string) *On {
	return o.put("as", value)
}

// MayNotFire: allow the fault to never fire without failing the test.
func (o *On) MayNotFire() *On {
	return o.put("may-not-fire", true)
}

// ErrorAfter: handle the request, then return this error, as after a timeout.
func (o *On) ErrorAfter(value string) *Fault {
	o.api.Helper()
	return o.inject("error-after", value)
}

// TransactionalID: match requests that name this transactional id.
func (o *On) TransactionalID(value string) *On {
	return o.put("transactional-id", value)
}
