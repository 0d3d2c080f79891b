// The steps of the scenario language as methods.
//
// Generated from the scenario grammar by `cargo xtask codegen packages`. Do not edit.

import { Line, type Many, type Nodes, type Peer, type Scalar, type Time } from "./line.js";

/** The options of `producer`. */
export interface StepsProducer {
  /** `acks` (default: all). */
  acks?: Peer;
  /** `enable.idempotence` (default: true with acks=all, otherwise false). */
  idempotence?: boolean;
  /**
   * The number of retries after a retriable error (default: 0); if it is set, it also limits the
   * retries of a transaction step after request timeouts.
   */
  retries?: number;
  /** `retry.backoff.ms` (default: 100ms). */
  retryBackoff?: Time;
  /** `request.timeout.ms` (default: 30s). */
  requestTimeout?: Time;
  /** `delivery.timeout.ms` (default: 2m). */
  deliveryTimeout?: Time;
  /** `transactional.id`, which makes the producer transactional. */
  transactionalId?: string;
  /** `transaction.timeout.ms` (default: 1m). */
  transactionTimeout?: Time;
  /**
   * The transaction protocol: 2 (KIP-890), or 1 as in clients before 4.0 (default: 2 for Kafka
   * 4.0 and later, otherwise 1).
   */
  transactionVersion?: number;
  /** Authenticate as this user with SASL (default: connect without authentication). */
  user?: string;
  /** The password (default: the user's password at this point of the scenario). */
  password?: string;
  /** `sasl.mechanism`: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 (default: SCRAM-SHA-256). */
  mechanism?: string;
  /**
   * Re-authenticate before the session expires, as clients do since Kafka 2.2 (default: true).
   */
  renews?: boolean;
  /**
   * Behave like the Java producer: retry until the delivery timeout, double the backoff up to
   * 1s, cache leaders for 5m or until a request fails, and keep at most 5 requests per partition
   * in flight (default: false).
   */
  javaDefaults?: boolean;
}

/** The options of `consumer`. */
export interface StepsConsumer {
  /** `isolation.level`: read_uncommitted or read_committed (default: read_uncommitted). */
  isolation?: string;
  /** `client.rack`. */
  rack?: string;
  /** `auto.offset.reset`: latest, earliest or none (default: latest). */
  reset?: string;
  /** `group.id`. */
  group?: string;
  /** `group.instance.id`. */
  instance?: string;
  /** `group.protocol`: classic or consumer (default: classic). */
  protocol?: string;
  /** `session.timeout.ms` (default: 45s); with protocol=consumer, the broker sets it. */
  sessionTimeout?: Time;
  /** `heartbeat.interval.ms` (default: 3s); with protocol=consumer, the broker sets it. */
  heartbeat?: Time;
  /** `max.poll.interval.ms` (default: 5m). */
  maxPollInterval?: Time;
  /**
   * The assignor: range (default) or cooperative-sticky; with protocol=consumer,
   * `group.remote.assignor`: uniform (default) or range.
   */
  assignor?: string;
  /** `request.timeout.ms` (default: 30s). */
  requestTimeout?: Time;
  /** Authenticate as this user with SASL (default: connect without authentication). */
  user?: string;
  /** The password (default: the user's password at this point of the scenario). */
  password?: string;
  /** `sasl.mechanism`: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 (default: SCRAM-SHA-256). */
  mechanism?: string;
  /**
   * Re-authenticate before the session expires, as clients do since Kafka 2.2 (default: true).
   */
  renews?: boolean;
  /** `metadata.max.age.ms` (default: 5m). */
  metadataMaxAge?: Time;
}

/** The options of `alter-user`. */
export interface StepsAlterUser {
  /** The new password (required); it is hidden in reports. */
  password?: string;
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `delete-user`. */
export interface StepsDeleteUser {
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `create-acl`. */
export interface StepsCreateAcl {
  /** Apply to this topic, or "*" for all topics. */
  topic?: string;
  /** Apply to this group. */
  group?: string;
  /** Apply to this transactional id. */
  transactionalId?: string;
  /** Apply to the cluster resource. */
  cluster?: boolean;
  /** Match all resources whose names start with the given name (default: false). */
  prefixed?: boolean;
  /** Apply only to clients from this address or network (default: any host). */
  host?: string;
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `delete-acl`. */
export interface StepsDeleteAcl {
  /** Apply to this topic, or "*" for all topics. */
  topic?: string;
  /** Apply to this group. */
  group?: string;
  /** Apply to this transactional id. */
  transactionalId?: string;
  /** Apply to the cluster resource. */
  cluster?: boolean;
  /** Match all resources whose names start with the given name (default: false). */
  prefixed?: boolean;
  /** Apply only to clients from this address or network (default: any host). */
  host?: string;
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `send`. */
export interface StepsSend {
  /** The partition; optional if the scenario has only one. */
  to?: string;
  /** Send this many generated records, named with `prefix` and numbered from 0. */
  count?: number;
  /** With `count`: the prefix of the record names (default: r). */
  prefix?: string;
  /** Override the producer's `acks`. */
  acks?: Peer;
  /** Send to this broker even if it is not the leader, to simulate stale metadata. */
  broker?: number;
  /** Send all records in one batch (default: false, one batch per record). */
  batch?: boolean;
  /** The key of the records; without `to`, it selects the partition as in Kafka's producer. */
  key?: string;
  /** Set the record timestamps this far in the past (default: 0s). */
  age?: Time;
  /** Set the record timestamps this far in the future (default: 0s). */
  ahead?: Time;
  /** Send null values, which delete the key (default: false). */
  tombstone?: boolean;
  /**
   * Use this sequence number for the first record, without changing the producer's own sequence.
   */
  sequence?: number;
  /** Send this producer epoch instead of the producer's own. */
  producerEpoch?: number;
  /** Pad each record with a header, so that its value and the padding have this many bytes. */
  size?: number;
}

/** The options of `produce`. */
export interface StepsProduce {
  /** The partition; optional if the scenario has only one. */
  to?: string;
  /** Send this many generated records, named with `prefix` and numbered from 0. */
  count?: number;
  /** With `count`: the prefix of the record names (default: r). */
  prefix?: string;
  /** Override the producer's `acks`. */
  acks?: Peer;
  /** Send to this broker even if it is not the leader, to simulate stale metadata. */
  broker?: number;
  /** Send all records in one batch (default: false, one batch per record). */
  batch?: boolean;
  /** The key of the records; without `to`, it selects the partition as in Kafka's producer. */
  key?: string;
  /** Set the record timestamps this far in the past (default: 0s). */
  age?: Time;
  /** Set the record timestamps this far in the future (default: 0s). */
  ahead?: Time;
  /** Send null values, which delete the key (default: false). */
  tombstone?: boolean;
  /**
   * Use this sequence number for the first record, without changing the producer's own sequence.
   */
  sequence?: number;
  /** Send this producer epoch instead of the producer's own. */
  producerEpoch?: number;
  /** The expected error for every record (default: NONE). */
  error?: string;
  /** The expected offset of the first record. */
  offset?: number;
  /** The maximum time to wait for the results (default: the producer's delivery timeout). */
  within?: Time;
  /** Pad each record with a header, so that its value and the padding have this many bytes. */
  size?: number;
}

/** The options of `await`. */
export interface StepsAwait {
  /** The expected error for every record (default: NONE). */
  error?: string;
  /** The expected offset of the first record. */
  offset?: number;
  /** The maximum time to wait (default: the producer's delivery timeout). */
  within?: Time;
}

/** The options of `transaction`. */
export interface StepsTransaction {
  /** The expected error (default: NONE). */
  error?: string;
  /** Retry after a retriable error (default: true). */
  retry?: boolean;
  /** Wait for the result; if false, only send the request (default: true). */
  wait?: boolean;
  /** The maximum time to wait (default: 60s). */
  within?: Time;
  /** Send this producer epoch instead of the producer's own. */
  producerEpoch?: number;
}

/** The options of `send-offset`. */
export interface StepsSendOffset {
  /** `group.id` (required). */
  group?: string;
  /** The offset to commit, which is the next offset to read (required). */
  offset?: number;
  /** Use the generation, member id and instance id of this consumer (`groupMetadata`). */
  as?: string;
  /** The generation or member epoch of the member that consumed the records (default: -1). */
  generation?: number;
  /** The id of the member that consumed the records. */
  member?: string;
  /** The expected error (default: NONE). */
  error?: string;
  /** Retry after a retriable error (default: true). */
  retry?: boolean;
  /** The maximum time to wait (default: 60s). */
  within?: Time;
}

/** The options of `write-epoch`. */
export interface StepsWriteEpoch {
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `consume`. */
export interface StepsConsume {
  /** The offset to fetch from (default: where the last `consume` stopped, initially 0). */
  from?: number;
  /** Fetch from this broker even if it is not the leader. */
  broker?: number;
  /** The current leader epoch to send in the request. */
  epoch?: number;
  /**
   * The epoch of the last fetched record; if the log diverges, the result is DIVERGING_EPOCH
   * with the end offset of that epoch.
   */
  lastEpoch?: number;
  /** The maximum time that the broker waits for records (default: 0s). */
  maxWait?: Time;
  /**
   * Wait for the read to finish; if false, check the result later with `consumed` (default:
   * true).
   */
  wait?: boolean;
  /**
   * Repeat the read in the background at this interval, at least 10ms, until the consumer's next
   * `consume`.
   */
  every?: Time;
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `list-offsets`. */
export interface StepsListOffsets {
  /**
   * The offset to look up: the earliest, the latest, that of the record with the largest
   * timestamp, or that of the first record no older than a duration (default: latest).
   */
  time?: string;
  /** The expected offset; -1 if no record matches. */
  offset?: number;
  /** Send to this broker even if it is not the leader. */
  broker?: number;
  /** The current leader epoch to send in the request. */
  epoch?: number;
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `settle`. */
export interface StepsSettle {
  /** The maximum time to wait (default: 60s). */
  within?: Time;
}

/** The options of `create-topic`. */
export interface StepsCreateTopic {
  /** The number of partitions (default: 1). */
  partitions?: number;
  /** The number of replicas per partition, placed by the controller. */
  replicationFactor?: number;
  /** The replicas of every partition, starting with the preferred leader. */
  replicas?: Nodes;
  /** The CreateTopics version to use, to simulate an older client (default: 7). */
  apiVersion?: number;
  /** The expected error (default: NONE). */
  error?: string;
  /** Wait for the result; if false, only send the request (default: true). */
  wait?: boolean;
  /** Configs, by their Kafka names. */
  config?: Record<string, Scalar>;
}

/** The options of `delete-topic`. */
export interface StepsDeleteTopic {
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `alter-config`. */
export interface StepsAlterConfig {
  /** Alter the configuration of this broker, if no topic is given. */
  broker?: number;
  /** Alter the configuration of this group, which does not have to exist yet. */
  group?: string;
  /** The expected error (default: NONE). */
  error?: string;
  /** Configs, by their Kafka names. */
  config?: Record<string, Scalar>;
}

/** The options of `alter-quota`. */
export interface StepsAlterQuota {
  /** The user, or <default> for every user without a specific quota. */
  user?: string;
  /** The client id, which is the client's name in the scenario, or <default>. */
  clientId?: string;
  /** The produce limit in bytes per second, per broker. */
  producer_byte_rate?: number;
  /** The fetch limit in bytes per second, per broker. */
  consumer_byte_rate?: number;
  /** The limit on partitions created and deleted per second. */
  controller_mutation_rate?: number;
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `add-partitions`. */
export interface StepsAddPartitions {
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `metadata`. */
export interface StepsMetadata {
  /** Auto-create the topic if it does not exist (default: false). */
  create?: boolean;
  /** The broker to query (default: the first that responds). */
  broker?: number;
  /**
   * The expected error: the topic's error, or else the first partition error (default: NONE).
   */
  error?: string;
}

/** The options of `delete-records`. */
export interface StepsDeleteRecords {
  /** The first offset to keep (default: the high watermark). */
  before?: number;
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `abort-transaction`. */
export interface StepsAbortTransaction {
  /** The start offset of the transaction (default: the earliest open transaction). */
  start?: number;
  /**
   * The expected error, which is INVALID_TXN_STATE if no transaction is open (default: NONE).
   */
  error?: string;
}

/** The options of `elect`. */
export interface StepsElect {
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `reassign`. */
export interface StepsReassign {
  /** The target replicas, starting with the preferred leader. */
  to?: Nodes;
  /** Cancel the ongoing reassignment instead (default: false). */
  cancel?: boolean;
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `unregister`. */
export interface StepsUnregister {
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `upgrade-feature`. */
export interface StepsUpgradeFeature {
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `remove-voter`. */
export interface StepsRemoveVoter {
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `expect-eventually`. */
export interface StepsExpectEventually {
  /** The maximum time to wait (default: 60s). */
  within?: Time;
  /** The minimum time before the expectations may pass. */
  notBefore?: Time;
}

/** The options of `expect-always`. */
export interface StepsExpectAlways {
  /** The duration of the check (required). */
  during?: Time;
}

/** The options of `load`. */
export interface StepsLoad {
  /** The partition; optional if the scenario has only one. */
  to?: string;
  /** Send to each partition of this topic in turn, instead of `to`. */
  topic?: string;
  /** The interval between records, at least 1ms (default: 100ms). */
  every?: Time;
  /** The duration of the load (default: until `end-load` or the end of the scenario). */
  during?: Time;
  /** The prefix of the record values, which are numbered (default: load). */
  prefix?: string;
  /**
   * The number of the first record, unless the producer's earlier loads have passed it (default:
   * 0).
   */
  first?: number;
  /** Pad each record with a header, so that its value and the padding have this many bytes. */
  size?: number;
}

/** The options of `end-load`. */
export interface StepsEndLoad {
  /** The maximum time to wait for the results (default: the producer's delivery timeout). */
  within?: Time;
  /** Wait for the results before the next step (default: true). */
  wait?: boolean;
}

/** The options of `poll`. */
export interface StepsPoll {
  /**
   * The minimum number of records; the poll returns as soon as it has read them, and fails if it
   * ends with fewer and without an error.
   */
  atLeast?: number;
  /**
   * Return as soon as this many records are read, and accept fewer (default: `at-least`; without
   * either, poll for the whole duration).
   */
  stopAfter?: number;
  /** The maximum time to poll (default: 5s). */
  within?: Time;
  /**
   * The expected error: a Kafka error name, LOG_TRUNCATION or NO_OFFSET_FOR_PARTITION (default:
   * NONE).
   */
  error?: string;
  /** Wait for the poll to finish before the next step (default: true). */
  wait?: boolean;
}

/** The options of `seek`. */
export interface StepsSeek {
  /** Seek to the beginning or the end. */
  to?: string;
  /** Seek to this offset. */
  offset?: number;
  /** With `offset`: the leader epoch of the previous record, used to validate the position. */
  epoch?: number;
}

/** The options of `commit`. */
export interface StepsCommit {
  /** The offset to commit for the partition (default: the consumer's current positions). */
  offset?: number;
  /** Send this generation or member epoch instead of the consumer's own. */
  generation?: number;
  /** The expected error: a Kafka error name or COMMIT_FAILED (default: NONE). */
  error?: string;
  /** Wait for the commit to finish before the next step (default: true). */
  wait?: boolean;
}

/** The options of `heartbeat`. */
export interface StepsHeartbeat {
  /** The generation to send (default: the member's current generation). */
  generation?: number;
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `share-consumer`. */
export interface StepsShareConsumer {
  /** `group.id` (required). */
  group?: string;
  /** Authenticate as this user with SASL (default: connect without authentication). */
  user?: string;
  /** The password (default: the user's password at this point of the scenario). */
  password?: string;
  /** `sasl.mechanism`: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 (default: SCRAM-SHA-256). */
  mechanism?: string;
  /**
   * Re-authenticate before the session expires, as clients do since Kafka 2.2 (default: true).
   */
  renews?: boolean;
}

/** The options of `share-join`. */
export interface StepsShareJoin {
  /** The expected error (default: NONE). */
  error?: string;
  /** The maximum time to wait (default: 60s). */
  within?: Time;
}

/** The options of `share-poll`. */
export interface StepsSharePoll {
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `acknowledge`. */
export interface StepsAcknowledge {
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `share-leave`. */
export interface StepsShareLeave {
  /** The expected error (default: NONE). */
  error?: string;
}

/** The options of `lose-ack`. */
export interface StepsLoseAck {
  /** Count only requests with this client.id. */
  client?: string;
  /** Fire on the nth such request (default: 1). */
  nth?: number;
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `reject-produce`. */
export interface StepsRejectProduce {
  /** The error (default: INVALID_RECORD, which is not retriable). */
  error?: string;
  /** Count only requests with this client.id. */
  client?: string;
  /** Fire on the nth such request (default: 1). */
  nth?: number;
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `lose-unreplicated-records`. */
export interface StepsLoseUnreplicatedRecords {
  /** Count only requests with this client.id. */
  client?: string;
  /** Fire on the nth such request (default: 1). */
  nth?: number;
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `rebalance-mid-batch`. */
export interface StepsRebalanceMidBatch {
  /** Count only requests with this client.id. */
  client?: string;
  /** Fire on the nth such request (default: 1). */
  nth?: number;
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `redeliver`. */
export interface StepsRedeliver {
  /** The number of records in each partition (default: 1). */
  records?: number;
}

/** The options of `time-out-next-transaction`. */
export interface StepsTimeOutNextTransaction {
  /** Count only requests with this client.id. */
  client?: string;
  /** Fire on the nth such request (default: 1). */
  nth?: number;
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `insert-tombstone`. */
export interface StepsInsertTombstone {
  /** The record's key (default: the key of the partition's latest record). */
  key?: string;
}

/** The options of `insert-poison-pill`. */
export interface StepsInsertPoisonPill {
  /** The record's key (default: the key of the partition's latest record). */
  key?: string;
}

/** The options of `add-broker`. */
export interface StepsAddBroker {
  /** The broker's rack (default: none). */
  rack?: string;
}

/** The options of `brokers-down`. */
export interface StepsBrokersDown {
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
}

/** The options of `brokers-unresponsive`. */
export interface StepsBrokersUnresponsive {
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `not-enough-replicas`. */
export interface StepsNotEnoughReplicas {
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `expire-credentials`. */
export interface StepsExpireCredentials {
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `remove-leader`. */
export interface StepsRemoveLeader {
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
}

/** The options of `stale-metadata`. */
export interface StepsStaleMetadata {
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `limit-api-version`. */
export interface StepsLimitApiVersion {
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `power-loss`. */
export interface StepsPowerLoss {
  /**
   * The unflushed data that survives in partitions not listed in the block: nothing or
   * everything.
   */
  survives?: string;
  /**
   * Leave connections open and unresponsive until the node starts, so that clients and other
   * nodes time out (default: false).
   */
  silent?: boolean;
}

/** The options of `fence`. */
export interface StepsFence {
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
}

/** The options of `wrong-certificate`. */
export interface StepsWrongCertificate {
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `slow`. */
export interface StepsSlow {
  /** The delay added to each processing step of the node. */
  by?: Time;
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
}

/** The options of `skew`. */
export interface StepsSkew {
  /** Set the wall clock ahead by this duration. */
  ahead?: Time;
  /** Set the wall clock back by this duration. */
  behind?: Time;
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
}

/** The options of `clock-jump`. */
export interface StepsClockJump {
  /** The size of the jump. */
  by?: Time;
}

/** The options of `drift`. */
export interface StepsDrift {
  /** The drift in parts per million; positive is fast, negative is slow. */
  ppm?: number;
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
}

/** The options of `link`. */
export interface StepsLink {
  /** The latency of each message (default: 0s). */
  latency?: Time;
  /** The maximum extra latency, uniformly distributed (default: 0s). */
  jitter?: Time;
  /** Apply only from the first node to the second (default: false). */
  oneWay?: boolean;
}

/** The options of `cut`. */
export interface StepsCut {
  /** Block only messages from the first peer to the others (default: false). */
  oneWay?: boolean;
  /** Block only one kind of message: `requests` or `responses` (default: all). */
  messages?: string;
  /** Drop the messages instead of holding them until the fault is healed (default: false). */
  lost?: boolean;
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `partition-network`. */
export interface StepsPartitionNetwork {
  /** Drop the messages instead of holding them until the fault is healed (default: false). */
  lost?: boolean;
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `delay-link`. */
export interface StepsDelayLink {
  /** The latency added to each message. */
  latency?: Time;
  /** The maximum random latency added to each message, uniformly distributed. */
  jitter?: Time;
  /** The bandwidth limit. */
  bytesPerSecond?: number;
  /** Apply only from the first peer to the second (default: false). */
  oneWay?: boolean;
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `reset-connections`. */
export interface StepsResetConnections {
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `hold-fetches`. */
export interface StepsHoldFetches {
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `fault`. */
export interface StepsFault {
  /**
   * Match requests from `clients`, `nodes`, `any` or one node id (default: `clients` for Fetch,
   * otherwise `any`).
   */
  from?: string;
  /** Match requests sent to this node. */
  to?: number;
  /** Match requests with this client.id. */
  client?: string;
  /** Match requests that name this group, such as JoinGroup and OffsetCommit. */
  group?: string;
  /** Match requests for this topic. */
  topic?: string;
  /** Match requests for this partition. */
  of?: string;
  /** Affect only the nth matching request, counting from 1. */
  nth?: number;
  /** Skip this many matching requests first. */
  skip?: number;
  /** Affect only this many matching requests (default: all). */
  first?: number;
  /** Affect each matching request with this probability. */
  chance?: number;
  /** Drop, drop-response, hold, hold-response, close-before or close-after. */
  do?: string;
  /** Return this error for the selected resources, without handling them. */
  error?: string;
  /** Delay the request by this duration. */
  delay?: Time;
  /** Delay the response by this duration. */
  delayResponse?: Time;
  /** Deliver only this many bytes of the response, then close the connection. */
  truncateResponse?: number;
  /** Flip the byte at this position in the response. */
  corruptResponse?: number;
  /** Throttle the client for this duration, and report that in the response. */
  throttle?: Time;
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
  /** Handle the request, then return this error, as after a timeout. */
  errorAfter?: string;
  /** Match requests that name this transactional id. */
  transactionalId?: string;
}

/** The options of `disk`. */
export interface StepsDisk {
  /** Fail writes because the disk is full. */
  full?: boolean;
  /** With `full`: accept this many more bytes first. */
  afterBytes?: number;
  /** Fail this operation with an I/O error: read, write or flush. */
  error?: string;
  /** With `error`: the number of operations to fail. */
  times?: number;
  /** Delay an operation by this duration. */
  slow?: Time;
  /** With `slow`: the operation to delay: read, write or flush (default: write). */
  on?: string;
  /** Make the directory inaccessible. */
  lost?: boolean;
  /** Flip bits in the batch that contains this offset of the partition (bit rot). */
  rot?: number;
  /**
   * With `rot`: the position of the byte in the batch (default: 61, the first byte after the
   * header).
   */
  byte?: number;
  /** With `rot`: the mask of the bits to flip (default: 255). */
  mask?: number;
  /** Affect only the files of this partition. */
  of?: string;
  /** Affect only this file, or the files under this directory. */
  path?: string;
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
  /**
   * Limit the bytes that a broker stores, or with `path` one of its log directories; deleting a
   * segment frees space.
   */
  capacity?: number;
}

/** The options of `hold-isr`. */
export interface StepsHoldIsr {
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `compact`. */
export interface StepsCompact {
  /**
   * Do not fail if there is nothing to compact (default: false in a test, true in a scenario
   * file).
   */
  mayNotFire?: boolean;
}

/** The options of `breakpoint`. */
export interface StepsBreakpoint {
  /** Trigger only on this node. */
  node?: number;
  /** Trigger only for this partition. */
  of?: string;
  /** Trigger on the nth hit (default: 1). */
  nth?: number;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** The options of `await-fired`. */
export interface StepsAwaitFired {
  /** The total number of times that it must have fired (default: 1). */
  times?: number;
  /** The maximum time to wait (default: 60s). */
  within?: Time;
}

/** The options of `schema-registry-fault`. */
export interface StepsSchemaRegistryFault {
  /** Match requests with this HTTP method, such as POST. */
  method?: string;
  /** Match requests whose path starts with this prefix, such as /schemas/ids/. */
  path?: string;
  /** Match requests with this user name in their Basic credentials. */
  user?: string;
  /** Affect only the nth matching request, counting from 1. */
  nth?: number;
  /** Skip this many matching requests first. */
  skip?: number;
  /** Affect only this many matching requests (default: all). */
  first?: number;
  /** Close the connection without handling the request. */
  down?: boolean;
  /** Delay the request by this duration. */
  delay?: Time;
  /** Respond with this HTTP status, such as 429 or 503. */
  status?: number;
  /** A name for the fault, for use with `heal` and `fired`. */
  as?: string;
  /** Do not fail the scenario if the fault never fires (default: false). */
  mayNotFire?: boolean;
}

/** Every step, as a method. */
export abstract class Steps<T> {
  protected abstract line(keyword: string, values: unknown[]): T;

  /**
   * Declares a producer, which sends records only when a step requests it. By default it does
   * not retry, so that every error is visible.
   */
  producer(name: string, options?: StepsProducer): T {
    return this.line("producer", [name, options]);
  }

  /**
   * Declares a consumer, which acts only when a step requests it. With `consume`, it sends plain
   * fetches, so that every error is visible. With `assign`, `subscribe` and `poll`, it behaves
   * like Kafka's consumer.
   */
  consumer(name: string, options?: StepsConsumer): T {
    return this.line("consumer", [name, options]);
  }

  /** Adds a note to the report. A line that consists only of a quoted string is also a note. */
  note(prose?: Many<string>): T {
    return this.line("note", [prose]);
  }

  /**
   * Sets a user's SCRAM password, creating the user if necessary. Existing clients keep their
   * old password, and PLAIN keeps the passwords that the cluster started with.
   */
  alterUser(user: string, options?: StepsAlterUser): T {
    return this.line("alter-user", [user, options]);
  }

  /**
   * Deletes a user's SCRAM credentials. Authenticated connections remain valid until their
   * sessions expire.
   */
  deleteUser(user: string, options?: StepsDeleteUser): T {
    return this.line("delete-user", [user, options]);
  }

  /** Creates ACLs, with the same syntax as `acl`. */
  createAcl(permission: string, user: string, operation: Many<string>, options?: StepsCreateAcl): T {
    return this.line("create-acl", [permission, user, operation, options]);
  }

  /** Deletes existing ACLs. Specify them exactly as they were created. */
  deleteAcl(permission: string, user: string, operation: Many<string>, options?: StepsDeleteAcl): T {
    return this.line("delete-acl", [permission, user, operation, options]);
  }

  /**
   * Sends records without waiting for their results. Each record is given as its value, which is
   * also its name in `await` and in the `result` expectation. A record is sent as soon as the
   * previous one has been sent, without waiting for its response.
   */
  send(producer: string, record?: Many<string> | StepsSend, options?: StepsSend): T {
    return this.line("send", [producer, record, options]);
  }

  /**
   * Sends records, by default one per batch, and waits for their results. Every record must
   * succeed unless `error` is given.
   */
  produce(producer: string, record?: Many<string> | StepsProduce, options?: StepsProduce): T {
    return this.line("produce", [producer, record, options]);
  }

  /**
   * Sends records again without waiting for their results, as an application does after an
   * error. They get new sequence numbers, so an idempotent producer writes them again too.
   */
  resend(producer: string, record: Many<string>): T {
    return this.line("resend", [producer, record]);
  }

  /**
   * Waits for the results of the given records, or of all pending records if none are given. If
   * none are pending either, it checks the results that no earlier step has checked.
   */
  await(producer: string, record?: Many<string> | StepsAwait, options?: StepsAwait): T {
    return this.line("await", [producer, record, options]);
  }

  /**
   * Runs a transaction operation on a producer with a `transactional-id`. `init` gets a producer
   * id and epoch, and fences earlier producers with the same transactional id. `begin` starts a
   * transaction, which includes all records sent afterwards. `commit` and `abort` wait for the
   * pending records and end the transaction.
   */
  transaction(producer: string, what: string, options?: StepsTransaction): T {
    return this.line("transaction", [producer, what, options]);
  }

  /**
   * Commits a group's offset as part of a producer's transaction.
   *
   * @param partition a partition, such as t-0
   */
  sendOffset(producer: string, partition?: string | StepsSendOffset, options?: StepsSendOffset): T {
    return this.line("send-offset", [producer, partition, options]);
  }

  /**
   * Writes a record with this producer epoch for the producer's transactional id directly to
   * `__transaction_state`, as an admin client can. The coordinator picks it up the next time
   * that it loads its log. Use it to reach a high epoch without running that many transactions.
   *
   * @param epoch a non-negative integer
   */
  writeEpoch(producer: string, epoch: number, options?: StepsWriteEpoch): T {
    return this.line("write-epoch", [producer, epoch, options]);
  }

  /**
   * Reads a partition up to the last offset that is visible to the consumer. It stops in front
   * of a corrupt batch, with CORRUPT_MESSAGE.
   *
   * @param partition a partition, such as t-0
   */
  consume(consumer: string, partition?: string | StepsConsume, options?: StepsConsume): T {
    return this.line("consume", [consumer, partition, options]);
  }

  /**
   * Looks up an offset at a partition's leader (ListOffsets), like `offsetsForTimes`,
   * `beginningOffsets`, `endOffsets` and `kafka-get-offsets.sh`. The latest offset is the high
   * watermark, or the last stable offset for a consumer with isolation=read_committed.
   *
   * @param partition a partition, such as t-0
   */
  listOffsets(consumer: string, partition?: string | StepsListOffsets, options?: StepsListOffsets): T {
    return this.line("list-offsets", [consumer, partition, options]);
  }

  /**
   * Advances time. For ten minutes or more, it skips idle periods that contain only routine
   * activity, such as empty fetches, heartbeats and periodic checks.
   *
   * @param time a duration, such as 30s or 250ms
   */
  advance(time: Time): T {
    return this.line("advance", [time]);
  }

  /**
   * Waits until every running replica is in sync and has the same log end offset and high
   * watermark as its leader.
   */
  settle(options?: StepsSettle): T {
    return this.line("settle", [options]);
  }

  /**
   * Advances time until this long after the first step, then runs the block.
   *
   * @param time a duration, such as 30s or 250ms
   */
  at(time: Time, block?: Many<Line>): T {
    return this.line("at", [time, block]);
  }

  /**
   * Runs the block this many times. The records and faults that the block names get the
   * iteration's number, from 0: `a` becomes `a0`, `a1` and so on, and `r1` becomes `r1-0`. Later
   * lines of the block refer to them without the number. All `repeat` blocks together can expand
   * to 100,000 steps.
   *
   * @param times a non-negative integer
   */
  repeat(times: number, block?: Many<Line>): T {
    return this.line("repeat", [times, block]);
  }

  /** Creates a topic. */
  createTopic(name: string, block?: Many<Line> | StepsCreateTopic, options?: StepsCreateTopic): T {
    return this.line("create-topic", [name, block, options]);
  }

  /** Deletes a topic. */
  deleteTopic(name: string, options?: StepsDeleteTopic): T {
    return this.line("delete-topic", [name, options]);
  }

  /**
   * Sets configuration keys of a topic, a group or one broker. If none of these is given, sets
   * them for all brokers. The topic can be an internal one, once it exists.
   */
  alterConfig(topic?: string | StepsAlterConfig, options?: StepsAlterConfig): T {
    return this.line("alter-config", [topic, options]);
  }

  /**
   * Sets the quotas of a user, a client id, or a combination of both. A value of 0 removes the
   * quota. Unauthenticated clients are the user ANONYMOUS, and admin steps use the `client.id`
   * klamm.
   */
  alterQuota(options?: StepsAlterQuota): T {
    return this.line("alter-quota", [options]);
  }

  /**
   * Increases a topic's partition count to the given total.
   *
   * @param count a non-negative integer
   */
  addPartitions(topic: string, count: number, options?: StepsAddPartitions): T {
    return this.line("add-partitions", [topic, count, options]);
  }

  /**
   * Requests a topic's metadata from a broker, as clients do to find the leaders before they
   * produce or fetch.
   */
  metadata(topic: string, options?: StepsMetadata): T {
    return this.line("metadata", [topic, options]);
  }

  /**
   * Deletes the records of a partition below an offset.
   *
   * @param partition a partition, such as t-0
   */
  deleteRecords(partition: string, options?: StepsDeleteRecords): T {
    return this.line("delete-records", [partition, options]);
  }

  /**
   * Manually aborts a transaction in one partition, like `kafka-transactions.sh abort`
   * (KIP-664). It looks up the producer at the partition's leader and writes an abort marker
   * there, bypassing the transaction coordinator.
   *
   * @param partition a partition, such as t-0
   */
  abortTransaction(partition?: string | StepsAbortTransaction, options?: StepsAbortTransaction): T {
    return this.line("abort-transaction", [partition, options]);
  }

  /**
   * Triggers a leader election of the given type: `preferred` or `unclean`.
   *
   * @param partition a partition, such as t-0
   */
  elect(how: string, partition?: string | StepsElect, options?: StepsElect): T {
    return this.line("elect", [how, partition, options]);
  }

  /**
   * Starts or cancels a partition reassignment.
   *
   * @param partition a partition, such as t-0
   */
  reassign(partition?: string | StepsReassign, options?: StepsReassign): T {
    return this.line("reassign", [partition, options]);
  }

  /**
   * Unregisters a broker from the cluster.
   *
   * @param broker a node id
   */
  unregister(broker: number, options?: StepsUnregister): T {
    return this.line("unregister", [broker, options]);
  }

  /**
   * Raises the level of a feature, as `kafka-features.sh upgrade` does.
   *
   * @param level a non-negative integer
   */
  upgradeFeature(feature: string, level: number, options?: StepsUpgradeFeature): T {
    return this.line("upgrade-feature", [feature, level, options]);
  }

  /**
   * Removes a controller from the voters of the metadata quorum (KIP-853). This requires
   * `kraft.version` 1.
   *
   * @param controller a node id
   */
  removeVoter(controller: number, options?: StepsRemoveVoter): T {
    return this.line("remove-voter", [controller, options]);
  }

  /**
   * Applies the block only to runs whose Kafka version matches one of the conditions, such as
   * "3.6", ">=3.7" or "<4.0".
   *
   * @param release a Kafka version in quotes, such as "3.6"
   */
  forVersions(release: Many<string>, block?: Many<Line>): T {
    return this.line("for-versions", [release, block]);
  }

  /** Checks that all expectations in the block pass now. */
  expect(block?: Many<Line>): T {
    return this.line("expect", [block]);
  }

  /** Waits until all expectations in the block pass at the same time. */
  expectEventually(block?: Many<Line> | StepsExpectEventually, options?: StepsExpectEventually): T {
    return this.line("expect-eventually", [block, options]);
  }

  /** Advances time, and checks that all expectations in the block pass at every moment. */
  expectAlways(block?: Many<Line> | StepsExpectAlways, options?: StepsExpectAlways): T {
    return this.line("expect-always", [block, options]);
  }

  /**
   * Starts producing at a fixed rate in the background while the following steps run. Each
   * record is sent in its own batch, outside any transaction. The load pauses while 100 records
   * are pending. The report summarizes its results in one line per step. Repeat the step to
   * change the rate.
   */
  load(producer: string, options?: StepsLoad): T {
    return this.line("load", [producer, options]);
  }

  /**
   * Stops a producer's background load, and waits until each of its records has succeeded or
   * failed.
   */
  endLoad(producer: string, options?: StepsEndLoad): T {
    return this.line("end-load", [producer, options]);
  }

  /**
   * Subscribes a consumer to topics. The consumer must have a group, which it joins during
   * `poll`.
   */
  subscribe(consumer: string, topic: Many<string>): T {
    return this.line("subscribe", [consumer, topic]);
  }

  /** Unsubscribes a consumer, which leaves its group gracefully. */
  unsubscribe(consumer: string): T {
    return this.line("unsubscribe", [consumer]);
  }

  /**
   * Assigns partitions to a consumer manually, without group management.
   *
   * @param partition a partition, such as t-0
   */
  assign(consumer: string, partition: Many<string>): T {
    return this.line("assign", [consumer, partition]);
  }

  /**
   * Polls a consumer that has a subscription or an assignment. Like Kafka's consumer, it joins
   * its group, sends heartbeats, looks up its positions, validates them after a leader change
   * and resets them if necessary.
   */
  poll(consumer: string, options?: StepsPoll): T {
    return this.line("poll", [consumer, options]);
  }

  /**
   * Sets a consumer's position in a partition.
   *
   * @param partition a partition, such as t-0
   */
  seek(consumer: string, partition?: string | StepsSeek, options?: StepsSeek): T {
    return this.line("seek", [consumer, partition, options]);
  }

  /**
   * Commits offsets for a consumer's group.
   *
   * @param partition a partition, such as t-0
   */
  commit(consumer: string, partition?: string | StepsCommit, options?: StepsCommit): T {
    return this.line("commit", [consumer, partition, options]);
  }

  /**
   * Sends an extra classic-protocol heartbeat on behalf of a member, and checks the
   * coordinator's response.
   */
  heartbeat(consumer: string, options?: StepsHeartbeat): T {
    return this.line("heartbeat", [consumer, options]);
  }

  /**
   * Makes a consumer fetch from the given broker, even if it is not the leader. Omit the broker
   * to fetch from the leader again.
   *
   * @param broker a node id
   */
  fetchFrom(consumer: string, broker?: number): T {
    return this.line("fetch-from", [consumer, broker]);
  }

  /** Kills a consumer's process, so that it does not leave its group gracefully. */
  killConsumer(consumer: string): T {
    return this.line("kill-consumer", [consumer]);
  }

  /**
   * Declares a share consumer (KIP-932), which acts only when a step requests it. Its name is
   * its member id. It sends a heartbeat with each of its steps, and none in between.
   */
  shareConsumer(name: string, options?: StepsShareConsumer): T {
    return this.line("share-consumer", [name, options]);
  }

  /**
   * Joins the share group with a subscription to these topics, and waits until a partition is
   * assigned. A new group starts at the end of the log as of its first fetch.
   */
  shareJoin(shareConsumer: string, topic: Many<string>, options?: StepsShareJoin): T {
    return this.line("share-join", [shareConsumer, topic, options]);
  }

  /**
   * Acquires records from a partition's leader. They stay locked for this consumer until it
   * acknowledges them or the lock expires (`group.share.record.lock.duration.ms`). If the share
   * session is lost, as after a restart, the consumer opens a new one.
   *
   * @param partition a partition, such as t-0
   */
  sharePoll(shareConsumer: string, partition?: string | StepsSharePoll, options?: StepsSharePoll): T {
    return this.line("share-poll", [shareConsumer, partition, options]);
  }

  /**
   * Acknowledges the given acquired records, or all of them if none are given. The types are
   * `accept` (processed), `release` (available for redelivery), `reject` (never redelivered) and
   * `renew` (keep the records and extend their locks).
   */
  acknowledge(
    shareConsumer: string,
    how: string,
    record?: Many<string> | StepsAcknowledge,
    options?: StepsAcknowledge,
  ): T {
    return this.line("acknowledge", [shareConsumer, how, record, options]);
  }

  /** Leaves the share group gracefully. */
  shareLeave(shareConsumer: string, options?: StepsShareLeave): T {
    return this.line("share-leave", [shareConsumer, options]);
  }

  /**
   * Handles the next Produce request for a topic, then closes the connection instead of
   * responding. The producer retries, which writes a duplicate unless it is idempotent.
   */
  loseAck(topic: string, options?: StepsLoseAck): T {
    return this.line("lose-ack", [topic, options]);
  }

  /**
   * Responds to the next Produce request for a topic with an error, and writes none of its
   * records.
   */
  rejectProduce(topic: string, options?: StepsRejectProduce): T {
    return this.line("reject-produce", [topic, options]);
  }

  /**
   * Crashes a partition's leader after it has handled the next Produce request and before any
   * follower has the records, and makes the controller fence it immediately. Records that were
   * acknowledged with acks=1 are lost. Fails if no running replica can take over.
   *
   * @param partition a partition, such as t-0
   */
  loseUnreplicatedRecords(partition: string, options?: StepsLoseUnreplicatedRecords): T {
    return this.line("lose-unreplicated-records", [partition, options]);
  }

  /**
   * Evicts the member of a group that next commits a higher offset, just before the coordinator
   * handles that commit. The commit is rejected and the group rebalances, so the records since
   * the previous commit are delivered again.
   */
  rebalanceMidBatch(group: string, options?: StepsRebalanceMidBatch): T {
    return this.line("rebalance-mid-batch", [group, options]);
  }

  /**
   * Evicts the members of a group and rewinds each of its committed offsets, so that it receives
   * its last records again. A member notices at its next heartbeat or commit.
   */
  redeliver(group: string, options?: StepsRedeliver): T {
    return this.line("redeliver", [group, options]);
  }

  /**
   * Aborts a producer's open transaction and bumps its epoch, as its coordinator does after
   * transaction.timeout.ms. Fails if the producer has no open transaction.
   */
  timeOutTransaction(transactionalId: string): T {
    return this.line("time-out-transaction", [transactionalId]);
  }

  /**
   * Times out the next transaction that a producer commits, just before the coordinator handles
   * the commit.
   */
  timeOutNextTransaction(transactionalId: string, options?: StepsTimeOutNextTransaction): T {
    return this.line("time-out-next-transaction", [transactionalId, options]);
  }

  /**
   * Moves a group's coordinator to another broker that has an in-sync replica of its state. To
   * choose the broker, use `move-coordinator`.
   */
  moveGroupCoordinator(group: string): T {
    return this.line("move-group-coordinator", [group]);
  }

  /**
   * Moves a transactional id's coordinator to another broker that has an in-sync replica of its
   * state.
   */
  moveTransactionCoordinator(transactionalId: string): T {
    return this.line("move-transaction-coordinator", [transactionalId]);
  }

  /**
   * Appends a record with a null value to a partition.
   *
   * @param partition a partition, such as t-0
   */
  insertTombstone(partition: string, options?: StepsInsertTombstone): T {
    return this.line("insert-tombstone", [partition, options]);
  }

  /**
   * Appends an undecodable record to a partition. Its value is not valid UTF-8, JSON or
   * Protobuf, and is not in a schema registry's format.
   *
   * @param partition a partition, such as t-0
   */
  insertPoisonPill(partition: string, options?: StepsInsertPoisonPill): T {
    return this.line("insert-poison-pill", [partition, options]);
  }

  /**
   * Crashes a broker if it is running, makes the controller fence it immediately, and starts it
   * with its first listener on a new port. The old port rejects connections.
   *
   * @param broker a node id
   */
  restartAtNewAddress(broker: number): T {
    return this.line("restart-at-new-address", [broker]);
  }

  /**
   * Starts a new broker with an empty disk. As in Kafka, no existing partition moves to it.
   *
   * @param broker a node id
   */
  addBroker(broker: number, options?: StepsAddBroker): T {
    return this.line("add-broker", [broker, options]);
  }

  /**
   * Crashes a broker if it is running, and replaces its disk with an empty one. The broker stays
   * down until it is started.
   *
   * @param broker a node id
   */
  replaceDisk(broker: number): T {
    return this.line("replace-disk", [broker]);
  }

  /**
   * Gives a partition's next record this offset. An empty log starts at the offset, and any
   * other log gets a gap, as after compaction.
   *
   * @param partition a partition, such as t-0
   * @param offset a non-negative integer
   */
  skipOffsets(partition: string, offset: number): T {
    return this.line("skip-offsets", [partition, offset]);
  }

  /** Crashes every broker. Healing the fault starts them again. */
  brokersDown(options?: StepsBrokersDown): T {
    return this.line("brokers-down", [options]);
  }

  /**
   * Holds every request of a client until the fault is healed. The brokers still accept
   * connections, and keep replicating.
   */
  brokersUnresponsive(options?: StepsBrokersUnresponsive): T {
    return this.line("brokers-unresponsive", [options]);
  }

  /**
   * Rejects the Produce requests with acks=all for a topic with NOT_ENOUGH_REPLICAS until the
   * fault is healed, as a leader does whose ISR is smaller than min.insync.replicas.
   */
  notEnoughReplicas(topic: string, options?: StepsNotEnoughReplicas): T {
    return this.line("not-enough-replicas", [topic, options]);
  }

  /**
   * Closes the clients' connections, and rejects their SASL authentication with
   * SASL_AUTHENTICATION_FAILED until the fault is healed. It fires at each authentication.
   */
  expireCredentials(options?: StepsExpireCredentials): T {
    return this.line("expire-credentials", [options]);
  }

  /**
   * Leaves a partition without a leader until the fault is healed, although its brokers keep
   * running. The controller then elects one from the ISR.
   *
   * @param partition a partition, such as t-0
   */
  removeLeader(partition: string, options?: StepsRemoveLeader): T {
    return this.line("remove-leader", [partition, options]);
  }

  /**
   * Withholds all metadata changes from a broker until the fault is healed. The broker stays
   * unfenced, and serves and acts on the metadata that it has. The fault fires at the next
   * change.
   *
   * @param broker a node id
   */
  staleMetadata(broker: number, options?: StepsStaleMetadata): T {
    return this.line("stale-metadata", [broker, options]);
  }

  /**
   * Makes a broker support an API only up to a version, until the fault is healed. It closes its
   * clients' connections, advertises the limit, and disconnects a client that exceeds it. The
   * clients of a scenario use fixed versions.
   *
   * @param broker a node id
   * @param version a non-negative integer
   */
  limitApiVersion(broker: number, api: string, version: number, options?: StepsLimitApiVersion): T {
    return this.line("limit-api-version", [broker, api, version, options]);
  }

  /**
   * Restarts each broker gracefully, and waits until all replicas are in sync before the next.
   */
  rollingRestart(): T {
    return this.line("rolling-restart", []);
  }

  /**
   * Deletes a topic, and creates it again with the same replicas and configuration. It has a new
   * topic id, no records and no committed offsets.
   */
  recreateTopic(topic: string): T {
    return this.line("recreate-topic", [topic]);
  }

  /**
   * Starts nodes that are down, with the data left on their disks.
   *
   * @param node a node id
   */
  start(node: Many<number>): T {
    return this.line("start", [node]);
  }

  /**
   * Shuts nodes down gracefully and waits until they have stopped. A broker first hands over its
   * leaderships (controlled shutdown).
   *
   * @param node a node id
   */
  stop(node: Many<number>): T {
    return this.line("stop", [node]);
  }

  /**
   * Starts a graceful shutdown like `stop`, but does not wait for it to finish.
   *
   * @param node a node id
   */
  beginStop(node: Many<number>): T {
    return this.line("begin-stop", [node]);
  }

  /**
   * Shuts nodes down gracefully and starts them again.
   *
   * @param node a node id
   */
  restart(node: Many<number>): T {
    return this.line("restart", [node]);
  }

  /**
   * Kills the processes of nodes. Data that they have written survives.
   *
   * @param node a node id
   */
  crash(node: Many<number>): T {
    return this.line("crash", [node]);
  }

  /**
   * Simulates a power failure on nodes. Flushed data survives. Use `survives` to choose which
   * unflushed data survives; by default it is a random part, determined by the seed.
   *
   * @param node a node id
   */
  powerLoss(node: Many<number>, block?: Many<Line> | StepsPowerLoss, options?: StepsPowerLoss): T {
    return this.line("power-loss", [node, block, options]);
  }

  /**
   * Suspends the processes of nodes, like SIGSTOP. Their connections stay open, but they do
   * nothing until `resume`. Use it to create zombies.
   *
   * @param node a node id
   */
  pause(node: Many<number>): T {
    return this.line("pause", [node]);
  }

  /**
   * Resumes paused nodes. They then receive everything that was queued for them.
   *
   * @param node a node id
   */
  resume(node: Many<number>): T {
    return this.line("resume", [node]);
  }

  /**
   * Makes the controller fence a broker and ignore its heartbeats until the fault is healed.
   *
   * @param broker a node id
   */
  fence(broker: number, options?: StepsFence): T {
    return this.line("fence", [broker, options]);
  }

  /**
   * Expires a broker's session once. The controller fences the broker, and its next heartbeat
   * can unfence it.
   *
   * @param broker a node id
   */
  expireSession(broker: number): T {
    return this.line("expire-session", [broker]);
  }

  /**
   * Makes a broker present an invalid TLS certificate to new client connections until the fault
   * is healed: `unknown-authority` (an untrusted CA) or `other-host` (a hostname mismatch).
   * Requires a running cluster with certificates generated by klamm (`klamm serve --secure
   * ssl`), because the clients in a scenario file do not use TLS.
   *
   * @param broker a node id
   */
  wrongCertificate(broker: number, what: string, options?: StepsWrongCertificate): T {
    return this.line("wrong-certificate", [broker, what, options]);
  }

  /**
   * Slows a node down until the fault is healed.
   *
   * @param node a node id
   */
  slow(node: number, options?: StepsSlow): T {
    return this.line("slow", [node, options]);
  }

  /**
   * Skews a node's wall clock until the fault is healed.
   *
   * @param node a node id
   */
  skew(node: number, options?: StepsSkew): T {
    return this.line("skew", [node, options]);
  }

  /**
   * Moves a node's monotonic clock forward, as if its machine had been suspended.
   *
   * @param node a node id
   */
  clockJump(node: number, options?: StepsClockJump): T {
    return this.line("clock-jump", [node, options]);
  }

  /**
   * Makes a node's clocks run fast or slow until the fault is healed.
   *
   * @param node a node id
   */
  drift(node: number, options?: StepsDrift): T {
    return this.line("drift", [node, options]);
  }

  /**
   * Permanently sets the latency of the link between two nodes.
   *
   * @param from a node id
   * @param to a node id
   */
  link(from: number, to: number, options?: StepsLink): T {
    return this.line("link", [from, to, options]);
  }

  /**
   * Blocks messages between the first peer and each of the others, without closing their
   * connections or notifying either side. A peer is a node id, `clients` or `anyone`.
   *
   * @param from a node id, clients or anyone
   * @param to a node id, clients or anyone
   */
  cut(from: Peer, to: Many<Peer>, options?: StepsCut): T {
    return this.line("cut", [from, to, options]);
  }

  /**
   * Creates a network partition that blocks all messages between the given groups of nodes.
   *
   * @param group node ids, such as "1,2,3", or none
   */
  partitionNetwork(group: Many<Nodes>, options?: StepsPartitionNetwork): T {
    return this.line("partition-network", [group, options]);
  }

  /**
   * Slows a link down until the fault is healed. Specify exactly one of `latency`, `jitter` and
   * `bytes-per-second`.
   *
   * @param from a node id, clients or anyone
   * @param to a node id, clients or anyone
   */
  delayLink(from: Peer, to: Peer, options?: StepsDelayLink): T {
    return this.line("delay-link", [from, to, options]);
  }

  /**
   * Resets all connections between two peers once. Both sides see the disconnect.
   *
   * @param from a node id, clients or anyone
   * @param to a node id, clients or anyone
   */
  resetConnections(from: Peer, to: Peer, options?: StepsResetConnections): T {
    return this.line("reset-connections", [from, to, options]);
  }

  /**
   * Holds the replica fetches that these brokers send to leaders until `release-fetches`. A
   * fetch that has already reached the leader still gets its response, so advance one second
   * first. Heartbeats and metadata fetches are not affected.
   *
   * @param follower a node id
   */
  holdFetches(follower: Many<number>, options?: StepsHoldFetches): T {
    return this.line("hold-fetches", [follower, options]);
  }

  /**
   * Releases the held fetches of these brokers, or of all brokers if none are given.
   *
   * @param follower a node id
   */
  releaseFetches(follower?: Many<number>): T {
    return this.line("release-fetches", [follower]);
  }

  /**
   * Injects a fault into the requests that match every given filter. Specify exactly one action:
   * `do`, `error`, `error-after`, `delay`, `delay-response`, `truncate-response`,
   * `corrupt-response` or `throttle`. Name the API as Kafka does, such as Produce, Fetch or
   * AlterPartition, or omit it to match all APIs.
   */
  fault(api?: string | StepsFault, options?: StepsFault): T {
    return this.line("fault", [api, options]);
  }

  /**
   * Injects a disk fault on a node until it is healed. Specify exactly one of `full`, `error`,
   * `slow`, `lost`, `rot` and `capacity`.
   *
   * @param node a node id
   */
  disk(node: number, options?: StepsDisk): T {
    return this.line("disk", [node, options]);
  }

  /**
   * Crashes a partition's leader, makes the controller fence it immediately, and waits until
   * another replica has taken over. Fails without a crash if the partition has no leader or no
   * running replica can take over.
   *
   * @param partition a partition, such as t-0
   */
  failOver(partition: string): T {
    return this.line("fail-over", [partition]);
  }

  /**
   * Makes the controller immediately move a partition's leadership to another in-sync replica.
   *
   * @param partition a partition, such as t-0
   * @param to a node id
   */
  moveLeader(partition: string, to: number): T {
    return this.line("move-leader", [partition, to]);
  }

  /**
   * Freezes a partition's ISR until the fault is healed. The leader's ISR change requests do not
   * reach the controller.
   *
   * @param partition a partition, such as t-0
   */
  holdIsr(partition: string, options?: StepsHoldIsr): T {
    return this.line("hold-isr", [partition, options]);
  }

  /**
   * Makes the controller set a partition's ISR, regardless of which records the replicas have.
   *
   * @param partition a partition, such as t-0
   * @param isr node ids, such as "1,2,3", or none
   */
  setIsr(partition: string, isr: Nodes): T {
    return this.line("set-isr", [partition, [isr]]);
  }

  /**
   * Rolls a new log segment on every replica of a partition, unless the active segment is empty.
   *
   * @param partition a partition, such as t-0
   */
  roll(partition: string): T {
    return this.line("roll", [partition]);
  }

  /**
   * Immediately deletes the data that is eligible under the retention settings, on every replica
   * of a partition.
   *
   * @param partition a partition, such as t-0
   */
  applyRetention(partition: string): T {
    return this.line("apply-retention", [partition]);
  }

  /**
   * Compacts every replica of a partition, except for the active segment, regardless of the
   * dirty ratio. The topic must be compacted.
   *
   * @param partition a partition, such as t-0
   */
  compact(partition: string, options?: StepsCompact): T {
    return this.line("compact", [partition, options]);
  }

  /**
   * Makes the controller immediately move a group's coordinator to another broker.
   *
   * @param to a node id
   */
  moveCoordinator(group: string, to: number): T {
    return this.line("move-coordinator", [group, to]);
  }

  /**
   * Starts a new controller. It follows the metadata log until a client adds it as a voter.
   *
   * @param controller a node id
   */
  addController(controller: number): T {
    return this.line("add-controller", [controller]);
  }

  /** Makes a group's coordinator start a rebalance. */
  forceRebalance(group: string): T {
    return this.line("force-rebalance", [group]);
  }

  /**
   * Makes a group's coordinator expire a member's session. Identify the member by its member id
   * or its client.id.
   */
  expireMember(group: string, member: string): T {
    return this.line("expire-member", [group, member]);
  }

  /**
   * Suspends a node at a named point in its processing until `heal`. The points are:
   * after_append_before_ack, after_hw_advance_before_purgatory, alterpartition_inflight,
   * alterpartition_response_inflight, between_truncate_and_fetch,
   * follower_fetch_response_inflight, coordinator_loading,
   * after_metadata_append_before_replication.
   */
  breakpoint(name: string, point: string, options?: StepsBreakpoint): T {
    return this.line("breakpoint", [name, point, options]);
  }

  /** Waits until a named fault or breakpoint has fired. */
  awaitFired(fault: string, options?: StepsAwaitFired): T {
    return this.line("await-fired", [fault, options]);
  }

  /**
   * Heals the named faults, or all faults if none are given, and releases anything that they
   * hold.
   */
  heal(fault?: Many<string>): T {
    return this.line("heal", [fault]);
  }

  /**
   * Applies one action (`down`, `delay` or `status`) to matching requests to the Schema
   * Registry, until the fault is healed or has reached its count. Requires a running cluster
   * with a registry (`klamm serve --schema-registry 0`), because the clients in a scenario file
   * do not use one.
   */
  schemaRegistryFault(options?: StepsSchemaRegistryFault): T {
    return this.line("schema-registry-fault", [options]);
  }
}

/** The options of `load`. */
export interface ExpectedLoad {
  /** The minimum number of acknowledged records. */
  atLeast?: number;
  /** The number of failed records. */
  failed?: number;
  /** The number of acknowledged records that are missing from the leader's log. */
  lost?: number;
}

/** The options of `member`. */
export interface ExpectedMember {
  /** The member's generation or member epoch; -1 if it has none. */
  generation?: number;
  /** Whether the member is the group leader. */
  leads?: boolean;
  /** The coordinator known to the member. */
  coordinator?: number | "none";
  /** The assigned partitions, such as "t-0 t-1", or none. */
  assigned?: string;
}

/** The options of `acquired`. */
export interface ExpectedAcquired {
  /** The partition; optional if the scenario has only one. */
  of?: string;
  /** The delivery count of each record, across all consumers. */
  deliveries?: number;
}

/** The options of `partition`. */
export interface ExpectedPartition {
  /** The leader's node id. */
  leader?: number | "none";
  /** The leader epoch. */
  leaderEpoch?: number;
  /** The partition epoch. */
  partitionEpoch?: number;
  /** The in-sync replicas, in any order. */
  isr?: Nodes;
  /** The eligible leader replicas, in any order. */
  elr?: Nodes;
  /** The last known leader, which is kept while the ISR and ELR are empty. */
  lastKnownLeader?: number | "none";
  /** The replicas in assignment order, starting with the preferred leader. */
  replicas?: Nodes;
  /** The replicas that a reassignment is adding. */
  adding?: Nodes;
  /** The replicas that a reassignment is removing. */
  removing?: Nodes;
  /** Whether the leader is recovering from an unclean election. */
  recovering?: boolean;
  /** The leader's log end offset. */
  logEnd?: number;
  /** The leader's high watermark. */
  highWatermark?: number;
  /**
   * The leader's last stable offset: the start of the first open transaction, or else the high
   * watermark.
   */
  lastStableOffset?: number;
}

/** The options of `replica`. */
export interface ExpectedReplica {
  /** The partition; optional if the scenario has only one. */
  of?: string;
  /** The log start offset. */
  logStart?: number;
  /** The log end offset. */
  logEnd?: number;
  /** The replica's high watermark. */
  highWatermark?: number;
  /**
   * The replica's last stable offset: the start of the first open transaction, or else the high
   * watermark.
   */
  lastStableOffset?: number;
  /** The leader epoch known to this broker. */
  leaderEpoch?: number;
  /** The leader epoch cache as `epoch@offset` entries, such as "0@0 1@10". */
  epochs?: string;
  /** Whether the broker is running and hosts the replica. */
  hosted?: boolean;
}

/** The options of `log`. */
export interface ExpectedLog {
  /** The partition; optional if the scenario has only one. */
  of?: string;
  /** Compare only the records from this offset on (default: the log start offset). */
  from?: number;
}

/** The options of `same-logs`. */
export interface ExpectedSameLogs {
  /** The partition; optional if the scenario has only one. */
  of?: string;
}

/** The options of `result`. */
export interface ExpectedResult {
  /** The expected error: NONE for success, or PENDING if there is no result yet. */
  error?: string;
  /** The offset returned for the first record; the other records must follow consecutively. */
  offset?: number;
  /** The throttle time in the response; 0s if the producer was not throttled. */
  throttle?: Time;
}

/** The options of `consumed`. */
export interface ExpectedConsumed {
  /** The partition; optional if the scenario has only one. */
  of?: string;
  /** The error that the last `consume` ended with. */
  error?: string;
}

/** The options of `lost`. */
export interface ExpectedLost {
  /** The partition; optional if the scenario has only one. */
  of?: string;
}

/** The options of `duplicated`. */
export interface ExpectedDuplicated {
  /** The partition; optional if the scenario has only one. */
  of?: string;
}

/** The options of `skipped`. */
export interface ExpectedSkipped {
  /** The partition; optional if the scenario has only one. */
  of?: string;
}

/** The options of `redelivered`. */
export interface ExpectedRedelivered {
  /** The partition; optional if the scenario has only one. */
  of?: string;
}

/** The options of `broker`. */
export interface ExpectedBroker {
  /** Whether the broker's process is running. */
  up?: boolean;
  /** Whether the controller has fenced the broker. */
  fenced?: boolean;
  /** Whether the broker is registered with the controller. */
  registered?: boolean;
  /** Whether the broker is in controlled shutdown. */
  shuttingDown?: boolean;
  /** The number of partitions that the broker leads, without those of internal topics. */
  leads?: number;
}

/** The options of `controller`. */
export interface ExpectedController {
  /** Whether the controller's process is running. */
  up?: boolean;
  /** Whether it is the active controller. */
  active?: boolean;
  /** The Raft state: Unattached, Prospective, Candidate, Leader, Follower or Resigned. */
  state?: string;
  /** The quorum epoch known to this controller. */
  epoch?: number;
  /** The quorum leader known to this controller. */
  leader?: number | "none";
  /** The end offset of its metadata log. */
  logEnd?: number;
  /** The high watermark of its metadata log. */
  highWatermark?: number;
}

/** The options of `topic`. */
export interface ExpectedTopic {
  /** Whether the topic exists. */
  exists?: boolean;
  /** The number of partitions. */
  partitions?: number;
  /** The minimum number of committed records in all partitions. */
  minRecords?: number;
}

/** The options of `group`. */
export interface ExpectedGroup {
  /**
   * The group state: Empty, PreparingRebalance, CompletingRebalance, Stable, Dead, Assigning,
   * Reconciling or NotReady.
   */
  state?: string;
  /** The group's generation. */
  generation?: number;
  /** The number of members. */
  members?: number;
  /** The broker that coordinates the group. */
  coordinator?: number;
  /** Whether the group has committed every acknowledged record. */
  caughtUp?: boolean;
}

/** The options of `fired`. */
export interface ExpectedFired {
  /** The exact number of times (default: at least once). */
  times?: number;
}

/** The options of `happened`. */
export interface ExpectedHappened {
  /** Match only events about this partition. */
  of?: string;
  /** Match only events on this node. */
  node?: number;
  /** The exact number of matching events (default: at least one). */
  times?: number;
}

/** The options of `never`. */
export interface ExpectedNever {
  /** Match only events about this partition. */
  of?: string;
  /** Match only events on this node. */
  node?: number;
}

/** The expectations to pass to `expect`. */
export class Expected {
  /** Checks the combined results of all background loads of a producer. */
  static load(producer: string, options?: ExpectedLoad): Line {
    return Line.of("load", [producer, options]);
  }

  /**
   * Checks a consumer's position, which is the next offset that it reads.
   *
   * @param partition a partition, such as t-0
   * @param offset a non-negative integer
   */
  static position(consumer: string, partition: string, offset: number): Line {
    return Line.of("position", [consumer, partition, offset]);
  }

  /** Checks a consumer's own view of its group membership. */
  static member(consumer: string, options?: ExpectedMember): Line {
    return Line.of("member", [consumer, options]);
  }

  /**
   * Checks the records that a share consumer has acquired and not yet acknowledged, in offset
   * order.
   */
  static acquired(shareConsumer: string, record?: Many<string> | ExpectedAcquired, options?: ExpectedAcquired): Line {
    return Line.of("acquired", [shareConsumer, record, options]);
  }

  /**
   * Checks a partition's state according to the controller. Offsets are read from the leader.
   *
   * @param partition a partition, such as t-0
   */
  static partition(partition?: string | ExpectedPartition, options?: ExpectedPartition): Line {
    return Line.of("partition", [partition, options]);
  }

  /**
   * Checks a partition's replica on each of the given brokers.
   *
   * @param broker a node id
   */
  static replica(broker: Many<number>, options?: ExpectedReplica): Line {
    return Line.of("replica", [broker, options]);
  }

  /**
   * Checks the complete log of a replica on each of the given brokers. Write each record as its
   * value, optionally followed by `@` and the leader epoch of its batch. `r0..r9@0` is a range
   * of ten records, and `(marker)` is a transaction marker. `(commit)` and `(abort)` match only
   * a marker of that type. A record without `@` matches any epoch.
   *
   * @param broker a node id
   */
  static log(broker: Many<number>, record?: Many<string> | ExpectedLog, options?: ExpectedLog): Line {
    return Line.of("log", [broker, record, options]);
  }

  /**
   * Checks that the replicas on these brokers contain the same records with the same leader
   * epochs.
   *
   * @param broker a node id
   */
  static sameLogs(broker: Many<number>, options?: ExpectedSameLogs): Line {
    return Line.of("same-logs", [broker, options]);
  }

  /** Checks the results of records that a producer has sent. */
  static result(producer: string, record: Many<string>, options?: ExpectedResult): Line {
    return Line.of("result", [producer, record, options]);
  }

  /**
   * Checks how many times a broker closed a producer's connection instead of responding,
   * including after requests with acks=0, which have no response.
   *
   * @param times a non-negative integer
   */
  static disconnected(producer: string, times: number): Line {
    return Line.of("disconnected", [producer, times]);
  }

  /** Checks all records that a consumer has read from a partition, in order. */
  static consumed(consumer: string, record?: Many<string> | ExpectedConsumed, options?: ExpectedConsumed): Line {
    return Line.of("consumed", [consumer, record, options]);
  }

  /**
   * Checks that records whose producer has reported success are missing from the leader's log.
   * Without records, it checks that there is at least one.
   */
  static lost(record?: Many<string> | ExpectedLost, options?: ExpectedLost): Line {
    return Line.of("lost", [record, options]);
  }

  /**
   * Checks that records are in the leader's log more than once. Without records, it checks that
   * there is at least one.
   */
  static duplicated(record?: Many<string> | ExpectedDuplicated, options?: ExpectedDuplicated): Line {
    return Line.of("duplicated", [record, options]);
  }

  /**
   * Checks that a group has moved past records that none of its consumers has read with `poll`.
   * Without records, it checks that there is at least one.
   */
  static skipped(group: string, record?: Many<string> | ExpectedSkipped, options?: ExpectedSkipped): Line {
    return Line.of("skipped", [group, record, options]);
  }

  /**
   * Checks that the consumers of a group have read records more than once with `poll`. Without
   * records, it checks that there is at least one.
   */
  static redelivered(group: string, record?: Many<string> | ExpectedRedelivered, options?: ExpectedRedelivered): Line {
    return Line.of("redelivered", [group, record, options]);
  }

  /**
   * Checks the state of each of the given brokers.
   *
   * @param broker a node id
   */
  static broker(broker: Many<number>, options?: ExpectedBroker): Line {
    return Line.of("broker", [broker, options]);
  }

  /**
   * Checks each given controller's own view of its state and of the metadata quorum.
   *
   * @param controller a node id
   */
  static controller(controller: Many<number>, options?: ExpectedController): Line {
    return Line.of("controller", [controller, options]);
  }

  /** Checks a topic according to the controller. */
  static topic(name: string, options?: ExpectedTopic): Line {
    return Line.of("topic", [name, options]);
  }

  /** Checks a group according to its coordinator. */
  static group(group: string, options?: ExpectedGroup): Line {
    return Line.of("group", [group, options]);
  }

  /**
   * Checks a group's committed offset for a partition. Omit the offset to check that none is
   * committed.
   *
   * @param partition a partition, such as t-0
   * @param offset a non-negative integer
   */
  static committed(group: string, partition: string, offset?: number): Line {
    return Line.of("committed", [group, partition, offset]);
  }

  /** Checks that a named fault has fired. */
  static fired(fault: string, options?: ExpectedFired): Line {
    return Line.of("fired", [fault, options]);
  }

  /**
   * Checks that a trace event of this kind has occurred since the first step. If a text is
   * given, the event's description must contain it. Event kinds include LeaderElected,
   * IsrChanged and LogTruncated; `klamm trace --json` shows the kind of each event.
   */
  static happened(event: string, text?: string | ExpectedHappened, options?: ExpectedHappened): Line {
    return Line.of("happened", [event, text, options]);
  }

  /**
   * Checks the order of two trace events. Give each as a kind, optionally followed by a text
   * that its description must contain. The first match of the first event must precede the first
   * match of the second.
   */
  static happenedBefore(event: Many<string>): Line {
    return Line.of("happened-before", [event]);
  }

  /**
   * Checks that no trace event of this kind has occurred since the first step. If a text is
   * given, only events whose description contains it count.
   */
  static never(event: string, text?: string | ExpectedNever, options?: ExpectedNever): Line {
    return Line.of("never", [event, text, options]);
  }
}

/** The options of `survives`. */
export interface KeptSurvives {
  /** The first offset that is lost. */
  below?: number;
  /** Also keep this many bytes of the next batch, to simulate a torn write. */
  tornBytes?: number;
}

/** The lines to pass to `powerLoss`, which specify the data that survives. */
export class Kept {
  /**
   * Specifies the records of a partition that survive the power loss: those below an offset.
   *
   * @param partition a partition, such as t-0
   */
  static survives(partition: string, options?: KeptSurvives): Line {
    return Line.of("survives", [partition, options]);
  }
}

/** The options of `partition`. */
export interface PlacedPartition {
  /** The replicas, starting with the preferred leader. */
  replicas?: Nodes;
}

/** The lines to pass to `createTopic`, which specify the replica placement. */
export class Placed {
  /**
   * Assigns the replicas of one partition.
   *
   * @param index a non-negative integer
   */
  static partition(index: number, options?: PlacedPartition): Line {
    return Line.of("partition", [index, options]);
  }
}

/** The filters and actions of a request fault. */
export abstract class RequestWords<Chain, Handle> {
  protected abstract filter(name: string, value: Scalar): Chain;
  protected abstract inject(name: string, value: Scalar): Handle;

  /**
   * Match requests from `clients`, `nodes`, `any` or one node id (default: `clients` for Fetch,
   * otherwise `any`).
   */
  from(value: Peer): Chain {
    return this.filter("from", value);
  }

  /** Match requests sent to this node. */
  to(value: number): Chain {
    return this.filter("to", value);
  }

  /** Match requests with this client.id. */
  client(value: string): Chain {
    return this.filter("client", value);
  }

  /** Match requests that name this group, such as JoinGroup and OffsetCommit. */
  group(value: string): Chain {
    return this.filter("group", value);
  }

  /** Match requests for this topic. */
  topic(value: string): Chain {
    return this.filter("topic", value);
  }

  /** Match requests for this partition. */
  partition(topic: string, partition: number): Chain {
    return this.filter("of", `${topic}-${partition}`);
  }

  /** Affect only the nth matching request, counting from 1. */
  nth(value: number): Chain {
    return this.filter("nth", value);
  }

  /** Skip this many matching requests first. */
  skip(value: number): Chain {
    return this.filter("skip", value);
  }

  /** Affect only this many matching requests (default: all). */
  first(value: number): Chain {
    return this.filter("first", value);
  }

  /** Affect each matching request with this probability. */
  chance(value: number): Chain {
    return this.filter("chance", value);
  }

  /** Drop the request without processing it; the connection goes silent. */
  drop(): Handle {
    return this.inject("do", "drop");
  }

  /** Process the request but drop the response, like a lost acknowledgement. */
  dropResponse(): Handle {
    return this.inject("do", "drop-response");
  }

  /** Hold the request until the fault is healed. */
  hold(): Handle {
    return this.inject("do", "hold");
  }

  /** Process the request but hold the response until the fault is healed. */
  holdResponse(): Handle {
    return this.inject("do", "hold-response");
  }

  /** Close the connection without processing the request. */
  closeBefore(): Handle {
    return this.inject("do", "close-before");
  }

  /** Process the request, then close the connection instead of responding. */
  closeAfter(): Handle {
    return this.inject("do", "close-after");
  }

  /** Return this error for the selected resources, without handling them. */
  error(value: string): Handle {
    return this.inject("error", value);
  }

  /** Delay the request by this duration. */
  delay(value: Time): Handle {
    return this.inject("delay", value);
  }

  /** Delay the response by this duration. */
  delayResponse(value: Time): Handle {
    return this.inject("delay-response", value);
  }

  /** Deliver only this many bytes of the response, then close the connection. */
  truncateResponse(value: number): Handle {
    return this.inject("truncate-response", value);
  }

  /** Flip the byte at this position in the response. */
  corruptResponse(value: number): Handle {
    return this.inject("corrupt-response", value);
  }

  /** Throttle the client for this duration, and report that in the response. */
  throttle(value: Time): Handle {
    return this.inject("throttle", value);
  }

  /** A name for the fault, for use with `heal` and `fired`. */
  as(value: string): Chain {
    return this.filter("as", value);
  }

  /** Allow the fault to never fire without failing the test. */
  mayNotFire(): Chain {
    return this.filter("may-not-fire", true);
  }

  /** Handle the request, then return this error, as after a timeout. */
  errorAfter(value: string): Handle {
    return this.inject("error-after", value);
  }

  /** Match requests that name this transactional id. */
  transactionalId(value: string): Chain {
    return this.filter("transactional-id", value);
  }
}
