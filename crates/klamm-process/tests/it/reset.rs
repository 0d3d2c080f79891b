//! Tests `reset` and `restore`, and the options that start an existing configuration.

use std::panic::{AssertUnwindSafe, catch_unwind};

use klamm_process::{ApiKey, Error, TopicSpec};

use crate::local_binary;

#[test]
fn reset_keeps_startup_topics_with_configs() -> Result<(), Error> {
    let stamped = TopicSpec::new("t", 1, 3).config("message.timestamp.type", "LogAppendTime");
    let mut cluster = local_binary::cluster().topic_spec(stamped).start_blocking()?;
    cluster.run("producer p\nproduce p a\ncreate-topic more partitions=1\ncrash 1")?;
    cluster.reset()?;
    assert!(cluster.partition("more", 0).is_err());
    cluster.run("producer p\nproduce p b")?;
    let [record] = cluster.records("t", 0)?.try_into().unwrap();
    assert!(record.offset == 0 && record.is_log_append_time && record.timestamp > 0, "{record:?}");
    Ok(())
}

#[test]
fn restore_starts_nodes_and_reports_an_unfired_fault_once() -> Result<(), Error> {
    let cluster =
        local_binary::cluster().topic("t", 1, 3).report(false).faults_must_fire().start_blocking()?;
    let before = cluster.partition("t", 0)?.leader;
    cluster.fail_over("t", 0)?;
    let _ = cluster.faults().on(ApiKey::Produce).drop_response()?;
    let panic = catch_unwind(AssertUnwindSafe(|| cluster.restore())).unwrap_err();
    assert!(panic.downcast_ref::<String>().unwrap().starts_with("1 fault never fired"));
    let after = cluster.partition("t", 0)?;
    assert_eq!((after.leader, after.isr.len()), (before, 3));
    cluster.faults().assert_all_fired();
    cluster.restore()
}

#[test]
fn compose_file_listeners_and_raw_arguments_reach_the_binary() -> Result<(), Error> {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/compose.yaml");
    let builder = local_binary::cluster().compose(file).listener("OTHER=127.0.0.1:0").arg("--topic=raw");
    let cluster = builder.start_blocking()?;
    assert_eq!(cluster.partition("raw", 0)?.leader.map(|leader| leader.0), Some(7));
    assert_ne!(cluster.listener("OTHER").unwrap(), cluster.bootstrap_servers());
    assert_eq!(cluster.default_client_config()?["security.protocol"], "PLAINTEXT");
    Ok(())
}
