//! Collects the state of the controller quorum: its leader and each voter's lag.

use klamm_net::client::blocking::{Connection, check_error, error_code, is_timeout};
use klamm_sorted::DynSort as _;
use klamm_wire::ErrorCode;
use klamm_wire::messages::describe_quorum_request::{PartitionData, TopicData};
use klamm_wire::messages::describe_quorum_response::ReplicaState;
use klamm_wire::messages::{DescribeQuorumRequest, MetadataRequest, TopicName};

use super::Collector;
use crate::doctor::findings::Area;
use crate::doctor::observed::{Gap, Quorum, Voter};

impl Collector {
    /// Sends DescribeQuorum to a broker, which forwards it to the controller.
    pub(super) fn collect_quorum(&mut self) {
        let connection = &mut self.bootstrap_connection;
        if connection.version::<DescribeQuorumRequest>(2).is_err() {
            return self.collect_zookeeper_controller();
        }
        match connection.reconnect_if_broken().and_then(|()| quorum(connection)) {
            Ok(quorum) => self.observed.quorum = quorum,
            // A timeout says nothing about the controllers if the broker itself does not respond.
            Err(error) if is_quorum_failure(&error) && connection.reconnect_if_broken().is_ok() => {
                self.observed.quorum = Quorum::Unavailable(format!("{error:#}"));
            }
            Err(error) => self.observed.gaps.push(Gap::of_error(Area::Controllers, "controllers", &error)),
        }
    }

    /// Checks that a cluster without a metadata quorum has a controller.
    fn collect_zookeeper_controller(&mut self) {
        let request = MetadataRequest::default().with_topics(Some(Vec::new()));
        match self.bootstrap_connection.query(13, &request) {
            Ok(metadata) if metadata.controller_id.0 >= 0 => {}
            Ok(_) => self.observed.quorum = Quorum::Unavailable("no broker is the controller".to_owned()),
            Err(error) => self.observed.gaps.push(Gap::of_error(Area::Controllers, "controllers", &error)),
        }
    }
}

/// Returns whether the error means that the broker could not reach an active controller.
fn is_quorum_failure(error: &anyhow::Error) -> bool {
    is_timeout(error) || error_code(error).is_some_and(ErrorCode::is_retriable)
}

fn quorum(connection: &mut Connection) -> anyhow::Result<Quorum> {
    let topic = TopicData::default()
        .with_topic_name(TopicName("__cluster_metadata".to_owned().into()))
        .with_partitions(vec![PartitionData::default()]);
    let response = connection.query(2, &DescribeQuorumRequest::default().with_topics(vec![topic]))?;
    check_error(response.error_code, response.error_message.as_deref())?;
    let partition = response.topics.into_iter().flat_map(|topic| topic.partitions).next();
    let Some(partition) = partition else {
        anyhow::bail!("the DescribeQuorum response contains no partition")
    };
    check_error(partition.error_code, partition.error_message.as_deref())?;
    let leader = partition.leader_id.0;
    // The leader's own entry provides the current time and the log end offset.
    let Some(leader_state) = partition.current_voters.iter().find(|voter| voter.replica_id.0 == leader)
    else {
        anyhow::bail!("the DescribeQuorum response does not contain the state of the leader")
    };
    let voter = |voter: &ReplicaState| {
        let known = |time: i64| (time > 0).then_some(time);
        let caught_up = known(voter.last_caught_up_timestamp);
        let now = known(leader_state.last_caught_up_timestamp);
        let log_end = (voter.log_end_offset >= 0).then_some(voter.log_end_offset);
        Voter {
            id: voter.replica_id.0,
            lag_records: log_end.map(|end| leader_state.log_end_offset.saturating_sub(end).max(0)),
            caught_up,
            lag_ms: now.zip(caught_up).map(|(now, then)| (now - then).max(0)),
        }
    };
    let mut voters: Vec<_> = partition.current_voters.iter().map(voter).collect();
    voters.dyn_sort_by_key(|voter| voter.id);
    Ok(Quorum::Available { leader, voters })
}
