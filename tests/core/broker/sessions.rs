//! Incremental fetch sessions (KIP-227), from the client's side.

use std::time::Duration;

use bytes::BytesMut;
use klamm_common::Rng;
use klamm_sorted::SortedMap;
use klamm_wire::messages::FetchRequest;
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic, ForgottenTopic};
use klamm_wire::record::batch::BatchIter;
use klamm_wire::{ErrorCode, FetchResponse, Uuid};

use crate::cluster::{Cluster, topic_name};

/// Builds a session fetch of these (partition, offset) pairs, by topic name.
fn request(session_id: i32, epoch: i32, partitions: &[(i32, i64)]) -> FetchRequest {
    let requested = partitions.iter().map(|(partition, offset)| {
        FetchPartition::default()
            .with_partition(*partition)
            .with_fetch_offset(*offset)
            .with_current_leader_epoch(-1)
            .with_last_fetched_epoch(-1)
            .with_partition_max_bytes(1 << 20)
    });
    let topics = match partitions {
        [] => Vec::new(),
        _ => vec![FetchTopic::default().with_topic(topic_name("t")).with_partitions(requested.collect())],
    };
    FetchRequest::default()
        .with_replica_id((-1).into())
        .with_max_wait_ms(100)
        .with_min_bytes(1)
        .with_max_bytes(1 << 25)
        .with_session_id(session_id)
        .with_session_epoch(epoch)
        .with_topics(topics)
}

fn call(c: &mut Cluster, request: FetchRequest) -> FetchResponse {
    let sent = c.send(1, 12, request);
    c.wait_for("a response", Duration::from_secs(1), |c| c.outcome(sent).is_some());
    c.fetched(sent).clone()
}

/// Returns (partition, has records, high watermark) for each partition of a response.
fn seen(response: &FetchResponse) -> Vec<(i32, bool, i64)> {
    let partitions = response.topics.iter().flat_map(|topic| &topic.partitions);
    partitions.map(|p| (p.partition, p.records_len() > 0, p.high_watermark)).collect()
}

fn cluster() -> Cluster {
    let mut c = Cluster::start(1, &[]);
    c.create_topic("t", 3, 1, &[]);
    c
}

#[test]
fn incremental_fetch_returns_only_changed_partitions() {
    let mut c = cluster();
    let first = call(&mut c, request(0, 0, &[(0, 0), (1, 0), (2, 0)]));
    assert_ne!(first.session_id, 0);
    assert_eq!(
        seen(&first),
        [(0, false, 0), (1, false, 0), (2, false, 0)],
        "a full response includes every partition"
    );
    let id = first.session_id;

    c.produce("t", 1, "a");
    let second = call(&mut c, request(id, 1, &[]));
    assert_eq!(seen(&second), [(1, true, 1)]);
    // The fetch offset was not updated, so the broker sends the same records again.
    let third = call(&mut c, request(id, 2, &[]));
    assert_eq!(seen(&third), [(1, true, 1)]);
    let fourth = call(&mut c, request(id, 3, &[(1, 1)]));
    assert_eq!(seen(&fourth), []);
    assert_eq!(fourth.session_id, id);

    c.produce("t", 0, "a");
    c.produce("t", 2, "a");
    let fifth = call(&mut c, request(id, 4, &[]));
    assert_eq!(seen(&fifth), [(0, true, 1), (2, true, 1)]);
}

#[test]
fn delayed_incremental_fetch_completes_on_new_records() {
    let mut c = cluster();
    let id = call(&mut c, request(0, 0, &[(0, 0), (1, 0)])).session_id;
    let connection = c.connect(1);
    let sent = c.send_over(connection, 12, request(id, 1, &[]));
    assert_eq!(c.outcome(sent), None);
    c.connect(1);
    c.produce("t", 1, "a");
    assert_eq!(seen(c.fetched(sent)), [(1, true, 1)]);
}

#[test]
fn forgotten_partition_is_omitted() {
    let mut c = cluster();
    let id = call(&mut c, request(0, 0, &[(0, 0), (1, 0)])).session_id;
    let mut forget = request(id, 1, &[]);
    forget.forgotten_topics_data =
        vec![ForgottenTopic::default().with_topic(topic_name("t")).with_partitions(vec![1])];
    c.produce("t", 1, "a");
    c.produce("t", 0, "a");
    assert_eq!(seen(&call(&mut c, forget)), [(0, true, 1)]);
}

#[test]
fn session_without_partitions_is_closed() {
    let mut c = cluster();
    let id = call(&mut c, request(0, 0, &[(0, 0)])).session_id;
    let mut forget = request(id, 1, &[]);
    forget.forgotten_topics_data =
        vec![ForgottenTopic::default().with_topic(topic_name("t")).with_partitions(vec![0])];
    let response = call(&mut c, forget);
    assert_eq!((response.error_code, response.session_id), (ErrorCode::None, 0));
    assert_eq!(call(&mut c, request(id, 2, &[])).error_code, ErrorCode::FetchSessionIdNotFound);
}

#[test]
fn invalid_session_ids_and_epochs_are_rejected() {
    let mut c = cluster();
    let id = call(&mut c, request(0, 0, &[(0, 0)])).session_id;
    assert_eq!(call(&mut c, request(id, 5, &[])).error_code, ErrorCode::InvalidFetchSessionEpoch);
    let other = if id == 1 { 2 } else { id - 1 };
    assert_eq!(call(&mut c, request(other, 1, &[])).error_code, ErrorCode::FetchSessionIdNotFound);
    let sent = c.send(1, 13, request(id, 1, &[]));
    assert_eq!(c.fetched(sent).error_code, ErrorCode::FetchSessionTopicIdError);
    assert_eq!(call(&mut c, request(id, 1, &[])).error_code, ErrorCode::None, "errors change nothing");
}

#[test]
fn unknown_partition_is_reported_in_every_response() {
    let mut c = cluster();
    let first = call(&mut c, request(0, 0, &[(0, 0), (7, 0)]));
    let errors = |r: &FetchResponse| {
        let partitions = r.topics.iter().flat_map(|t| &t.partitions);
        partitions.map(|p| (p.partition, p.error_code)).collect::<Vec<_>>()
    };
    assert!(errors(&first).contains(&(7, ErrorCode::UnknownTopicOrPartition)));
    let second = call(&mut c, request(first.session_id, 1, &[]));
    assert_eq!(errors(&second), [(7, ErrorCode::UnknownTopicOrPartition)]);
}

#[test]
fn a_deleted_topic_is_not_confused_with_its_successor() {
    let mut c = cluster();
    c.produce("t", 0, "a");
    let id = call(&mut c, request(0, 0, &[(0, 1), (1, 0)])).session_id;
    c.delete_topic("t");
    c.create_topic("other", 3, 1, &[]);
    c.produce("other", 0, "a");
    let response = call(&mut c, request(id, 1, &[]));
    let errors: Vec<_> = response.topics.iter().flat_map(|t| &t.partitions).map(|p| p.error_code).collect();
    assert_eq!(errors, [ErrorCode::UnknownTopicOrPartition; 2]);
    c.create_topic("t", 3, 1, &[]);
    c.produce("t", 1, "b");
    let response = call(&mut c, request(id, 2, &[(0, 0)]));
    assert_eq!(seen(&response).len(), 2);
    assert!(seen(&response).contains(&(1, true, 1)));
}

/// Sends the request by topic ID, in version 13.
fn by_id(c: &mut Cluster, id: Uuid, mut request: FetchRequest) -> FetchResponse {
    for topic in &mut request.topics {
        topic.topic_id = id;
    }
    let sent = c.send(1, 13, request);
    c.wait_for("a response", Duration::from_secs(1), |c| c.outcome(sent).is_some());
    c.fetched(sent).clone()
}

fn errors(response: &FetchResponse) -> Vec<(i32, ErrorCode)> {
    let partitions = response.topics.iter().flat_map(|topic| &topic.partitions);
    partitions.map(|p| (p.partition, p.error_code)).collect()
}

#[test]
fn session_reports_errors_by_name_for_a_resolved_topic_id() {
    let mut c = cluster();
    let id = c.topic_id("t");
    let session = by_id(&mut c, id, request(0, 0, &[(0, 0), (1, 0)])).session_id;
    c.delete_topic("t");
    let gone = [(0, ErrorCode::UnknownTopicOrPartition), (1, ErrorCode::UnknownTopicOrPartition)];
    for epoch in 1..3 {
        assert_eq!(errors(&by_id(&mut c, id, request(session, epoch, &[]))), gone);
    }
    let fresh = by_id(&mut c, id, request(0, -1, &[(0, 0)]));
    assert_eq!(errors(&fresh), [(0, ErrorCode::UnknownTopicId)], "the ID is unknown outside the session");
    c.create_topic("t", 3, 1, &[]);
    let another = [(0, ErrorCode::InconsistentTopicId), (1, ErrorCode::InconsistentTopicId)];
    assert_eq!(errors(&by_id(&mut c, id, request(session, 3, &[]))), another);
}

#[test]
fn deleting_a_topic_completes_its_delayed_fetches() {
    for (session, epoch) in [(false, -1), (true, 1)] {
        let mut c = cluster();
        let id = if session { call(&mut c, request(0, 0, &[(0, 0), (1, 0)])).session_id } else { 0 };
        let partitions: &[(i32, i64)] = if session { &[] } else { &[(0, 0), (1, 0)] };
        let connection = c.connect(1);
        let waiting = request(id, epoch, partitions).with_max_wait_ms(60_000);
        let sent = c.send_over(connection, 12, waiting);
        assert_eq!(c.outcome(sent), None);
        c.connect(1);
        c.delete_topic("t");
        let gone = [(0, ErrorCode::UnknownTopicOrPartition), (1, ErrorCode::UnknownTopicOrPartition)];
        assert_eq!(errors(c.fetched(sent)), gone, "in a session: {session}");
    }
}

#[test]
fn full_cache_shard_evicts_only_stale_or_lower_priority_sessions() {
    let mut c = Cluster::start(1, &[("max.incremental.fetch.session.cache.slots", "23")]);
    c.create_topic("t", 3, 1, &[]);
    for _ in 0..16 {
        assert_ne!(call(&mut c, request(0, 0, &[(0, 0)])).session_id, 0);
    }
    assert_eq!(call(&mut c, request(0, 0, &[(0, 0)])).session_id, 0, "the seven leftover slots are unused");
    c.run(Duration::from_secs(121));
    assert_ne!(call(&mut c, request(0, 0, &[(0, 0)])).session_id, 0, "a stale session is evicted");
}

#[test]
fn cache_with_fewer_than_eight_slots_creates_no_sessions() {
    let mut c = Cluster::start(1, &[("max.incremental.fetch.session.cache.slots", "7")]);
    c.create_topic("t", 3, 1, &[]);
    for _ in 0..9 {
        assert_eq!(call(&mut c, request(0, 0, &[(0, 0)])).session_id, 0);
    }
}

#[test]
fn partitions_are_returned_in_session_order() {
    let mut c = cluster();
    let id = call(&mut c, request(0, 0, &[(2, 0), (0, 0), (1, 0), (7, 0)])).session_id;
    // Produce in a different order than the session's.
    for partition in [1, 0, 2] {
        c.produce("t", partition, "0123456789");
    }
    let mut turns = Vec::new();
    for epoch in 1..7 {
        let mut next = request(id, epoch, &[]);
        next.max_bytes = 1;
        let response = call(&mut c, next);
        assert_eq!(errors(&response).last(), Some(&(7, ErrorCode::UnknownTopicOrPartition)));
        turns.extend(seen(&response).into_iter().find(|(_, records, _)| *records).map(|found| found.0));
    }
    assert_eq!(turns, [2, 0, 1, 2, 0, 1]);
}

#[test]
fn unknown_topic_ids_precede_unknown_partitions() {
    let mut c = cluster();
    let id = c.topic_id("t");
    let of = |id: Uuid, partitions: &[(i32, i64)]| {
        let mut topics = request(0, 0, partitions).topics;
        for topic in &mut topics {
            topic.topic = topic_name("");
            topic.topic_id = id;
        }
        topics
    };
    let topics = [of(id, &[(9, 0), (1, 0)]), of(Uuid::from_u128(77), &[(0, 0)]), of(id, &[(0, 0)])].concat();
    let sent = c.send(1, 16, request(0, -1, &[]).with_topics(topics));
    c.wait_for("a response", Duration::from_secs(1), |c| c.outcome(sent).is_some());
    let sent_position = errors(c.fetched(sent));
    let (known, unknown) = sent_position.split_at(2);
    assert_eq!(known, [(1, ErrorCode::None), (0, ErrorCode::None)]);
    assert_eq!(unknown, [(0, ErrorCode::UnknownTopicId), (9, ErrorCode::UnknownTopicOrPartition)]);
}

#[test]
fn partitions_rotate_when_one_response_cannot_hold_all() {
    let mut c = cluster();
    for partition in 0..3 {
        for _ in 0..4 {
            c.produce("t", partition, "0123456789");
        }
    }
    let mut full = request(0, 0, &[(0, 0), (1, 0), (2, 0)]);
    full.max_bytes = 1;
    let first = call(&mut c, full);
    let id = first.session_id;
    let mut positions = [0_i64; 3];
    let mut turns = Vec::new();
    let mut response = first;
    for epoch in 1..12 {
        let with_records = seen(&response).into_iter().filter(|(_, records, _)| *records);
        let partition = with_records.map(|(partition, ..)| partition).next().unwrap();
        turns.push(partition);
        positions[partition as usize] += 1;
        let mut next = request(id, epoch, &[(partition, positions[partition as usize])]);
        next.max_bytes = 1;
        response = call(&mut c, next);
    }
    // The first fetch of a session does not rotate the order, but each later one does.
    assert_eq!(turns[..7], [0, 0, 1, 2, 0, 1, 2], "every partition was served");
    assert_eq!(positions.iter().sum::<i64>(), 11);
    assert!(positions.iter().all(|p| (3..=4).contains(p)), "{positions:?}");
}

/// A consumer that maintains a session like Kafka's: it sends only its changes and trusts the
/// responses.
#[derive(Default)]
struct Reader {
    id: i32,
    epoch: i32,
    /// For each partition: the position, and the position last sent to the broker.
    positions: SortedMap<i32, (i64, Option<i64>)>,
    forgotten: Vec<i32>,
    high_watermarks: SortedMap<i32, i64>,
}

impl Reader {
    fn request(&mut self, max_bytes: i32, min_bytes: i32) -> FetchRequest {
        let unsent: Vec<(i32, i64)> = self
            .positions
            .iter()
            .filter(|(_, (position, sent_position))| *sent_position != Some(*position))
            .map(|(partition, (position, _))| (*partition, *position))
            .collect();
        for (position, sent_position) in self.positions.values_mut() {
            *sent_position = Some(*position);
        }
        let mut request = request(self.id, self.epoch, &unsent);
        request.max_bytes = max_bytes;
        request.min_bytes = min_bytes;
        if !self.forgotten.is_empty() {
            let partitions = std::mem::take(&mut self.forgotten);
            request.forgotten_topics_data =
                vec![ForgottenTopic::default().with_topic(topic_name("t")).with_partitions(partitions)];
        }
        request
    }

    fn apply_response(&mut self, response: &FetchResponse) {
        assert_eq!(response.error_code, ErrorCode::None);
        self.id = response.session_id;
        self.epoch += 1;
        for partition in response.topics.iter().flat_map(|topic| &topic.partitions) {
            assert_eq!(partition.error_code, ErrorCode::None);
            self.high_watermarks.insert(partition.partition, partition.high_watermark);
            let Some((position, _)) = self.positions.get_mut(&partition.partition) else {
                panic!("partition {} was forgotten", partition.partition)
            };
            let mut bytes = BytesMut::new();
            partition.records.iter().for_each(|slice| bytes.extend_from_slice(slice));
            for batch in BatchIter::new(bytes.freeze()) {
                let header = batch.expect("a complete batch").header;
                assert_eq!(header.base_offset, *position, "no record is skipped or duplicated");
                *position = header.next_offset();
            }
        }
    }
}

#[test]
fn session_eventually_delivers_every_record() {
    for seed in 0..40 {
        let mut rng = Rng::stream(seed, "reader");
        let mut c = Cluster::start(1, &[]);
        c.create_topic("t", 5, 1, &[]);
        let mut ends = [0_i64; 5];
        let mut reader = Reader::default();
        for partition in 0..5 {
            reader.positions.insert(partition, (0, None));
        }
        for _ in 0..60 {
            for _ in 0..rng.below(4) {
                let partition = rng.below(5) as i32;
                c.produce("t", partition, "0123456789");
                ends[partition as usize] += 1;
            }
            let partition = rng.below(5) as i32;
            if rng.chance(0.2) && reader.epoch > 0 {
                // Pausing forgets a partition, and resuming adds it again.
                if let Some((position, sent_position)) = reader.positions.get(&partition).copied() {
                    if sent_position.is_some() && reader.positions.len() > 1 {
                        reader.positions.remove(&partition);
                        reader.forgotten.push(partition);
                        reader.high_watermarks.insert(partition, -position - 1);
                    }
                } else if !reader.forgotten.contains(&partition) {
                    let position = -reader.high_watermarks[&partition] - 1;
                    reader.positions.insert(partition, (position, None));
                }
            }
            let max_bytes = [1, 100, 1 << 20][rng.below(3) as usize];
            let request = reader.request(max_bytes, [0, 1, 500][rng.below(3) as usize]);
            reader.apply_response(&call(&mut c, request));
        }
        let names: Vec<i32> = reader.positions.keys().copied().collect();
        for _ in 0..200 {
            let request = reader.request(1 << 20, 0);
            reader.apply_response(&call(&mut c, request));
        }
        for partition in names {
            let end = ends[partition as usize];
            assert_eq!(reader.positions[&partition].0, end, "seed {seed}");
            assert_eq!(reader.high_watermarks[&partition], end, "seed {seed}");
        }
    }
}
