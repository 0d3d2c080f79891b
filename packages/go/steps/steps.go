// Generated from the scenario grammar by `cargo xtask codegen packages`. Do not edit.

// Package steps provides every step of the scenario language, for use with klamm.Cluster.Do.
package steps

import (
	"time"

	"klamm/expected"
	"klamm/internal/line"
)

// Step is an action on a cluster or a check of its state.
type Step interface {
	// Step returns the line in the control API's format.
	Step() *line.Line
}

// Keep is the part of a partition's log that survives a power loss.
type Keep interface {
	// Keep returns the line in the control API's format.
	Keep() *line.Line
}

// Placement is the replica placement of a partition.
type Placement interface {
	// Placement returns the line in the control API's format.
	Placement() *line.Line
}

// Producer: Declares a producer, which sends records only when a step requests it. By default it does not retry, so that every
// error is visible.
//
//   - name: a name
func Producer(name string) *ProducerStep {
	return &ProducerStep{line.New("producer", name)}
}

// ProducerStep is the line that [Producer] returns.
type ProducerStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ProducerStep) Step() *line.Line {
	return l.line
}

// Acks: acks (default: all).
func (l *ProducerStep) Acks(value string) *ProducerStep {
	l.line.Props["acks"] = line.Number(value)
	return l
}

// Idempotence: enable.idempotence (default: true with acks=all, otherwise false).
func (l *ProducerStep) Idempotence(value bool) *ProducerStep {
	l.line.Props["idempotence"] = value
	return l
}

// Retries: the number of retries after a retriable error (default: 0); if it is set, it also limits the retries of a transaction
// step after request timeouts.
func (l *ProducerStep) Retries(value int) *ProducerStep {
	l.line.Props["retries"] = value
	return l
}

// RetryBackoff: retry.backoff.ms (default: 100ms).
func (l *ProducerStep) RetryBackoff(value time.Duration) *ProducerStep {
	l.line.Props["retry-backoff"] = line.Time(value)
	return l
}

// RequestTimeout: request.timeout.ms (default: 30s).
func (l *ProducerStep) RequestTimeout(value time.Duration) *ProducerStep {
	l.line.Props["request-timeout"] = line.Time(value)
	return l
}

// DeliveryTimeout: delivery.timeout.ms (default: 2m).
func (l *ProducerStep) DeliveryTimeout(value time.Duration) *ProducerStep {
	l.line.Props["delivery-timeout"] = line.Time(value)
	return l
}

// TransactionalID: transactional.id, which makes the producer transactional.
func (l *ProducerStep) TransactionalID(value string) *ProducerStep {
	l.line.Props["transactional-id"] = value
	return l
}

// TransactionTimeout: transaction.timeout.ms (default: 1m).
func (l *ProducerStep) TransactionTimeout(value time.Duration) *ProducerStep {
	l.line.Props["transaction-timeout"] = line.Time(value)
	return l
}

// TransactionVersion: the transaction protocol: 2 (KIP-890), or 1 as in clients before 4.0 (default: 2 for Kafka 4.0 and later,
// otherwise 1).
func (l *ProducerStep) TransactionVersion(value int) *ProducerStep {
	l.line.Props["transaction-version"] = value
	return l
}

// User: authenticate as this user with SASL (default: connect without authentication).
func (l *ProducerStep) User(value string) *ProducerStep {
	l.line.Props["user"] = value
	return l
}

// Password: the password (default: the user's password at this point of the scenario).
func (l *ProducerStep) Password(value string) *ProducerStep {
	l.line.Props["password"] = value
	return l
}

// Mechanism: sasl.mechanism: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 (default: SCRAM-SHA-256).
func (l *ProducerStep) Mechanism(value string) *ProducerStep {
	l.line.Props["mechanism"] = value
	return l
}

// Renews: re-authenticate before the session expires, as clients do since Kafka 2.2 (default: true).
func (l *ProducerStep) Renews(value bool) *ProducerStep {
	l.line.Props["renews"] = value
	return l
}

// JavaDefaults: behave like the Java producer: retry until the delivery timeout, double the backoff up to 1s, cache leaders for
// 5m or until a request fails, and keep at most 5 requests per partition in flight (default: false).
func (l *ProducerStep) JavaDefaults(value bool) *ProducerStep {
	l.line.Props["java-defaults"] = value
	return l
}

// Consumer: Declares a consumer, which acts only when a step requests it. With consume, it sends plain fetches, so that every
// error is visible. With assign, subscribe and poll, it behaves like Kafka's consumer.
//
//   - name: a name
func Consumer(name string) *ConsumerStep {
	return &ConsumerStep{line.New("consumer", name)}
}

// ConsumerStep is the line that [Consumer] returns.
type ConsumerStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ConsumerStep) Step() *line.Line {
	return l.line
}

// Isolation: isolation.level: read_uncommitted or read_committed (default: read_uncommitted).
func (l *ConsumerStep) Isolation(value string) *ConsumerStep {
	l.line.Props["isolation"] = value
	return l
}

// Rack: client.rack.
func (l *ConsumerStep) Rack(value string) *ConsumerStep {
	l.line.Props["rack"] = value
	return l
}

// Reset: auto.offset.reset: latest, earliest or none (default: latest).
func (l *ConsumerStep) Reset(value string) *ConsumerStep {
	l.line.Props["reset"] = value
	return l
}

// Group: group.id.
func (l *ConsumerStep) Group(value string) *ConsumerStep {
	l.line.Props["group"] = value
	return l
}

// Instance: group.instance.id.
func (l *ConsumerStep) Instance(value string) *ConsumerStep {
	l.line.Props["instance"] = value
	return l
}

// Protocol: group.protocol: classic or consumer (default: classic).
func (l *ConsumerStep) Protocol(value string) *ConsumerStep {
	l.line.Props["protocol"] = value
	return l
}

// SessionTimeout: session.timeout.ms (default: 45s); with protocol=consumer, the broker sets it.
func (l *ConsumerStep) SessionTimeout(value time.Duration) *ConsumerStep {
	l.line.Props["session-timeout"] = line.Time(value)
	return l
}

// Heartbeat: heartbeat.interval.ms (default: 3s); with protocol=consumer, the broker sets it.
func (l *ConsumerStep) Heartbeat(value time.Duration) *ConsumerStep {
	l.line.Props["heartbeat"] = line.Time(value)
	return l
}

// MaxPollInterval: max.poll.interval.ms (default: 5m).
func (l *ConsumerStep) MaxPollInterval(value time.Duration) *ConsumerStep {
	l.line.Props["max-poll-interval"] = line.Time(value)
	return l
}

// Assignor: the assignor: range (default) or cooperative-sticky; with protocol=consumer, group.remote.assignor: uniform (default)
// or range.
func (l *ConsumerStep) Assignor(value string) *ConsumerStep {
	l.line.Props["assignor"] = value
	return l
}

// RequestTimeout: request.timeout.ms (default: 30s).
func (l *ConsumerStep) RequestTimeout(value time.Duration) *ConsumerStep {
	l.line.Props["request-timeout"] = line.Time(value)
	return l
}

// User: authenticate as this user with SASL (default: connect without authentication).
func (l *ConsumerStep) User(value string) *ConsumerStep {
	l.line.Props["user"] = value
	return l
}

// Password: the password (default: the user's password at this point of the scenario).
func (l *ConsumerStep) Password(value string) *ConsumerStep {
	l.line.Props["password"] = value
	return l
}

// Mechanism: sasl.mechanism: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 (default: SCRAM-SHA-256).
func (l *ConsumerStep) Mechanism(value string) *ConsumerStep {
	l.line.Props["mechanism"] = value
	return l
}

// Renews: re-authenticate before the session expires, as clients do since Kafka 2.2 (default: true).
func (l *ConsumerStep) Renews(value bool) *ConsumerStep {
	l.line.Props["renews"] = value
	return l
}

// MetadataMaxAge: metadata.max.age.ms (default: 5m).
func (l *ConsumerStep) MetadataMaxAge(value time.Duration) *ConsumerStep {
	l.line.Props["metadata-max-age"] = line.Time(value)
	return l
}

// Note: Adds a note to the report. A line that consists only of a quoted string is also a note.
//
//   - prose: a string
func Note(prose ...string) *NoteStep {
	return &NoteStep{line.New("note", line.Any(prose))}
}

// NoteStep is the line that [Note] returns.
type NoteStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *NoteStep) Step() *line.Line {
	return l.line
}

// AlterUser: Sets a user's SCRAM password, creating the user if necessary. Existing clients keep their old password, and PLAIN
// keeps the passwords that the cluster started with.
//
//   - user: a string
func AlterUser(user string) *AlterUserStep {
	return &AlterUserStep{line.New("alter-user", user)}
}

// AlterUserStep is the line that [AlterUser] returns.
type AlterUserStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *AlterUserStep) Step() *line.Line {
	return l.line
}

// Password: the new password (required); it is hidden in reports.
func (l *AlterUserStep) Password(value string) *AlterUserStep {
	l.line.Props["password"] = value
	return l
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *AlterUserStep) Error(value string) *AlterUserStep {
	l.line.Props["error"] = value
	return l
}

// DeleteUser: Deletes a user's SCRAM credentials. Authenticated connections remain valid until their sessions expire.
//
//   - user: a string
func DeleteUser(user string) *DeleteUserStep {
	return &DeleteUserStep{line.New("delete-user", user)}
}

// DeleteUserStep is the line that [DeleteUser] returns.
type DeleteUserStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *DeleteUserStep) Step() *line.Line {
	return l.line
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *DeleteUserStep) Error(value string) *DeleteUserStep {
	l.line.Props["error"] = value
	return l
}

// CreateAcl: Creates ACLs, with the same syntax as acl.
//
//   - permission: a string
//   - user: a string
//   - operation: a string
func CreateAcl(permission string, user string, operation ...string) *CreateAclStep {
	return &CreateAclStep{line.New("create-acl", permission, user, line.Any(operation))}
}

// CreateAclStep is the line that [CreateAcl] returns.
type CreateAclStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *CreateAclStep) Step() *line.Line {
	return l.line
}

// Topic: apply to this topic, or "*" for all topics.
func (l *CreateAclStep) Topic(value string) *CreateAclStep {
	l.line.Props["topic"] = value
	return l
}

// Group: apply to this group.
func (l *CreateAclStep) Group(value string) *CreateAclStep {
	l.line.Props["group"] = value
	return l
}

// TransactionalID: apply to this transactional id.
func (l *CreateAclStep) TransactionalID(value string) *CreateAclStep {
	l.line.Props["transactional-id"] = value
	return l
}

// Cluster: apply to the cluster resource.
func (l *CreateAclStep) Cluster(value bool) *CreateAclStep {
	l.line.Props["cluster"] = value
	return l
}

// Prefixed: match all resources whose names start with the given name (default: false).
func (l *CreateAclStep) Prefixed(value bool) *CreateAclStep {
	l.line.Props["prefixed"] = value
	return l
}

// Host: apply only to clients from this address or network (default: any host).
func (l *CreateAclStep) Host(value string) *CreateAclStep {
	l.line.Props["host"] = value
	return l
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *CreateAclStep) Error(value string) *CreateAclStep {
	l.line.Props["error"] = value
	return l
}

// DeleteAcl: Deletes existing ACLs. Specify them exactly as they were created.
//
//   - permission: a string
//   - user: a string
//   - operation: a string
func DeleteAcl(permission string, user string, operation ...string) *DeleteAclStep {
	return &DeleteAclStep{line.New("delete-acl", permission, user, line.Any(operation))}
}

// DeleteAclStep is the line that [DeleteAcl] returns.
type DeleteAclStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *DeleteAclStep) Step() *line.Line {
	return l.line
}

// Topic: apply to this topic, or "*" for all topics.
func (l *DeleteAclStep) Topic(value string) *DeleteAclStep {
	l.line.Props["topic"] = value
	return l
}

// Group: apply to this group.
func (l *DeleteAclStep) Group(value string) *DeleteAclStep {
	l.line.Props["group"] = value
	return l
}

// TransactionalID: apply to this transactional id.
func (l *DeleteAclStep) TransactionalID(value string) *DeleteAclStep {
	l.line.Props["transactional-id"] = value
	return l
}

// Cluster: apply to the cluster resource.
func (l *DeleteAclStep) Cluster(value bool) *DeleteAclStep {
	l.line.Props["cluster"] = value
	return l
}

// Prefixed: match all resources whose names start with the given name (default: false).
func (l *DeleteAclStep) Prefixed(value bool) *DeleteAclStep {
	l.line.Props["prefixed"] = value
	return l
}

// Host: apply only to clients from this address or network (default: any host).
func (l *DeleteAclStep) Host(value string) *DeleteAclStep {
	l.line.Props["host"] = value
	return l
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *DeleteAclStep) Error(value string) *DeleteAclStep {
	l.line.Props["error"] = value
	return l
}

// Send: Sends records without waiting for their results. Each record is given as its value, which is also its name in await and
// in the result expectation. A record is sent as soon as the previous one has been sent, without waiting for its response.
//
//   - producer: a name
//   - record: a string
func Send(producer string, record ...string) *SendStep {
	return &SendStep{line.New("send", producer, line.Any(record))}
}

// SendStep is the line that [Send] returns.
type SendStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *SendStep) Step() *line.Line {
	return l.line
}

// To: the partition; optional if the scenario has only one: a partition, such as t-0.
func (l *SendStep) To(value string) *SendStep {
	l.line.Props["to"] = value
	return l
}

// Count: send this many generated records, named with prefix and numbered from 0.
func (l *SendStep) Count(value int) *SendStep {
	l.line.Props["count"] = value
	return l
}

// Prefix: with count: the prefix of the record names (default: r).
func (l *SendStep) Prefix(value string) *SendStep {
	l.line.Props["prefix"] = value
	return l
}

// Acks: override the producer's acks.
func (l *SendStep) Acks(value string) *SendStep {
	l.line.Props["acks"] = line.Number(value)
	return l
}

// Broker: send to this broker even if it is not the leader, to simulate stale metadata.
func (l *SendStep) Broker(value int) *SendStep {
	l.line.Props["broker"] = value
	return l
}

// Batch: send all records in one batch (default: false, one batch per record).
func (l *SendStep) Batch(value bool) *SendStep {
	l.line.Props["batch"] = value
	return l
}

// Key: the key of the records; without to, it selects the partition as in Kafka's producer.
func (l *SendStep) Key(value string) *SendStep {
	l.line.Props["key"] = value
	return l
}

// Age: set the record timestamps this far in the past (default: 0s).
func (l *SendStep) Age(value time.Duration) *SendStep {
	l.line.Props["age"] = line.Time(value)
	return l
}

// Ahead: set the record timestamps this far in the future (default: 0s).
func (l *SendStep) Ahead(value time.Duration) *SendStep {
	l.line.Props["ahead"] = line.Time(value)
	return l
}

// Tombstone: send null values, which delete the key (default: false).
func (l *SendStep) Tombstone(value bool) *SendStep {
	l.line.Props["tombstone"] = value
	return l
}

// Sequence: use this sequence number for the first record, without changing the producer's own sequence.
func (l *SendStep) Sequence(value int) *SendStep {
	l.line.Props["sequence"] = value
	return l
}

// ProducerEpoch: send this producer epoch instead of the producer's own.
func (l *SendStep) ProducerEpoch(value int) *SendStep {
	l.line.Props["producer-epoch"] = value
	return l
}

// Size: pad each record with a header, so that its value and the padding have this many bytes.
func (l *SendStep) Size(value int) *SendStep {
	l.line.Props["size"] = value
	return l
}

// Produce: Sends records, by default one per batch, and waits for their results. Every record must succeed unless error is given.
//
//   - producer: a name
//   - record: a string
func Produce(producer string, record ...string) *ProduceStep {
	return &ProduceStep{line.New("produce", producer, line.Any(record))}
}

// ProduceStep is the line that [Produce] returns.
type ProduceStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ProduceStep) Step() *line.Line {
	return l.line
}

// To: the partition; optional if the scenario has only one: a partition, such as t-0.
func (l *ProduceStep) To(value string) *ProduceStep {
	l.line.Props["to"] = value
	return l
}

// Count: send this many generated records, named with prefix and numbered from 0.
func (l *ProduceStep) Count(value int) *ProduceStep {
	l.line.Props["count"] = value
	return l
}

// Prefix: with count: the prefix of the record names (default: r).
func (l *ProduceStep) Prefix(value string) *ProduceStep {
	l.line.Props["prefix"] = value
	return l
}

// Acks: override the producer's acks.
func (l *ProduceStep) Acks(value string) *ProduceStep {
	l.line.Props["acks"] = line.Number(value)
	return l
}

// Broker: send to this broker even if it is not the leader, to simulate stale metadata.
func (l *ProduceStep) Broker(value int) *ProduceStep {
	l.line.Props["broker"] = value
	return l
}

// Batch: send all records in one batch (default: false, one batch per record).
func (l *ProduceStep) Batch(value bool) *ProduceStep {
	l.line.Props["batch"] = value
	return l
}

// Key: the key of the records; without to, it selects the partition as in Kafka's producer.
func (l *ProduceStep) Key(value string) *ProduceStep {
	l.line.Props["key"] = value
	return l
}

// Age: set the record timestamps this far in the past (default: 0s).
func (l *ProduceStep) Age(value time.Duration) *ProduceStep {
	l.line.Props["age"] = line.Time(value)
	return l
}

// Ahead: set the record timestamps this far in the future (default: 0s).
func (l *ProduceStep) Ahead(value time.Duration) *ProduceStep {
	l.line.Props["ahead"] = line.Time(value)
	return l
}

// Tombstone: send null values, which delete the key (default: false).
func (l *ProduceStep) Tombstone(value bool) *ProduceStep {
	l.line.Props["tombstone"] = value
	return l
}

// Sequence: use this sequence number for the first record, without changing the producer's own sequence.
func (l *ProduceStep) Sequence(value int) *ProduceStep {
	l.line.Props["sequence"] = value
	return l
}

// ProducerEpoch: send this producer epoch instead of the producer's own.
func (l *ProduceStep) ProducerEpoch(value int) *ProduceStep {
	l.line.Props["producer-epoch"] = value
	return l
}

// Error: the expected error for every record (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *ProduceStep) Error(value string) *ProduceStep {
	l.line.Props["error"] = value
	return l
}

// Offset: the expected offset of the first record.
func (l *ProduceStep) Offset(value int) *ProduceStep {
	l.line.Props["offset"] = value
	return l
}

// Within: the maximum time to wait for the results (default: the producer's delivery timeout).
func (l *ProduceStep) Within(value time.Duration) *ProduceStep {
	l.line.Props["within"] = line.Time(value)
	return l
}

// Size: pad each record with a header, so that its value and the padding have this many bytes.
func (l *ProduceStep) Size(value int) *ProduceStep {
	l.line.Props["size"] = value
	return l
}

// Resend: Sends records again without waiting for their results, as an application does after an error. They get new sequence
// numbers, so an idempotent producer writes them again too.
//
//   - producer: a name
//   - record: a string
func Resend(producer string, record ...string) *ResendStep {
	return &ResendStep{line.New("resend", producer, line.Any(record))}
}

// ResendStep is the line that [Resend] returns.
type ResendStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ResendStep) Step() *line.Line {
	return l.line
}

// Await: Waits for the results of the given records, or of all pending records if none are given. If none are pending either, it
// checks the results that no earlier step has checked.
//
//   - producer: a name
//   - record: a string
func Await(producer string, record ...string) *AwaitStep {
	return &AwaitStep{line.New("await", producer, line.Any(record))}
}

// AwaitStep is the line that [Await] returns.
type AwaitStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *AwaitStep) Step() *line.Line {
	return l.line
}

// Error: the expected error for every record (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *AwaitStep) Error(value string) *AwaitStep {
	l.line.Props["error"] = value
	return l
}

// Offset: the expected offset of the first record.
func (l *AwaitStep) Offset(value int) *AwaitStep {
	l.line.Props["offset"] = value
	return l
}

// Within: the maximum time to wait (default: the producer's delivery timeout).
func (l *AwaitStep) Within(value time.Duration) *AwaitStep {
	l.line.Props["within"] = line.Time(value)
	return l
}

// Transaction: Runs a transaction operation on a producer with a transactional-id. init gets a producer id and epoch, and fences
// earlier producers with the same transactional id. begin starts a transaction, which includes all records sent afterwards.
// commit and abort wait for the pending records and end the transaction.
//
//   - producer: a name
//   - what: a string
func Transaction(producer string, what string) *TransactionStep {
	return &TransactionStep{line.New("transaction", producer, what)}
}

// TransactionStep is the line that [Transaction] returns.
type TransactionStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *TransactionStep) Step() *line.Line {
	return l.line
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *TransactionStep) Error(value string) *TransactionStep {
	l.line.Props["error"] = value
	return l
}

// Retry: retry after a retriable error (default: true).
func (l *TransactionStep) Retry(value bool) *TransactionStep {
	l.line.Props["retry"] = value
	return l
}

// Wait: wait for the result; if false, only send the request (default: true).
func (l *TransactionStep) Wait(value bool) *TransactionStep {
	l.line.Props["wait"] = value
	return l
}

// Within: the maximum time to wait (default: 60s).
func (l *TransactionStep) Within(value time.Duration) *TransactionStep {
	l.line.Props["within"] = line.Time(value)
	return l
}

// ProducerEpoch: send this producer epoch instead of the producer's own.
func (l *TransactionStep) ProducerEpoch(value int) *TransactionStep {
	l.line.Props["producer-epoch"] = value
	return l
}

// SendOffset: Commits a group's offset as part of a producer's transaction.
//
//   - producer: a name
//   - partition: a partition, such as t-0 (optional)
func SendOffset(producer string, partition ...string) *SendOffsetStep {
	return &SendOffsetStep{line.New("send-offset", producer, line.Any(partition))}
}

// SendOffsetStep is the line that [SendOffset] returns.
type SendOffsetStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *SendOffsetStep) Step() *line.Line {
	return l.line
}

// Group: group.id (required).
func (l *SendOffsetStep) Group(value string) *SendOffsetStep {
	l.line.Props["group"] = value
	return l
}

// Offset: the offset to commit, which is the next offset to read (required).
func (l *SendOffsetStep) Offset(value int) *SendOffsetStep {
	l.line.Props["offset"] = value
	return l
}

// As: use the generation, member id and instance id of this consumer (groupMetadata).
func (l *SendOffsetStep) As(value string) *SendOffsetStep {
	l.line.Props["as"] = value
	return l
}

// Generation: the generation or member epoch of the member that consumed the records (default: -1).
func (l *SendOffsetStep) Generation(value int) *SendOffsetStep {
	l.line.Props["generation"] = value
	return l
}

// Member: the id of the member that consumed the records.
func (l *SendOffsetStep) Member(value string) *SendOffsetStep {
	l.line.Props["member"] = value
	return l
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *SendOffsetStep) Error(value string) *SendOffsetStep {
	l.line.Props["error"] = value
	return l
}

// Retry: retry after a retriable error (default: true).
func (l *SendOffsetStep) Retry(value bool) *SendOffsetStep {
	l.line.Props["retry"] = value
	return l
}

// Within: the maximum time to wait (default: 60s).
func (l *SendOffsetStep) Within(value time.Duration) *SendOffsetStep {
	l.line.Props["within"] = line.Time(value)
	return l
}

// WriteEpoch: Writes a record with this producer epoch for the producer's transactional id directly to __transaction_state, as an
// admin client can. The coordinator picks it up the next time that it loads its log. Use it to reach a high epoch without running
// that many transactions.
//
//   - producer: a name
//   - epoch: a non-negative integer
func WriteEpoch(producer string, epoch int) *WriteEpochStep {
	return &WriteEpochStep{line.New("write-epoch", producer, epoch)}
}

// WriteEpochStep is the line that [WriteEpoch] returns.
type WriteEpochStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *WriteEpochStep) Step() *line.Line {
	return l.line
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *WriteEpochStep) Error(value string) *WriteEpochStep {
	l.line.Props["error"] = value
	return l
}

// Consume: Reads a partition up to the last offset that is visible to the consumer. It stops in front of a corrupt batch, with
// CORRUPT_MESSAGE.
//
//   - consumer: a name
//   - partition: a partition, such as t-0 (optional)
func Consume(consumer string, partition ...string) *ConsumeStep {
	return &ConsumeStep{line.New("consume", consumer, line.Any(partition))}
}

// ConsumeStep is the line that [Consume] returns.
type ConsumeStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ConsumeStep) Step() *line.Line {
	return l.line
}

// From: the offset to fetch from (default: where the last consume stopped, initially 0).
func (l *ConsumeStep) From(value int) *ConsumeStep {
	l.line.Props["from"] = value
	return l
}

// Broker: fetch from this broker even if it is not the leader.
func (l *ConsumeStep) Broker(value int) *ConsumeStep {
	l.line.Props["broker"] = value
	return l
}

// Epoch: the current leader epoch to send in the request.
func (l *ConsumeStep) Epoch(value int) *ConsumeStep {
	l.line.Props["epoch"] = value
	return l
}

// LastEpoch: the epoch of the last fetched record; if the log diverges, the result is DIVERGING_EPOCH with the end offset of that
// epoch.
func (l *ConsumeStep) LastEpoch(value int) *ConsumeStep {
	l.line.Props["last-epoch"] = value
	return l
}

// MaxWait: the maximum time that the broker waits for records (default: 0s).
func (l *ConsumeStep) MaxWait(value time.Duration) *ConsumeStep {
	l.line.Props["max-wait"] = line.Time(value)
	return l
}

// Wait: wait for the read to finish; if false, check the result later with consumed (default: true).
func (l *ConsumeStep) Wait(value bool) *ConsumeStep {
	l.line.Props["wait"] = value
	return l
}

// Every: repeat the read in the background at this interval, at least 10ms, until the consumer's next consume.
func (l *ConsumeStep) Every(value time.Duration) *ConsumeStep {
	l.line.Props["every"] = line.Time(value)
	return l
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *ConsumeStep) Error(value string) *ConsumeStep {
	l.line.Props["error"] = value
	return l
}

// ListOffsets: Looks up an offset at a partition's leader (ListOffsets), like offsetsForTimes, beginningOffsets, endOffsets and
// kafka-get-offsets.sh. The latest offset is the high watermark, or the last stable offset for a consumer with
// isolation=read_committed.
//
//   - consumer: a name
//   - partition: a partition, such as t-0 (optional)
func ListOffsets(consumer string, partition ...string) *ListOffsetsStep {
	return &ListOffsetsStep{line.New("list-offsets", consumer, line.Any(partition))}
}

// ListOffsetsStep is the line that [ListOffsets] returns.
type ListOffsetsStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ListOffsetsStep) Step() *line.Line {
	return l.line
}

// Time: the offset to look up: the earliest, the latest, that of the record with the largest timestamp, or that of the first
// record no older than a duration (default: latest): earliest, latest, max-timestamp, or an age, such as 30s.
func (l *ListOffsetsStep) Time(value string) *ListOffsetsStep {
	l.line.Props["time"] = value
	return l
}

// Offset: the expected offset; -1 if no record matches.
func (l *ListOffsetsStep) Offset(value int) *ListOffsetsStep {
	l.line.Props["offset"] = value
	return l
}

// Broker: send to this broker even if it is not the leader.
func (l *ListOffsetsStep) Broker(value int) *ListOffsetsStep {
	l.line.Props["broker"] = value
	return l
}

// Epoch: the current leader epoch to send in the request.
func (l *ListOffsetsStep) Epoch(value int) *ListOffsetsStep {
	l.line.Props["epoch"] = value
	return l
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *ListOffsetsStep) Error(value string) *ListOffsetsStep {
	l.line.Props["error"] = value
	return l
}

// Advance: Advances time. For ten minutes or more, it skips idle periods that contain only routine activity, such as empty
// fetches, heartbeats and periodic checks.
//
//   - time: a duration
func Advance(time time.Duration) *AdvanceStep {
	return &AdvanceStep{line.New("advance", line.Time(time))}
}

// AdvanceStep is the line that [Advance] returns.
type AdvanceStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *AdvanceStep) Step() *line.Line {
	return l.line
}

// Settle: Waits until every running replica is in sync and has the same log end offset and high watermark as its leader.
func Settle() *SettleStep {
	return &SettleStep{line.New("settle")}
}

// SettleStep is the line that [Settle] returns.
type SettleStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *SettleStep) Step() *line.Line {
	return l.line
}

// Within: the maximum time to wait (default: 60s).
func (l *SettleStep) Within(value time.Duration) *SettleStep {
	l.line.Props["within"] = line.Time(value)
	return l
}

// At: Advances time until this long after the first step, then runs the block.
//
//   - time: a duration
func At(time time.Duration, block ...Step) *AtStep {
	made := &AtStep{line.New("at", line.Time(time))}
	made.hold(block)
	return made
}

// AtStep is the line that [At] returns.
type AtStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *AtStep) Step() *line.Line {
	return l.line
}

func (l *AtStep) hold(lines []Step) {
	for _, inner := range lines {
		l.line.Block = append(l.line.Block, inner.Step())
	}
}

// Repeat: Runs the block this many times. The records and faults that the block names get the iteration's number, from 0: a
// becomes a0, a1 and so on, and r1 becomes r1-0. Later lines of the block refer to them without the number. All repeat blocks
// together can expand to 100,000 steps.
//
//   - times: a non-negative integer
func Repeat(times int, block ...Step) *RepeatStep {
	made := &RepeatStep{line.New("repeat", times)}
	made.hold(block)
	return made
}

// RepeatStep is the line that [Repeat] returns.
type RepeatStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *RepeatStep) Step() *line.Line {
	return l.line
}

func (l *RepeatStep) hold(lines []Step) {
	for _, inner := range lines {
		l.line.Block = append(l.line.Block, inner.Step())
	}
}

// CreateTopic: Creates a topic.
//
//   - name: a name
func CreateTopic(name string, block ...Placement) *CreateTopicStep {
	made := &CreateTopicStep{line.New("create-topic", name)}
	made.hold(block)
	return made
}

// CreateTopicStep is the line that [CreateTopic] returns.
type CreateTopicStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *CreateTopicStep) Step() *line.Line {
	return l.line
}

// Partitions: the number of partitions (default: 1).
func (l *CreateTopicStep) Partitions(value int) *CreateTopicStep {
	l.line.Props["partitions"] = value
	return l
}

// ReplicationFactor: the number of replicas per partition, placed by the controller.
func (l *CreateTopicStep) ReplicationFactor(value int) *CreateTopicStep {
	l.line.Props["replication-factor"] = value
	return l
}

// Replicas: the replicas of every partition, starting with the preferred leader: node ids, or no arguments for an empty list.
func (l *CreateTopicStep) Replicas(value ...int) *CreateTopicStep {
	l.line.Props["replicas"] = line.Nodes(value...)
	return l
}

// ApiVersion: the CreateTopics version to use, to simulate an older client (default: 7).
func (l *CreateTopicStep) ApiVersion(value int) *CreateTopicStep {
	l.line.Props["api-version"] = value
	return l
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *CreateTopicStep) Error(value string) *CreateTopicStep {
	l.line.Props["error"] = value
	return l
}

// Wait: wait for the result; if false, only send the request (default: true).
func (l *CreateTopicStep) Wait(value bool) *CreateTopicStep {
	l.line.Props["wait"] = value
	return l
}

// Config: sets a config, using Kafka's name for it.
func (l *CreateTopicStep) Config(key string, value any) *CreateTopicStep {
	l.line.Props[key] = value
	return l
}

func (l *CreateTopicStep) hold(lines []Placement) {
	for _, inner := range lines {
		l.line.Block = append(l.line.Block, inner.Placement())
	}
}

// DeleteTopic: Deletes a topic.
//
//   - name: a name
func DeleteTopic(name string) *DeleteTopicStep {
	return &DeleteTopicStep{line.New("delete-topic", name)}
}

// DeleteTopicStep is the line that [DeleteTopic] returns.
type DeleteTopicStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *DeleteTopicStep) Step() *line.Line {
	return l.line
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *DeleteTopicStep) Error(value string) *DeleteTopicStep {
	l.line.Props["error"] = value
	return l
}

// AlterConfig: Sets configuration keys of a topic, a group or one broker. If none of these is given, sets them for all brokers.
// The topic can be an internal one, once it exists.
//
//   - topic: a name (optional)
func AlterConfig(topic ...string) *AlterConfigStep {
	return &AlterConfigStep{line.New("alter-config", line.Any(topic))}
}

// AlterConfigStep is the line that [AlterConfig] returns.
type AlterConfigStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *AlterConfigStep) Step() *line.Line {
	return l.line
}

// Broker: alter the configuration of this broker, if no topic is given.
func (l *AlterConfigStep) Broker(value int) *AlterConfigStep {
	l.line.Props["broker"] = value
	return l
}

// Group: alter the configuration of this group, which does not have to exist yet.
func (l *AlterConfigStep) Group(value string) *AlterConfigStep {
	l.line.Props["group"] = value
	return l
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *AlterConfigStep) Error(value string) *AlterConfigStep {
	l.line.Props["error"] = value
	return l
}

// Config: sets a config, using Kafka's name for it.
func (l *AlterConfigStep) Config(key string, value any) *AlterConfigStep {
	l.line.Props[key] = value
	return l
}

// AlterQuota: Sets the quotas of a user, a client id, or a combination of both. A value of 0 removes the quota. Unauthenticated
// clients are the user ANONYMOUS, and admin steps use the client.id klamm.
func AlterQuota() *AlterQuotaStep {
	return &AlterQuotaStep{line.New("alter-quota")}
}

// AlterQuotaStep is the line that [AlterQuota] returns.
type AlterQuotaStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *AlterQuotaStep) Step() *line.Line {
	return l.line
}

// User: the user, or <default> for every user without a specific quota.
func (l *AlterQuotaStep) User(value string) *AlterQuotaStep {
	l.line.Props["user"] = value
	return l
}

// ClientID: the client id, which is the client's name in the scenario, or <default>.
func (l *AlterQuotaStep) ClientID(value string) *AlterQuotaStep {
	l.line.Props["client-id"] = value
	return l
}

// ProducerByteRate: the produce limit in bytes per second, per broker.
func (l *AlterQuotaStep) ProducerByteRate(value int) *AlterQuotaStep {
	l.line.Props["producer_byte_rate"] = value
	return l
}

// ConsumerByteRate: the fetch limit in bytes per second, per broker.
func (l *AlterQuotaStep) ConsumerByteRate(value int) *AlterQuotaStep {
	l.line.Props["consumer_byte_rate"] = value
	return l
}

// ControllerMutationRate: the limit on partitions created and deleted per second.
func (l *AlterQuotaStep) ControllerMutationRate(value int) *AlterQuotaStep {
	l.line.Props["controller_mutation_rate"] = value
	return l
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *AlterQuotaStep) Error(value string) *AlterQuotaStep {
	l.line.Props["error"] = value
	return l
}

// AddPartitions: Increases a topic's partition count to the given total.
//
//   - topic: a name
//   - count: a non-negative integer
func AddPartitions(topic string, count int) *AddPartitionsStep {
	return &AddPartitionsStep{line.New("add-partitions", topic, count)}
}

// AddPartitionsStep is the line that [AddPartitions] returns.
type AddPartitionsStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *AddPartitionsStep) Step() *line.Line {
	return l.line
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *AddPartitionsStep) Error(value string) *AddPartitionsStep {
	l.line.Props["error"] = value
	return l
}

// Metadata: Requests a topic's metadata from a broker, as clients do to find the leaders before they produce or fetch.
//
//   - topic: a name
func Metadata(topic string) *MetadataStep {
	return &MetadataStep{line.New("metadata", topic)}
}

// MetadataStep is the line that [Metadata] returns.
type MetadataStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *MetadataStep) Step() *line.Line {
	return l.line
}

// Create: auto-create the topic if it does not exist (default: false).
func (l *MetadataStep) Create(value bool) *MetadataStep {
	l.line.Props["create"] = value
	return l
}

// Broker: the broker to query (default: the first that responds).
func (l *MetadataStep) Broker(value int) *MetadataStep {
	l.line.Props["broker"] = value
	return l
}

// Error: the expected error: the topic's error, or else the first partition error (default: NONE): a Kafka error name, such as
// NOT_LEADER_OR_FOLLOWER.
func (l *MetadataStep) Error(value string) *MetadataStep {
	l.line.Props["error"] = value
	return l
}

// DeleteRecords: Deletes the records of a partition below an offset.
//
//   - partition: a partition, such as t-0
func DeleteRecords(partition string) *DeleteRecordsStep {
	return &DeleteRecordsStep{line.New("delete-records", partition)}
}

// DeleteRecordsStep is the line that [DeleteRecords] returns.
type DeleteRecordsStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *DeleteRecordsStep) Step() *line.Line {
	return l.line
}

// Before: the first offset to keep (default: the high watermark).
func (l *DeleteRecordsStep) Before(value int) *DeleteRecordsStep {
	l.line.Props["before"] = value
	return l
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *DeleteRecordsStep) Error(value string) *DeleteRecordsStep {
	l.line.Props["error"] = value
	return l
}

// AbortTransaction: Manually aborts a transaction in one partition, like kafka-transactions.sh abort (KIP-664). It looks up the
// producer at the partition's leader and writes an abort marker there, bypassing the transaction coordinator.
//
//   - partition: a partition, such as t-0 (optional)
func AbortTransaction(partition ...string) *AbortTransactionStep {
	return &AbortTransactionStep{line.New("abort-transaction", line.Any(partition))}
}

// AbortTransactionStep is the line that [AbortTransaction] returns.
type AbortTransactionStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *AbortTransactionStep) Step() *line.Line {
	return l.line
}

// Start: the start offset of the transaction (default: the earliest open transaction).
func (l *AbortTransactionStep) Start(value int) *AbortTransactionStep {
	l.line.Props["start"] = value
	return l
}

// Error: the expected error, which is INVALID_TXN_STATE if no transaction is open (default: NONE): a Kafka error name, such as
// NOT_LEADER_OR_FOLLOWER.
func (l *AbortTransactionStep) Error(value string) *AbortTransactionStep {
	l.line.Props["error"] = value
	return l
}

// Elect: Triggers a leader election of the given type: preferred or unclean.
//
//   - how: a string
//   - partition: a partition, such as t-0 (optional)
func Elect(how string, partition ...string) *ElectStep {
	return &ElectStep{line.New("elect", how, line.Any(partition))}
}

// ElectStep is the line that [Elect] returns.
type ElectStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ElectStep) Step() *line.Line {
	return l.line
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *ElectStep) Error(value string) *ElectStep {
	l.line.Props["error"] = value
	return l
}

// Reassign: Starts or cancels a partition reassignment.
//
//   - partition: a partition, such as t-0 (optional)
func Reassign(partition ...string) *ReassignStep {
	return &ReassignStep{line.New("reassign", line.Any(partition))}
}

// ReassignStep is the line that [Reassign] returns.
type ReassignStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ReassignStep) Step() *line.Line {
	return l.line
}

// To: the target replicas, starting with the preferred leader: node ids, or no arguments for an empty list.
func (l *ReassignStep) To(value ...int) *ReassignStep {
	l.line.Props["to"] = line.Nodes(value...)
	return l
}

// Cancel: cancel the ongoing reassignment instead (default: false).
func (l *ReassignStep) Cancel(value bool) *ReassignStep {
	l.line.Props["cancel"] = value
	return l
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *ReassignStep) Error(value string) *ReassignStep {
	l.line.Props["error"] = value
	return l
}

// Unregister: Unregisters a broker from the cluster.
//
//   - broker: a node id
func Unregister(broker int) *UnregisterStep {
	return &UnregisterStep{line.New("unregister", broker)}
}

// UnregisterStep is the line that [Unregister] returns.
type UnregisterStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *UnregisterStep) Step() *line.Line {
	return l.line
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *UnregisterStep) Error(value string) *UnregisterStep {
	l.line.Props["error"] = value
	return l
}

// UpgradeFeature: Raises the level of a feature, as kafka-features.sh upgrade does.
//
//   - feature: a string
//   - level: a non-negative integer
func UpgradeFeature(feature string, level int) *UpgradeFeatureStep {
	return &UpgradeFeatureStep{line.New("upgrade-feature", feature, level)}
}

// UpgradeFeatureStep is the line that [UpgradeFeature] returns.
type UpgradeFeatureStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *UpgradeFeatureStep) Step() *line.Line {
	return l.line
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *UpgradeFeatureStep) Error(value string) *UpgradeFeatureStep {
	l.line.Props["error"] = value
	return l
}

// RemoveVoter: Removes a controller from the voters of the metadata quorum (KIP-853). This requires kraft.version 1.
//
//   - controller: a node id
func RemoveVoter(controller int) *RemoveVoterStep {
	return &RemoveVoterStep{line.New("remove-voter", controller)}
}

// RemoveVoterStep is the line that [RemoveVoter] returns.
type RemoveVoterStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *RemoveVoterStep) Step() *line.Line {
	return l.line
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *RemoveVoterStep) Error(value string) *RemoveVoterStep {
	l.line.Props["error"] = value
	return l
}

// ForVersions: Applies the block only to runs whose Kafka version matches one of the conditions, such as "3.6", ">=3.7" or
// "<4.0".
//
//   - release: a Kafka version in quotes, such as "3.6"
func ForVersions(release ...string) *ForVersionsStep {
	return &ForVersionsStep{line.New("for-versions", line.Any(release))}
}

// ForVersionsStep is the line that [ForVersions] returns.
type ForVersionsStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ForVersionsStep) Step() *line.Line {
	return l.line
}

// Block: adds nested lines.
func (l *ForVersionsStep) Block(lines ...Step) *ForVersionsStep {
	l.hold(lines)
	return l
}

func (l *ForVersionsStep) hold(lines []Step) {
	for _, inner := range lines {
		l.line.Block = append(l.line.Block, inner.Step())
	}
}

// Expect: Checks that all expectations in the block pass now.
func Expect(block ...expected.Expectation) *ExpectStep {
	made := &ExpectStep{line.New("expect")}
	made.hold(block)
	return made
}

// ExpectStep is the line that [Expect] returns.
type ExpectStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ExpectStep) Step() *line.Line {
	return l.line
}

func (l *ExpectStep) hold(lines []expected.Expectation) {
	for _, inner := range lines {
		l.line.Block = append(l.line.Block, inner.Expectation())
	}
}

// ExpectEventually: Waits until all expectations in the block pass at the same time.
func ExpectEventually(block ...expected.Expectation) *ExpectEventuallyStep {
	made := &ExpectEventuallyStep{line.New("expect-eventually")}
	made.hold(block)
	return made
}

// ExpectEventuallyStep is the line that [ExpectEventually] returns.
type ExpectEventuallyStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ExpectEventuallyStep) Step() *line.Line {
	return l.line
}

// Within: the maximum time to wait (default: 60s).
func (l *ExpectEventuallyStep) Within(value time.Duration) *ExpectEventuallyStep {
	l.line.Props["within"] = line.Time(value)
	return l
}

// NotBefore: the minimum time before the expectations may pass.
func (l *ExpectEventuallyStep) NotBefore(value time.Duration) *ExpectEventuallyStep {
	l.line.Props["not-before"] = line.Time(value)
	return l
}

func (l *ExpectEventuallyStep) hold(lines []expected.Expectation) {
	for _, inner := range lines {
		l.line.Block = append(l.line.Block, inner.Expectation())
	}
}

// ExpectAlways: Advances time, and checks that all expectations in the block pass at every moment.
func ExpectAlways(block ...expected.Expectation) *ExpectAlwaysStep {
	made := &ExpectAlwaysStep{line.New("expect-always")}
	made.hold(block)
	return made
}

// ExpectAlwaysStep is the line that [ExpectAlways] returns.
type ExpectAlwaysStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ExpectAlwaysStep) Step() *line.Line {
	return l.line
}

// During: the duration of the check (required).
func (l *ExpectAlwaysStep) During(value time.Duration) *ExpectAlwaysStep {
	l.line.Props["during"] = line.Time(value)
	return l
}

func (l *ExpectAlwaysStep) hold(lines []expected.Expectation) {
	for _, inner := range lines {
		l.line.Block = append(l.line.Block, inner.Expectation())
	}
}

// Load: Starts producing at a fixed rate in the background while the following steps run. Each record is sent in its own batch,
// outside any transaction. The load pauses while 100 records are pending. The report summarizes its results in one line per step.
// Repeat the step to change the rate.
//
//   - producer: a name
func Load(producer string) *LoadStep {
	return &LoadStep{line.New("load", producer)}
}

// LoadStep is the line that [Load] returns.
type LoadStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *LoadStep) Step() *line.Line {
	return l.line
}

// To: the partition; optional if the scenario has only one: a partition, such as t-0.
func (l *LoadStep) To(value string) *LoadStep {
	l.line.Props["to"] = value
	return l
}

// Topic: send to each partition of this topic in turn, instead of to.
func (l *LoadStep) Topic(value string) *LoadStep {
	l.line.Props["topic"] = value
	return l
}

// Every: the interval between records, at least 1ms (default: 100ms).
func (l *LoadStep) Every(value time.Duration) *LoadStep {
	l.line.Props["every"] = line.Time(value)
	return l
}

// During: the duration of the load (default: until end-load or the end of the scenario).
func (l *LoadStep) During(value time.Duration) *LoadStep {
	l.line.Props["during"] = line.Time(value)
	return l
}

// Prefix: the prefix of the record values, which are numbered (default: load).
func (l *LoadStep) Prefix(value string) *LoadStep {
	l.line.Props["prefix"] = value
	return l
}

// First: the number of the first record, unless the producer's earlier loads have passed it (default: 0).
func (l *LoadStep) First(value int) *LoadStep {
	l.line.Props["first"] = value
	return l
}

// Size: pad each record with a header, so that its value and the padding have this many bytes.
func (l *LoadStep) Size(value int) *LoadStep {
	l.line.Props["size"] = value
	return l
}

// EndLoad: Stops a producer's background load, and waits until each of its records has succeeded or failed.
//
//   - producer: a name
func EndLoad(producer string) *EndLoadStep {
	return &EndLoadStep{line.New("end-load", producer)}
}

// EndLoadStep is the line that [EndLoad] returns.
type EndLoadStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *EndLoadStep) Step() *line.Line {
	return l.line
}

// Within: the maximum time to wait for the results (default: the producer's delivery timeout).
func (l *EndLoadStep) Within(value time.Duration) *EndLoadStep {
	l.line.Props["within"] = line.Time(value)
	return l
}

// Wait: wait for the results before the next step (default: true).
func (l *EndLoadStep) Wait(value bool) *EndLoadStep {
	l.line.Props["wait"] = value
	return l
}

// Subscribe: Subscribes a consumer to topics. The consumer must have a group, which it joins during poll.
//
//   - consumer: a name
//   - topic: a name
func Subscribe(consumer string, topic ...string) *SubscribeStep {
	return &SubscribeStep{line.New("subscribe", consumer, line.Any(topic))}
}

// SubscribeStep is the line that [Subscribe] returns.
type SubscribeStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *SubscribeStep) Step() *line.Line {
	return l.line
}

// Unsubscribe: Unsubscribes a consumer, which leaves its group gracefully.
//
//   - consumer: a name
func Unsubscribe(consumer string) *UnsubscribeStep {
	return &UnsubscribeStep{line.New("unsubscribe", consumer)}
}

// UnsubscribeStep is the line that [Unsubscribe] returns.
type UnsubscribeStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *UnsubscribeStep) Step() *line.Line {
	return l.line
}

// Assign: Assigns partitions to a consumer manually, without group management.
//
//   - consumer: a name
//   - partition: a partition, such as t-0
func Assign(consumer string, partition ...string) *AssignStep {
	return &AssignStep{line.New("assign", consumer, line.Any(partition))}
}

// AssignStep is the line that [Assign] returns.
type AssignStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *AssignStep) Step() *line.Line {
	return l.line
}

// Poll: Polls a consumer that has a subscription or an assignment. Like Kafka's consumer, it joins its group, sends heartbeats,
// looks up its positions, validates them after a leader change and resets them if necessary.
//
//   - consumer: a name
func Poll(consumer string) *PollStep {
	return &PollStep{line.New("poll", consumer)}
}

// PollStep is the line that [Poll] returns.
type PollStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *PollStep) Step() *line.Line {
	return l.line
}

// AtLeast: the minimum number of records; the poll returns as soon as it has read them, and fails if it ends with fewer and
// without an error.
func (l *PollStep) AtLeast(value int) *PollStep {
	l.line.Props["at-least"] = value
	return l
}

// StopAfter: return as soon as this many records are read, and accept fewer (default: at-least; without either, poll for the
// whole duration).
func (l *PollStep) StopAfter(value int) *PollStep {
	l.line.Props["stop-after"] = value
	return l
}

// Within: the maximum time to poll (default: 5s).
func (l *PollStep) Within(value time.Duration) *PollStep {
	l.line.Props["within"] = line.Time(value)
	return l
}

// Error: the expected error: a Kafka error name, LOG_TRUNCATION or NO_OFFSET_FOR_PARTITION (default: NONE).
func (l *PollStep) Error(value string) *PollStep {
	l.line.Props["error"] = value
	return l
}

// Wait: wait for the poll to finish before the next step (default: true).
func (l *PollStep) Wait(value bool) *PollStep {
	l.line.Props["wait"] = value
	return l
}

// Seek: Sets a consumer's position in a partition.
//
//   - consumer: a name
//   - partition: a partition, such as t-0 (optional)
func Seek(consumer string, partition ...string) *SeekStep {
	return &SeekStep{line.New("seek", consumer, line.Any(partition))}
}

// SeekStep is the line that [Seek] returns.
type SeekStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *SeekStep) Step() *line.Line {
	return l.line
}

// To: seek to the beginning or the end.
func (l *SeekStep) To(value string) *SeekStep {
	l.line.Props["to"] = value
	return l
}

// Offset: seek to this offset.
func (l *SeekStep) Offset(value int) *SeekStep {
	l.line.Props["offset"] = value
	return l
}

// Epoch: with offset: the leader epoch of the previous record, used to validate the position.
func (l *SeekStep) Epoch(value int) *SeekStep {
	l.line.Props["epoch"] = value
	return l
}

// Commit: Commits offsets for a consumer's group.
//
//   - consumer: a name
//   - partition: a partition, such as t-0 (optional)
func Commit(consumer string, partition ...string) *CommitStep {
	return &CommitStep{line.New("commit", consumer, line.Any(partition))}
}

// CommitStep is the line that [Commit] returns.
type CommitStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *CommitStep) Step() *line.Line {
	return l.line
}

// Offset: the offset to commit for the partition (default: the consumer's current positions).
func (l *CommitStep) Offset(value int) *CommitStep {
	l.line.Props["offset"] = value
	return l
}

// Generation: send this generation or member epoch instead of the consumer's own.
func (l *CommitStep) Generation(value int) *CommitStep {
	l.line.Props["generation"] = value
	return l
}

// Error: the expected error: a Kafka error name or COMMIT_FAILED (default: NONE).
func (l *CommitStep) Error(value string) *CommitStep {
	l.line.Props["error"] = value
	return l
}

// Wait: wait for the commit to finish before the next step (default: true).
func (l *CommitStep) Wait(value bool) *CommitStep {
	l.line.Props["wait"] = value
	return l
}

// Heartbeat: Sends an extra classic-protocol heartbeat on behalf of a member, and checks the coordinator's response.
//
//   - consumer: a name
func Heartbeat(consumer string) *HeartbeatStep {
	return &HeartbeatStep{line.New("heartbeat", consumer)}
}

// HeartbeatStep is the line that [Heartbeat] returns.
type HeartbeatStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *HeartbeatStep) Step() *line.Line {
	return l.line
}

// Generation: the generation to send (default: the member's current generation).
func (l *HeartbeatStep) Generation(value int) *HeartbeatStep {
	l.line.Props["generation"] = value
	return l
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *HeartbeatStep) Error(value string) *HeartbeatStep {
	l.line.Props["error"] = value
	return l
}

// FetchFrom: Makes a consumer fetch from the given broker, even if it is not the leader. Omit the broker to fetch from the leader
// again.
//
//   - consumer: a name
//   - broker: a node id (optional)
func FetchFrom(consumer string, broker ...int) *FetchFromStep {
	return &FetchFromStep{line.New("fetch-from", consumer, line.Any(broker))}
}

// FetchFromStep is the line that [FetchFrom] returns.
type FetchFromStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *FetchFromStep) Step() *line.Line {
	return l.line
}

// KillConsumer: Kills a consumer's process, so that it does not leave its group gracefully.
//
//   - consumer: a name
func KillConsumer(consumer string) *KillConsumerStep {
	return &KillConsumerStep{line.New("kill-consumer", consumer)}
}

// KillConsumerStep is the line that [KillConsumer] returns.
type KillConsumerStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *KillConsumerStep) Step() *line.Line {
	return l.line
}

// ShareConsumer: Declares a share consumer (KIP-932), which acts only when a step requests it. Its name is its member id. It
// sends a heartbeat with each of its steps, and none in between.
//
//   - name: a name
func ShareConsumer(name string) *ShareConsumerStep {
	return &ShareConsumerStep{line.New("share-consumer", name)}
}

// ShareConsumerStep is the line that [ShareConsumer] returns.
type ShareConsumerStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ShareConsumerStep) Step() *line.Line {
	return l.line
}

// Group: group.id (required).
func (l *ShareConsumerStep) Group(value string) *ShareConsumerStep {
	l.line.Props["group"] = value
	return l
}

// User: authenticate as this user with SASL (default: connect without authentication).
func (l *ShareConsumerStep) User(value string) *ShareConsumerStep {
	l.line.Props["user"] = value
	return l
}

// Password: the password (default: the user's password at this point of the scenario).
func (l *ShareConsumerStep) Password(value string) *ShareConsumerStep {
	l.line.Props["password"] = value
	return l
}

// Mechanism: sasl.mechanism: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 (default: SCRAM-SHA-256).
func (l *ShareConsumerStep) Mechanism(value string) *ShareConsumerStep {
	l.line.Props["mechanism"] = value
	return l
}

// Renews: re-authenticate before the session expires, as clients do since Kafka 2.2 (default: true).
func (l *ShareConsumerStep) Renews(value bool) *ShareConsumerStep {
	l.line.Props["renews"] = value
	return l
}

// ShareJoin: Joins the share group with a subscription to these topics, and waits until a partition is assigned. A new group
// starts at the end of the log as of its first fetch.
//
//   - shareConsumer: a name
//   - topic: a name
func ShareJoin(shareConsumer string, topic ...string) *ShareJoinStep {
	return &ShareJoinStep{line.New("share-join", shareConsumer, line.Any(topic))}
}

// ShareJoinStep is the line that [ShareJoin] returns.
type ShareJoinStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ShareJoinStep) Step() *line.Line {
	return l.line
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *ShareJoinStep) Error(value string) *ShareJoinStep {
	l.line.Props["error"] = value
	return l
}

// Within: the maximum time to wait (default: 60s).
func (l *ShareJoinStep) Within(value time.Duration) *ShareJoinStep {
	l.line.Props["within"] = line.Time(value)
	return l
}

// SharePoll: Acquires records from a partition's leader. They stay locked for this consumer until it acknowledges them or the
// lock expires (group.share.record.lock.duration.ms). If the share session is lost, as after a restart, the consumer opens a new
// one.
//
//   - shareConsumer: a name
//   - partition: a partition, such as t-0 (optional)
func SharePoll(shareConsumer string, partition ...string) *SharePollStep {
	return &SharePollStep{line.New("share-poll", shareConsumer, line.Any(partition))}
}

// SharePollStep is the line that [SharePoll] returns.
type SharePollStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *SharePollStep) Step() *line.Line {
	return l.line
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *SharePollStep) Error(value string) *SharePollStep {
	l.line.Props["error"] = value
	return l
}

// Acknowledge: Acknowledges the given acquired records, or all of them if none are given. The types are accept (processed),
// release (available for redelivery), reject (never redelivered) and renew (keep the records and extend their locks).
//
//   - shareConsumer: a name
//   - how: a string
//   - record: a string
func Acknowledge(shareConsumer string, how string, record ...string) *AcknowledgeStep {
	return &AcknowledgeStep{line.New("acknowledge", shareConsumer, how, line.Any(record))}
}

// AcknowledgeStep is the line that [Acknowledge] returns.
type AcknowledgeStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *AcknowledgeStep) Step() *line.Line {
	return l.line
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *AcknowledgeStep) Error(value string) *AcknowledgeStep {
	l.line.Props["error"] = value
	return l
}

// ShareLeave: Leaves the share group gracefully.
//
//   - shareConsumer: a name
func ShareLeave(shareConsumer string) *ShareLeaveStep {
	return &ShareLeaveStep{line.New("share-leave", shareConsumer)}
}

// ShareLeaveStep is the line that [ShareLeave] returns.
type ShareLeaveStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ShareLeaveStep) Step() *line.Line {
	return l.line
}

// Error: the expected error (default: NONE): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *ShareLeaveStep) Error(value string) *ShareLeaveStep {
	l.line.Props["error"] = value
	return l
}

// LoseAck: Handles the next Produce request for a topic, then closes the connection instead of responding. The producer retries,
// which writes a duplicate unless it is idempotent.
//
//   - topic: a name
func LoseAck(topic string) *LoseAckStep {
	return &LoseAckStep{line.New("lose-ack", topic)}
}

// LoseAckStep is the line that [LoseAck] returns.
type LoseAckStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *LoseAckStep) Step() *line.Line {
	return l.line
}

// Client: count only requests with this client.id.
func (l *LoseAckStep) Client(value string) *LoseAckStep {
	l.line.Props["client"] = value
	return l
}

// Nth: fire on the nth such request (default: 1).
func (l *LoseAckStep) Nth(value int) *LoseAckStep {
	l.line.Props["nth"] = value
	return l
}

// As: a name for the fault, for use with heal and fired.
func (l *LoseAckStep) As(value string) *LoseAckStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *LoseAckStep) MayNotFire(value bool) *LoseAckStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// RejectProduce: Responds to the next Produce request for a topic with an error, and writes none of its records.
//
//   - topic: a name
func RejectProduce(topic string) *RejectProduceStep {
	return &RejectProduceStep{line.New("reject-produce", topic)}
}

// RejectProduceStep is the line that [RejectProduce] returns.
type RejectProduceStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *RejectProduceStep) Step() *line.Line {
	return l.line
}

// Error: the error (default: INVALID_RECORD, which is not retriable): a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *RejectProduceStep) Error(value string) *RejectProduceStep {
	l.line.Props["error"] = value
	return l
}

// Client: count only requests with this client.id.
func (l *RejectProduceStep) Client(value string) *RejectProduceStep {
	l.line.Props["client"] = value
	return l
}

// Nth: fire on the nth such request (default: 1).
func (l *RejectProduceStep) Nth(value int) *RejectProduceStep {
	l.line.Props["nth"] = value
	return l
}

// As: a name for the fault, for use with heal and fired.
func (l *RejectProduceStep) As(value string) *RejectProduceStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *RejectProduceStep) MayNotFire(value bool) *RejectProduceStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// LoseUnreplicatedRecords: Crashes a partition's leader after it has handled the next Produce request and before any follower has
// the records, and makes the controller fence it immediately. Records that were acknowledged with acks=1 are lost. Fails if no
// running replica can take over.
//
//   - partition: a partition, such as t-0
func LoseUnreplicatedRecords(partition string) *LoseUnreplicatedRecordsStep {
	return &LoseUnreplicatedRecordsStep{line.New("lose-unreplicated-records", partition)}
}

// LoseUnreplicatedRecordsStep is the line that [LoseUnreplicatedRecords] returns.
type LoseUnreplicatedRecordsStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *LoseUnreplicatedRecordsStep) Step() *line.Line {
	return l.line
}

// Client: count only requests with this client.id.
func (l *LoseUnreplicatedRecordsStep) Client(value string) *LoseUnreplicatedRecordsStep {
	l.line.Props["client"] = value
	return l
}

// Nth: fire on the nth such request (default: 1).
func (l *LoseUnreplicatedRecordsStep) Nth(value int) *LoseUnreplicatedRecordsStep {
	l.line.Props["nth"] = value
	return l
}

// As: a name for the fault, for use with heal and fired.
func (l *LoseUnreplicatedRecordsStep) As(value string) *LoseUnreplicatedRecordsStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *LoseUnreplicatedRecordsStep) MayNotFire(value bool) *LoseUnreplicatedRecordsStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// RebalanceMidBatch: Evicts the member of a group that next commits a higher offset, just before the coordinator handles that
// commit. The commit is rejected and the group rebalances, so the records since the previous commit are delivered again.
//
//   - group: a string
func RebalanceMidBatch(group string) *RebalanceMidBatchStep {
	return &RebalanceMidBatchStep{line.New("rebalance-mid-batch", group)}
}

// RebalanceMidBatchStep is the line that [RebalanceMidBatch] returns.
type RebalanceMidBatchStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *RebalanceMidBatchStep) Step() *line.Line {
	return l.line
}

// Client: count only requests with this client.id.
func (l *RebalanceMidBatchStep) Client(value string) *RebalanceMidBatchStep {
	l.line.Props["client"] = value
	return l
}

// Nth: fire on the nth such request (default: 1).
func (l *RebalanceMidBatchStep) Nth(value int) *RebalanceMidBatchStep {
	l.line.Props["nth"] = value
	return l
}

// As: a name for the fault, for use with heal and fired.
func (l *RebalanceMidBatchStep) As(value string) *RebalanceMidBatchStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *RebalanceMidBatchStep) MayNotFire(value bool) *RebalanceMidBatchStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// Redeliver: Evicts the members of a group and rewinds each of its committed offsets, so that it receives its last records again.
// A member notices at its next heartbeat or commit.
//
//   - group: a string
func Redeliver(group string) *RedeliverStep {
	return &RedeliverStep{line.New("redeliver", group)}
}

// RedeliverStep is the line that [Redeliver] returns.
type RedeliverStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *RedeliverStep) Step() *line.Line {
	return l.line
}

// Records: the number of records in each partition (default: 1).
func (l *RedeliverStep) Records(value int) *RedeliverStep {
	l.line.Props["records"] = value
	return l
}

// TimeOutTransaction: Aborts a producer's open transaction and bumps its epoch, as its coordinator does after
// transaction.timeout.ms. Fails if the producer has no open transaction.
//
//   - transactionalId: a string
func TimeOutTransaction(transactionalId string) *TimeOutTransactionStep {
	return &TimeOutTransactionStep{line.New("time-out-transaction", transactionalId)}
}

// TimeOutTransactionStep is the line that [TimeOutTransaction] returns.
type TimeOutTransactionStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *TimeOutTransactionStep) Step() *line.Line {
	return l.line
}

// TimeOutNextTransaction: Times out the next transaction that a producer commits, just before the coordinator handles the commit.
//
//   - transactionalId: a string
func TimeOutNextTransaction(transactionalId string) *TimeOutNextTransactionStep {
	return &TimeOutNextTransactionStep{line.New("time-out-next-transaction", transactionalId)}
}

// TimeOutNextTransactionStep is the line that [TimeOutNextTransaction] returns.
type TimeOutNextTransactionStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *TimeOutNextTransactionStep) Step() *line.Line {
	return l.line
}

// Client: count only requests with this client.id.
func (l *TimeOutNextTransactionStep) Client(value string) *TimeOutNextTransactionStep {
	l.line.Props["client"] = value
	return l
}

// Nth: fire on the nth such request (default: 1).
func (l *TimeOutNextTransactionStep) Nth(value int) *TimeOutNextTransactionStep {
	l.line.Props["nth"] = value
	return l
}

// As: a name for the fault, for use with heal and fired.
func (l *TimeOutNextTransactionStep) As(value string) *TimeOutNextTransactionStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *TimeOutNextTransactionStep) MayNotFire(value bool) *TimeOutNextTransactionStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// MoveGroupCoordinator: Moves a group's coordinator to another broker that has an in-sync replica of its state. To choose the
// broker, use move-coordinator.
//
//   - group: a string
func MoveGroupCoordinator(group string) *MoveGroupCoordinatorStep {
	return &MoveGroupCoordinatorStep{line.New("move-group-coordinator", group)}
}

// MoveGroupCoordinatorStep is the line that [MoveGroupCoordinator] returns.
type MoveGroupCoordinatorStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *MoveGroupCoordinatorStep) Step() *line.Line {
	return l.line
}

// MoveTransactionCoordinator: Moves a transactional id's coordinator to another broker that has an in-sync replica of its state.
//
//   - transactionalId: a string
func MoveTransactionCoordinator(transactionalId string) *MoveTransactionCoordinatorStep {
	return &MoveTransactionCoordinatorStep{line.New("move-transaction-coordinator", transactionalId)}
}

// MoveTransactionCoordinatorStep is the line that [MoveTransactionCoordinator] returns.
type MoveTransactionCoordinatorStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *MoveTransactionCoordinatorStep) Step() *line.Line {
	return l.line
}

// InsertTombstone: Appends a record with a null value to a partition.
//
//   - partition: a partition, such as t-0
func InsertTombstone(partition string) *InsertTombstoneStep {
	return &InsertTombstoneStep{line.New("insert-tombstone", partition)}
}

// InsertTombstoneStep is the line that [InsertTombstone] returns.
type InsertTombstoneStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *InsertTombstoneStep) Step() *line.Line {
	return l.line
}

// Key: the record's key (default: the key of the partition's latest record).
func (l *InsertTombstoneStep) Key(value string) *InsertTombstoneStep {
	l.line.Props["key"] = value
	return l
}

// InsertPoisonPill: Appends an undecodable record to a partition. Its value is not valid UTF-8, JSON or Protobuf, and is not in a
// schema registry's format.
//
//   - partition: a partition, such as t-0
func InsertPoisonPill(partition string) *InsertPoisonPillStep {
	return &InsertPoisonPillStep{line.New("insert-poison-pill", partition)}
}

// InsertPoisonPillStep is the line that [InsertPoisonPill] returns.
type InsertPoisonPillStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *InsertPoisonPillStep) Step() *line.Line {
	return l.line
}

// Key: the record's key (default: the key of the partition's latest record).
func (l *InsertPoisonPillStep) Key(value string) *InsertPoisonPillStep {
	l.line.Props["key"] = value
	return l
}

// RestartAtNewAddress: Crashes a broker if it is running, makes the controller fence it immediately, and starts it with its first
// listener on a new port. The old port rejects connections.
//
//   - broker: a node id
func RestartAtNewAddress(broker int) *RestartAtNewAddressStep {
	return &RestartAtNewAddressStep{line.New("restart-at-new-address", broker)}
}

// RestartAtNewAddressStep is the line that [RestartAtNewAddress] returns.
type RestartAtNewAddressStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *RestartAtNewAddressStep) Step() *line.Line {
	return l.line
}

// AddBroker: Starts a new broker with an empty disk. As in Kafka, no existing partition moves to it.
//
//   - broker: a node id
func AddBroker(broker int) *AddBrokerStep {
	return &AddBrokerStep{line.New("add-broker", broker)}
}

// AddBrokerStep is the line that [AddBroker] returns.
type AddBrokerStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *AddBrokerStep) Step() *line.Line {
	return l.line
}

// Rack: the broker's rack (default: none).
func (l *AddBrokerStep) Rack(value string) *AddBrokerStep {
	l.line.Props["rack"] = value
	return l
}

// ReplaceDisk: Crashes a broker if it is running, and replaces its disk with an empty one. The broker stays down until it is
// started.
//
//   - broker: a node id
func ReplaceDisk(broker int) *ReplaceDiskStep {
	return &ReplaceDiskStep{line.New("replace-disk", broker)}
}

// ReplaceDiskStep is the line that [ReplaceDisk] returns.
type ReplaceDiskStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ReplaceDiskStep) Step() *line.Line {
	return l.line
}

// SkipOffsets: Gives a partition's next record this offset. An empty log starts at the offset, and any other log gets a gap, as
// after compaction.
//
//   - partition: a partition, such as t-0
//   - offset: a non-negative integer
func SkipOffsets(partition string, offset int) *SkipOffsetsStep {
	return &SkipOffsetsStep{line.New("skip-offsets", partition, offset)}
}

// SkipOffsetsStep is the line that [SkipOffsets] returns.
type SkipOffsetsStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *SkipOffsetsStep) Step() *line.Line {
	return l.line
}

// BrokersDown: Crashes every broker. Healing the fault starts them again.
func BrokersDown() *BrokersDownStep {
	return &BrokersDownStep{line.New("brokers-down")}
}

// BrokersDownStep is the line that [BrokersDown] returns.
type BrokersDownStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *BrokersDownStep) Step() *line.Line {
	return l.line
}

// As: a name for the fault, for use with heal and fired.
func (l *BrokersDownStep) As(value string) *BrokersDownStep {
	l.line.Props["as"] = value
	return l
}

// BrokersUnresponsive: Holds every request of a client until the fault is healed. The brokers still accept connections, and keep
// replicating.
func BrokersUnresponsive() *BrokersUnresponsiveStep {
	return &BrokersUnresponsiveStep{line.New("brokers-unresponsive")}
}

// BrokersUnresponsiveStep is the line that [BrokersUnresponsive] returns.
type BrokersUnresponsiveStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *BrokersUnresponsiveStep) Step() *line.Line {
	return l.line
}

// As: a name for the fault, for use with heal and fired.
func (l *BrokersUnresponsiveStep) As(value string) *BrokersUnresponsiveStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *BrokersUnresponsiveStep) MayNotFire(value bool) *BrokersUnresponsiveStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// NotEnoughReplicas: Rejects the Produce requests with acks=all for a topic with NOT_ENOUGH_REPLICAS until the fault is healed,
// as a leader does whose ISR is smaller than min.insync.replicas.
//
//   - topic: a name
func NotEnoughReplicas(topic string) *NotEnoughReplicasStep {
	return &NotEnoughReplicasStep{line.New("not-enough-replicas", topic)}
}

// NotEnoughReplicasStep is the line that [NotEnoughReplicas] returns.
type NotEnoughReplicasStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *NotEnoughReplicasStep) Step() *line.Line {
	return l.line
}

// As: a name for the fault, for use with heal and fired.
func (l *NotEnoughReplicasStep) As(value string) *NotEnoughReplicasStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *NotEnoughReplicasStep) MayNotFire(value bool) *NotEnoughReplicasStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// ExpireCredentials: Closes the clients' connections, and rejects their SASL authentication with SASL_AUTHENTICATION_FAILED until
// the fault is healed. It fires at each authentication.
func ExpireCredentials() *ExpireCredentialsStep {
	return &ExpireCredentialsStep{line.New("expire-credentials")}
}

// ExpireCredentialsStep is the line that [ExpireCredentials] returns.
type ExpireCredentialsStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ExpireCredentialsStep) Step() *line.Line {
	return l.line
}

// As: a name for the fault, for use with heal and fired.
func (l *ExpireCredentialsStep) As(value string) *ExpireCredentialsStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *ExpireCredentialsStep) MayNotFire(value bool) *ExpireCredentialsStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// RemoveLeader: Leaves a partition without a leader until the fault is healed, although its brokers keep running. The controller
// then elects one from the ISR.
//
//   - partition: a partition, such as t-0
func RemoveLeader(partition string) *RemoveLeaderStep {
	return &RemoveLeaderStep{line.New("remove-leader", partition)}
}

// RemoveLeaderStep is the line that [RemoveLeader] returns.
type RemoveLeaderStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *RemoveLeaderStep) Step() *line.Line {
	return l.line
}

// As: a name for the fault, for use with heal and fired.
func (l *RemoveLeaderStep) As(value string) *RemoveLeaderStep {
	l.line.Props["as"] = value
	return l
}

// StaleMetadata: Withholds all metadata changes from a broker until the fault is healed. The broker stays unfenced, and serves
// and acts on the metadata that it has. The fault fires at the next change.
//
//   - broker: a node id
func StaleMetadata(broker int) *StaleMetadataStep {
	return &StaleMetadataStep{line.New("stale-metadata", broker)}
}

// StaleMetadataStep is the line that [StaleMetadata] returns.
type StaleMetadataStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *StaleMetadataStep) Step() *line.Line {
	return l.line
}

// As: a name for the fault, for use with heal and fired.
func (l *StaleMetadataStep) As(value string) *StaleMetadataStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *StaleMetadataStep) MayNotFire(value bool) *StaleMetadataStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// LimitApiVersion: Makes a broker support an API only up to a version, until the fault is healed. It closes its clients'
// connections, advertises the limit, and disconnects a client that exceeds it. The clients of a scenario use fixed versions.
//
//   - broker: a node id
//   - api: a string
//   - version: a non-negative integer
func LimitApiVersion(broker int, api string, version int) *LimitApiVersionStep {
	return &LimitApiVersionStep{line.New("limit-api-version", broker, api, version)}
}

// LimitApiVersionStep is the line that [LimitApiVersion] returns.
type LimitApiVersionStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *LimitApiVersionStep) Step() *line.Line {
	return l.line
}

// As: a name for the fault, for use with heal and fired.
func (l *LimitApiVersionStep) As(value string) *LimitApiVersionStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *LimitApiVersionStep) MayNotFire(value bool) *LimitApiVersionStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// RollingRestart: Restarts each broker gracefully, and waits until all replicas are in sync before the next.
func RollingRestart() *RollingRestartStep {
	return &RollingRestartStep{line.New("rolling-restart")}
}

// RollingRestartStep is the line that [RollingRestart] returns.
type RollingRestartStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *RollingRestartStep) Step() *line.Line {
	return l.line
}

// RecreateTopic: Deletes a topic, and creates it again with the same replicas and configuration. It has a new topic id, no
// records and no committed offsets.
//
//   - topic: a name
func RecreateTopic(topic string) *RecreateTopicStep {
	return &RecreateTopicStep{line.New("recreate-topic", topic)}
}

// RecreateTopicStep is the line that [RecreateTopic] returns.
type RecreateTopicStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *RecreateTopicStep) Step() *line.Line {
	return l.line
}

// Start: Starts nodes that are down, with the data left on their disks.
//
//   - node: a node id
func Start(node ...int) *StartStep {
	return &StartStep{line.New("start", line.Any(node))}
}

// StartStep is the line that [Start] returns.
type StartStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *StartStep) Step() *line.Line {
	return l.line
}

// Stop: Shuts nodes down gracefully and waits until they have stopped. A broker first hands over its leaderships (controlled
// shutdown).
//
//   - node: a node id
func Stop(node ...int) *StopStep {
	return &StopStep{line.New("stop", line.Any(node))}
}

// StopStep is the line that [Stop] returns.
type StopStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *StopStep) Step() *line.Line {
	return l.line
}

// BeginStop: Starts a graceful shutdown like stop, but does not wait for it to finish.
//
//   - node: a node id
func BeginStop(node ...int) *BeginStopStep {
	return &BeginStopStep{line.New("begin-stop", line.Any(node))}
}

// BeginStopStep is the line that [BeginStop] returns.
type BeginStopStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *BeginStopStep) Step() *line.Line {
	return l.line
}

// Restart: Shuts nodes down gracefully and starts them again.
//
//   - node: a node id
func Restart(node ...int) *RestartStep {
	return &RestartStep{line.New("restart", line.Any(node))}
}

// RestartStep is the line that [Restart] returns.
type RestartStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *RestartStep) Step() *line.Line {
	return l.line
}

// Crash: Kills the processes of nodes. Data that they have written survives.
//
//   - node: a node id
func Crash(node ...int) *CrashStep {
	return &CrashStep{line.New("crash", line.Any(node))}
}

// CrashStep is the line that [Crash] returns.
type CrashStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *CrashStep) Step() *line.Line {
	return l.line
}

// PowerLoss: Simulates a power failure on nodes. Flushed data survives. Use survives to choose which unflushed data survives; by
// default it is a random part, determined by the seed.
//
//   - node: a node id
func PowerLoss(node ...int) *PowerLossStep {
	return &PowerLossStep{line.New("power-loss", line.Any(node))}
}

// PowerLossStep is the line that [PowerLoss] returns.
type PowerLossStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *PowerLossStep) Step() *line.Line {
	return l.line
}

// Survives: the unflushed data that survives in partitions not listed in the block: nothing or everything.
func (l *PowerLossStep) Survives(value string) *PowerLossStep {
	l.line.Props["survives"] = value
	return l
}

// Silent: leave connections open and unresponsive until the node starts, so that clients and other nodes time out (default:
// false).
func (l *PowerLossStep) Silent(value bool) *PowerLossStep {
	l.line.Props["silent"] = value
	return l
}

// Block: adds nested lines.
func (l *PowerLossStep) Block(lines ...Keep) *PowerLossStep {
	l.hold(lines)
	return l
}

func (l *PowerLossStep) hold(lines []Keep) {
	for _, inner := range lines {
		l.line.Block = append(l.line.Block, inner.Keep())
	}
}

// Pause: Suspends the processes of nodes, like SIGSTOP. Their connections stay open, but they do nothing until resume. Use it to
// create zombies.
//
//   - node: a node id
func Pause(node ...int) *PauseStep {
	return &PauseStep{line.New("pause", line.Any(node))}
}

// PauseStep is the line that [Pause] returns.
type PauseStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *PauseStep) Step() *line.Line {
	return l.line
}

// Resume: Resumes paused nodes. They then receive everything that was queued for them.
//
//   - node: a node id
func Resume(node ...int) *ResumeStep {
	return &ResumeStep{line.New("resume", line.Any(node))}
}

// ResumeStep is the line that [Resume] returns.
type ResumeStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ResumeStep) Step() *line.Line {
	return l.line
}

// Fence: Makes the controller fence a broker and ignore its heartbeats until the fault is healed.
//
//   - broker: a node id
func Fence(broker int) *FenceStep {
	return &FenceStep{line.New("fence", broker)}
}

// FenceStep is the line that [Fence] returns.
type FenceStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *FenceStep) Step() *line.Line {
	return l.line
}

// As: a name for the fault, for use with heal and fired.
func (l *FenceStep) As(value string) *FenceStep {
	l.line.Props["as"] = value
	return l
}

// ExpireSession: Expires a broker's session once. The controller fences the broker, and its next heartbeat can unfence it.
//
//   - broker: a node id
func ExpireSession(broker int) *ExpireSessionStep {
	return &ExpireSessionStep{line.New("expire-session", broker)}
}

// ExpireSessionStep is the line that [ExpireSession] returns.
type ExpireSessionStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ExpireSessionStep) Step() *line.Line {
	return l.line
}

// WrongCertificate: Makes a broker present an invalid TLS certificate to new client connections until the fault is healed:
// unknown-authority (an untrusted CA) or other-host (a hostname mismatch). Requires a running cluster with certificates generated
// by klamm (klamm serve --secure ssl), because the clients in a scenario file do not use TLS.
//
//   - broker: a node id
//   - what: a string
func WrongCertificate(broker int, what string) *WrongCertificateStep {
	return &WrongCertificateStep{line.New("wrong-certificate", broker, what)}
}

// WrongCertificateStep is the line that [WrongCertificate] returns.
type WrongCertificateStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *WrongCertificateStep) Step() *line.Line {
	return l.line
}

// As: a name for the fault, for use with heal and fired.
func (l *WrongCertificateStep) As(value string) *WrongCertificateStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *WrongCertificateStep) MayNotFire(value bool) *WrongCertificateStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// Slow: Slows a node down until the fault is healed.
//
//   - node: a node id
func Slow(node int) *SlowStep {
	return &SlowStep{line.New("slow", node)}
}

// SlowStep is the line that [Slow] returns.
type SlowStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *SlowStep) Step() *line.Line {
	return l.line
}

// By: the delay added to each processing step of the node.
func (l *SlowStep) By(value time.Duration) *SlowStep {
	l.line.Props["by"] = line.Time(value)
	return l
}

// As: a name for the fault, for use with heal and fired.
func (l *SlowStep) As(value string) *SlowStep {
	l.line.Props["as"] = value
	return l
}

// Skew: Skews a node's wall clock until the fault is healed.
//
//   - node: a node id
func Skew(node int) *SkewStep {
	return &SkewStep{line.New("skew", node)}
}

// SkewStep is the line that [Skew] returns.
type SkewStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *SkewStep) Step() *line.Line {
	return l.line
}

// Ahead: set the wall clock ahead by this duration.
func (l *SkewStep) Ahead(value time.Duration) *SkewStep {
	l.line.Props["ahead"] = line.Time(value)
	return l
}

// Behind: set the wall clock back by this duration.
func (l *SkewStep) Behind(value time.Duration) *SkewStep {
	l.line.Props["behind"] = line.Time(value)
	return l
}

// As: a name for the fault, for use with heal and fired.
func (l *SkewStep) As(value string) *SkewStep {
	l.line.Props["as"] = value
	return l
}

// ClockJump: Moves a node's monotonic clock forward, as if its machine had been suspended.
//
//   - node: a node id
func ClockJump(node int) *ClockJumpStep {
	return &ClockJumpStep{line.New("clock-jump", node)}
}

// ClockJumpStep is the line that [ClockJump] returns.
type ClockJumpStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ClockJumpStep) Step() *line.Line {
	return l.line
}

// By: the size of the jump.
func (l *ClockJumpStep) By(value time.Duration) *ClockJumpStep {
	l.line.Props["by"] = line.Time(value)
	return l
}

// Drift: Makes a node's clocks run fast or slow until the fault is healed.
//
//   - node: a node id
func Drift(node int) *DriftStep {
	return &DriftStep{line.New("drift", node)}
}

// DriftStep is the line that [Drift] returns.
type DriftStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *DriftStep) Step() *line.Line {
	return l.line
}

// Ppm: the drift in parts per million; positive is fast, negative is slow.
func (l *DriftStep) Ppm(value int) *DriftStep {
	l.line.Props["ppm"] = value
	return l
}

// As: a name for the fault, for use with heal and fired.
func (l *DriftStep) As(value string) *DriftStep {
	l.line.Props["as"] = value
	return l
}

// Link: Permanently sets the latency of the link between two nodes.
//
//   - from: a node id
//   - to: a node id
func Link(from int, to int) *LinkStep {
	return &LinkStep{line.New("link", from, to)}
}

// LinkStep is the line that [Link] returns.
type LinkStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *LinkStep) Step() *line.Line {
	return l.line
}

// Latency: the latency of each message (default: 0s).
func (l *LinkStep) Latency(value time.Duration) *LinkStep {
	l.line.Props["latency"] = line.Time(value)
	return l
}

// Jitter: the maximum extra latency, uniformly distributed (default: 0s).
func (l *LinkStep) Jitter(value time.Duration) *LinkStep {
	l.line.Props["jitter"] = line.Time(value)
	return l
}

// OneWay: apply only from the first node to the second (default: false).
func (l *LinkStep) OneWay(value bool) *LinkStep {
	l.line.Props["one-way"] = value
	return l
}

// Cut: Blocks messages between the first peer and each of the others, without closing their connections or notifying either side.
// A peer is a node id, clients or anyone.
//
//   - from: a node id, Clients or Anyone
//   - to: a node id, Clients or Anyone
func Cut(from Peer, to ...Peer) *CutStep {
	return &CutStep{line.New("cut", from, line.Any(to))}
}

// CutStep is the line that [Cut] returns.
type CutStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *CutStep) Step() *line.Line {
	return l.line
}

// OneWay: block only messages from the first peer to the others (default: false).
func (l *CutStep) OneWay(value bool) *CutStep {
	l.line.Props["one-way"] = value
	return l
}

// Messages: block only one kind of message: requests or responses (default: all).
func (l *CutStep) Messages(value string) *CutStep {
	l.line.Props["messages"] = value
	return l
}

// Lost: drop the messages instead of holding them until the fault is healed (default: false).
func (l *CutStep) Lost(value bool) *CutStep {
	l.line.Props["lost"] = value
	return l
}

// As: a name for the fault, for use with heal and fired.
func (l *CutStep) As(value string) *CutStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *CutStep) MayNotFire(value bool) *CutStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// PartitionNetwork: Creates a network partition that blocks all messages between the given groups of nodes.
//
//   - group: node ids, or no arguments for an empty list
func PartitionNetwork(group ...[]int) *PartitionNetworkStep {
	return &PartitionNetworkStep{line.New("partition-network", line.Groups(group...))}
}

// PartitionNetworkStep is the line that [PartitionNetwork] returns.
type PartitionNetworkStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *PartitionNetworkStep) Step() *line.Line {
	return l.line
}

// Lost: drop the messages instead of holding them until the fault is healed (default: false).
func (l *PartitionNetworkStep) Lost(value bool) *PartitionNetworkStep {
	l.line.Props["lost"] = value
	return l
}

// As: a name for the fault, for use with heal and fired.
func (l *PartitionNetworkStep) As(value string) *PartitionNetworkStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *PartitionNetworkStep) MayNotFire(value bool) *PartitionNetworkStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// DelayLink: Slows a link down until the fault is healed. Specify exactly one of latency, jitter and bytes-per-second.
//
//   - from: a node id, Clients or Anyone
//   - to: a node id, Clients or Anyone
func DelayLink(from Peer, to Peer) *DelayLinkStep {
	return &DelayLinkStep{line.New("delay-link", from, to)}
}

// DelayLinkStep is the line that [DelayLink] returns.
type DelayLinkStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *DelayLinkStep) Step() *line.Line {
	return l.line
}

// Latency: the latency added to each message.
func (l *DelayLinkStep) Latency(value time.Duration) *DelayLinkStep {
	l.line.Props["latency"] = line.Time(value)
	return l
}

// Jitter: the maximum random latency added to each message, uniformly distributed.
func (l *DelayLinkStep) Jitter(value time.Duration) *DelayLinkStep {
	l.line.Props["jitter"] = line.Time(value)
	return l
}

// BytesPerSecond: the bandwidth limit.
func (l *DelayLinkStep) BytesPerSecond(value int) *DelayLinkStep {
	l.line.Props["bytes-per-second"] = value
	return l
}

// OneWay: apply only from the first peer to the second (default: false).
func (l *DelayLinkStep) OneWay(value bool) *DelayLinkStep {
	l.line.Props["one-way"] = value
	return l
}

// As: a name for the fault, for use with heal and fired.
func (l *DelayLinkStep) As(value string) *DelayLinkStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *DelayLinkStep) MayNotFire(value bool) *DelayLinkStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// ResetConnections: Resets all connections between two peers once. Both sides see the disconnect.
//
//   - from: a node id, Clients or Anyone
//   - to: a node id, Clients or Anyone
func ResetConnections(from Peer, to Peer) *ResetConnectionsStep {
	return &ResetConnectionsStep{line.New("reset-connections", from, to)}
}

// ResetConnectionsStep is the line that [ResetConnections] returns.
type ResetConnectionsStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ResetConnectionsStep) Step() *line.Line {
	return l.line
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *ResetConnectionsStep) MayNotFire(value bool) *ResetConnectionsStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// HoldFetches: Holds the replica fetches that these brokers send to leaders until release-fetches. A fetch that has already
// reached the leader still gets its response, so advance one second first. Heartbeats and metadata fetches are not affected.
//
//   - follower: a node id
func HoldFetches(follower ...int) *HoldFetchesStep {
	return &HoldFetchesStep{line.New("hold-fetches", line.Any(follower))}
}

// HoldFetchesStep is the line that [HoldFetches] returns.
type HoldFetchesStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *HoldFetchesStep) Step() *line.Line {
	return l.line
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *HoldFetchesStep) MayNotFire(value bool) *HoldFetchesStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// ReleaseFetches: Releases the held fetches of these brokers, or of all brokers if none are given.
//
//   - follower: a node id
func ReleaseFetches(follower ...int) *ReleaseFetchesStep {
	return &ReleaseFetchesStep{line.New("release-fetches", line.Any(follower))}
}

// ReleaseFetchesStep is the line that [ReleaseFetches] returns.
type ReleaseFetchesStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ReleaseFetchesStep) Step() *line.Line {
	return l.line
}

// Fault: Injects a fault into the requests that match every given filter. Specify exactly one action: do, error, error-after,
// delay, delay-response, truncate-response, corrupt-response or throttle. Name the API as Kafka does, such as Produce, Fetch or
// AlterPartition, or omit it to match all APIs.
//
//   - api: a string (optional)
func Fault(api ...string) *FaultStep {
	return &FaultStep{line.New("fault", line.Any(api))}
}

// FaultStep is the line that [Fault] returns.
type FaultStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *FaultStep) Step() *line.Line {
	return l.line
}

// From: match requests from clients, nodes, any or one node id (default: clients for Fetch, otherwise any).
func (l *FaultStep) From(value string) *FaultStep {
	l.line.Props["from"] = value
	return l
}

// To: match requests sent to this node.
func (l *FaultStep) To(value int) *FaultStep {
	l.line.Props["to"] = value
	return l
}

// Client: match requests with this client.id.
func (l *FaultStep) Client(value string) *FaultStep {
	l.line.Props["client"] = value
	return l
}

// Group: match requests that name this group, such as JoinGroup and OffsetCommit.
func (l *FaultStep) Group(value string) *FaultStep {
	l.line.Props["group"] = value
	return l
}

// Topic: match requests for this topic.
func (l *FaultStep) Topic(value string) *FaultStep {
	l.line.Props["topic"] = value
	return l
}

// Of: match requests for this partition: a partition, such as t-0.
func (l *FaultStep) Of(value string) *FaultStep {
	l.line.Props["of"] = value
	return l
}

// Nth: affect only the nth matching request, counting from 1.
func (l *FaultStep) Nth(value int) *FaultStep {
	l.line.Props["nth"] = value
	return l
}

// Skip: skip this many matching requests first.
func (l *FaultStep) Skip(value int) *FaultStep {
	l.line.Props["skip"] = value
	return l
}

// First: affect only this many matching requests (default: all).
func (l *FaultStep) First(value int) *FaultStep {
	l.line.Props["first"] = value
	return l
}

// Chance: affect each matching request with this probability: a number from 0 to 1.
func (l *FaultStep) Chance(value float64) *FaultStep {
	l.line.Props["chance"] = value
	return l
}

// Do: drop, drop-response, hold, hold-response, close-before or close-after.
func (l *FaultStep) Do(value string) *FaultStep {
	l.line.Props["do"] = value
	return l
}

// Error: return this error for the selected resources, without handling them: a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *FaultStep) Error(value string) *FaultStep {
	l.line.Props["error"] = value
	return l
}

// Delay: delay the request by this duration.
func (l *FaultStep) Delay(value time.Duration) *FaultStep {
	l.line.Props["delay"] = line.Time(value)
	return l
}

// DelayResponse: delay the response by this duration.
func (l *FaultStep) DelayResponse(value time.Duration) *FaultStep {
	l.line.Props["delay-response"] = line.Time(value)
	return l
}

// TruncateResponse: deliver only this many bytes of the response, then close the connection.
func (l *FaultStep) TruncateResponse(value int) *FaultStep {
	l.line.Props["truncate-response"] = value
	return l
}

// CorruptResponse: flip the byte at this position in the response.
func (l *FaultStep) CorruptResponse(value int) *FaultStep {
	l.line.Props["corrupt-response"] = value
	return l
}

// Throttle: throttle the client for this duration, and report that in the response.
func (l *FaultStep) Throttle(value time.Duration) *FaultStep {
	l.line.Props["throttle"] = line.Time(value)
	return l
}

// As: a name for the fault, for use with heal and fired.
func (l *FaultStep) As(value string) *FaultStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *FaultStep) MayNotFire(value bool) *FaultStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// ErrorAfter: handle the request, then return this error, as after a timeout: a Kafka error name, such as NOT_LEADER_OR_FOLLOWER.
func (l *FaultStep) ErrorAfter(value string) *FaultStep {
	l.line.Props["error-after"] = value
	return l
}

// TransactionalID: match requests that name this transactional id.
func (l *FaultStep) TransactionalID(value string) *FaultStep {
	l.line.Props["transactional-id"] = value
	return l
}

// Disk: Injects a disk fault on a node until it is healed. Specify exactly one of full, error, slow, lost, rot and capacity.
//
//   - node: a node id
func Disk(node int) *DiskStep {
	return &DiskStep{line.New("disk", node)}
}

// DiskStep is the line that [Disk] returns.
type DiskStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *DiskStep) Step() *line.Line {
	return l.line
}

// Full: fail writes because the disk is full.
func (l *DiskStep) Full(value bool) *DiskStep {
	l.line.Props["full"] = value
	return l
}

// AfterBytes: with full: accept this many more bytes first.
func (l *DiskStep) AfterBytes(value int) *DiskStep {
	l.line.Props["after-bytes"] = value
	return l
}

// Error: fail this operation with an I/O error: read, write or flush.
func (l *DiskStep) Error(value string) *DiskStep {
	l.line.Props["error"] = value
	return l
}

// Times: with error: the number of operations to fail.
func (l *DiskStep) Times(value int) *DiskStep {
	l.line.Props["times"] = value
	return l
}

// Slow: delay an operation by this duration.
func (l *DiskStep) Slow(value time.Duration) *DiskStep {
	l.line.Props["slow"] = line.Time(value)
	return l
}

// On: with slow: the operation to delay: read, write or flush (default: write).
func (l *DiskStep) On(value string) *DiskStep {
	l.line.Props["on"] = value
	return l
}

// Lost: make the directory inaccessible.
func (l *DiskStep) Lost(value bool) *DiskStep {
	l.line.Props["lost"] = value
	return l
}

// Rot: flip bits in the batch that contains this offset of the partition (bit rot).
func (l *DiskStep) Rot(value int) *DiskStep {
	l.line.Props["rot"] = value
	return l
}

// Byte: with rot: the position of the byte in the batch (default: 61, the first byte after the header).
func (l *DiskStep) Byte(value int) *DiskStep {
	l.line.Props["byte"] = value
	return l
}

// Mask: with rot: the mask of the bits to flip (default: 255).
func (l *DiskStep) Mask(value int) *DiskStep {
	l.line.Props["mask"] = value
	return l
}

// Of: affect only the files of this partition: a partition, such as t-0.
func (l *DiskStep) Of(value string) *DiskStep {
	l.line.Props["of"] = value
	return l
}

// Path: affect only this file, or the files under this directory.
func (l *DiskStep) Path(value string) *DiskStep {
	l.line.Props["path"] = value
	return l
}

// As: a name for the fault, for use with heal and fired.
func (l *DiskStep) As(value string) *DiskStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *DiskStep) MayNotFire(value bool) *DiskStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// Capacity: limit the bytes that a broker stores, or with path one of its log directories; deleting a segment frees space.
func (l *DiskStep) Capacity(value int) *DiskStep {
	l.line.Props["capacity"] = value
	return l
}

// FailOver: Crashes a partition's leader, makes the controller fence it immediately, and waits until another replica has taken
// over. Fails without a crash if the partition has no leader or no running replica can take over.
//
//   - partition: a partition, such as t-0
func FailOver(partition string) *FailOverStep {
	return &FailOverStep{line.New("fail-over", partition)}
}

// FailOverStep is the line that [FailOver] returns.
type FailOverStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *FailOverStep) Step() *line.Line {
	return l.line
}

// MoveLeader: Makes the controller immediately move a partition's leadership to another in-sync replica.
//
//   - partition: a partition, such as t-0
//   - to: a node id
func MoveLeader(partition string, to int) *MoveLeaderStep {
	return &MoveLeaderStep{line.New("move-leader", partition, to)}
}

// MoveLeaderStep is the line that [MoveLeader] returns.
type MoveLeaderStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *MoveLeaderStep) Step() *line.Line {
	return l.line
}

// HoldISR: Freezes a partition's ISR until the fault is healed. The leader's ISR change requests do not reach the controller.
//
//   - partition: a partition, such as t-0
func HoldISR(partition string) *HoldISRStep {
	return &HoldISRStep{line.New("hold-isr", partition)}
}

// HoldISRStep is the line that [HoldISR] returns.
type HoldISRStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *HoldISRStep) Step() *line.Line {
	return l.line
}

// As: a name for the fault, for use with heal and fired.
func (l *HoldISRStep) As(value string) *HoldISRStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *HoldISRStep) MayNotFire(value bool) *HoldISRStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// SetISR: Makes the controller set a partition's ISR, regardless of which records the replicas have.
//
//   - partition: a partition, such as t-0
//   - isr: node ids, or no arguments for an empty list
func SetISR(partition string, isr ...int) *SetISRStep {
	return &SetISRStep{line.New("set-isr", partition, line.Nodes(isr...))}
}

// SetISRStep is the line that [SetISR] returns.
type SetISRStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *SetISRStep) Step() *line.Line {
	return l.line
}

// Roll: Rolls a new log segment on every replica of a partition, unless the active segment is empty.
//
//   - partition: a partition, such as t-0
func Roll(partition string) *RollStep {
	return &RollStep{line.New("roll", partition)}
}

// RollStep is the line that [Roll] returns.
type RollStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *RollStep) Step() *line.Line {
	return l.line
}

// ApplyRetention: Immediately deletes the data that is eligible under the retention settings, on every replica of a partition.
//
//   - partition: a partition, such as t-0
func ApplyRetention(partition string) *ApplyRetentionStep {
	return &ApplyRetentionStep{line.New("apply-retention", partition)}
}

// ApplyRetentionStep is the line that [ApplyRetention] returns.
type ApplyRetentionStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ApplyRetentionStep) Step() *line.Line {
	return l.line
}

// Compact: Compacts every replica of a partition, except for the active segment, regardless of the dirty ratio. The topic must be
// compacted.
//
//   - partition: a partition, such as t-0
func Compact(partition string) *CompactStep {
	return &CompactStep{line.New("compact", partition)}
}

// CompactStep is the line that [Compact] returns.
type CompactStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *CompactStep) Step() *line.Line {
	return l.line
}

// MayNotFire: do not fail if there is nothing to compact (default: false in a test, true in a scenario file).
func (l *CompactStep) MayNotFire(value bool) *CompactStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// MoveCoordinator: Makes the controller immediately move a group's coordinator to another broker.
//
//   - group: a string
//   - to: a node id
func MoveCoordinator(group string, to int) *MoveCoordinatorStep {
	return &MoveCoordinatorStep{line.New("move-coordinator", group, to)}
}

// MoveCoordinatorStep is the line that [MoveCoordinator] returns.
type MoveCoordinatorStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *MoveCoordinatorStep) Step() *line.Line {
	return l.line
}

// AddController: Starts a new controller. It follows the metadata log until a client adds it as a voter.
//
//   - controller: a node id
func AddController(controller int) *AddControllerStep {
	return &AddControllerStep{line.New("add-controller", controller)}
}

// AddControllerStep is the line that [AddController] returns.
type AddControllerStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *AddControllerStep) Step() *line.Line {
	return l.line
}

// ForceRebalance: Makes a group's coordinator start a rebalance.
//
//   - group: a string
func ForceRebalance(group string) *ForceRebalanceStep {
	return &ForceRebalanceStep{line.New("force-rebalance", group)}
}

// ForceRebalanceStep is the line that [ForceRebalance] returns.
type ForceRebalanceStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ForceRebalanceStep) Step() *line.Line {
	return l.line
}

// ExpireMember: Makes a group's coordinator expire a member's session. Identify the member by its member id or its client.id.
//
//   - group: a string
//   - member: a string
func ExpireMember(group string, member string) *ExpireMemberStep {
	return &ExpireMemberStep{line.New("expire-member", group, member)}
}

// ExpireMemberStep is the line that [ExpireMember] returns.
type ExpireMemberStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *ExpireMemberStep) Step() *line.Line {
	return l.line
}

// Breakpoint: Suspends a node at a named point in its processing until heal. The points are: after_append_before_ack,
// after_hw_advance_before_purgatory, alterpartition_inflight, alterpartition_response_inflight, between_truncate_and_fetch,
// follower_fetch_response_inflight, coordinator_loading, after_metadata_append_before_replication.
//
//   - name: a name
//   - point: a string
func Breakpoint(name string, point string) *BreakpointStep {
	return &BreakpointStep{line.New("breakpoint", name, point)}
}

// BreakpointStep is the line that [Breakpoint] returns.
type BreakpointStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *BreakpointStep) Step() *line.Line {
	return l.line
}

// Node: trigger only on this node.
func (l *BreakpointStep) Node(value int) *BreakpointStep {
	l.line.Props["node"] = value
	return l
}

// Of: trigger only for this partition: a partition, such as t-0.
func (l *BreakpointStep) Of(value string) *BreakpointStep {
	l.line.Props["of"] = value
	return l
}

// Nth: trigger on the nth hit (default: 1).
func (l *BreakpointStep) Nth(value int) *BreakpointStep {
	l.line.Props["nth"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *BreakpointStep) MayNotFire(value bool) *BreakpointStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// AwaitFired: Waits until a named fault or breakpoint has fired.
//
//   - fault: a name
func AwaitFired(fault string) *AwaitFiredStep {
	return &AwaitFiredStep{line.New("await-fired", fault)}
}

// AwaitFiredStep is the line that [AwaitFired] returns.
type AwaitFiredStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *AwaitFiredStep) Step() *line.Line {
	return l.line
}

// Times: the total number of times that it must have fired (default: 1).
func (l *AwaitFiredStep) Times(value int) *AwaitFiredStep {
	l.line.Props["times"] = value
	return l
}

// Within: the maximum time to wait (default: 60s).
func (l *AwaitFiredStep) Within(value time.Duration) *AwaitFiredStep {
	l.line.Props["within"] = line.Time(value)
	return l
}

// Heal: Heals the named faults, or all faults if none are given, and releases anything that they hold.
//
//   - fault: a name
func Heal(fault ...string) *HealStep {
	return &HealStep{line.New("heal", line.Any(fault))}
}

// HealStep is the line that [Heal] returns.
type HealStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *HealStep) Step() *line.Line {
	return l.line
}

// SchemaRegistryFault: Applies one action (down, delay or status) to matching requests to the Schema Registry, until the fault is
// healed or has reached its count. Requires a running cluster with a registry (klamm serve --schema-registry 0), because the
// clients in a scenario file do not use one.
func SchemaRegistryFault() *SchemaRegistryFaultStep {
	return &SchemaRegistryFaultStep{line.New("schema-registry-fault")}
}

// SchemaRegistryFaultStep is the line that [SchemaRegistryFault] returns.
type SchemaRegistryFaultStep struct {
	line *line.Line
}

// Step returns the line in the control API's format.
func (l *SchemaRegistryFaultStep) Step() *line.Line {
	return l.line
}

// Method: match requests with this HTTP method, such as POST.
func (l *SchemaRegistryFaultStep) Method(value string) *SchemaRegistryFaultStep {
	l.line.Props["method"] = value
	return l
}

// Path: match requests whose path starts with this prefix, such as /schemas/ids/.
func (l *SchemaRegistryFaultStep) Path(value string) *SchemaRegistryFaultStep {
	l.line.Props["path"] = value
	return l
}

// User: match requests with this user name in their Basic credentials.
func (l *SchemaRegistryFaultStep) User(value string) *SchemaRegistryFaultStep {
	l.line.Props["user"] = value
	return l
}

// Nth: affect only the nth matching request, counting from 1.
func (l *SchemaRegistryFaultStep) Nth(value int) *SchemaRegistryFaultStep {
	l.line.Props["nth"] = value
	return l
}

// Skip: skip this many matching requests first.
func (l *SchemaRegistryFaultStep) Skip(value int) *SchemaRegistryFaultStep {
	l.line.Props["skip"] = value
	return l
}

// First: affect only this many matching requests (default: all).
func (l *SchemaRegistryFaultStep) First(value int) *SchemaRegistryFaultStep {
	l.line.Props["first"] = value
	return l
}

// Down: close the connection without handling the request.
func (l *SchemaRegistryFaultStep) Down(value bool) *SchemaRegistryFaultStep {
	l.line.Props["down"] = value
	return l
}

// Delay: delay the request by this duration.
func (l *SchemaRegistryFaultStep) Delay(value time.Duration) *SchemaRegistryFaultStep {
	l.line.Props["delay"] = line.Time(value)
	return l
}

// Status: respond with this HTTP status, such as 429 or 503.
func (l *SchemaRegistryFaultStep) Status(value int) *SchemaRegistryFaultStep {
	l.line.Props["status"] = value
	return l
}

// As: a name for the fault, for use with heal and fired.
func (l *SchemaRegistryFaultStep) As(value string) *SchemaRegistryFaultStep {
	l.line.Props["as"] = value
	return l
}

// MayNotFire: do not fail the scenario if the fault never fires (default: false).
func (l *SchemaRegistryFaultStep) MayNotFire(value bool) *SchemaRegistryFaultStep {
	l.line.Props["may-not-fire"] = value
	return l
}

// Survives: Specifies the records of a partition that survive the power loss: those below an offset.
//
//   - partition: a partition, such as t-0
func Survives(partition string) *SurvivesKeep {
	return &SurvivesKeep{line.New("survives", partition)}
}

// SurvivesKeep is the line that [Survives] returns.
type SurvivesKeep struct {
	line *line.Line
}

// Keep returns the line in the control API's format.
func (l *SurvivesKeep) Keep() *line.Line {
	return l.line
}

// Below: the first offset that is lost.
func (l *SurvivesKeep) Below(value int) *SurvivesKeep {
	l.line.Props["below"] = value
	return l
}

// TornBytes: also keep this many bytes of the next batch, to simulate a torn write.
func (l *SurvivesKeep) TornBytes(value int) *SurvivesKeep {
	l.line.Props["torn-bytes"] = value
	return l
}

// Partition: Assigns the replicas of one partition.
//
//   - index: a non-negative integer
func Partition(index int) *PartitionPlacement {
	return &PartitionPlacement{line.New("partition", index)}
}

// PartitionPlacement is the line that [Partition] returns.
type PartitionPlacement struct {
	line *line.Line
}

// Placement returns the line in the control API's format.
func (l *PartitionPlacement) Placement() *line.Line {
	return l.line
}

// Replicas: the replicas, starting with the preferred leader: node ids, or no arguments for an empty list.
func (l *PartitionPlacement) Replicas(value ...int) *PartitionPlacement {
	l.line.Props["replicas"] = line.Nodes(value...)
	return l
}
