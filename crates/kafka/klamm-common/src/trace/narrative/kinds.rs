//! Describes each kind of event as a clause. A clause starts with a lowercase letter, so that it
//! can follow a connective.

use super::super::TraceKind;
use super::phrases::{List, because, count, node_name, offsets, replicas};
use super::{clients, groups, share, transactions};
use crate::ids::{NodeId, TopicPartition};
use crate::trace::cause::{MetadataCause, ProposalCause, StopCause};

/// Describes an event, without a final period. `node` recorded the event. `role` is used to refer
/// to it if the event does not imply whether it is a broker or a controller.
pub(super) fn clause((role, node): (&str, Option<NodeId>), kind: &TraceKind) -> String {
    let (broker, controller) = (|| node_name("broker", node), || node_name("controller", node));
    let any = || node_name(role, node);
    match kind {
        TraceKind::NodeStarted => format!("{} started", any()),
        TraceKind::NodeStopped { cause } => stopped(&any(), *cause),
        TraceKind::BrokerRegistered { broker, epoch } => {
            format!("the controller registered broker {broker} with broker epoch {epoch}")
        }
        TraceKind::BrokerFenced { broker, cause } => fenced(*broker, *cause),
        TraceKind::HeartbeatExpired { broker, waited_ms } => format!(
            "a heartbeat from broker {broker} timed out after {waited_ms} ms in the overloaded \
             controller's queue; it only renewed the broker's session"
        ),
        TraceKind::RequestExpired { api, waited_ms } => format!(
            "the {api} request timed out after {waited_ms} ms in the overloaded controller's queue and \
             was not processed"
        ),
        TraceKind::BrokerUnfenced { broker } => {
            format!("the controller unfenced broker {broker}, which can now lead partitions")
        }
        TraceKind::BrokerShuttingDown { broker } => {
            format!("the controller started the controlled shutdown of broker {broker}")
        }
        TraceKind::BrokerUnregistered { broker } => {
            format!("the controller removed broker {broker} from the cluster")
        }
        TraceKind::ControllerRegistered { controller } => {
            format!("the active controller registered controller {controller}")
        }
        TraceKind::ControllerUnregistered { controller } => {
            format!("the active controller unregistered controller {controller}")
        }
        TraceKind::ControllerElected { epoch } => {
            format!("{} became the active controller in epoch {epoch}", controller())
        }
        TraceKind::QuorumState { from, to, epoch, leader, cause } => {
            let leader = leader.map_or_else(String::new, |leader| format!(", leader {leader}"));
            let transition =
                if from == to { format!("remained {to}") } else { format!("changed from {from} to {to}") };
            format!("{} {transition} in the metadata quorum (epoch {epoch}{leader}): {cause}", controller())
        }
        TraceKind::VoteAnswered { candidate, epoch, pre_vote, granted, cause } => {
            let vote = if *pre_vote { "pre-vote" } else { "vote" };
            let outcome = if *granted { "granted" } else { "rejected" };
            format!(
                "{} {outcome} controller {candidate}'s {vote} request for epoch {epoch}: {cause}",
                controller()
            )
        }
        TraceKind::ControllerDeposed { epoch, reverted_to, from } => format!(
            "{} stopped being the active controller of epoch {epoch} and reverted its uncommitted \
             metadata from offset {from} to {reverted_to}",
            controller()
        ),
        TraceKind::SnapshotTaken { end_offset, .. } => {
            format!("{} wrote a metadata snapshot with end offset {end_offset}", any())
        }
        TraceKind::SnapshotLoaded { end_offset, .. } => {
            format!("{} loaded a metadata snapshot with end offset {end_offset}", any())
        }
        TraceKind::IsrRefused { partition, broker, error: "NEW_LEADER_ELECTED" } => {
            format!("broker {broker}'s ISR change for {partition} ended its leadership: NEW_LEADER_ELECTED")
        }
        TraceKind::IsrRefused { partition, broker, error } => {
            format!("the controller rejected broker {broker}'s ISR change for {partition}: {error}")
        }
        TraceKind::PartitionsAdded { topic, partitions } => {
            format!("the controller increased the partition count of topic {topic} to {partitions}")
        }
        TraceKind::ConfigChanged { resource, key, value: Some(value) } => {
            format!("the controller set {key}={value} for {resource}")
        }
        TraceKind::ConfigChanged { resource, key, value: None } => {
            format!("the controller removed {key} from the configuration of {resource}")
        }
        TraceKind::ClientThrottled { client_id, quota, by } => format!(
            "{} throttled client {client_id} for {} ms, because it exceeded its {quota} quota",
            broker(),
            by.as_millis()
        ),
        TraceKind::ClientLoggedIn { principal, mechanism } => {
            format!("a client authenticated to {} as {principal} with {mechanism}", broker())
        }
        TraceKind::LoginRefused { host, cause } => {
            format!("{} failed to authenticate a client from {host}: {cause}", broker())
        }
        TraceKind::TopicCreated { topic, partitions } => {
            let partitions = count(usize::try_from(*partitions).unwrap_or_default(), "partition");
            format!("the controller created topic {topic} with {partitions}")
        }
        TraceKind::TopicDeleted { topic } => format!("the controller deleted topic {topic}"),
        TraceKind::LeaderElected { partition, leader, epoch, cause } if leader.0 < 0 => format!(
            "the controller left {partition} without a leader in leader epoch {epoch}{}. No replica \
             was eligible",
            because(*cause)
        ),
        TraceKind::LeaderElected { partition, leader, epoch, cause } => format!(
            "the controller elected broker {leader} as the leader of {partition} in leader epoch \
             {epoch}{}",
            because(*cause)
        ),
        TraceKind::IsrChanged { partition, from, to, cause, .. } => isr_changed(partition, from, to, *cause),
        TraceKind::ReplicasChanged { partition, replicas, adding, removing, cause } => {
            let part = |what: &str, ids: &[NodeId]| match ids {
                [] => String::new(),
                ids => format!(", {what} {}", List(ids)),
            };
            format!(
                "the controller set the replicas of {partition} to {}{}{}{}",
                List(replicas),
                part("adding", adding),
                part("removing", removing),
                because(*cause)
            )
        }
        TraceKind::IsrProposed { partition, isr, cause } => {
            let why = match *cause {
                ProposalCause::ReplicaLags => {
                    ", because a follower lagged for longer than replica.lag.time.max.ms".to_owned()
                }
                ProposalCause::FollowerCaughtUp => ", because a follower caught up".to_owned(),
            };
            format!("{} proposed changing the ISR of {partition} to {}{why}", broker(), List(isr))
        }
        TraceKind::BecameLeader { partition, epoch, start_offset } => {
            format!(
                "{} became the leader of {partition} in leader epoch {epoch}, starting at offset \
                 {start_offset}",
                broker()
            )
        }
        TraceKind::BecameFollower { partition, epoch, leader } if leader.0 < 0 => {
            format!(
                "{} became a follower of {partition}, which has no leader in leader epoch {epoch}",
                broker()
            )
        }
        TraceKind::BecameFollower { partition, epoch, leader } => {
            format!("{} started following broker {leader} for {partition} in leader epoch {epoch}", broker())
        }
        TraceKind::Appended { partition, from, to } => {
            format!("{} appended {} to {partition}", broker(), offsets(*from, *to))
        }
        TraceKind::HighWatermarkMoved { partition, from, to } => {
            let moved = if to > from { "advanced" } else { "lowered" };
            format!("{} {moved} the high watermark of {partition} from {from} to {to}", broker())
        }
        TraceKind::LastStableOffsetMoved { partition, from, to } => {
            format!("{} moved the last stable offset of {partition} from {from} to {to}", broker())
        }
        TraceKind::LogDirectoryOffline { directory, cause } => {
            format!("{} took log directory {directory} offline: {cause}", broker())
        }
        TraceKind::LogSetAside { partition, directory } => format!(
            "{} renamed its stray log of {partition} to {directory}, because the log is not in the \
             cluster metadata",
            broker()
        ),
        TraceKind::LogTruncated { partition, from, to, cause } => {
            format!("{} truncated its log of {partition} from offset {from} to {to}: {cause}", any())
        }
        TraceKind::ReplicaMoveBegan { partition, directory } => {
            format!("{} started moving its log of {partition} to {directory}", broker())
        }
        TraceKind::ReplicaMoveEnded { partition, directory, moved } => {
            let moved = if *moved { "finished moving" } else { "abandoned moving" };
            format!("{} {moved} its log of {partition} to {directory}", broker())
        }
        TraceKind::LogCompacted { partition, to, bytes_before, bytes_after, .. } => format!(
            "{} compacted its log of {partition} up to offset {to}, from {bytes_before} to \
             {bytes_after} bytes",
            broker()
        ),
        TraceKind::LogUncleanable { partition, cause } => format!(
            "{} failed to compact its log of {partition} and will skip it until the next restart: \
             {cause}",
            broker()
        ),
        TraceKind::SegmentsDeleted { partition, segments, log_start, cause } => format!(
            "{} deleted {} of {partition}, and the log start offset is now {log_start}: {cause}",
            broker(),
            count(*segments, "segment")
        ),
        TraceKind::FaultArmed { fault, text } => {
            format!("fault #{fault} was injected: {text}")
        }
        TraceKind::FaultFired { fault, text } => format!("fault #{fault} fired: {text}"),
        TraceKind::FaultHealed { fault } => format!("fault #{fault} was healed"),
        TraceKind::BrokerRunning => format!("{} is now running", broker()),
        TraceKind::RegistrationRefused { error } => {
            format!("the controller rejected the registration of {}: {error}", broker())
        }
        TraceKind::NodeHalted { cause } => {
            format!("{} halted: {cause}", any())
        }
        TraceKind::MetadataNotTaken { what, cause } => {
            format!("{} failed to apply the fetched metadata {what} and will fetch it again: {cause}", any())
        }
        TraceKind::MetadataLogNotClosed { cause } => {
            format!("{} failed to close its metadata log cleanly: {cause}", controller())
        }
        TraceKind::FetchRefused { partition, leader, error } => {
            format!("broker {leader} rejected {}'s fetch of {partition}: {error}", broker())
        }
        TraceKind::FetchNotAppended { partition, leader, cause } => {
            format!(
                "{} failed to append the records of {partition} fetched from broker {leader}: {cause}",
                broker()
            )
        }
        TraceKind::TopicNotCreated { topic, error, message } => {
            format!("the controller did not create topic {topic}: {error} {message}")
        }
        TraceKind::Stalled { cause } => {
            format!("the cluster stalled: {cause}")
        }
        TraceKind::TestEnded => "a test ended".to_owned(),
        TraceKind::IdleTimeSkipped { until } => format!("the cluster was idle until {until}"),
        TraceKind::RequestRefused { api, by, error } => {
            format!("node {by} rejected the {api} request from {}: {error}", any())
        }
        TraceKind::ClientMetricsPushed { client_id, taken, .. } => {
            format!("{} received {} from client {client_id}", broker(), count(*taken, "metric"))
        }
        TraceKind::Client(event) => clients::clause(event),
        TraceKind::Group(event) => groups::clause(&broker(), event),
        TraceKind::Share(event) => share::clause(&broker(), event),
        TraceKind::Transaction(event) => transactions::clause(&broker(), event),
    }
}

fn stopped(node: &str, cause: StopCause) -> String {
    match cause {
        StopCause::Crash => format!("{node} crashed"),
        StopCause::Shutdown => format!("{node} shut down gracefully"),
        StopCause::PowerLoss => format!("{node} lost power, and may have lost unflushed data"),
    }
}

fn fenced(broker: NodeId, cause: MetadataCause) -> String {
    let why = match cause {
        MetadataCause::SessionTimedOut => {
            ", because no heartbeat arrived within broker.session.timeout.ms".to_owned()
        }
        MetadataCause::ControlledShutdown | MetadataCause::Shutdown => {
            ", because it is shutting down gracefully".to_owned()
        }
        MetadataCause::NewIncarnation => ", because it restarted and registered again".to_owned(),
        MetadataCause::FencingRequested => ", because it requested to be fenced".to_owned(),
        _ => format!(": {cause}"),
    };
    format!("the controller fenced broker {broker}{why}")
}

fn isr_changed(partition: &TopicPartition, from: &[NodeId], to: &[NodeId], cause: MetadataCause) -> String {
    let only = |here: &[NodeId], there: &[NodeId]| -> Vec<NodeId> {
        here.iter().copied().filter(|id| !there.contains(id)).collect()
    };
    let (left, joined) = (only(from, to), only(to, from));
    let action = match (&left[..], &joined[..]) {
        _ if cause.is_creation() => {
            format!("set the initial ISR of {partition} to {}", List(to))
        }
        (left, []) => {
            format!("removed {} from the ISR of {partition} (new ISR: {})", replicas(left), List(to))
        }
        ([], joined) => {
            format!("added {} to the ISR of {partition} (new ISR: {})", replicas(joined), List(to))
        }
        _ => format!("changed the ISR of {partition} from {} to {}", List(from), List(to)),
    };
    format!("the controller {action}{}", because(cause))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn describe(node: i32, kind: &TraceKind) -> String {
        clause(("node", Some(NodeId(node))), kind)
    }

    #[test]
    fn isr_change_names_added_and_removed_replicas() {
        let change = |from: &[i32], to: &[i32], cause| {
            let ids = |ids: &[i32]| ids.iter().copied().map(NodeId).collect();
            let partition = TopicPartition::new("t", 0);
            describe(
                100,
                &TraceKind::IsrChanged { partition, from: ids(from), to: ids(to), partition_epoch: 1, cause },
            )
        };
        assert_eq!(
            change(&[1, 2, 3], &[1, 2], MetadataCause::ProposedByLeader),
            "the controller removed replica 3 from the ISR of t-0 (new ISR: 1 and 2), because the \
             partition leader requested it"
        );
        assert_eq!(
            change(&[1], &[1, 3], MetadataCause::IsrSetByFault),
            "the controller added replica 3 to the ISR of t-0 (new ISR: 1 and 3): set by a fault"
        );
        assert_eq!(
            change(&[], &[1, 2], MetadataCause::TopicCreated),
            "the controller set the initial ISR of t-0 to 1 and 2, because the topic was created"
        );
        assert_eq!(
            change(&[1], &[2], MetadataCause::Unfenced),
            "the controller changed the ISR of t-0 from 1 to 2, because a broker was unfenced"
        );
    }

    #[test]
    fn election_is_described_with_and_without_leader() {
        let elected = |leader| TraceKind::LeaderElected {
            partition: TopicPartition::new("t", 0),
            leader: NodeId(leader),
            epoch: 3,
            cause: crate::trace::cause::MetadataCause::ControlledShutdown,
        };
        assert_eq!(
            describe(100, &elected(-1)),
            "the controller left t-0 without a leader in leader epoch 3, because a broker is shutting \
             down gracefully. No replica was eligible"
        );
        assert_eq!(
            describe(100, &elected(2)),
            "the controller elected broker 2 as the leader of t-0 in leader epoch 3, because a broker \
             is shutting down gracefully"
        );
    }
}
