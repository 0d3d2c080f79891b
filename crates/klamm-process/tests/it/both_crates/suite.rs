//! The tests. They use only what both crates have.

use std::time::Duration;

use klamm_tests::{TIMEOUT, wait_until};

use super::api::fault::Peer;
use super::api::state::World;
use super::api::{ApiKey, Error, ErrorCode, ErrorKind, NodeId, ProducerRecord, TestResult, run_scenario};
use super::builder;

#[test]
fn leader_crash_fails_over_and_recovers() -> Result<(), Error> {
    let cluster = builder().topic("orders", 6, 3).start_blocking()?;
    assert_eq!(cluster.bootstrap_servers().split(',').count(), 3);
    let leader = cluster.partition("orders", 0)?.leader.expect("a new topic has leaders");
    cluster.broker(leader)?.crash()?;
    assert!(!cluster.broker(leader)?.is_up());
    cluster.clock().advance(Duration::from_secs(10));
    let next = cluster.wait_for_new_leader("orders", 0, leader)?;
    assert_ne!(next, leader);
    cluster.broker(leader)?.restart()?;
    cluster.clock().advance(Duration::from_secs(10));
    cluster.wait_until(|world| world.partition("orders", 0).is_some_and(|status| status.is_settled()))
}

#[test]
fn clock_can_be_paused_advanced_and_scaled() -> Result<(), Error> {
    let cluster = builder().brokers(1).start_blocking()?;
    let clock = cluster.clock();
    clock.pause();
    let before = clock.elapsed();
    clock.advance(Duration::from_secs(3_600));
    assert_eq!((clock.elapsed() - before).as_secs_f64().round(), 3_600.0);
    clock.resume();
    clock.scale(1_000.0);
    assert!(
        wait_until(TIMEOUT, || (clock.elapsed() - before > Duration::from_secs(3_610)).then_some(()))
            .is_some()
    );
    Ok(())
}

#[test]
fn scale_of_zero_stops_clock_until_next_scale() -> Result<(), Error> {
    let cluster = builder().brokers(1).start_blocking()?;
    let clock = cluster.clock();
    clock.scale(0.0);
    let before = clock.elapsed();
    clock.resume();
    assert_eq!(clock.elapsed(), before);
    clock.scale(1e9);
    assert!(wait_until(TIMEOUT, || (clock.elapsed() > before).then_some(())).is_some());
    Ok(())
}

#[test]
fn active_controller_crash_fails_over() -> Result<(), Error> {
    let cluster = builder().controllers(3).start_blocking()?;
    let active = cluster.active_controller().expect("a ready cluster has an active controller");
    cluster.controller(active)?.crash()?;
    cluster.clock().advance(Duration::from_secs(10));
    cluster.wait_until(|world| world.active_controller().is_some_and(|now| now != active))?;
    cluster.controller(active)?.restart()?;
    cluster.wait_until(|world| world.is_ready())
}

#[test]
fn cut_broker_leaves_the_isr_until_it_is_healed() -> Result<(), Error> {
    let cluster = builder().topic("t", 1, 3).start_blocking()?;
    let cut = cluster.network().cut(3, Peer::Anyone)?;
    cluster.clock().advance(Duration::from_secs(35));
    cluster
        .wait_until(|world| world.partition("t", 0).is_some_and(|status| !status.isr.contains(&NodeId(3))))?;
    cluster.network().heal();
    assert!(!cut.is_armed());
    cluster.clock().advance(Duration::from_secs(35));
    cluster.wait_until(|world| world.partition("t", 0).is_some_and(|status| status.isr.len() == 3))
}

#[test]
fn heal_all_disarms_request_faults_that_have_not_fired() -> Result<(), Error> {
    let cluster = builder().topic("t", 1, 3).faults_may_not_fire().start_blocking()?;
    let faults = [
        cluster.faults().on(ApiKey::Produce).topic("t").nth(2).drop_response()?,
        cluster.lose_ack("t")?,
        cluster.reject_produce("t", ErrorCode::InvalidRecord)?,
        cluster.not_enough_replicas("t")?,
        cluster.faults().on(ApiKey::OffsetCommit).group("g").hold()?,
        cluster.limit_api_version(1, ApiKey::Produce, 7)?,
        cluster.lose_unreplicated_records("t", 0)?,
    ];
    assert!(faults.iter().all(|fault| fault.is_armed() && fault.fired() == 0));
    cluster.faults().heal_all();
    assert!(faults.iter().all(|fault| !fault.is_armed()));
    Ok(())
}

#[test]
fn request_fault_stays_armed_until_it_is_healed() -> Result<(), Error> {
    let cluster = builder().topic("t", 1, 3).start_blocking()?;
    let fault = cluster.faults().on_client(ApiKey::Produce).error(ErrorCode::InvalidRecord)?;
    for fired in 1..=2 {
        assert!(cluster.produce("t", "rejected").is_err());
        assert!(fault.is_armed());
        assert_eq!(fault.fired(), fired);
    }
    cluster.faults().heal_all();
    cluster.produce("t", "accepted")?;
    assert_eq!(cluster.records("t", 0)?.len(), 1);
    Ok(())
}

#[test]
fn every_kind_of_fault_is_listed_and_can_be_unfired() -> Result<(), Error> {
    let cluster = builder().topic("t", 1, 3).start_blocking()?;
    let injected = [
        cluster.rebalance_mid_batch("g")?,
        cluster.lose_unreplicated_records("t", 0)?,
        cluster.time_out_next_transaction("tx")?,
        cluster.faults().on(ApiKey::OffsetCommit).group("g").drop_response()?,
    ];
    assert_eq!(cluster.faults().list().len(), injected.len());
    assert_eq!(cluster.faults().unfired().len(), injected.len());
    for fault in injected {
        let _ = fault.may_not_fire();
    }
    Ok(())
}

#[test]
fn maintenance_calls_return_when_they_are_done() -> Result<(), Error> {
    let cluster = builder().brokers(1).topic("t", 1, 1).start_blocking()?;
    cluster.insert_tombstone("t", 0, Some("k"))?;
    cluster.rolling_restart()?;
    assert_eq!(cluster.records("t", 0)?.len(), 1);
    cluster.recreate_topic("t")?;
    assert!(cluster.records("t", 0)?.is_empty());
    Ok(())
}

#[test]
fn stale_broker_does_not_see_that_its_partition_has_no_leader() -> Result<(), Error> {
    let cluster = builder().topic("t", 1, 3).start_blocking()?;
    let stale = cluster.stale_metadata(1)?;
    let leaderless = cluster.remove_leader("t", 0)?;
    let epochs = |world: &World| {
        let logs = world.partition("t", 0).unwrap().logs;
        [1, 2].map(|broker| logs[&NodeId(broker)].leader_epoch)
    };
    cluster.wait_until(|world| epochs(world) == [0, 1])?;
    assert_eq!((cluster.partition("t", 0)?.leader, stale.fired() > 0), (None, true));
    leaderless.heal();
    stale.heal();
    cluster.wait_until(|world| epochs(world) == [2, 2])
}

#[test]
fn recipes_change_the_records_and_the_brokers() -> Result<(), Error> {
    let cluster = builder().topic("t", 1, 3).start_blocking()?;
    cluster.insert_poison_pill("t", 0, Some("k"))?;
    cluster.insert_tombstone("t", 0, None)?;
    let records = cluster.records("t", 0)?;
    let records =
        Vec::from_iter(records.iter().map(|record| (record.key.as_deref(), record.value.is_some())));
    assert_eq!(records, [(Some(&b"k"[..]), true), (Some(&b"k"[..]), false)]);
    cluster.add_broker(4)?;
    cluster.wait_until(|world| world.is_up(NodeId(4)))
}

#[test]
fn replaced_disk_loses_the_only_replica() -> Result<(), Error> {
    let cluster = builder().brokers(1).topic("t", 1, 1).start_blocking()?;
    cluster.insert_poison_pill("t", 0, None)?;
    cluster.broker(1)?.stop()?;
    cluster.replace_disk(1)?;
    cluster.broker(1)?.restart()?;
    cluster.wait_until(|world| world.partition("t", 0).is_some_and(|status| status.log_end() == Some(0)))
}

#[test]
fn missing_subject_is_an_error() -> Result<(), Error> {
    let cluster = builder().topic("t", 1, 3).start_blocking()?;
    assert_eq!(cluster.partition("t", 1).unwrap_err().kind(), ErrorKind::NotFound);
    assert!(cluster.broker(9).is_err());
    assert!(cluster.redeliver("missing", 1).is_err());
    assert!(cluster.time_out_transaction("missing").is_err());
    Ok(())
}

#[test]
fn condition_can_read_a_fault_and_the_cluster() -> TestResult {
    let cluster = builder().topic("orders", 1, 3).faults_must_fire().start_blocking()?;
    let lost = cluster.faults().on(ApiKey::Produce).topic("orders").nth(1).drop_response()?;
    let too_early = cluster.wait_until_for(Duration::from_millis(20), |_| lost.fired() == 1);
    assert!(matches!(too_early, Err(Error::Timeout { .. })));
    cluster.run("producer shop idempotence=#true retries=5\nsend shop book")?;
    cluster.wait_until(|_| lost.fired() == 1 && !cluster.clock().elapsed().is_zero())?;
    cluster.wait_until(|_| cluster.committed_records("orders", 0).is_ok_and(|records| records.len() == 1))?;
    cluster.fail_over("orders", 0)?;
    cluster.run("await shop book")?;
    cluster.expect_within(Duration::from_secs(5), "partition orders-0 log-end=1")?;
    Ok(())
}

#[test]
fn invalid_step_and_failed_expectation_are_readable_errors() -> TestResult {
    let cluster = builder().topic("t", 1, 3).start_blocking()?;
    let invalid = format!("{:?}", cluster.run("crahs 1").unwrap_err());
    assert!(invalid.contains("crash") && !invalid.contains("\\n"), "{invalid}");
    let failed = format!("{:?}", cluster.expect("partition t-0 log-end=7").unwrap_err());
    assert!(failed.contains("actual") && failed.lines().count() > 2, "{failed}");
    Ok(())
}

#[test]
#[should_panic = "1 fault never fired"]
fn fault_of_a_step_must_fire_unless_it_is_optional() {
    let cluster = builder().topic("t", 1, 3).report(false).faults_must_fire().start_blocking().unwrap();
    cluster
        .run("fault Produce do=drop-response\nfault OffsetCommit do=drop-response may-not-fire=#true")
        .unwrap();
}

#[test]
fn scenario_file_passes_or_returns_its_output() -> TestResult {
    // The builder selects the binary.
    let _ = builder();
    let file = tempfile::NamedTempFile::new()?;
    let scenario = |log_end| {
        format!("scenario S\ntopic t\nproducer p\nproduce p a\nexpect {{ partition log-end={log_end}; }}")
    };
    std::fs::write(&file, scenario(1))?;
    run_scenario(&file)?;
    std::fs::write(&file, scenario(2))?;
    let error = run_scenario(&file).unwrap_err().to_string();
    assert!(error.contains("FAILED") && error.contains("produce p a"), "{error}");
    assert!(run_scenario("missing.kdl").unwrap_err().to_string().contains("missing.kdl"));
    Ok(())
}

#[test]
fn scenario_builds_the_cluster_and_its_steps_see_the_records_of_the_test() -> TestResult {
    let file = tempfile::NamedTempFile::new()?;
    let steps =
        "when one { expect { partition log-end=1; }; }\nwhen two { expect { partition log-end=2; }; }";
    std::fs::write(
        &file,
        format!("scenario S\nvariants one two\ncluster brokers=2\ntopic t replicas=\"2,1\"\n{steps}"),
    )?;
    for (variant, passes) in [("one", true), ("two", false)] {
        let cluster = builder().scenario(file.path()).variant(variant).report(false).start_blocking()?;
        assert_eq!(cluster.partition("t", 0)?.leader, Some(NodeId(2)));
        cluster.produce("t", "a")?;
        let failure = cluster.play_scenario().err().map(|error| error.kind());
        assert_eq!(failure, (!passes).then_some(ErrorKind::ExpectationFailed));
    }
    std::fs::write(&file, "scenario S\ntopic t\nconsumer c group=g\nsubscribe c t\npoll c within=10s")?;
    let cluster =
        builder().scenario(file.path()).rename_topic("u").rename_group("h").report(false).start_blocking()?;
    cluster.play_scenario()?;
    cluster.run("expect { topic u exists=#true; group h members=1; }")?;
    std::fs::write(&file, "scenario S\ncluster brokers=2\ncrash 1")?;
    let error = builder().scenario(file.path()).brokers(3).start_blocking().err().unwrap();
    assert!(error.to_string().contains("the number of brokers is 2, not 3"), "{error}");
    Ok(())
}

#[test]
fn produced_records_keep_their_bytes_and_are_partitioned_by_key() -> TestResult {
    let cluster = builder().topic("t", 4, 3).start_blocking()?;
    let record = ProducerRecord::new([0xff, 0]).key("alice").header("source", "web");
    let first = cluster.produce("t", record)?;
    let second = cluster.produce("t", ProducerRecord::tombstone("alice"))?;
    assert_eq!((first.offset, second.partition, second.offset), (0, first.partition, 1));
    let records = cluster.records("t", first.partition)?;
    assert_eq!((records[0].key_str(), records[0].value.as_deref()), (Some("alice"), Some(&[0xff, 0][..])));
    assert_eq!(records[0].headers[0].value.as_deref(), Some(&b"web"[..]));
    assert_eq!(records[1].value, None);

    assert_eq!(cluster.produce("t", ProducerRecord::new("a").partition(3))?.partition, 3);
    assert_ne!(cluster.produce("t", "a")?.partition, cluster.produce("t", String::from("b"))?.partition);
    assert_eq!(cluster.produce("u", "a").unwrap_err().kind(), ErrorKind::NotFound);
    assert_eq!(
        cluster.produce("t", ProducerRecord::new("a").partition(4)).unwrap_err().kind(),
        ErrorKind::NotFound
    );
    let too_large = cluster.produce("t", vec![0; 1_048_600]).unwrap_err().to_string();
    assert!(too_large.contains("MESSAGE_TOO_LARGE") || too_large.contains("large"), "{too_large}");
    Ok(())
}

#[test]
fn committed_records_omit_markers_and_aborted_and_open_transactions() -> TestResult {
    let cluster = builder().topic("t", 1, 3).start_blocking()?;
    assert!(cluster.transaction_coordinator("T").is_err());
    cluster.run("producer p transactional-id=T\ntransaction p init")?;
    for (value, end) in [("first", "commit"), ("aborted", "abort"), ("second", "commit")] {
        cluster.run(&format!("transaction p begin\nproduce p {value}\ntransaction p {end}"))?;
    }
    cluster.run("transaction p begin\nproduce p open")?;
    let committed = cluster.committed_records("t", 0)?;
    assert_eq!(
        Vec::from_iter(committed.iter().map(|record| record.value_str())),
        [Some("first"), Some("second")]
    );
    assert_eq!(cluster.records("t", 0)?.len(), 7);

    let before = cluster.transaction_coordinator("T")?;
    cluster.move_transaction_coordinator("T")?;
    assert_ne!(cluster.transaction_coordinator("T")?, before);
    Ok(())
}

#[test]
fn group_has_its_offsets_and_its_coordinator() -> TestResult {
    let builder = builder().topic("t", 1, 3).config("group.initial.rebalance.delay.ms", "0");
    let cluster = builder.start_blocking()?;
    cluster.produce("t", "a")?;
    cluster.run(
        "consumer c group=billing reset=earliest\nsubscribe c t\npoll c at-least=1 within=30s\ncommit c",
    )?;
    let group = cluster.group("billing")?;
    assert_eq!((group.committed("t", 0), group.group.members.len()), (Some(1), 1));
    assert_eq!(cluster.group_coordinator("billing")?, group.coordinator);
    cluster.wait_until(|world| world.group("billing").is_some())?;
    assert!(cluster.group("biling").unwrap_err().to_string().contains("biling"));
    Ok(())
}

#[test]
fn returned_node_ids_are_accepted_and_compare_with_integers() -> TestResult {
    let cluster = builder().topic("t", 1, 3).start_blocking()?;
    let status = cluster.partition("t", 0)?;
    let leader = cluster.broker(status.leader)?;
    assert_eq!(status.isr[0], leader.id());
    assert!(cluster.inspect(|world| world.is_up(leader.id())));
    cluster.faults().set_isr("t", 0, &status.isr)?;
    cluster.node(cluster.active_controller()).pause()?.heal();
    for follower in &status.isr[1..] {
        cluster.broker(follower)?.crash()?;
    }
    assert_eq!(Vec::from_iter(cluster.active_controller()), [100]);
    assert_eq!(cluster.broker(None).unwrap_err().kind(), ErrorKind::NotFound);
    Ok(())
}

#[test]
fn seed_repeats_the_placement_of_replicas() -> TestResult {
    let leaders = |seed| -> TestResult<Vec<_>> {
        let topics = ["a", "b", "c", "d", "e", "f"];
        let builder = topics.iter().fold(builder(), |builder, topic| builder.topic(*topic, 1, 3));
        let cluster = builder.seed(seed).start_blocking()?;
        assert_eq!(cluster.seed(), seed);
        topics.iter().map(|topic| Ok(cluster.partition(topic, 0)?.replicas)).collect()
    };
    assert_eq!(leaders(u64::MAX)?, leaders(u64::MAX)?);
    assert_ne!(leaders(u64::MAX)?, leaders(1)?);
    Ok(())
}

#[test]
fn initial_records_are_loaded_at_startup_and_after_a_reset() -> TestResult {
    let file = tempfile::NamedTempFile::new()?;
    std::fs::write(&file, "\u{feff}a book\r\na pen\r\n")?;
    let mut cluster = builder().records("orders", file.path()).start_blocking()?;
    cluster.produce("orders", "a lamp")?;
    cluster.reset()?;
    let records = cluster.records("orders", 0)?;
    assert_eq!(
        Vec::from_iter(records.iter().map(|record| record.value_str())),
        [Some("a book"), Some("a pen")]
    );
    let error = builder().records("orders", "missing.txt").start_blocking().unwrap_err();
    assert!(error.to_string().contains("cannot read missing.txt"), "{error}");
    Ok(())
}

#[test]
fn errors_have_the_kind_of_their_cause() -> TestResult {
    #[track_caller]
    fn assert_kind<T>(result: Result<T, Error>, kind: ErrorKind) {
        let error = result.err().unwrap();
        assert_eq!(error.kind(), kind, "{error}");
    }
    assert_kind(builder().brokers(0).start_blocking(), ErrorKind::StartFailed);
    assert_kind(run_scenario("nowhere.kdl"), ErrorKind::InvalidInput);
    let cluster =
        builder().topic("t", 1, 1).config("message.max.bytes", "100").report(false).start_blocking()?;
    assert_kind(cluster.produce("t", "x".repeat(200)), ErrorKind::Rejected);
    assert_kind(cluster.create_topic("u", 1, 9), ErrorKind::Rejected);
    assert_kind(cluster.fail_over("t", 0), ErrorKind::Rejected);
    assert_kind(cluster.produce("u", "x"), ErrorKind::NotFound);
    assert_kind(cluster.broker(9), ErrorKind::NotFound);
    for error in [cluster.delete_topic("u").unwrap_err(), cluster.recreate_topic("u").unwrap_err()] {
        assert!(!error.to_string().contains("cannot create"), "{error}");
    }
    assert_kind(cluster.delete_topic("u"), ErrorKind::NotFound);
    assert_kind(cluster.group("g"), ErrorKind::NotFound);
    assert_kind(cluster.run("no-such-step"), ErrorKind::InvalidInput);
    assert_kind(cluster.expect("partition t-0 leader-epoch=9"), ErrorKind::ExpectationFailed);
    assert_kind(cluster.wait_until_for(Duration::ZERO, |_| false), ErrorKind::Timeout);
    assert_kind(cluster.findings(), ErrorKind::Unavailable);
    assert_kind(cluster.group_coordinator("g"), ErrorKind::Unavailable);
    cluster.broker(cluster.partition("t", 0)?.leader)?.crash()?;
    assert_kind(cluster.committed_records("t", 0), ErrorKind::Unavailable);
    Ok(())
}

#[test]
fn rolling_restart_includes_a_stopped_broker() -> TestResult {
    let cluster = builder().topic("t", 1, 3).start_blocking()?;
    cluster.clock().scale(10.0);
    cluster.broker(3)?.stop()?;
    cluster.rolling_restart()?;
    assert_eq!(cluster.partition("t", 0)?.isr.len(), 3);
    Ok(())
}

#[test]
fn topics_and_brokers_are_listed_and_a_topic_is_deleted() -> TestResult {
    let cluster = builder().topic("orders", 1, 3).topic("__audit", 1, 3).start_blocking()?;
    cluster.create_topic("__consumer_offsets", 1, 3)?;
    assert_eq!(cluster.topics()?, ["__audit", "orders"]);
    cluster.delete_topic("orders")?;
    assert_eq!(cluster.topics()?, ["__audit"]);
    assert!(cluster.delete_topic("orders").is_err());

    cluster.brokers()[1].crash()?;
    let brokers = Vec::from_iter(cluster.brokers().iter().map(|broker| (broker.id(), broker.is_up())));
    assert_eq!(brokers, [(1, true), (2, false), (3, true)]);
    cluster.controller(100)?.crash()?;
    assert_eq!(cluster.topics().unwrap_err().kind(), ErrorKind::Unavailable);
    Ok(())
}

#[test]
fn header_is_the_last_one_with_its_key() -> TestResult {
    let cluster = builder().topic("t", 1, 3).start_blocking()?;
    let record =
        ProducerRecord::new("a").header("hop", "first").header("hop", "last").header("raw", vec![255]);
    cluster.produce("t", record)?;
    let record = &cluster.committed_records("t", 0)?[0];
    assert_eq!(record.header_str("hop"), Some("last"));
    assert_eq!((record.header("raw"), record.header_str("raw")), (Some(&[255][..]), None));
    assert_eq!(record.header("other"), None);
    Ok(())
}

#[test]
fn fault_skips_requests_and_need_not_fire() -> TestResult {
    let cluster = builder().topic("t", 1, 3).faults_must_fire().start_blocking()?;
    let produce = || cluster.faults().on_client(ApiKey::Produce);
    let _fault = produce().skip(2).first(1).error(ErrorCode::InvalidRecord)?;
    let _unfired = produce().topic("t").skip(100).may_not_fire().close_before()?;
    let _unreached = cluster.breakpoint("after_append_before_ack").nth(100).may_not_fire().arm()?;
    assert_eq!([(); 4].map(|()| cluster.produce("t", "a").is_ok()), [true, true, false, true]);
    assert_eq!(cluster.faults().unfired().len(), 2);
    Ok(())
}

#[test]
fn owned_fault_handle_moves_into_a_thread_and_does_not_keep_the_cluster() -> TestResult {
    let cluster = builder().brokers(1).topic("t", 1, 1).start_blocking()?;
    let hold = cluster.faults().on_client(ApiKey::Produce).hold()?.into_owned();
    let healer = std::thread::spawn(move || {
        hold.wait_until_fired_blocking(1, TIMEOUT).unwrap();
        hold.heal();
        hold
    });
    cluster.produce("t", "a")?;
    let hold = healer.join().unwrap();
    assert!(hold.fired() >= 1 && !hold.is_armed());

    let address = cluster.bootstrap_servers();
    drop(cluster);
    assert!(std::net::TcpStream::connect(address).is_err());
    Ok(())
}
