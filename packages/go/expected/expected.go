// Generated from the scenario grammar by `cargo xtask codegen packages`. Do not edit.

// Package expected provides every expectation of the scenario language, for use with steps.Expect.
package expected

import (
	"time"

	"klamm/internal/line"
)

// Expectation is a condition to check.
type Expectation interface {
	// Expectation returns the line in the control API's format.
	Expectation() *line.Line
}

// Load: Checks the combined results of all background loads of a producer.
//
//   - producer: a name
func Load(producer string) *LoadExpectation {
	return &LoadExpectation{line.New("load", producer)}
}

// LoadExpectation is the line that [Load] returns.
type LoadExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *LoadExpectation) Expectation() *line.Line {
	return l.line
}

// AtLeast: the minimum number of acknowledged records.
func (l *LoadExpectation) AtLeast(value int) *LoadExpectation {
	l.line.Props["at-least"] = value
	return l
}

// Failed: the number of failed records.
func (l *LoadExpectation) Failed(value int) *LoadExpectation {
	l.line.Props["failed"] = value
	return l
}

// Lost: the number of acknowledged records that are missing from the leader's log.
func (l *LoadExpectation) Lost(value int) *LoadExpectation {
	l.line.Props["lost"] = value
	return l
}

// Position: Checks a consumer's position, which is the next offset that it reads.
//
//   - consumer: a name
//   - partition: a partition, such as t-0
//   - offset: a non-negative integer
func Position(consumer string, partition string, offset int) *PositionExpectation {
	return &PositionExpectation{line.New("position", consumer, partition, offset)}
}

// PositionExpectation is the line that [Position] returns.
type PositionExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *PositionExpectation) Expectation() *line.Line {
	return l.line
}

// Member: Checks a consumer's own view of its group membership.
//
//   - consumer: a name
func Member(consumer string) *MemberExpectation {
	return &MemberExpectation{line.New("member", consumer)}
}

// MemberExpectation is the line that [Member] returns.
type MemberExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *MemberExpectation) Expectation() *line.Line {
	return l.line
}

// Generation: the member's generation or member epoch; -1 if it has none.
func (l *MemberExpectation) Generation(value int) *MemberExpectation {
	l.line.Props["generation"] = value
	return l
}

// Leads: whether the member is the group leader.
func (l *MemberExpectation) Leads(value bool) *MemberExpectation {
	l.line.Props["leads"] = value
	return l
}

// Coordinator: the coordinator known to the member: a node id, or -1 for none.
func (l *MemberExpectation) Coordinator(value int) *MemberExpectation {
	l.line.Props["coordinator"] = line.NodeOrNone(value)
	return l
}

// Assigned: the assigned partitions, such as "t-0 t-1", or none.
func (l *MemberExpectation) Assigned(value string) *MemberExpectation {
	l.line.Props["assigned"] = value
	return l
}

// Acquired: Checks the records that a share consumer has acquired and not yet acknowledged, in offset order.
//
//   - shareConsumer: a name
//   - record: a string
func Acquired(shareConsumer string, record ...string) *AcquiredExpectation {
	return &AcquiredExpectation{line.New("acquired", shareConsumer, line.Any(record))}
}

// AcquiredExpectation is the line that [Acquired] returns.
type AcquiredExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *AcquiredExpectation) Expectation() *line.Line {
	return l.line
}

// Of: the partition; optional if the scenario has only one: a partition, such as t-0.
func (l *AcquiredExpectation) Of(value string) *AcquiredExpectation {
	l.line.Props["of"] = value
	return l
}

// Deliveries: the delivery count of each record, across all consumers.
func (l *AcquiredExpectation) Deliveries(value int) *AcquiredExpectation {
	l.line.Props["deliveries"] = value
	return l
}

// Partition: Checks a partition's state according to the controller. Offsets are read from the leader.
//
//   - partition: a partition, such as t-0 (optional)
func Partition(partition ...string) *PartitionExpectation {
	return &PartitionExpectation{line.New("partition", line.Any(partition))}
}

// PartitionExpectation is the line that [Partition] returns.
type PartitionExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *PartitionExpectation) Expectation() *line.Line {
	return l.line
}

// Leader: the leader's node id: a node id, or -1 for none.
func (l *PartitionExpectation) Leader(value int) *PartitionExpectation {
	l.line.Props["leader"] = line.NodeOrNone(value)
	return l
}

// LeaderEpoch: the leader epoch.
func (l *PartitionExpectation) LeaderEpoch(value int) *PartitionExpectation {
	l.line.Props["leader-epoch"] = value
	return l
}

// PartitionEpoch: the partition epoch.
func (l *PartitionExpectation) PartitionEpoch(value int) *PartitionExpectation {
	l.line.Props["partition-epoch"] = value
	return l
}

// ISR: the in-sync replicas, in any order: node ids, or no arguments for an empty list.
func (l *PartitionExpectation) ISR(value ...int) *PartitionExpectation {
	l.line.Props["isr"] = line.Nodes(value...)
	return l
}

// ELR: the eligible leader replicas, in any order: node ids, or no arguments for an empty list.
func (l *PartitionExpectation) ELR(value ...int) *PartitionExpectation {
	l.line.Props["elr"] = line.Nodes(value...)
	return l
}

// LastKnownLeader: the last known leader, which is kept while the ISR and ELR are empty: a node id, or -1 for none.
func (l *PartitionExpectation) LastKnownLeader(value int) *PartitionExpectation {
	l.line.Props["last-known-leader"] = line.NodeOrNone(value)
	return l
}

// Replicas: the replicas in assignment order, starting with the preferred leader: node ids, or no arguments for an empty list.
func (l *PartitionExpectation) Replicas(value ...int) *PartitionExpectation {
	l.line.Props["replicas"] = line.Nodes(value...)
	return l
}

// Adding: the replicas that a reassignment is adding: node ids, or no arguments for an empty list.
func (l *PartitionExpectation) Adding(value ...int) *PartitionExpectation {
	l.line.Props["adding"] = line.Nodes(value...)
	return l
}

// Removing: the replicas that a reassignment is removing: node ids, or no arguments for an empty list.
func (l *PartitionExpectation) Removing(value ...int) *PartitionExpectation {
	l.line.Props["removing"] = line.Nodes(value...)
	return l
}

// Recovering: whether the leader is recovering from an unclean election.
func (l *PartitionExpectation) Recovering(value bool) *PartitionExpectation {
	l.line.Props["recovering"] = value
	return l
}

// LogEnd: the leader's log end offset.
func (l *PartitionExpectation) LogEnd(value int) *PartitionExpectation {
	l.line.Props["log-end"] = value
	return l
}

// HighWatermark: the leader's high watermark.
func (l *PartitionExpectation) HighWatermark(value int) *PartitionExpectation {
	l.line.Props["high-watermark"] = value
	return l
}

// LastStableOffset: the leader's last stable offset: the start of the first open transaction, or else the high watermark.
func (l *PartitionExpectation) LastStableOffset(value int) *PartitionExpectation {
	l.line.Props["last-stable-offset"] = value
	return l
}

// Replica: Checks a partition's replica on each of the given brokers.
//
//   - broker: a node id
func Replica(broker ...int) *ReplicaExpectation {
	return &ReplicaExpectation{line.New("replica", line.Any(broker))}
}

// ReplicaExpectation is the line that [Replica] returns.
type ReplicaExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *ReplicaExpectation) Expectation() *line.Line {
	return l.line
}

// Of: the partition; optional if the scenario has only one: a partition, such as t-0.
func (l *ReplicaExpectation) Of(value string) *ReplicaExpectation {
	l.line.Props["of"] = value
	return l
}

// LogStart: the log start offset.
func (l *ReplicaExpectation) LogStart(value int) *ReplicaExpectation {
	l.line.Props["log-start"] = value
	return l
}

// LogEnd: the log end offset.
func (l *ReplicaExpectation) LogEnd(value int) *ReplicaExpectation {
	l.line.Props["log-end"] = value
	return l
}

// HighWatermark: the replica's high watermark.
func (l *ReplicaExpectation) HighWatermark(value int) *ReplicaExpectation {
	l.line.Props["high-watermark"] = value
	return l
}

// LastStableOffset: the replica's last stable offset: the start of the first open transaction, or else the high watermark.
func (l *ReplicaExpectation) LastStableOffset(value int) *ReplicaExpectation {
	l.line.Props["last-stable-offset"] = value
	return l
}

// LeaderEpoch: the leader epoch known to this broker.
func (l *ReplicaExpectation) LeaderEpoch(value int) *ReplicaExpectation {
	l.line.Props["leader-epoch"] = value
	return l
}

// Epochs: the leader epoch cache as epoch@offset entries, such as "0@0 1@10".
func (l *ReplicaExpectation) Epochs(value string) *ReplicaExpectation {
	l.line.Props["epochs"] = value
	return l
}

// Hosted: whether the broker is running and hosts the replica.
func (l *ReplicaExpectation) Hosted(value bool) *ReplicaExpectation {
	l.line.Props["hosted"] = value
	return l
}

// Log: Checks the complete log of a replica on each of the given brokers. Write each record as its value, optionally followed by
// @ and the leader epoch of its batch. r0..r9@0 is a range of ten records, and (marker) is a transaction marker. (commit) and
// (abort) match only a marker of that type. A record without @ matches any epoch.
//
//   - broker: a node id
//   - record: a string
func Log(broker []int, record ...string) *LogExpectation {
	return &LogExpectation{line.New("log", line.Any(broker), line.Any(record))}
}

// LogExpectation is the line that [Log] returns.
type LogExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *LogExpectation) Expectation() *line.Line {
	return l.line
}

// Of: the partition; optional if the scenario has only one: a partition, such as t-0.
func (l *LogExpectation) Of(value string) *LogExpectation {
	l.line.Props["of"] = value
	return l
}

// From: compare only the records from this offset on (default: the log start offset).
func (l *LogExpectation) From(value int) *LogExpectation {
	l.line.Props["from"] = value
	return l
}

// SameLogs: Checks that the replicas on these brokers contain the same records with the same leader epochs.
//
//   - broker: a node id
func SameLogs(broker ...int) *SameLogsExpectation {
	return &SameLogsExpectation{line.New("same-logs", line.Any(broker))}
}

// SameLogsExpectation is the line that [SameLogs] returns.
type SameLogsExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *SameLogsExpectation) Expectation() *line.Line {
	return l.line
}

// Of: the partition; optional if the scenario has only one: a partition, such as t-0.
func (l *SameLogsExpectation) Of(value string) *SameLogsExpectation {
	l.line.Props["of"] = value
	return l
}

// Result: Checks the results of records that a producer has sent.
//
//   - producer: a name
//   - record: a string
func Result(producer string, record ...string) *ResultExpectation {
	return &ResultExpectation{line.New("result", producer, line.Any(record))}
}

// ResultExpectation is the line that [Result] returns.
type ResultExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *ResultExpectation) Expectation() *line.Line {
	return l.line
}

// Error: the expected error: NONE for success, or PENDING if there is no result yet: a Kafka error name, such as
// NOT_LEADER_OR_FOLLOWER.
func (l *ResultExpectation) Error(value string) *ResultExpectation {
	l.line.Props["error"] = value
	return l
}

// Offset: the offset returned for the first record; the other records must follow consecutively.
func (l *ResultExpectation) Offset(value int) *ResultExpectation {
	l.line.Props["offset"] = value
	return l
}

// Throttle: the throttle time in the response; 0s if the producer was not throttled.
func (l *ResultExpectation) Throttle(value time.Duration) *ResultExpectation {
	l.line.Props["throttle"] = line.Time(value)
	return l
}

// Disconnected: Checks how many times a broker closed a producer's connection instead of responding, including after requests
// with acks=0, which have no response.
//
//   - producer: a name
//   - times: a non-negative integer
func Disconnected(producer string, times int) *DisconnectedExpectation {
	return &DisconnectedExpectation{line.New("disconnected", producer, times)}
}

// DisconnectedExpectation is the line that [Disconnected] returns.
type DisconnectedExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *DisconnectedExpectation) Expectation() *line.Line {
	return l.line
}

// Consumed: Checks all records that a consumer has read from a partition, in order.
//
//   - consumer: a name
//   - record: a string
func Consumed(consumer string, record ...string) *ConsumedExpectation {
	return &ConsumedExpectation{line.New("consumed", consumer, line.Any(record))}
}

// ConsumedExpectation is the line that [Consumed] returns.
type ConsumedExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *ConsumedExpectation) Expectation() *line.Line {
	return l.line
}

// Of: the partition; optional if the scenario has only one: a partition, such as t-0.
func (l *ConsumedExpectation) Of(value string) *ConsumedExpectation {
	l.line.Props["of"] = value
	return l
}

// Error: the error that the last consume ended with: a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *ConsumedExpectation) Error(value string) *ConsumedExpectation {
	l.line.Props["error"] = value
	return l
}

// Lost: Checks that records whose producer has reported success are missing from the leader's log. Without records, it checks
// that there is at least one.
//
//   - record: a string
func Lost(record ...string) *LostExpectation {
	return &LostExpectation{line.New("lost", line.Any(record))}
}

// LostExpectation is the line that [Lost] returns.
type LostExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *LostExpectation) Expectation() *line.Line {
	return l.line
}

// Of: the partition; optional if the scenario has only one: a partition, such as t-0.
func (l *LostExpectation) Of(value string) *LostExpectation {
	l.line.Props["of"] = value
	return l
}

// Duplicated: Checks that records are in the leader's log more than once. Without records, it checks that there is at least one.
//
//   - record: a string
func Duplicated(record ...string) *DuplicatedExpectation {
	return &DuplicatedExpectation{line.New("duplicated", line.Any(record))}
}

// DuplicatedExpectation is the line that [Duplicated] returns.
type DuplicatedExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *DuplicatedExpectation) Expectation() *line.Line {
	return l.line
}

// Of: the partition; optional if the scenario has only one: a partition, such as t-0.
func (l *DuplicatedExpectation) Of(value string) *DuplicatedExpectation {
	l.line.Props["of"] = value
	return l
}

// Skipped: Checks that a group has moved past records that none of its consumers has read with poll. Without records, it checks
// that there is at least one.
//
//   - group: a string
//   - record: a string
func Skipped(group string, record ...string) *SkippedExpectation {
	return &SkippedExpectation{line.New("skipped", group, line.Any(record))}
}

// SkippedExpectation is the line that [Skipped] returns.
type SkippedExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *SkippedExpectation) Expectation() *line.Line {
	return l.line
}

// Of: the partition; optional if the scenario has only one: a partition, such as t-0.
func (l *SkippedExpectation) Of(value string) *SkippedExpectation {
	l.line.Props["of"] = value
	return l
}

// Redelivered: Checks that the consumers of a group have read records more than once with poll. Without records, it checks that
// there is at least one.
//
//   - group: a string
//   - record: a string
func Redelivered(group string, record ...string) *RedeliveredExpectation {
	return &RedeliveredExpectation{line.New("redelivered", group, line.Any(record))}
}

// RedeliveredExpectation is the line that [Redelivered] returns.
type RedeliveredExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *RedeliveredExpectation) Expectation() *line.Line {
	return l.line
}

// Of: the partition; optional if the scenario has only one: a partition, such as t-0.
func (l *RedeliveredExpectation) Of(value string) *RedeliveredExpectation {
	l.line.Props["of"] = value
	return l
}

// Broker: Checks the state of each of the given brokers.
//
//   - broker: a node id
func Broker(broker ...int) *BrokerExpectation {
	return &BrokerExpectation{line.New("broker", line.Any(broker))}
}

// BrokerExpectation is the line that [Broker] returns.
type BrokerExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *BrokerExpectation) Expectation() *line.Line {
	return l.line
}

// Up: whether the broker's process is running.
func (l *BrokerExpectation) Up(value bool) *BrokerExpectation {
	l.line.Props["up"] = value
	return l
}

// Fenced: whether the controller has fenced the broker.
func (l *BrokerExpectation) Fenced(value bool) *BrokerExpectation {
	l.line.Props["fenced"] = value
	return l
}

// Registered: whether the broker is registered with the controller.
func (l *BrokerExpectation) Registered(value bool) *BrokerExpectation {
	l.line.Props["registered"] = value
	return l
}

// ShuttingDown: whether the broker is in controlled shutdown.
func (l *BrokerExpectation) ShuttingDown(value bool) *BrokerExpectation {
	l.line.Props["shutting-down"] = value
	return l
}

// Leads: the number of partitions that the broker leads, without those of internal topics.
func (l *BrokerExpectation) Leads(value int) *BrokerExpectation {
	l.line.Props["leads"] = value
	return l
}

// Controller: Checks each given controller's own view of its state and of the metadata quorum.
//
//   - controller: a node id
func Controller(controller ...int) *ControllerExpectation {
	return &ControllerExpectation{line.New("controller", line.Any(controller))}
}

// ControllerExpectation is the line that [Controller] returns.
type ControllerExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *ControllerExpectation) Expectation() *line.Line {
	return l.line
}

// Up: whether the controller's process is running.
func (l *ControllerExpectation) Up(value bool) *ControllerExpectation {
	l.line.Props["up"] = value
	return l
}

// Active: whether it is the active controller.
func (l *ControllerExpectation) Active(value bool) *ControllerExpectation {
	l.line.Props["active"] = value
	return l
}

// State: the Raft state: Unattached, Prospective, Candidate, Leader, Follower or Resigned.
func (l *ControllerExpectation) State(value string) *ControllerExpectation {
	l.line.Props["state"] = value
	return l
}

// Epoch: the quorum epoch known to this controller.
func (l *ControllerExpectation) Epoch(value int) *ControllerExpectation {
	l.line.Props["epoch"] = value
	return l
}

// Leader: the quorum leader known to this controller: a node id, or -1 for none.
func (l *ControllerExpectation) Leader(value int) *ControllerExpectation {
	l.line.Props["leader"] = line.NodeOrNone(value)
	return l
}

// LogEnd: the end offset of its metadata log.
func (l *ControllerExpectation) LogEnd(value int) *ControllerExpectation {
	l.line.Props["log-end"] = value
	return l
}

// HighWatermark: the high watermark of its metadata log.
func (l *ControllerExpectation) HighWatermark(value int) *ControllerExpectation {
	l.line.Props["high-watermark"] = value
	return l
}

// Topic: Checks a topic according to the controller.
//
//   - name: a name
func Topic(name string) *TopicExpectation {
	return &TopicExpectation{line.New("topic", name)}
}

// TopicExpectation is the line that [Topic] returns.
type TopicExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *TopicExpectation) Expectation() *line.Line {
	return l.line
}

// Exists: whether the topic exists.
func (l *TopicExpectation) Exists(value bool) *TopicExpectation {
	l.line.Props["exists"] = value
	return l
}

// Partitions: the number of partitions.
func (l *TopicExpectation) Partitions(value int) *TopicExpectation {
	l.line.Props["partitions"] = value
	return l
}

// MinRecords: the minimum number of committed records in all partitions.
func (l *TopicExpectation) MinRecords(value int) *TopicExpectation {
	l.line.Props["min-records"] = value
	return l
}

// Group: Checks a group according to its coordinator.
//
//   - group: a string
func Group(group string) *GroupExpectation {
	return &GroupExpectation{line.New("group", group)}
}

// GroupExpectation is the line that [Group] returns.
type GroupExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *GroupExpectation) Expectation() *line.Line {
	return l.line
}

// State: the group state: Empty, PreparingRebalance, CompletingRebalance, Stable, Dead, Assigning, Reconciling or NotReady.
func (l *GroupExpectation) State(value string) *GroupExpectation {
	l.line.Props["state"] = value
	return l
}

// Generation: the group's generation.
func (l *GroupExpectation) Generation(value int) *GroupExpectation {
	l.line.Props["generation"] = value
	return l
}

// Members: the number of members.
func (l *GroupExpectation) Members(value int) *GroupExpectation {
	l.line.Props["members"] = value
	return l
}

// Coordinator: the broker that coordinates the group.
func (l *GroupExpectation) Coordinator(value int) *GroupExpectation {
	l.line.Props["coordinator"] = value
	return l
}

// CaughtUp: whether the group has committed every acknowledged record.
func (l *GroupExpectation) CaughtUp(value bool) *GroupExpectation {
	l.line.Props["caught-up"] = value
	return l
}

// Committed: Checks a group's committed offset for a partition. Omit the offset to check that none is committed.
//
//   - group: a string
//   - partition: a partition, such as t-0
//   - offset: a non-negative integer (optional)
func Committed(group string, partition string, offset ...int) *CommittedExpectation {
	return &CommittedExpectation{line.New("committed", group, partition, line.Any(offset))}
}

// CommittedExpectation is the line that [Committed] returns.
type CommittedExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *CommittedExpectation) Expectation() *line.Line {
	return l.line
}

// Fired: Checks that a named fault has fired.
//
//   - fault: a name
func Fired(fault string) *FiredExpectation {
	return &FiredExpectation{line.New("fired", fault)}
}

// FiredExpectation is the line that [Fired] returns.
type FiredExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *FiredExpectation) Expectation() *line.Line {
	return l.line
}

// Times: the exact number of times (default: at least once).
func (l *FiredExpectation) Times(value int) *FiredExpectation {
	l.line.Props["times"] = value
	return l
}

// Happened: Checks that a trace event of this kind has occurred since the first step. If a text is given, the event's description
// must contain it. Event kinds include LeaderElected, IsrChanged and LogTruncated; klamm trace --json shows the kind of each
// event.
//
//   - event: a string
//   - text: a string (optional)
func Happened(event string, text ...string) *HappenedExpectation {
	return &HappenedExpectation{line.New("happened", event, line.Any(text))}
}

// HappenedExpectation is the line that [Happened] returns.
type HappenedExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *HappenedExpectation) Expectation() *line.Line {
	return l.line
}

// Of: match only events about this partition: a partition, such as t-0.
func (l *HappenedExpectation) Of(value string) *HappenedExpectation {
	l.line.Props["of"] = value
	return l
}

// Node: match only events on this node.
func (l *HappenedExpectation) Node(value int) *HappenedExpectation {
	l.line.Props["node"] = value
	return l
}

// Times: the exact number of matching events (default: at least one).
func (l *HappenedExpectation) Times(value int) *HappenedExpectation {
	l.line.Props["times"] = value
	return l
}

// HappenedBefore: Checks the order of two trace events. Give each as a kind, optionally followed by a text that its description
// must contain. The first match of the first event must precede the first match of the second.
//
//   - event: a string
func HappenedBefore(event ...string) *HappenedBeforeExpectation {
	return &HappenedBeforeExpectation{line.New("happened-before", line.Any(event))}
}

// HappenedBeforeExpectation is the line that [HappenedBefore] returns.
type HappenedBeforeExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *HappenedBeforeExpectation) Expectation() *line.Line {
	return l.line
}

// Never: Checks that no trace event of this kind has occurred since the first step. If a text is given, only events whose
// description contains it count.
//
//   - event: a string
//   - text: a string (optional)
func Never(event string, text ...string) *NeverExpectation {
	return &NeverExpectation{line.New("never", event, line.Any(text))}
}

// NeverExpectation is the line that [Never] returns.
type NeverExpectation struct {
	line *line.Line
}

// Expectation returns the line in the control API's format.
func (l *NeverExpectation) Expectation() *line.Line {
	return l.line
}

// Of: match only events about this partition: a partition, such as t-0.
func (l *NeverExpectation) Of(value string) *NeverExpectation {
	l.line.Props["of"] = value
	return l
}

// Node: match only events on this node.
func (l *NeverExpectation) Node(value int) *NeverExpectation {
	l.line.Props["node"] = value
	return l
}
