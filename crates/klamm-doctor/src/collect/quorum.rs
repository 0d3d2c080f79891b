//! Collects the state of the controller quorum: its leader and each voter's lag.

use klamm_net_client::client::{Connection, check_error};
use klamm_wire::messages::describe_quorum_request::{PartitionData, TopicData};
use klamm_wire::messages::describe_quorum_response::ReplicaState;
use klamm_wire::messages::{DescribeQuorumRequest, TopicName};

use super::Collector;
use crate::observed::{Gap, Quorum, Voter};

impl Collector {
    /// Sends DescribeQuorum to a broker, which forwards it to the controller.
    pub(super) fn collect_quorum(&mut self) {
        let unknown =
            |reason: anyhow::Error| Gap { what: "controllers".to_owned(), reason: format!("{reason:#}") };
        let version = self
            .bootstrap_connection
            .reconnect_if_broken()
            .and_then(|()| self.bootstrap_connection.version::<DescribeQuorumRequest>(2));
        if let Err(error) = version {
            self.observed.gaps.push(unknown(error));
            return;
        }
        self.observed.quorum = match quorum(&mut self.bootstrap_connection) {
            Ok(quorum) => quorum,
            Err(error) if is_unauthorized(&error) => {
                self.observed.gaps.push(unknown(error));
                Quorum::Unknown
            }
            Err(error) => Quorum::Unavailable(format!("{error:#}")),
        };
    }
}

/// Returns whether the error is an authorization failure, as opposed to a cluster problem.
fn is_unauthorized(error: &anyhow::Error) -> bool {
    error.to_string().contains("AUTHORIZATION_FAILED")
}

fn quorum(connection: &mut Connection) -> anyhow::Result<Quorum> {
    let topic = TopicData::default()
        .with_topic_name(TopicName("__cluster_metadata".to_owned().into()))
        .with_partitions(vec![PartitionData::default()]);
    let response = connection.send(2, &DescribeQuorumRequest::default().with_topics(vec![topic]))?;
    check_error(response.error_code, response.error_message.as_deref())?;
    let partition = response.topics.into_iter().flat_map(|topic| topic.partitions).next();
    let Some(partition) = partition else {
        anyhow::bail!("the DescribeQuorum response contains no partition")
    };
    check_error(partition.error_code, partition.error_message.as_deref())?;
    let leader = partition.leader_id.0;
    // The leader's own entry provides the current time and the log end offset.
    let leader_state = partition.current_voters.iter().find(|voter| voter.replica_id.0 == leader).cloned();
    let voter = |voter: &ReplicaState| {
        let known = |time: i64| (time > 0).then_some(time);
        let caught_up = known(voter.last_caught_up_timestamp);
        let now = leader_state.as_ref().and_then(|leader| known(leader.last_caught_up_timestamp));
        Voter {
            id: voter.replica_id.0,
            lag_records: leader_state
                .as_ref()
                .map_or(0, |leader| leader.log_end_offset - voter.log_end_offset.max(0))
                .max(0),
            caught_up,
            lag_ms: now.zip(caught_up).map(|(now, then)| (now - then).max(0)),
        }
    };
    let mut voters: Vec<_> = partition.current_voters.iter().map(voter).collect();
    voters.sort_by_key(|voter| voter.id);
    Ok(Quorum::Available { leader, voters })
}
