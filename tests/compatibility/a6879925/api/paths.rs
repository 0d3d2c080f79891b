//! The paths that a6879925 added to the two crates.

#![expect(unused_imports, reason = "these paths only have to resolve")]

mod in_klamm {
    use klamm::fault::{BreakpointKind, ResponseCorruption};
    use klamm::findings::{Analysis, Finding, FindingKind, FiredFault, Guarantee, Severity};
    use klamm::security::{
        Acl, AclOperation, AclPermission, PatternType, ResourceType, STANDARD_AUTHORIZER, SecurityProtocol,
    };
    use klamm::simulation::{
        ClientId, ClientSpec, ConsumerReport, ConsumerSpec, ForkError, LinkSettings, Livelock,
        ProducerReport, ProducerSpec, TransactionalReport, TransactionalSpec, WatcherSpec, sasl, scripted,
    };
    use klamm::state::{
        BrokerSnapshot, ClusterStatus, FollowerView, GroupStatus, GroupView, LeaderRecoveryState, LeaderView,
        LogRecord, NodeRole, NodeState, NodeStatus, PartitionSnapshot, PartitionStatus, QuorumView,
        RecordHeader, ReplicaStatus, ReplicaView, Snapshot, SnapshotChange, SnapshotDiff, StoredLog,
        StoredRecord, StrBytes, World,
    };
    use klamm::trace::{
        ClientTraceEvent, ConnectionId, EventId, EventKind, GroupEvent, ShareEvent, Timestamp, Trace,
        TraceEvent, TraceKind, TracePattern, TraceStream, TransactionEvent,
    };
    use klamm::{ProducerRecord, RecordMetadata, TestError, TestResult};
}

mod in_klamm_process {
    use klamm_process::fault::{
        ArmedBreakpoint, BreakpointBuilder, FaultHandle, FaultId, FaultStatus, Faults, Network, Node, Peer,
        RequestRule, SchemaRegistryRule, WrongCertificate,
    };
    use klamm_process::findings::{Analysis, Finding, FindingKind, FiredFault, Guarantee, Severity};
    use klamm_process::security::SecurityProtocol;
    use klamm_process::state::{
        GroupStatus, GroupView, LogRecord, NodeRole, NodeState, NodeStatus, PartitionStatus, RecordHeader,
        ReplicaStatus, StoredRecord, World,
    };
    use klamm_process::{
        LogRecord as _, ProducerRecord, RecordMetadata, TestError, TestResult, run_scenario,
    };
}
