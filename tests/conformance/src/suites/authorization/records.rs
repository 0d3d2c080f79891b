//! Authorization of requests for records and offsets.

use klamm_wire::messages::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use klamm_wire::messages::{BrokerId, OffsetForLeaderEpochRequest, ProduceRequest};

use super::{
    CLOSED, CLUSTER, Cluster, ClusterAction, Delete, Describe, OPEN, Read, Topic, Topics, TransactionalId,
    Write, without,
};
use crate::Session;
use crate::session::topic;
use crate::suites::records::{TopicRef, batch};
use crate::suites::transactional::{Producer, producers, transactional_id};
use crate::suites::{delete_records, fetch, list_offsets};

pub(super) fn run(s: &mut Session, topics: Topics) -> anyhow::Result<()> {
    let Topics { open, closed } = topics;
    let both = |version| {
        let partition = || vec![fetch::partition(0, 0)];
        let mut request = fetch::request(version, open, partition());
        request.topics.append(&mut fetch::request(version, closed, partition()).topics);
        request
    };
    without(s, "fetch: a topic", &[(Read, Topic, CLOSED)], both)?;
    without(s, "fetch: both topics", &[(Read, Topic, CLOSED), (Read, Topic, OPEN)], both)?;
    without(s, "fetch: as a follower", &[(ClusterAction, Cluster, CLUSTER)], |version| {
        let mut request = both(version);
        let follower =
            if version < 15 { &mut request.replica_id } else { &mut request.replica_state.replica_id };
        *follower = BrokerId(2);
        request
    })?;
    session(s, both)?;

    let produced = |version| {
        let records = || Some(batch(1).to_bytes());
        let mut request = open.produce(version, -1, 0, records());
        request.topic_data.append(&mut closed.produce(version, -1, 0, records()).topic_data);
        request
    };
    without(s, "produce: a topic", &[(Write, Topic, CLOSED)], produced)?;
    without(s, "produce: in a transaction", &[(Write, TransactionalId, "rights-t")], |version| {
        transactional(open, version)
    })?;

    without(s, "offsets", &[(Describe, Topic, CLOSED)], |_| {
        let mut request = list_offsets::with_epoch(OPEN, 0, -1, -1);
        request.topics.append(&mut list_offsets::with_epoch(CLOSED, 0, -1, -1).topics);
        request
    })?;
    let epochs = |_| {
        let topics = [OPEN, CLOSED].map(|name| {
            let partition =
                OffsetForLeaderPartition::default().with_leader_epoch(0).with_current_leader_epoch(-1);
            OffsetForLeaderTopic::default().with_topic(topic(name)).with_partitions(vec![partition])
        });
        OffsetForLeaderEpochRequest::default().with_topics(topics.into())
    };
    let hidden = [(Describe, Topic, CLOSED), (ClusterAction, Cluster, CLUSTER)];
    without(s, "epochs", &hidden, epochs)?;
    without(s, "epochs: as a broker", &hidden[..1], epochs)?;
    without(s, "delete records", &[(Delete, Topic, CLOSED)], |_| {
        let mut request = delete_records::delete_request(OPEN, 0, 0);
        request.topics.append(&mut delete_records::delete_request(CLOSED, 0, 0).topics);
        request
    })?;
    without(s, "producers", &[(Read, Topic, CLOSED)], |_| {
        let mut request = producers(OPEN, &[0]);
        request.topics.append(&mut producers(CLOSED, &[0]).topics);
        request
    })
}

fn transactional(to: TopicRef<'_>, version: i16) -> ProduceRequest {
    let unknown_producer = Producer { name: "rights-t", id: 4_000, epoch: 0 };
    let request = to.produce(version, -1, 0, Some(unknown_producer.batch(0, 1)));
    request.with_transactional_id(Some(transactional_id(unknown_producer.name)))
}

/// Tests ACL changes during a fetch session.
fn session(s: &mut Session, both: impl Fn(i16) -> klamm_wire::messages::FetchRequest) -> anyhow::Result<()> {
    const VERSION: i16 = 17;
    let begin = both(VERSION).with_session_epoch(0);
    let id = s.call_unrecorded(VERSION, &begin)?.session_id;
    anyhow::ensure!(id > 0, "no session");
    let next = |epoch| both(VERSION).with_topics(vec![]).with_session_id(id).with_session_epoch(epoch);
    s.at("session: nothing new", VERSION, next(1))?;
    super::as_restricted_client(s, &[(Read, Topic, CLOSED)], |s| {
        s.at("session: a topic is denied", VERSION, next(2))?;
        s.at("session: the topic is still denied", VERSION, next(3)).map(drop)
    })?;
    s.at("session: the topic is allowed again", VERSION, next(4))?;
    s.at("session: nothing new again", VERSION, next(5)).map(drop)
}
