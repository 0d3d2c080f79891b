//! The Kafka metrics that klamm supports, by MBean name. Only the metrics in this table are
//! reported.

/// The type of a metric's value, which determines how it is exposed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MetricFormat {
    /// A counter since the node's process started. Most names end in `PerSec`, like Kafka's meters,
    /// but the reported value is the count.
    Count,
    /// A gauge.
    Gauge,
    /// A gauge between 0 and 1. Its name contains `Percent`.
    Ratio,
    /// A histogram of durations in milliseconds, with a count and quantiles.
    Times,
    /// A gauge attribute of one of Kafka's newer metrics.
    Attribute,
    /// A counter attribute of one of Kafka's newer metrics.
    Total,
    /// A string attribute of one of Kafka's newer metrics.
    Text,
    /// A `kafka_exporter` series, under its own name.
    Exporter,
}

/// The definition of a metric.
#[derive(Debug, PartialEq, Eq)]
pub struct Metric {
    /// The MBean's domain, such as `kafka.server`.
    pub domain: &'static str,
    /// The MBean's type, such as `ReplicaManager`.
    pub kind: &'static str,
    /// The metric's name, such as `UnderReplicatedPartitions`.
    pub name: &'static str,
    pub shape: MetricFormat,
    /// The help text.
    pub doc: &'static str,
}

macro_rules! metrics {
    ($($domain:literal $kind:literal { $($id:ident $shape:ident $name:literal $doc:literal)* })*) => {
        $($(pub(super) static $id: Metric =
            Metric { domain: $domain, kind: $kind, name: $name, shape: MetricFormat::$shape, doc: $doc };)*)*
        /// All metrics, in the order of the documentation.
        pub static METRICS: &[&Metric] = &[$($(&$id,)*)*];
    };
}

metrics! {
    "kafka.server" "BrokerTopicMetrics" {
        MESSAGES_IN Count "MessagesInPerSec" "Records appended as leader."
        BYTES_IN Count "BytesInPerSec" "Bytes appended as leader."
        BYTES_OUT Count "BytesOutPerSec" "Bytes of records sent to consumers."
        BYTES_REJECTED Count "BytesRejectedPerSec" "Bytes of batches rejected as too large."
        PRODUCE_REQUESTS Count "TotalProduceRequestsPerSec" "Produce requests, counted once per partition."
        FAILED_PRODUCE_REQUESTS Count "FailedProduceRequestsPerSec" "Produce requests that failed with an unexpected error, such as too few in-sync replicas."
        FETCH_REQUESTS Count "TotalFetchRequestsPerSec" "Fetch requests from consumers and followers, counted once per partition."
        FAILED_FETCH_REQUESTS Count "FailedFetchRequestsPerSec" "Fetch requests that failed with an unexpected error."
        REPLICATION_BYTES_IN Count "ReplicationBytesInPerSec" "Bytes appended as follower."
        REPLICATION_BYTES_OUT Count "ReplicationBytesOutPerSec" "Bytes sent to followers."
    }
    "kafka.server" "ReplicaManager" {
        LEADER_COUNT Gauge "LeaderCount" "Partitions that the broker leads."
        PARTITION_COUNT Gauge "PartitionCount" "Replicas hosted by the broker."
        OFFLINE_REPLICA_COUNT Gauge "OfflineReplicaCount" "Replicas in failed log directories."
        UNDER_REPLICATED_PARTITIONS Gauge "UnderReplicatedPartitions" "Partitions led by the broker whose ISR is smaller than their replica set."
        UNDER_MIN_ISR_PARTITION_COUNT Gauge "UnderMinIsrPartitionCount" "Partitions led by the broker whose ISR is smaller than `min.insync.replicas`."
        AT_MIN_ISR_PARTITION_COUNT Gauge "AtMinIsrPartitionCount" "Partitions led by the broker whose ISR size equals `min.insync.replicas`."
        REASSIGNING_PARTITIONS Gauge "ReassigningPartitions" "Partitions led by the broker that are being reassigned."
        LATE_TRANSACTIONS Gauge "PartitionsWithLateTransactionsCount" "Partitions with a transaction that has been open for too long."
        PRODUCER_ID_COUNT Gauge "ProducerIdCount" "Producer ids in the producer state of the broker's logs."
        ISR_EXPANDS Count "IsrExpandsPerSec" "ISR expansions: followers that joined an ISR."
        ISR_SHRINKS Count "IsrShrinksPerSec" "ISR shrinks caused by lagging followers."
        FAILED_ISR_UPDATES Count "FailedIsrUpdatesPerSec" "ISR changes that the controller rejected."
    }
    "kafka.server" "ReplicaFetcherManager" {
        MAX_LAG Gauge "MaxLag" "Largest number of committed records that any of the broker's replicas is behind its leader."
    }
    "kafka.server" "DelayedOperationPurgatory" {
        PURGATORY_SIZE Gauge "PurgatorySize" "Entries in the purgatory: one for each partition that each delayed request watches."
        NUM_DELAYED_OPERATIONS Gauge "NumDelayedOperations" "Delayed requests that are waiting for records, for replication or for their timeout."
    }
    "kafka.server" "Produce" {
        PRODUCE_BYTE_RATE Attribute "byte-rate" "Bytes per second produced by clients with a quota."
        PRODUCE_THROTTLE_TIME Attribute "throttle-time" "Average produce throttle time in milliseconds."
    }
    "kafka.server" "Fetch" {
        FETCH_BYTE_RATE Attribute "byte-rate" "Bytes per second fetched by clients with a quota."
        FETCH_THROTTLE_TIME Attribute "throttle-time" "Average fetch throttle time in milliseconds."
    }
    "kafka.server" "Request" {
        REQUEST_TIME Attribute "request-time" "Percentage of one thread's time spent on requests from clients with a quota."
        REQUEST_THROTTLE_TIME Attribute "throttle-time" "Average request throttle time in milliseconds."
    }
    "kafka.server" "ShareGroupMetrics" {
        DEAD_LETTER_RECORDS Count "DeadLetterQueueRecordCount" "Records of a share group that were written to its dead-letter queue."
        DEAD_LETTER_REQUESTS Count "DeadLetterQueueTotalProduceRequestsPerSec" "Produce requests to the dead-letter queue."
        FAILED_DEAD_LETTER_REQUESTS Count "DeadLetterQueueFailedProduceRequestsPerSec" "Record ranges that could not be written to the dead-letter queue."
    }
    "kafka.cluster" "Partition" {
        UNDER_REPLICATED Gauge "UnderReplicated" "1 on the leader if the partition's ISR is smaller than its replica set."
        IN_SYNC_REPLICAS_COUNT Gauge "InSyncReplicasCount" "Size of the partition's ISR on the leader, and 0 on followers."
        UNDER_MIN_ISR Gauge "UnderMinIsr" "1 if the partition's ISR is smaller than `min.insync.replicas`."
        AT_MIN_ISR Gauge "AtMinIsr" "1 if the partition's ISR size equals `min.insync.replicas`."
        REPLICAS_COUNT Gauge "ReplicasCount" "Number of assigned replicas on the leader, and 0 on followers."
        LAST_STABLE_OFFSET_LAG Gauge "LastStableOffsetLag" "Records held back from `read_committed` consumers by open transactions."
    }
    "kafka.log" "Log" {
        NUM_LOG_SEGMENTS Gauge "NumLogSegments" "Number of segments in the log."
        LOG_START_OFFSET Gauge "LogStartOffset" "Offset of the first record in the log."
        LOG_END_OFFSET Gauge "LogEndOffset" "Offset of the next record to be appended to the log."
        SIZE Gauge "Size" "Size of the log in bytes."
    }
    "kafka.log" "LogManager" {
        OFFLINE_LOG_DIRECTORY_COUNT Gauge "OfflineLogDirectoryCount" "Log directories that are offline because of a full or failed disk."
    }
    "klamm" "Disk" {
        DISK_CAPACITY Gauge "CapacityBytes" "Capacity that a fault has given to a disk or a log directory. Kafka has no such metric."
        DISK_USABLE Gauge "UsableBytes" "Free bytes of that capacity."
    }
    "kafka.server" "KafkaServer" {
        BROKER_STATE Gauge "BrokerState" "State of the broker: 1 starting, 3 running, 6 shutting down."
    }
    "kafka.server" "KafkaRequestHandlerPool" {
        HANDLER_IDLE Ratio "RequestHandlerAvgIdlePercent" "Fraction of time the node was idle. Only slow-node and slow-disk faults make a node busy."
    }
    "kafka.network" "SocketServer" {
        NETWORK_IDLE Ratio "NetworkProcessorAvgIdlePercent" "Always 1, because network I/O takes no simulated time."
    }
    "kafka.network" "RequestMetrics" {
        REQUESTS Count "RequestsPerSec" "Completed requests."
        REQUEST_QUEUE_TIME Times "RequestQueueTimeMs" "Time that requests waited in the node's queue."
        LOCAL_TIME Times "LocalTimeMs" "Time that the node spent processing requests."
        REMOTE_TIME Times "RemoteTimeMs" "Time that requests waited for other nodes or for records."
        THROTTLE_TIME Times "ThrottleTimeMs" "Time for which clients were throttled by quotas."
        TOTAL_TIME Times "TotalTimeMs" "Total request time, excluding throttling."
    }
    "kafka.server" "socket-server-metrics" {
        CONNECTION_COUNT Attribute "connection-count" "Open client connections."
        CONNECTION_CREATION_TOTAL Total "connection-creation-total" "Client connections opened since the broker started."
    }
    "kafka.server" "broker-metadata-metrics" {
        LAST_APPLIED_RECORD_OFFSET Attribute "last-applied-record-offset" "Offset of the last metadata record that the broker applied."
    }
    "kafka.coordinator.group" "GroupMetadataManager" {
        NUM_GROUPS Gauge "NumGroups" "Classic groups that the broker coordinates."
        NUM_OFFSETS Gauge "NumOffsets" "Committed offsets that the broker stores, for groups of all types."
        NUM_GROUPS_PREPARING_REBALANCE Gauge "NumGroupsPreparingRebalance" "Classic groups that are waiting for members to join."
        NUM_GROUPS_COMPLETING_REBALANCE Gauge "NumGroupsCompletingRebalance" "Classic groups that are waiting for the leader's assignment."
        NUM_GROUPS_STABLE Gauge "NumGroupsStable" "Classic groups that are stable."
        NUM_GROUPS_EMPTY Gauge "NumGroupsEmpty" "Classic groups without members."
    }
    "kafka.coordinator.transaction" "TransactionMarkerChannelManager" {
        UNKNOWN_DESTINATION_QUEUE_SIZE Gauge "UnknownDestinationQueueSize" "Transaction markers that are waiting for their partition to have a leader."
        LOG_APPEND_RETRY_QUEUE_SIZE Gauge "LogAppendRetryQueueSize" "Transactions whose completion could not be written and is being retried."
    }
    "kafka.server" "transaction-coordinator-metrics" {
        PARTITION_LOAD_TIME_AVG Attribute "partition-load-time-avg" "Average time to load a `__transaction_state` partition, in milliseconds."
        PARTITION_LOAD_TIME_MAX Attribute "partition-load-time-max" "Maximum time to load a `__transaction_state` partition, in milliseconds."
    }
    "kafka.controller" "KafkaController" {
        ACTIVE_CONTROLLER_COUNT Gauge "ActiveControllerCount" "1 on the active controller, and 0 on the others."
        ACTIVE_BROKER_COUNT Gauge "ActiveBrokerCount" "Registered brokers that are not fenced."
        FENCED_BROKER_COUNT Gauge "FencedBrokerCount" "Registered brokers that are fenced."
        CONTROLLED_SHUTDOWN_BROKER_COUNT Gauge "ControlledShutdownBrokerCount" "Brokers in controlled shutdown."
        GLOBAL_TOPIC_COUNT Gauge "GlobalTopicCount" "Number of topics in the cluster."
        GLOBAL_PARTITION_COUNT Gauge "GlobalPartitionCount" "Number of partitions in the cluster."
        OFFLINE_PARTITIONS_COUNT Gauge "OfflinePartitionsCount" "Partitions without a leader."
        PREFERRED_REPLICA_IMBALANCE_COUNT Gauge "PreferredReplicaImbalanceCount" "Partitions whose leader is not the preferred replica."
        CONTROLLER_LAST_APPLIED Gauge "LastAppliedRecordOffset" "Offset of the last metadata record that the controller applied."
        CONTROLLER_LAST_COMMITTED Gauge "LastCommittedRecordOffset" "Offset of the last committed metadata record."
    }
    "kafka.controller" "ControllerStats" {
        UNCLEAN_LEADER_ELECTIONS Count "UncleanLeaderElectionsPerSec" "Elections of an out-of-sync replica as leader. Every controller counts them."
        ELECTIONS_FROM_ELR Count "ElectionFromEligibleLeaderReplicasPerSec" "Elections of a leader from the eligible leader replicas (ELR)."
    }
    "kafka.server" "raft-metrics" {
        CURRENT_STATE Text "current-state" "The node's role in the metadata quorum. Brokers are observers."
        CURRENT_LEADER Attribute "current-leader" "Node id of the quorum's leader, or -1 if there is none."
        CURRENT_VOTE Attribute "current-vote" "Node id of the candidate that the node voted for, or -1 if it has not voted."
        CURRENT_EPOCH Attribute "current-epoch" "Current epoch of the metadata quorum."
        HIGH_WATERMARK Attribute "high-watermark" "High watermark of the metadata log."
        RAFT_LOG_END_OFFSET Attribute "log-end-offset" "Log end offset of the node's copy of the metadata log."
        NUMBER_OF_VOTERS Attribute "number-of-voters" "Number of voters in the metadata quorum."
        APPEND_RECORDS_RATE Attribute "append-records-rate" "Metadata records appended per second by the leader."
        FETCH_RECORDS_RATE Attribute "fetch-records-rate" "Metadata records fetched per second by the node."
        COMMIT_LATENCY_AVG Attribute "commit-latency-avg" "Average time to commit a metadata record, in milliseconds."
        COMMIT_LATENCY_MAX Attribute "commit-latency-max" "Maximum time to commit a metadata record, in milliseconds."
    }
    "kafka.server" "raft-channel-metrics" {
        RAFT_REQUEST_TOTAL Total "request-total" "Requests sent to the metadata quorum."
        RAFT_RESPONSE_TOTAL Total "response-total" "Responses received from the metadata quorum."
        RAFT_OUTGOING_BYTE_TOTAL Total "outgoing-byte-total" "Bytes of requests sent to the metadata quorum."
        RAFT_INCOMING_BYTE_TOTAL Total "incoming-byte-total" "Bytes of responses received from the metadata quorum."
    }
    "" "kafka_exporter" {
        BROKERS Exporter "kafka_brokers" "Registered brokers that are not fenced."
        BROKER_INFO Exporter "kafka_broker_info" "Always 1, labeled with each broker's id and address."
        TOPIC_PARTITIONS Exporter "kafka_topic_partitions" "Number of partitions of the topic."
        PARTITION_CURRENT_OFFSET Exporter "kafka_topic_partition_current_offset" "High watermark of the partition."
        PARTITION_OLDEST_OFFSET Exporter "kafka_topic_partition_oldest_offset" "Log start offset of the partition."
        PARTITION_IN_SYNC_REPLICA Exporter "kafka_topic_partition_in_sync_replica" "Number of in-sync replicas of the partition."
        PARTITION_LEADER Exporter "kafka_topic_partition_leader" "Broker id of the partition's leader, or -1 if there is none."
        PARTITION_LEADER_IS_PREFERRED Exporter "kafka_topic_partition_leader_is_preferred" "1 if the partition's leader is the preferred replica."
        PARTITION_REPLICAS Exporter "kafka_topic_partition_replicas" "Number of replicas of the partition."
        PARTITION_UNDER_REPLICATED Exporter "kafka_topic_partition_under_replicated_partition" "1 if the partition's ISR is smaller than its replica set."
        GROUP_CURRENT_OFFSET Exporter "kafka_consumergroup_current_offset" "Committed offset of the group for the partition."
        GROUP_CURRENT_OFFSET_SUM Exporter "kafka_consumergroup_current_offset_sum" "Sum of the group's committed offsets over the topic's partitions."
        GROUP_LAG Exporter "kafka_consumergroup_lag" "Consumer lag: the partition's high watermark minus the group's committed offset."
        GROUP_LAG_SUM Exporter "kafka_consumergroup_lag_sum" "Sum of the group's lag over the topic's partitions."
        GROUP_MEMBERS Exporter "kafka_consumergroup_members" "Number of members in the group."
    }
}

/// The types of newer metrics whose names Strimzi's rules write without hyphens.
const TYPES_WITH_STRIMZI_RULE: [&str; 3] =
    ["raft-metrics", "raft-channel-metrics", "broker-metadata-metrics"];

/// The function that combines the nodes' values into one value for the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Aggregation {
    Sum,
    Average,
    Max,
}

impl Metric {
    /// Returns the function that combines the values of several nodes.
    pub(super) fn aggregation(&self) -> Aggregation {
        let name = self.name;
        if matches!(self.shape, MetricFormat::Ratio | MetricFormat::Times)
            || name.ends_with("-avg")
            || name == "throttle-time"
        {
            return Aggregation::Average;
        }
        let is_quorum_state = self.kind == "raft-metrics" && !name.ends_with("-rate");
        let is_max = name.starts_with("Max") || name.ends_with("-max");
        if is_max || is_quorum_state || self.is_cluster_wide() { Aggregation::Max } else { Aggregation::Sum }
    }

    /// Returns `true` if every controller reports this metric for the whole cluster.
    pub(super) fn is_cluster_wide(&self) -> bool {
        matches!(self.kind, "KafkaController" | "ControllerStats") && self.name != "ActiveControllerCount"
    }

    /// Returns the metric's Prometheus name, as the JMX exporter produces it with the rules from
    /// Strimzi's examples.
    pub fn exposed(&self) -> String {
        let (kind, name) = (self.kind, self.name);
        let (kind, name) = match self.shape {
            MetricFormat::Exporter => return name.to_owned(),
            MetricFormat::Count if !name.ends_with("PerSec") => (kind.to_owned(), format!("{name}_count")),
            MetricFormat::Count => (kind.to_owned(), name.replace("PerSec", "_total")),
            MetricFormat::Ratio => (kind.to_owned(), name.replace("Percent", "_percent")),
            MetricFormat::Gauge | MetricFormat::Times => (kind.to_owned(), name.to_owned()),
            // These types each have their own rule. The others get the exporter's default name.
            MetricFormat::Attribute | MetricFormat::Total | MetricFormat::Text
                if TYPES_WITH_STRIMZI_RULE.contains(&kind) =>
            {
                (kind.replace('-', ""), name.to_owned())
            }
            MetricFormat::Attribute | MetricFormat::Total | MetricFormat::Text => {
                (kind.to_owned(), name.to_owned())
            }
        };
        format!("{}_{kind}_{name}", self.domain).replace(['.', '-'], "_").to_ascii_lowercase()
    }

    /// Returns `true` if the metric only increases while the node's process runs.
    pub const fn counts(&self) -> bool {
        matches!(self.shape, MetricFormat::Count | MetricFormat::Total)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn aggregation_depends_on_metric_meaning() {
        for (metric, aggregation) in [
            (&MESSAGES_IN, Aggregation::Sum),
            (&ACTIVE_CONTROLLER_COUNT, Aggregation::Sum),
            (&FETCH_RECORDS_RATE, Aggregation::Sum),
            (&OFFLINE_PARTITIONS_COUNT, Aggregation::Max),
            (&HIGH_WATERMARK, Aggregation::Max),
            (&COMMIT_LATENCY_MAX, Aggregation::Max),
            (&MAX_LAG, Aggregation::Max),
            (&COMMIT_LATENCY_AVG, Aggregation::Average),
            (&HANDLER_IDLE, Aggregation::Average),
        ] {
            assert_eq!(metric.aggregation(), aggregation, "{}", metric.name);
        }
    }

    #[test]
    fn prometheus_names_match_jmx_exporter() {
        for (metric, name) in [
            (&MESSAGES_IN, "kafka_server_brokertopicmetrics_messagesin_total"),
            (&UNDER_REPLICATED_PARTITIONS, "kafka_server_replicamanager_underreplicatedpartitions"),
            (&HANDLER_IDLE, "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent"),
            (&CONNECTION_COUNT, "kafka_server_socket_server_metrics_connection_count"),
            (&RAFT_REQUEST_TOTAL, "kafka_server_raftchannelmetrics_request_total"),
            (&COMMIT_LATENCY_AVG, "kafka_server_raftmetrics_commit_latency_avg"),
            (&SIZE, "kafka_log_log_size"),
            (&MAX_LAG, "kafka_server_replicafetchermanager_maxlag"),
            (&PURGATORY_SIZE, "kafka_server_delayedoperationpurgatory_purgatorysize"),
            (&PRODUCE_BYTE_RATE, "kafka_server_produce_byte_rate"),
            (
                &PARTITION_LOAD_TIME_MAX,
                "kafka_server_transaction_coordinator_metrics_partition_load_time_max",
            ),
            (&GROUP_LAG, "kafka_consumergroup_lag"),
            (&DEAD_LETTER_RECORDS, "kafka_server_sharegroupmetrics_deadletterqueuerecordcount_count"),
        ] {
            assert_eq!(metric.exposed(), name);
        }
    }
}
