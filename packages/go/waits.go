package klamm

import (
	"fmt"
	"net/url"
	"time"

	"klamm/internal/line"
)

// WaitForRecords waits until a topic has at least count records that a read_committed consumer would read. It
// returns the records of all partitions, sorted by partition and offset. The topic does not have to exist yet. It
// fails the test after the timeout, in real time.
func (c *Cluster) WaitForRecords(topic string, count int, timeout time.Duration) []TopicRecord {
	c.api.Helper()
	var records []TopicRecord
	query := fmt.Sprintf("count=%d&timeout=%s", count, line.Time(timeout))
	c.api.get("/v1/topics/"+url.PathEscape(topic)+"/committed-records?"+query, &records)
	return records
}

// WaitUntilConsuming waits until a group will receive the next record of every partition of a topic, even if it
// starts at the latest offset. The group does not have to exist yet. It fails the test after the timeout, in real
// time.
func (c *Cluster) WaitUntilConsuming(group, topic string, timeout time.Duration) {
	c.api.Helper()
	query := url.Values{"topic": {topic}, "timeout": {line.Time(timeout)}}
	c.api.get("/v1/groups/"+url.PathEscape(group)+"/consuming?"+query.Encode(), nil)
}

// WaitUntilCaughtUp waits until a group's committed offsets have passed every record that a read_committed
// consumer would read from the group's partitions. It fails the test after the timeout, in real time.
func (c *Cluster) WaitUntilCaughtUp(group string, timeout time.Duration) {
	c.api.Helper()
	c.api.get("/v1/groups/"+url.PathEscape(group)+"/caught-up?timeout="+line.Time(timeout), nil)
}
