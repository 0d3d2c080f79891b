package klamm

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
)

// Partition is a snapshot of a partition: the controller's metadata and each replica's log.
type Partition struct {
	Topic     string `json:"topic"`
	Partition int    `json:"partition"`
	// Leader is the leader's node ID, or -1 if there is no leader.
	Leader         int `json:"leader"`
	LeaderEpoch    int `json:"leader_epoch"`
	PartitionEpoch int `json:"partition_epoch"`
	// Replicas lists the replicas, with the preferred leader first.
	Replicas []int `json:"replicas"`
	// ISR lists the in-sync replicas.
	ISR []int `json:"isr"`
	// ELR lists the eligible leader replicas.
	ELR []int `json:"elr"`
	// HighWatermark is the leader's high watermark, or -1 if there is no leader.
	HighWatermark int64 `json:"high_watermark"`
	// LogEnd is the leader's log end offset, or -1 if there is no leader.
	LogEnd int64 `json:"log_end_offset"`
	// Logs has the log of each replica whose broker is running.
	Logs []Log `json:"logs"`
}

// Log describes a replica's log. End offsets are exclusive.
type Log struct {
	Broker           int   `json:"broker"`
	LeaderEpoch      int   `json:"leader_epoch"`
	LogStart         int64 `json:"log_start_offset"`
	LogEnd           int64 `json:"log_end_offset"`
	HighWatermark    int64 `json:"high_watermark"`
	LastStableOffset int64 `json:"last_stable_offset"`
}

// UnmarshalJSON decodes the control API's format and maps null to -1.
func (p *Partition) UnmarshalJSON(text []byte) error {
	type plain Partition
	read := plain{Leader: -1, HighWatermark: -1, LogEnd: -1}
	err := json.Unmarshal(text, &read)
	*p = Partition(read)
	return err
}

// TopicState is a snapshot of a topic.
type TopicState struct {
	Name string `json:"name"`
	// Internal is true for Kafka's internal topics.
	Internal   bool        `json:"internal"`
	Partitions []Partition `json:"partitions"`
}

// Group is a snapshot of a group, as seen by its coordinator.
type Group struct {
	ID string `json:"id"`
	// Kind is classic, consumer or share.
	Kind string `json:"kind"`
	// State is Kafka's name for the group state, such as Stable.
	State string `json:"state"`
	// Generation is the generation ID or group epoch.
	Generation int `json:"generation"`
	// Protocol is the selected assignor.
	Protocol string `json:"protocol"`
	// Coordinator is the ID of the coordinating broker.
	Coordinator int      `json:"coordinator"`
	Members     []Member `json:"members"`
	// Offsets lists the committed offsets.
	Offsets []Offset `json:"offsets"`
}

// Member is a member of a group.
type Member struct {
	ID       string `json:"id"`
	ClientID string `json:"client_id"`
	// Assigned lists the member's assigned partitions.
	Assigned []TopicPartition `json:"assigned"`
}

// TopicPartition identifies a partition.
type TopicPartition struct {
	Topic     string `json:"topic"`
	Partition int    `json:"partition"`
}

// Offset is an offset that a group has committed.
type Offset struct {
	Topic     string `json:"topic"`
	Partition int    `json:"partition"`
	Offset    int64  `json:"offset"`
}

// Snapshot is the state of the whole cluster at one point in time.
type Snapshot struct {
	Cluster struct {
		KafkaVersion string `json:"kafka_version"`
		KlammVersion string `json:"klamm_version"`
		// ActiveController is the ID of the active controller, or 0 if there is none.
		ActiveController int `json:"active_controller"`
		// Ready is true if every node is running and ready.
		Ready bool        `json:"ready"`
		Nodes []NodeState `json:"nodes"`
	} `json:"cluster"`
	// Topics lists all topics, including internal ones.
	Topics []TopicState `json:"topics"`
	Groups []Group      `json:"groups"`
	// Connections is the number of open client connections.
	Connections int `json:"connections"`
}

// String formats one line per node, non-internal partition and group.
func (s Snapshot) String() string {
	var out strings.Builder
	for _, node := range s.Cluster.Nodes {
		fmt.Fprintf(&out, "%s %d  %s\n", node.Role, node.ID, node.State)
	}
	for _, topic := range s.Topics {
		for _, partition := range topic.Partitions {
			if !topic.Internal {
				fmt.Fprintf(&out, "%s-%d  leader %d  epoch %d  ISR %v  log end %d  high watermark %d\n", topic.Name, partition.Partition,
					partition.Leader, partition.LeaderEpoch, partition.ISR, partition.LogEnd, partition.HighWatermark)
			}
		}
	}
	for _, group := range s.Groups {
		var offsets []string
		for _, offset := range group.Offsets {
			offsets = append(offsets, fmt.Sprintf("%s-%d at %d", offset.Topic, offset.Partition, offset.Offset))
		}
		fmt.Fprintf(&out, "group %s  %s  generation %d  %d members  committed offsets %s\n", group.ID, group.State,
			group.Generation, len(group.Members), cmp.Or(strings.Join(offsets, ", "), "none"))
	}
	return strings.TrimSpace(out.String())
}

// Partition returns the current state of a partition.
func (c *Cluster) Partition(topic string, partition int) Partition {
	c.api.Helper()
	var state Partition
	c.api.get(partitionPath(topic, partition), &state)
	return state
}

// FailOver crashes a partition's leader, has it fenced immediately, and returns the new leader's ID.
// The clock is not advanced. It fails, without crashing a broker, if the partition has no leader or
// no running replica can take over.
func (c *Cluster) FailOver(topic string, partition int) int {
	c.api.Helper()
	var state Partition
	c.api.post(partitionPath(topic, partition)+"/fail-over", nil, &state)
	return state.Leader
}

// Topic returns the current state of a topic.
func (c *Cluster) Topic(name string) TopicState {
	c.api.Helper()
	var state TopicState
	c.api.get(topicPath(name), &state)
	return state
}

// Topics returns all topics, including internal ones.
func (c *Cluster) Topics() []TopicState {
	c.api.Helper()
	var topics []TopicState
	c.api.get("/v1/topics", &topics)
	return topics
}

// CreateTopic creates a topic and waits until every partition has a leader. configs holds Kafka topic configs
// and may be nil.
func (c *Cluster) CreateTopic(name string, partitions, replicationFactor int, configs map[string]string) TopicState {
	c.api.Helper()
	topic := map[string]any{"name": name, "partitions": partitions, "replication_factor": replicationFactor}
	if configs != nil {
		topic["configs"] = configs
	}
	var state TopicState
	c.api.post("/v1/topics", topic, &state)
	return state
}

// DeleteTopic deletes a topic.
func (c *Cluster) DeleteTopic(name string) {
	c.api.Helper()
	c.api.delete(topicPath(name))
}

// ClearTopics deletes the records of the given topics, or of all topics except Kafka's internal ones. Offsets
// continue, and clients stay connected.
func (c *Cluster) ClearTopics(topics ...string) {
	c.api.Helper()
	// A nil slice would be encoded as null.
	c.api.post("/v1/records/clear", map[string][]string{"topics": append([]string{}, topics...)}, nil)
}

// Group returns the current state of a group.
func (c *Cluster) Group(id string) Group {
	c.api.Helper()
	var group Group
	c.api.get("/v1/groups/"+url.PathEscape(id), &group)
	return group
}

// TransactionCoordinator returns the ID of the broker that coordinates a transactional ID.
func (c *Cluster) TransactionCoordinator(transactionalID string) int {
	c.api.Helper()
	var found struct{ Coordinator int }
	c.api.get("/v1/transactions/"+url.PathEscape(transactionalID)+"/coordinator", &found)
	return found.Coordinator
}

// Groups returns all groups.
func (c *Cluster) Groups() []Group {
	c.api.Helper()
	var groups []Group
	c.api.get("/v1/groups", &groups)
	return groups
}

// Metric returns a metric by its Kafka name, such as "UnderReplicatedPartitions", or with tags,
// "MessagesInPerSec,topic=orders". Counts are summed over all nodes. Ratios and times are averaged.
func (c *Cluster) Metric(name string) float64 {
	c.api.Helper()
	var metric struct{ Value float64 }
	c.api.get("/v1/metrics/"+url.PathEscape(name), &metric)
	return metric.Value
}

// MetricOf returns a metric of one node.
func (c *Cluster) MetricOf(node int, name string) float64 {
	c.api.Helper()
	var metric struct{ Value float64 }
	c.api.get(fmt.Sprintf("/v1/metrics/%s?node=%d", url.PathEscape(name), node), &metric)
	return metric.Value
}

// Snapshot returns the current state of the whole cluster.
func (c *Cluster) Snapshot() Snapshot {
	c.api.Helper()
	var snapshot Snapshot
	c.api.get("/v1/snapshot", &snapshot)
	return snapshot
}

func topicPath(topic string) string {
	return "/v1/topics/" + url.PathEscape(topic)
}

func partitionPath(topic string, partition int) string {
	return fmt.Sprintf("%s/partitions/%d", topicPath(topic), partition)
}
