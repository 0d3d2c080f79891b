package klamm

import (
	"cmp"
	"net/url"
	"slices"
	"time"

	"klamm/internal/line"
)

// WaitForRecords waits until a topic has at least count records that a read_committed consumer would read. It
// returns the records of all partitions, sorted by partition and offset. On a shared cluster, it omits the records
// of other tests. The topic does not have to exist yet. It fails the test after the timeout, in real time.
func (c *Cluster) WaitForRecords(topic string, count int, timeout time.Duration) []TopicRecord {
	c.api.Helper()
	return c.WaitForMatchingRecords(topic, count, timeout, nil)
}

// WaitForMatchingRecords is like [Cluster.WaitForRecords], but counts and returns only the records that meet a
// condition, which it calls once for each record. Its timeout shows the records that arrived instead.
func (c *Cluster) WaitForMatchingRecords(topic string, count int, timeout time.Duration, condition func(record TopicRecord) bool) []TopicRecord {
	c.api.Helper()
	request := pollRequest{Count: count, HasCondition: condition != nil, Timeout: line.Time(timeout)}
	matches := []TopicRecord{}
	for {
		var page pollResponse
		c.api.post(topicPath(topic)+"/poll", request, &page)
		err := catch(func() {
			for _, fetched := range page.Records {
				if record := fetched.topicRecord(); condition == nil || condition(record) {
					matches = append(matches, record)
				}
			}
		})
		if err != nil {
			c.api.Fatal(err)
		}
		if page.Complete && len(matches) >= count {
			slices.SortFunc(matches, func(a, b TopicRecord) int {
				return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Offset, b.Offset))
			})
			return matches
		}
		request.Matched, request.Cursor = len(matches), page.Cursor
	}
}

type pollRequest struct {
	Count        int    `json:"count"`
	Matched      int    `json:"matched"`
	HasCondition bool   `json:"has_condition"`
	Timeout      string `json:"timeout"`
	Cursor       string `json:"cursor,omitzero"`
}

type pollResponse struct {
	Records  []fetchedRecord `json:"records"`
	Cursor   string          `json:"cursor"`
	Complete bool            `json:"complete"`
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
