package klamm

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"testing"
)

// Finding is something that happened to an application's records, consumers or transactions. A string field
// that does not apply is empty.
type Finding struct {
	// Kind is a stable name, such as "record-lost".
	Kind string `json:"kind"`
	// Severity is "note", "warning" or "error".
	Severity string `json:"severity"`
	// Breaks is the weakest guarantee that is broken: "at-least-once", "exactly-once" or none.
	Breaks string `json:"breaks"`
	// Client is the client.id of the affected client.
	Client          string `json:"client"`
	Group           string `json:"group"`
	TransactionalID string `json:"transactional_id"`
	Topic           string `json:"topic"`
	// Partition applies only if Topic is set.
	Partition int `json:"partition"`
	// Offsets lists the affected offsets, limited to the first 100.
	Offsets []int64 `json:"offsets"`
	// Count is the number of records or occurrences.
	Count int `json:"count"`
	// AtMs is the cluster time of the first occurrence.
	AtMs int64 `json:"at_ms"`
	// Event is the ID of the latest trace event at the first occurrence.
	Event int64 `json:"event"`
	// Record is an excerpt of the first affected record.
	Record  string `json:"record"`
	Message string `json:"message"`
	Cause   string `json:"cause"`
	// Fault is the fault that caused it, or nil if none is known.
	Fault *FiredFault `json:"fault"`
	// Fix is the usual fix.
	Fix string `json:"fix"`
}

func (f Finding) String() string {
	return fmt.Sprintf("%s[%s]: %s", f.Severity, f.Kind, f.Message)
}

// FiredFault is an injected fault that fired, or a crash, power loss or shutdown of a node.
type FiredFault struct {
	// ID is the ID of an injected fault. It is nil for a crash, power loss or shutdown.
	ID          *int   `json:"id"`
	Description string `json:"description"`
	// Fired is the number of times that it fired.
	Fired int `json:"fired"`
	// AtMs is the cluster time at which it first fired.
	AtMs int64 `json:"at_ms"`
	// Event is the ID of the trace event of its first firing.
	Event int64 `json:"event"`
}

// analysis is the response of the findings endpoint.
type analysis struct {
	Findings                                  []Finding
	Incomplete, Text, Explanation, Violations string
}

// Findings returns what has happened to the clients' records since the cluster started, such as lost,
// duplicated, skipped and redelivered ones. Errors come first, then warnings, then notes. It fails the test if
// the findings are incomplete or unavailable.
func (c *Cluster) Findings() []Finding {
	c.api.Helper()
	var result analysis
	c.api.get("/v1/findings", &result)
	if result.Incomplete != "" {
		c.api.Fatal(&Failure{Message: result.Text})
	}
	return result.Findings
}

// ClearFindings omits the findings so far from later results. On a shared cluster, each test starts
// without findings.
func (c *Cluster) ClearFindings() {
	c.api.Helper()
	c.api.post("/v1/findings/clear", nil, nil)
}

// AssertNoFindings fails the test if a finding is a warning or an error, unless its kind is allowed, as in
// AssertNoFindings("records-redelivered").
func (c *Cluster) AssertNoFindings(allow ...string) {
	c.api.Helper()
	var result analysis
	c.api.get("/v1/findings?allow="+url.QueryEscape(strings.Join(allow, ",")), &result)
	if result.Violations != "" {
		c.api.Fatal(&Failure{Message: "unexpected findings:\n" + result.Violations})
	}
}

// logFindings logs the findings and faults of a failed test.
func (s *klammProcess) logFindings(t testing.TB) {
	t.Helper()
	var result analysis
	var apiErr *Error
	// After any other error, the recording is disabled, the cluster is a proxy, or the process has exited.
	err := s.send("GET", "/v1/findings?current_test=true", nil, &result)
	switch {
	case errors.As(err, &apiErr) && apiErr.Name == "FINDINGS_UNAVAILABLE":
		t.Log("klamm:", apiErr.Message)
	case result.Explanation != "" && s.reports:
		t.Log("klamm:", result.Explanation)
	case result.Explanation != "":
		t.Log("klamm:", result.Explanation+"\nset KLAMM_REPORT=1 for an HTML report")
	}
}
