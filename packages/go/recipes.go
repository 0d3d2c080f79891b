package klamm

// Each method in this file injects a common failure. The step of the same name has more options, for example
// cluster.Inject(steps.LoseAck("orders").Client("shop").Nth(2)).

import (
	"fmt"

	"klamm/steps"
)

// LoseAck handles a topic's next Produce request, but closes the connection instead of responding. The
// producer retries, which writes a duplicate unless it is idempotent.
func (c *Cluster) LoseAck(topic string) *Fault {
	c.api.Helper()
	return c.Inject(steps.LoseAck(topic))[0]
}

// RejectProduce rejects the next Produce request for a topic, and writes none of its records. The error is
// INVALID_RECORD, which clients do not retry, so it reaches the application. To choose the error, inject
// [steps.RejectProduce].
func (c *Cluster) RejectProduce(topic string) *Fault {
	c.api.Helper()
	return c.Inject(steps.RejectProduce(topic))[0]
}

// LoseUnreplicatedRecords crashes a partition's leader after its next write, before any follower has the
// records. Records that were acknowledged with acks=1 are lost. Another replica takes over immediately, and
// the call fails if there is none.
func (c *Cluster) LoseUnreplicatedRecords(topic string, partition int) *Fault {
	c.api.Helper()
	return c.Inject(steps.LoseUnreplicatedRecords(fmt.Sprintf("%s-%d", topic, partition)))[0]
}

// RebalanceMidBatch evicts the member of a group that next commits a higher offset, just before that commit.
// The commit is rejected and the group rebalances, so the records since the previous commit are delivered
// again.
func (c *Cluster) RebalanceMidBatch(group string) *Fault {
	c.api.Helper()
	return c.Inject(steps.RebalanceMidBatch(group))[0]
}

// Redeliver evicts the members of a group, and rewinds each of its committed offsets by the given number of
// records. A running consumer notices at its next heartbeat or commit. It fails if the group has not consumed
// a record.
func (c *Cluster) Redeliver(group string, records int) {
	c.api.Helper()
	c.Inject(steps.Redeliver(group).Records(records))
}

// TimeOutTransaction aborts a producer's open transaction, as its coordinator does after a timeout. It fails
// if the producer has no open transaction.
func (c *Cluster) TimeOutTransaction(transactionalID string) {
	c.api.Helper()
	c.Inject(steps.TimeOutTransaction(transactionalID))
}

// TimeOutNextTransaction times out the next transaction that a producer commits, just before the commit.
func (c *Cluster) TimeOutNextTransaction(transactionalID string) *Fault {
	c.api.Helper()
	return c.Inject(steps.TimeOutNextTransaction(transactionalID))[0]
}

// MoveGroupCoordinator moves a group's coordinator to another broker.
func (c *Cluster) MoveGroupCoordinator(group string) {
	c.api.Helper()
	c.Inject(steps.MoveGroupCoordinator(group))
}

// MoveTransactionCoordinator moves a transactional id's coordinator to another broker.
func (c *Cluster) MoveTransactionCoordinator(transactionalID string) {
	c.api.Helper()
	c.Inject(steps.MoveTransactionCoordinator(transactionalID))
}

// InsertTombstone appends a record with a null value. It has the key of the partition's latest record. To
// choose the key, inject [steps.InsertTombstone].
func (c *Cluster) InsertTombstone(topic string, partition int) {
	c.api.Helper()
	c.Inject(steps.InsertTombstone(fmt.Sprintf("%s-%d", topic, partition)))
}

// InsertPoisonPill appends a record whose value is not valid UTF-8, JSON or Protobuf. It has the key of the
// partition's latest record. To choose the key, inject [steps.InsertPoisonPill].
func (c *Cluster) InsertPoisonPill(topic string, partition int) {
	c.api.Helper()
	c.Inject(steps.InsertPoisonPill(fmt.Sprintf("%s-%d", topic, partition)))
}

// RestartAtNewAddress crashes a broker if it is running, and starts it on a new port. The old port rejects
// connections.
func (c *Cluster) RestartAtNewAddress(broker int) {
	c.api.Helper()
	c.Inject(steps.RestartAtNewAddress(broker))
}

// AddBroker starts a new broker with the given ID and an empty disk. As in Kafka, no existing partition moves
// to it. To choose the rack, inject [steps.AddBroker].
func (c *Cluster) AddBroker(broker int) {
	c.api.Helper()
	c.Inject(steps.AddBroker(broker))
}

// BrokersDown crashes every broker. Healing the fault starts them again.
func (c *Cluster) BrokersDown() *Fault {
	c.api.Helper()
	return c.Inject(steps.BrokersDown())[0]
}

// BrokersUnresponsive holds every request of a client until the fault is healed.
func (c *Cluster) BrokersUnresponsive() *Fault {
	c.api.Helper()
	return c.Inject(steps.BrokersUnresponsive())[0]
}

// NotEnoughReplicas rejects a topic's writes with acks=all with NOT_ENOUGH_REPLICAS until the fault is healed.
func (c *Cluster) NotEnoughReplicas(topic string) *Fault {
	c.api.Helper()
	return c.Inject(steps.NotEnoughReplicas(topic))[0]
}

// ExpireCredentials closes the clients' connections, and rejects SASL authentication until the fault is healed.
func (c *Cluster) ExpireCredentials() *Fault {
	c.api.Helper()
	return c.Inject(steps.ExpireCredentials())[0]
}

// RollingRestart restarts each broker gracefully, and waits until all replicas are in sync after each.
func (c *Cluster) RollingRestart() {
	c.api.Helper()
	c.Inject(steps.RollingRestart())
}

// RecreateTopic deletes a topic, and creates it again with the same replicas and configuration.
func (c *Cluster) RecreateTopic(topic string) {
	c.api.Helper()
	c.Inject(steps.RecreateTopic(topic))
}
