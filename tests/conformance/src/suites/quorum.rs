//! DescribeQuorum, limited to what does not depend on the number of voters.

use klamm_wire::Uuid;
use klamm_wire::messages::add_raft_voter_request::Listener;
use klamm_wire::messages::describe_quorum_request::{PartitionData, TopicData};
use klamm_wire::messages::{AddRaftVoterRequest, BrokerId, DescribeQuorumRequest, RemoveRaftVoterRequest};

use crate::Session;
use crate::session::{text, topic};

fn describe(requested: &[(&str, &[i32])]) -> DescribeQuorumRequest {
    let topics = requested.iter().map(|(name, partitions)| {
        let partitions =
            partitions.iter().map(|partition| PartitionData::default().with_partition_index(*partition));
        TopicData::default().with_topic_name(topic(name)).with_partitions(partitions.collect())
    });
    DescribeQuorumRequest::default().with_topics(topics.collect())
}

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    let metadata = "__cluster_metadata";
    for version in 0..=2 {
        let mut response = s.call_unrecorded(version, &describe(&[(metadata, &[0])]))?;
        // Kafka's three nodes run in combined mode, whereas klamm has a dedicated controller.
        // Compare only the leader.
        let leader = response.topics.first().and_then(|topic| topic.partitions.first()).map(|p| p.leader_id);
        for partition in response.topics.iter_mut().flat_map(|topic| &mut topic.partitions) {
            partition.current_voters.retain(|voter| Some(voter.replica_id) == leader);
            partition.observers.clear();
            for voter in &mut partition.current_voters {
                voter.replica_id = BrokerId(1);
                voter.log_end_offset = voter.log_end_offset.min(1);
                voter.last_fetch_timestamp = voter.last_fetch_timestamp.min(1);
                voter.last_caught_up_timestamp = voter.last_caught_up_timestamp.min(1);
            }
            partition.leader_id = BrokerId(1);
            partition.leader_epoch = partition.leader_epoch.min(1);
            partition.high_watermark = partition.high_watermark.min(1);
        }
        response.nodes.retain(|node| Some(node.node_id) == leader);
        for node in &mut response.nodes {
            node.node_id = BrokerId(1);
            // Listeners differ between clusters.
            node.listeners.clear();
        }
        s.note(&format!("the leader, v{version}"), &response);
    }
    s.all("another topic", |_| describe(&[("t", &[0, 1])]))?;
    s.all("another partition", |_| describe(&[(metadata, &[1])]))?;
    s.all("two partitions", |_| describe(&[(metadata, &[0, 1])]))?;
    s.all("two topics", |_| describe(&[(metadata, &[0]), ("t", &[0])]))?;
    s.all("no partition", |_| describe(&[(metadata, &[])]))?;
    s.all("no topic", |_| describe(&[]))?;
    change(s)
}

/// Tests voter changes on a static quorum (`kraft.version` 0).
fn change(s: &mut Session) -> anyhow::Result<()> {
    let directory = Uuid::from_u128(7);
    let listener = |name: &str| Listener::default().with_name(text(name)).with_host(text("h")).with_port(9);
    let add = |id: i32, directory: Uuid, listeners: &[&str]| {
        AddRaftVoterRequest::default()
            .with_cluster_id(None)
            .with_timeout_ms(1_000)
            .with_voter_id(id)
            .with_voter_directory_id(directory)
            .with_listeners(listeners.iter().map(|name| listener(name)).collect())
    };
    s.all("add a voter", |_| add(9, directory, &["CONTROLLER"]))?;
    s.all("add a voter without an id", |_| add(-1, directory, &["CONTROLLER"]))?;
    s.all("add a voter without a directory", |_| add(9, Uuid::nil(), &["CONTROLLER"]))?;
    s.all("add a voter without a listener", |_| add(9, directory, &[]))?;
    s.all("add a voter with another listener", |_| add(9, directory, &["OTHER"]))?;
    s.all("add a voter and do not wait", |version| {
        add(9, directory, &["CONTROLLER"]).with_ack_when_committed(version == 0)
    })?;
    let remove = |id: i32, directory: Uuid| {
        RemoveRaftVoterRequest::default()
            .with_cluster_id(None)
            .with_voter_id(id)
            .with_voter_directory_id(directory)
    };
    s.all("remove a voter", |_| remove(1, directory))?;
    s.all("remove a voter without an id", |_| remove(-1, directory))?;
    s.all("remove a voter without a directory", |_| remove(1, Uuid::nil()))?;
    Ok(())
}
