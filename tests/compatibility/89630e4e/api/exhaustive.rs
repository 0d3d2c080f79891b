//! Matches without a wildcard. A new variant, or a new field of a variant, breaks them.

mod in_klamm {
    use klamm::fault::{
        BreakpointKind, ClusterFault, CutMode, DiskFault, DiskLocation, DiskOperation, DiskScope, Fault,
        FaultError, LogWork, MessageFilter, NetworkFault, NodeFault, Peer, PowerLossPolicy, RequestAction,
        RequestOrigin, ResponseCorruption, WrongCertificate,
    };
    use klamm::security::SecurityProtocol;
    use klamm::state::NodeRole;
    use klamm::{Error, NodeError, StartError};

    fn match_error(value: &Error) {
        match value {
            Error::Start(_)
            | Error::Node(_)
            | Error::CannotFork(_)
            | Error::Trace(_)
            | Error::Fault(_)
            | Error::Metric(_)
            | Error::NoBreakpoint { message: _ }
            | Error::NoBroker { broker: _, last: _ }
            | Error::NoController { controller: _, all: _ }
            | Error::NoUser { user: _ }
            | Error::NoPartition { topic: _, partition: _, hint: _ }
            | Error::Timeout { after: _, state: _ } => {}
        }
    }

    fn match_node_error(value: &NodeError) {
        match value {
            NodeError::Unknown(_) | NodeError::Failed { node: _, message: _ } | NodeError::Dead(_) => {}
        }
    }

    fn match_start_error(value: &StartError) {
        match value {
            StartError::Settings(_)
            | StartError::Host { host: _, source: _ }
            | StartError::Bind { address: _, source: _ }
            | StartError::DataDir { path: _, source: _ }
            | StartError::Record { path: _, source: _ }
            | StartError::Node { node: _, message: _ }
            | StartError::Topic { topic: _, message: _ }
            | StartError::NotReady { after: _, state: _ } => {}
        }
    }

    fn match_breakpoint_kind(value: &BreakpointKind) {
        match value {
            BreakpointKind::AfterAppendBeforeAck
            | BreakpointKind::AfterHwAdvanceBeforePurgatory
            | BreakpointKind::AlterPartitionInFlight
            | BreakpointKind::AlterPartitionAnswerInFlight
            | BreakpointKind::BetweenTruncateAndFetch
            | BreakpointKind::FollowerFetchAnswerInFlight
            | BreakpointKind::CoordinatorLoading
            | BreakpointKind::AfterMetadataAppendBeforeReplication => {}
        }
    }

    fn match_cluster_fault(value: &ClusterFault) {
        match value {
            ClusterFault::MoveLeader { partition: _, to: _ }
            | ClusterFault::MoveCoordinator { group: _, to: _ }
            | ClusterFault::HoldIsr { partition: _ }
            | ClusterFault::SetIsr { partition: _, isr: _ }
            | ClusterFault::Log { partition: _, work: _ }
            | ClusterFault::ForceRebalance { group: _ }
            | ClusterFault::ExpireMember { group: _, member: _ }
            | ClusterFault::AddController { node: _ } => {}
        }
    }

    fn match_cut_mode(value: &CutMode) {
        match value {
            CutMode::Held | CutMode::Lost => {}
        }
    }

    fn match_disk_fault(value: &DiskFault) {
        match value {
            DiskFault::Full { scope: _, after_bytes: _ }
            | DiskFault::Error { scope: _, on: _, times: _ }
            | DiskFault::Slow { scope: _, on: _, by: _ }
            | DiskFault::AtPowerLoss { scope: _, keep: _ }
            | DiskFault::BitRot { place: _, mask: _ }
            | DiskFault::LostDirectory { scope: _ } => {}
        }
    }

    fn match_disk_location(value: &DiskLocation) {
        match value {
            DiskLocation::Batch { partition: _, offset: _, byte: _ }
            | DiskLocation::File { path: _, position: _ } => {}
        }
    }

    fn match_disk_operation(value: &DiskOperation) {
        match value {
            DiskOperation::Read | DiskOperation::Write | DiskOperation::Flush => {}
        }
    }

    fn match_disk_scope(value: &DiskScope) {
        match value {
            DiskScope::Everything | DiskScope::Partition(_) | DiskScope::Path(_) => {}
        }
    }

    fn match_fault(value: &Fault) {
        match value {
            Fault::Request(_)
            | Fault::Node { node: _, fault: _ }
            | Fault::Network(_)
            | Fault::Disk { node: _, fault: _ }
            | Fault::Cluster(_)
            | Fault::Breakpoint(_) => {}
        }
    }

    fn match_fault_error(value: &FaultError) {
        match value {
            FaultError::IdTaken(_)
            | FaultError::NoFault(_)
            | FaultError::Over(_)
            | FaultError::NoNode { node: _, known: _ }
            | FaultError::NotABroker(_, _)
            | FaultError::Down(_, _)
            | FaultError::Up(_)
            | FaultError::Paused(_)
            | FaultError::NotPaused(_)
            | FaultError::SameEnds(_)
            | FaultError::NotAPartition(_)
            | FaultError::NoClient(_)
            | FaultError::NoCertificate
            | FaultError::NoController(_)
            | FaultError::NoTopic { topic: _, known: _ }
            | FaultError::NoPartition { partition: _, count: _ }
            | FaultError::Unfit { node: _, partition: _, why: _ }
            | FaultError::NoGroup { group: _, known: _ }
            | FaultError::NoMember { group: _, member: _, known: _ }
            | FaultError::NotServed(_)
            | FaultError::Senseless(_)
            | FaultError::Disk { node: _, why: _ } => {}
        }
    }

    fn match_log_work(value: &LogWork) {
        match value {
            LogWork::Roll | LogWork::ApplyRetention | LogWork::Compact => {}
        }
    }

    fn match_message_filter(value: &MessageFilter) {
        match value {
            MessageFilter::All | MessageFilter::Requests | MessageFilter::Answers => {}
        }
    }

    fn match_network_fault(value: &NetworkFault) {
        match value {
            NetworkFault::Cut { link: _, messages: _, fate: _ }
            | NetworkFault::Partition { groups: _, fate: _ }
            | NetworkFault::Latency { link: _, by: _ }
            | NetworkFault::Jitter { link: _, up_to: _ }
            | NetworkFault::Bandwidth { link: _, bytes_per_second: _ }
            | NetworkFault::Reset { link: _ } => {}
        }
    }

    fn match_node_fault(value: &NodeFault) {
        match value {
            NodeFault::Stop
            | NodeFault::Start
            | NodeFault::Restart
            | NodeFault::Crash
            | NodeFault::PowerLoss
            | NodeFault::Pause
            | NodeFault::Resume
            | NodeFault::Slow { by: _ }
            | NodeFault::WallClock { millis: _ }
            | NodeFault::MonotonicClock { by: _ }
            | NodeFault::Drift { ppm: _ }
            | NodeFault::Fence
            | NodeFault::ExpireSession
            | NodeFault::Certificate { wrong: _ } => {}
        }
    }

    fn match_peer(value: &Peer) {
        match value {
            Peer::Node(_) | Peer::Client(_) | Peer::Clients | Peer::Anyone => {}
        }
    }

    fn match_power_loss_policy(value: &PowerLossPolicy) {
        match value {
            PowerLossPolicy::Nothing
            | PowerLossPolicy::Everything
            | PowerLossPolicy::Bytes(_)
            | PowerLossPolicy::UpTo { offset: _ }
            | PowerLossPolicy::Torn { offset: _, bytes: _ } => {}
        }
    }

    fn match_request_action(value: &RequestAction) {
        match value {
            RequestAction::Error(_)
            | RequestAction::Delay(_)
            | RequestAction::DelayAnswer(_)
            | RequestAction::Drop
            | RequestAction::DropAnswer
            | RequestAction::Hold
            | RequestAction::HoldAnswer
            | RequestAction::CloseBefore
            | RequestAction::CloseAfter
            | RequestAction::Truncate { bytes: _ }
            | RequestAction::Corrupt { byte: _, mask: _ }
            | RequestAction::Throttle(_) => {}
        }
    }

    fn match_request_origin(value: &RequestOrigin) {
        match value {
            RequestOrigin::Clients | RequestOrigin::Nodes | RequestOrigin::Node(_) => {}
        }
    }

    fn match_response_corruption(value: &ResponseCorruption) {
        match value {
            ResponseCorruption::Truncate { bytes: _ } | ResponseCorruption::Corrupt { byte: _, mask: _ } => {}
        }
    }

    fn match_wrong_certificate(value: &WrongCertificate) {
        match value {
            WrongCertificate::UnknownAuthority | WrongCertificate::OtherHost => {}
        }
    }

    fn match_security_protocol(value: &SecurityProtocol) {
        match value {
            SecurityProtocol::SaslPlaintext | SecurityProtocol::Ssl | SecurityProtocol::SaslSsl => {}
        }
    }

    fn match_node_role(value: &NodeRole) {
        match value {
            NodeRole::Broker | NodeRole::Controller => {}
        }
    }
}

mod in_klamm_process {
    use klamm_process::fault::{Peer, WrongCertificate};
    use klamm_process::security::SecurityProtocol;
    use klamm_process::state::NodeRole;

    fn match_peer(value: &Peer) {
        match value {
            Peer::Node(_) | Peer::Clients | Peer::Anyone => {}
        }
    }

    fn match_wrong_certificate(value: &WrongCertificate) {
        match value {
            WrongCertificate::UnknownAuthority | WrongCertificate::OtherHost => {}
        }
    }

    fn match_security_protocol(value: &SecurityProtocol) {
        match value {
            SecurityProtocol::SaslPlaintext | SecurityProtocol::Ssl | SecurityProtocol::SaslSsl => {}
        }
    }

    fn match_node_role(value: &NodeRole) {
        match value {
            NodeRole::Broker | NodeRole::Controller => {}
        }
    }
}
