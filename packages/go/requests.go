package klamm

import (
	"fmt"
	"net/url"
	"strconv"
	"time"

	"klamm/internal/line"
)

// SentRequest is a request that a client sent.
type SentRequest struct {
	// AtMs is the cluster time at which the request arrived, in milliseconds.
	AtMs float64 `json:"at_ms"`
	// Client is the client.id.
	Client string `json:"client"`
	// Broker is the id of the broker that received the request.
	Broker int `json:"broker"`
	// API is the name of the API, such as "Produce".
	API string `json:"api"`
	// Version is the API version.
	Version int `json:"version"`
	// Topics are the topics that the request is about.
	Topics []string `json:"topics"`
	// Partitions are the partitions, such as "orders-0". An incremental fetch has all of its session.
	Partitions []string `json:"partitions"`
	// Summary is a description of the request's contents, such as its offsets and its group.
	Summary string `json:"summary"`
	// Outcome is "pending", "responded", "damaged", "no-response", "closed-by-broker" or "closed-by-client".
	Outcome string `json:"outcome"`
	// Errors are the names of the error codes in the response.
	Errors []string `json:"errors"`
	// Faults are the faults that fired at the request.
	Faults []AppliedFault `json:"faults"`
}

// AppliedFault is a fault that fired at a request.
type AppliedFault struct {
	// ID is the fault's id.
	ID int `json:"id"`
	// Effect is what the fault did, such as "dropped the request".
	Effect string `json:"effect"`
}

// Requests returns the matching requests that clients have sent in this test, oldest first. It fails the test if
// the list would be incomplete.
func (o *On) Requests() []SentRequest {
	o.api.Helper()
	return o.WaitForRequests(0, 0)
}

// WaitForRequests waits for at least count matching requests, and returns all of them. It fails the test after
// the timeout, in real time.
func (o *On) WaitForRequests(count int, timeout time.Duration) []SentRequest {
	o.api.Helper()
	query := url.Values{"count": {strconv.Itoa(count)}, "timeout": {line.Time(timeout)}}
	if len(o.line.Args) > 0 {
		query.Set("api", fmt.Sprint(o.line.Args[0]))
	}
	for name, value := range o.line.Props {
		query.Set(name, fmt.Sprint(value))
	}
	var requests []SentRequest
	o.api.get("/v1/requests?"+query.Encode(), &requests)
	return requests
}
