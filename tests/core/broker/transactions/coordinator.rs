//! The transaction coordinator's responses to individual requests.

use std::time::Duration;

use klamm_wire::ErrorCode;
use klamm_wire::messages::{FindCoordinatorResponse, ResponseKind};

use super::requests::*;
use crate::cluster::Cluster;

/// Starts a single broker with the topic `t`. That broker is the coordinator of `tid`.
fn one() -> Cluster {
    let mut c = Cluster::start(1, &[]);
    c.create_topic("t", 2, 1, &[]);
    assert_eq!(coordinator(&mut c, 1, "tid"), 1);
    c
}

#[test]
fn first_find_coordinator_creates_the_state_topic_with_kafkas_settings() {
    let mut c = Cluster::start(3, &[]);
    let sent = send_find(&mut c, 1, "tid");
    let ResponseKind::FindCoordinator(FindCoordinatorResponse { coordinators, .. }) = c.response(sent) else {
        panic!("unexpected response type")
    };
    let found = &coordinators[0];
    assert_eq!(error(found.error_code), ErrorCode::None);
    assert_eq!((&*found.host, found.port), ("localhost", 9090 + found.node_id.0));
    let image = c.world.metadata().expect("there is a controller");
    let topic = image.topics.by_name(STATE).expect("the topic was created");
    assert_eq!(topic.partitions.len(), 50);
    let configs = image
        .configs
        .get(&klamm_metadata::ConfigResource::topic(s(STATE)))
        .expect("the topic has a configuration");
    let configs: Vec<String> = configs.iter().map(|(key, value)| format!("{key}={value}")).collect();
    assert_eq!(
        configs,
        [
            "cleanup.policy=compact",
            "compression.type=uncompressed",
            "min.insync.replicas=2",
            "segment.bytes=104857600",
            "unclean.leader.election.enable=false"
        ]
    );
    assert_eq!(c.status(STATE, 0).replicas.len(), 3);
}

#[test]
fn new_producer_fences_the_previous_one() {
    let mut c = one();
    let (id, epoch) = init(&mut c, 1, "tid");
    assert_eq!(epoch, 0);
    assert_eq!(init(&mut c, 1, "tid"), (id, 1));
    let other = init(&mut c, 1, "other");
    assert_eq!(other.1, 0);
    assert_ne!(other.0, id);
    assert_eq!(state(&mut c, 1, "tid"), format!("Empty {id}:1"));
    // The first producer is fenced on every API.
    assert_eq!(add(&mut c, 1, "tid", (id, 0), "t"), ErrorCode::ProducerFenced);
    assert_eq!(add_as(&mut c, 1, 1, "tid", (id, 0), &[("t", 0)]), [ErrorCode::InvalidProducerEpoch]);
    assert_eq!(add_offsets(&mut c, 1, 4, "tid", (id, 0), "g"), ErrorCode::ProducerFenced);
    assert_eq!(add_offsets(&mut c, 1, 1, "tid", (id, 0), "g"), ErrorCode::InvalidProducerEpoch);
    assert_eq!(end_as(&mut c, 1, 4, "tid", (id, 0), true), Err(ErrorCode::ProducerFenced));
    assert_eq!(end_as(&mut c, 1, 1, "tid", (id, 0), true), Err(ErrorCode::InvalidProducerEpoch));
    assert_eq!(end_as(&mut c, 1, 5, "tid", (id, 0), true), Err(ErrorCode::ProducerFenced));
    assert_eq!(state(&mut c, 1, "tid"), format!("Empty {id}:1"));
}

#[test]
fn producer_can_bump_only_its_own_epoch() {
    let mut c = one();
    let (id, _) = init(&mut c, 1, "tid");
    let mut recover = |version, producer| init_as(&mut c, 1, version, init_request("tid", 60_000, producer));
    assert_eq!(recover(5, (id, 0)), Ok((id, 1)));
    assert_eq!(recover(5, (id, 0)), Ok((id, 1)), "a retry gets the same epoch");
    assert_eq!(recover(5, (id, 1)), Ok((id, 2)));
    assert_eq!(recover(5, (id, 0)), Err(ErrorCode::ProducerFenced));
    assert_eq!(recover(3, (id, 0)), Err(ErrorCode::InvalidProducerEpoch));
    assert_eq!(recover(5, (id + 1000, 2)), Err(ErrorCode::ProducerFenced));
    assert_eq!(recover(5, (id, 7)), Err(ErrorCode::ProducerFenced), "an epoch from the future");
    assert_eq!(recover(5, (id, -1)), Err(ErrorCode::InvalidRequest));
    assert_eq!(recover(5, (-1, 2)), Err(ErrorCode::InvalidRequest));
    assert_eq!(recover(5, (id, i16::MAX)), Err(ErrorCode::ProducerFenced));
    assert_eq!(state(&mut c, 1, "tid"), format!("Empty {id}:2"));
}

#[test]
fn transaction_timeout_is_validated() {
    let mut c = Cluster::start(1, &[("transaction.max.timeout.ms", "1000")]);
    assert_eq!(coordinator(&mut c, 1, "tid"), 1);
    for (timeout, expected) in [
        (1001, Some(ErrorCode::InvalidTransactionTimeout)),
        (i32::MAX, Some(ErrorCode::InvalidTransactionTimeout)),
        (0, Some(ErrorCode::InvalidTransactionTimeout)),
        (-1, Some(ErrorCode::InvalidTransactionTimeout)),
        (i32::MIN, Some(ErrorCode::InvalidTransactionTimeout)),
        (1000, None),
    ] {
        assert_eq!(
            init_as(&mut c, 1, 5, init_request("tid", timeout, (-1, -1))).err(),
            expected,
            "{timeout}"
        );
    }
    assert_eq!(init_as(&mut c, 1, 5, init_request("", 1000, (-1, -1))), Err(ErrorCode::InvalidRequest));
}

#[test]
fn invalid_requests_change_nothing() {
    let mut c = one();
    let producer = init(&mut c, 1, "tid");
    let before = state(&mut c, 1, "tid");
    let stranger = (producer.0 + 1000, 0);
    assert_eq!(add(&mut c, 1, "nobody", producer, "t"), ErrorCode::InvalidProducerIdMapping);
    assert_eq!(add(&mut c, 1, "tid", stranger, "t"), ErrorCode::InvalidProducerIdMapping);
    assert_eq!(add(&mut c, 1, "tid", (producer.0, 5), "t"), ErrorCode::ProducerFenced);
    assert_eq!(add(&mut c, 1, "tid", (producer.0, -1), "t"), ErrorCode::ProducerFenced);
    assert_eq!(add(&mut c, 1, "", producer, "t"), ErrorCode::InvalidRequest);
    // If any partition does not exist, none is added.
    assert_eq!(
        add_as(&mut c, 1, 3, "tid", producer, &[("t", 0), ("t", 2), ("u", 0), ("t", -1)]),
        [
            ErrorCode::OperationNotAttempted,
            ErrorCode::UnknownTopicOrPartition,
            ErrorCode::UnknownTopicOrPartition,
            ErrorCode::UnknownTopicOrPartition
        ]
    );
    for version in [4, 5] {
        let mut end = |id: &str, producer, commit| end_as(&mut c, 1, version, id, producer, commit);
        assert_eq!(end("nobody", producer, true), Err(ErrorCode::InvalidProducerIdMapping));
        assert_eq!(end("", producer, true), Err(ErrorCode::InvalidRequest));
        assert_eq!(end("tid", stranger, true), Err(ErrorCode::InvalidProducerIdMapping));
        assert_eq!(end("tid", (producer.0, 5), false), Err(ErrorCode::ProducerFenced));
        assert_eq!(end("tid", (producer.0, i16::MAX), false), Err(ErrorCode::ProducerFenced));
        assert_eq!(end("tid", (producer.0, i16::MIN), false), Err(ErrorCode::ProducerFenced));
        assert_eq!(end("tid", producer, true), Err(ErrorCode::InvalidTxnState), "nothing to commit");
    }
    assert_eq!(end_as(&mut c, 1, 4, "tid", producer, false), Err(ErrorCode::InvalidTxnState));
    assert_eq!(add_batch(&mut c, 1, vec![]), []);
    assert_eq!(state(&mut c, 1, "tid"), before);
    assert_eq!(state(&mut c, 1, "nobody"), "TRANSACTIONAL_ID_NOT_FOUND");
    assert_eq!(state(&mut c, 1, ""), "INVALID_REQUEST");
}

#[test]
fn add_partitions_handles_batched_transactions() {
    let mut c = one();
    let first = init(&mut c, 1, "first");
    let second = init(&mut c, 1, "second");
    assert_eq!(add(&mut c, 1, "first", first, "t"), ErrorCode::None);
    let responses = add_batch(
        &mut c,
        1,
        vec![
            transaction("first", first, true, &[("t", 0), ("t", 1)]),
            transaction("second", second, true, &[("t", 0)]),
            transaction("second", second, false, &[("t", 1)]),
            transaction("first", (first.0, 9), true, &[("t", 0)]),
            transaction("nobody", first, true, &[("t", 0)]),
            transaction("first", first, true, &[("u", 0), ("t", 0)]),
        ],
    );
    use ErrorCode as E;
    let expected: [(&str, &[E]); 6] = [
        ("first", &[E::None, E::TransactionAbortable]),
        ("second", &[E::TransactionAbortable]),
        ("second", &[E::None]),
        ("first", &[E::ProducerFenced]),
        ("nobody", &[E::InvalidProducerIdMapping]),
        ("first", &[E::UnknownTopicOrPartition, E::OperationNotAttempted]),
    ];
    let expected: Vec<_> = expected.iter().map(|(id, errors)| ((*id).to_owned(), errors.to_vec())).collect();
    assert_eq!(responses, expected);
    assert_eq!(state(&mut c, 1, "first"), format!("Ongoing {}:0 t[0]", first.0));
    assert_eq!(state(&mut c, 1, "second"), format!("Ongoing {}:0 t[1]", second.0));
}

#[test]
fn add_offsets_adds_the_groups_offsets_partition() {
    let mut c = Cluster::start(1, &[("offsets.topic.num.partitions", "5")]);
    assert_eq!(coordinator(&mut c, 1, "tid"), 1);
    let producer = init(&mut c, 1, "tid");
    assert_eq!(add_offsets(&mut c, 1, 4, "tid", producer, "hello"), ErrorCode::None);
    // "hello".hashCode() is 99162322.
    assert_eq!(state(&mut c, 1, "tid"), format!("Ongoing {}:0 __consumer_offsets[2]", producer.0));
}

#[test]
fn with_kip_890_an_empty_transaction_can_be_aborted() {
    let mut c = one();
    let (id, _) = init(&mut c, 1, "tid");
    assert_eq!(end_as(&mut c, 1, 5, "tid", (id, 0), false), Ok((id, 1)));
    wait_for_state(&mut c, 1, "tid", &format!("CompleteAbort {id}:1"));
    assert_eq!(end_as(&mut c, 1, 5, "tid", (id, 0), false), Ok((id, 1)), "a retry");
    assert_eq!(end_as(&mut c, 1, 5, "tid", (id, 0), true), Err(ErrorCode::InvalidTxnState));
    assert_eq!(end_as(&mut c, 1, 5, "tid", (id, 1), false), Ok((id, 2)), "another empty transaction");
    assert_eq!(end_as(&mut c, 1, 5, "tid", (id, 2), true), Err(ErrorCode::InvalidTxnState));
    wait_for_state(&mut c, 1, "tid", &format!("CompleteAbort {id}:2"));
}

#[test]
fn transactions_are_listed_by_state_producer_duration_and_pattern() {
    let mut c = one();
    let a = init(&mut c, 1, "a");
    assert_eq!(add(&mut c, 1, "a", a, "t"), ErrorCode::None);
    c.run(Duration::from_secs(10));
    let b = init(&mut c, 1, "b");
    assert_eq!(add(&mut c, 1, "b", b, "t"), ErrorCode::None);
    let d = init(&mut c, 1, "d");
    let (a_line, b_line) = (format!("a {} Ongoing", a.0), format!("b {} Ongoing", b.0));
    let d_line = format!("d {} Empty", d.0);
    let all = vec![a_line.clone(), b_line.clone(), d_line.clone()];
    let mut listed = |states: &[&str], producers: &[i64], duration, pattern| {
        list(&mut c, 1, states, producers, duration, pattern)
    };
    assert_eq!(listed(&[], &[], -1, None), Ok((all.clone(), vec![])));
    assert_eq!(listed(&["Ongoing"], &[], -1, None), Ok((vec![a_line.clone(), b_line.clone()], vec![])));
    assert_eq!(
        listed(&["Empty", "empty"], &[], -1, None),
        Ok((vec![d_line.clone()], vec!["empty".to_owned()]))
    );
    assert_eq!(listed(&[], &[b.0, 12_345], -1, None), Ok((vec![b_line], vec![])));
    assert_eq!(listed(&["Ongoing"], &[], 9_000, None), Ok((vec![a_line.clone()], vec![])));
    assert_eq!(listed(&["Nonsense"], &[], -1, None), Ok((vec![], vec!["Nonsense".to_owned()])));
    assert_eq!(listed(&[], &[], i64::MIN, Some("")), Ok((all, vec![])));
    assert_eq!(listed(&[], &[], -1, Some("[ad]")), Ok((vec![a_line, d_line], vec![])));
    assert_eq!(listed(&[], &[], -1, Some("(")), Err(ErrorCode::InvalidRegularExpression));
}

#[test]
fn unused_transactional_id_expires() {
    let hour = Duration::from_secs(3600);
    let mut c = Cluster::start(1, &[("transactional.id.expiration.ms", "7200000")]);
    c.create_topic("t", 1, 1, &[]);
    assert_eq!(coordinator(&mut c, 1, "idle"), 1);
    c.run(Duration::from_secs(1));
    let (idle, _) = init(&mut c, 1, "idle");
    c.run(hour + hour / 2);
    let busy = init(&mut c, 1, "busy");
    c.run(hour);
    assert_eq!(
        state(&mut c, 1, "idle"),
        format!("Empty {idle}:0"),
        "the ID expires only at the next cleanup"
    );
    c.run(hour);
    assert_eq!(state(&mut c, 1, "idle"), "TRANSACTIONAL_ID_NOT_FOUND");
    assert_eq!(state(&mut c, 1, "busy"), format!("Empty {}:0", busy.0));
    // The ID can be reused, with a new producer ID.
    let again = init(&mut c, 1, "idle");
    assert_eq!((again.1, again.0 > busy.0), (0, true));
}
