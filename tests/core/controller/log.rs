//! Fetching the metadata log, and recovering it after a restart.

use klamm_metadata::{METADATA_TOPIC_ID, features};
use klamm_wire::messages::FetchRequest;
use klamm_wire::{ErrorCode, Request, Response};

use crate::harness::Harness;

#[test]
fn new_log_starts_with_leader_change_and_metadata_version() {
    let mut h = Harness::new();
    let response = h.fetch(0, 0);
    let partition = &response.topics[0].partitions[0];
    assert_eq!(response.topics[0].topic_id, METADATA_TOPIC_ID);
    assert_eq!(partition.high_watermark, 4);
    let leader = partition.current_leader.as_ref().unwrap();
    assert_eq!((leader.leader_id.0, leader.leader_epoch), (100, 1));
    let image = h.image_from_log();
    assert_eq!(image.features.level("metadata.version"), features::LATEST_METADATA_VERSION);
    assert_eq!(image.provenance.last_contained_offset, 3);
}

#[test]
fn fetch_at_log_end_waits_for_records_or_max_wait() {
    let mut h = Harness::new();
    let end = h.controller.high_watermark();
    let waiting = h.send(17, Harness::fetch_request(end, 1).into());
    assert_eq!(h.response(waiting), None);
    h.register_broker(Harness::registration(1, 1));
    let Some(Response::Fetch(response)) = h.response(waiting) else { panic!("no response") };
    assert!(!response.topics[0].partitions[0].records.is_empty());

    let end = h.controller.high_watermark();
    let waiting = h.send(17, Harness::fetch_request(end, 1).into());
    h.advance(499);
    assert_eq!(h.response(waiting), None);
    h.advance(1);
    let Some(Response::Fetch(response)) = h.response(waiting) else { panic!("no response") };
    assert!(response.topics[0].partitions[0].records.is_empty());
}

#[test]
fn delayed_fetch_completes_before_client_response() {
    let mut h = Harness::new();
    h.start_brokers(1..=1);
    let end = h.controller.high_watermark();
    let waiting = h.send(17, Harness::fetch_request(end, 1).into());
    let topic = crate::harness::creatable("t", 1, 1);
    let request = klamm_wire::messages::CreateTopicsRequest::default().with_topics(vec![topic]);
    let created = h.send(7, Request::CreateTopics(request));
    let order: Vec<_> = h
        .effects
        .iter()
        .filter_map(|effect| match effect {
            klamm_common::Effect::Reply { to, .. } => Some(*to),
            _ => None,
        })
        .collect();
    assert_eq!(order, [waiting, created]);
}

#[test]
fn diverged_fetcher_gets_diverging_epoch() {
    let mut h = Harness::new().restart(false);
    let diverging = |h: &mut Harness, offset, epoch| {
        let response = h.fetch(offset, epoch);
        response.topics[0].partitions[0].diverging_epoch.clone().map(|end| (end.epoch, end.end_offset))
    };
    // Epoch 1 covers offsets 0 to 3, and epoch 2 starts at 4.
    assert_eq!(diverging(&mut h, 4, 1), None);
    assert_eq!(diverging(&mut h, 6, 1), Some((1, 4)));
}

#[test]
fn invalid_fetches_are_rejected() {
    let mut h = Harness::new();
    let send_fetch = |h: &mut Harness, request: FetchRequest| match h.round_trip(17, request.into()) {
        Response::Fetch(response) => response,
        Response::Other(_) => panic!("expected a Fetch response"),
    };
    let good = || Harness::fetch_request(0, 0);
    assert_eq!(send_fetch(&mut h, good().with_topics(vec![])).error_code, ErrorCode::InvalidRequest);
    let other = good().with_cluster_id(Some("other".into()));
    assert_eq!(send_fetch(&mut h, other).error_code, ErrorCode::InconsistentClusterId);
    let mut epoch = good();
    epoch.topics[0].partitions[0].current_leader_epoch = 9;
    assert_eq!(send_fetch(&mut h, epoch).topics[0].partitions[0].error_code, ErrorCode::UnknownLeaderEpoch);
    let mut beyond = good();
    beyond.topics[0].partitions[0].fetch_offset = 99;
    beyond.topics[0].partitions[0].last_fetched_epoch = 1;
    assert!(send_fetch(&mut h, beyond).topics[0].partitions[0].diverging_epoch.is_some());
}

#[test]
fn metadata_survives_restart() {
    for graceful in [true, false] {
        let mut h = Harness::new();
        h.start_brokers(1..=3);
        h.create_topic("t", 4, 3, &[("retention.ms", "1")]);
        h.fence(2);
        let before = h.image().clone();
        let mut h = h.restart(graceful);
        let after = h.image().clone();
        assert_eq!((&after.topics, &after.cluster), (&before.topics, &before.cluster));
        assert_eq!((&after.configs, &after.features), (&before.configs, &before.features));
        assert_eq!(h.image_from_log().topics, before.topics);
        assert_eq!(h.controller.epoch(), 2);
        // The new controller starts a full session for a broker that was alive before.
        h.advance(8_900);
        assert!(h.image().cluster.is_active(klamm_common::NodeId(1)));
        h.advance(2_000);
        assert!(!h.image().cluster.is_active(klamm_common::NodeId(1)));
        // The broker is then unfenced again, with the same broker epoch.
        assert!(!h.heartbeat(1).is_fenced);
    }
}
