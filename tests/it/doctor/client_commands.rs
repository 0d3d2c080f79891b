//! Retries, addresses and escaping in `topics`, `groups`, `produce` and `consume`.

use klamm::{ApiKey, ErrorCode};

use super::binary::{finding, klamm, klamm_with_stdin, report};
use super::client::commit_without_member;
use super::healthy;

#[test]
fn retriable_errors_are_retried() {
    let cluster = healthy().start_blocking().unwrap();
    let at = cluster.bootstrap_servers();
    commit_without_member(&at, "g", "orders", 0);
    for (api, error, command, expected) in [
        (ApiKey::CreateTopics, ErrorCode::NotController, "topics create t:1:3", "created t"),
        (ApiKey::Produce, ErrorCode::NotLeaderOrFollower, "produce t", "produced 2 records"),
        (ApiKey::Produce, ErrorCode::UnknownTopicOrPartition, "produce t", "produced 2 records"),
        (ApiKey::Metadata, ErrorCode::UnknownTopicOrPartition, "consume t --exit", "0:3\t-\tb\n"),
        (ApiKey::ListOffsets, ErrorCode::OffsetNotAvailable, "consume t --exit", "0:3\t-\tb\n"),
        (ApiKey::Fetch, ErrorCode::KafkaStorageError, "consume t --exit", "0:3\t-\tb\n"),
        (ApiKey::ListOffsets, ErrorCode::NotLeaderOrFollower, "topics describe t --json", r#""end":4"#),
        (ApiKey::ListGroups, ErrorCode::CoordinatorLoadInProgress, "groups --json", r#""group":"g""#),
        (ApiKey::OffsetFetch, ErrorCode::NotCoordinator, "groups describe g --json", r#""committed":0"#),
        (ApiKey::DeleteGroups, ErrorCode::NotCoordinator, "groups delete g", "deleted g"),
        (ApiKey::DeleteTopics, ErrorCode::NotController, "topics delete t", "deleted t"),
    ] {
        let fault = cluster.faults().on(api).from_clients().first(2).error(error).unwrap();
        let printed = klamm_with_stdin(&at, command, "a\nb\n").success();
        assert!(printed.contains(expected), "{command}: {printed}");
        assert_eq!(fault.fired(), 2, "{command}");
    }
}

#[test]
fn retries_end_at_the_timeout_and_skip_other_errors() {
    let cluster = healthy().start_blocking().unwrap();
    for (error, is_retried) in [(ErrorCode::NotEnoughReplicas, true), (ErrorCode::InvalidRecord, false)] {
        let fault = cluster.faults().on(ApiKey::Produce).error(error).unwrap();
        let output =
            klamm_with_stdin(&cluster.bootstrap_servers(), "produce orders --retry-timeout 1s", "a\n");
        assert!(output.code == Some(1) && output.stderr.contains(error.name()), "{output:?}");
        assert_eq!(fault.fired() > 1, is_retried, "{error}");
        fault.heal();
    }
}

#[test]
fn lost_produce_response_causes_no_duplicates() {
    let cluster = healthy().topic("t", 1, 3).start_blocking().unwrap();
    let at = cluster.bootstrap_servers();
    let _fault = cluster.faults().on(ApiKey::Produce).first(1).close_after().unwrap();
    klamm_with_stdin(&at, "produce t", "a\nb\n").success();
    let fault = cluster.faults().on(ApiKey::Fetch).from_clients().first(1).close_before().unwrap();
    assert_eq!((klamm(&at, "consume t --exit --raw").success().as_str(), fault.fired()), ("a\nb\n", 1));

    let _fault = cluster.faults().on(ApiKey::Produce).first(1).close_after().unwrap();
    let output = klamm_with_stdin(&at, "produce t --acks 1", "c\n");
    assert!(output.code == Some(0) && output.stderr.contains("records may be duplicated"), "{output:?}");
}

#[test]
fn bootstrap_servers_may_have_a_listener_name() {
    let cluster = healthy().start_blocking().unwrap();
    let at = format!("PLAINTEXT://{}", cluster.bootstrap_servers().replace(',', ",PLAINTEXT://"));
    assert!(klamm(&at, "topics").success().contains("orders"));
    assert_eq!(report(&at, "0s")["level"], "healthy");
}

#[test]
fn suggested_commands_use_the_command_config_and_a_live_broker() {
    let cluster = healthy().start_blocking().unwrap();
    let live = cluster.broker(1).unwrap().address().to_owned();
    commit_without_member(&live, "g", "orders", 0);
    let file = tempfile::NamedTempFile::new().unwrap();
    let file = file.path().display();
    let report = report(&format!("no-port,{live}"), &format!("0s --command-config {file}"));
    let expected = format!(
        "kafka-consumer-groups.sh --bootstrap-server {live} --command-config {file} --describe --group g"
    );
    assert_eq!(finding(&report, "group-empty")["commands"][0], expected);
}

#[test]
fn control_characters_in_names_are_escaped() {
    let cluster = healthy().start_blocking().unwrap();
    let (at, name) = (cluster.bootstrap_servers(), "a\x1b[2Jb\u{9b}");
    commit_without_member(&at, name, "orders", 0);
    let (describe, delete) = (format!("groups describe {name}"), format!("groups delete {name}"));
    for command in ["groups", &describe, "lag --for 0s", "doctor --for 0s", &delete, &delete] {
        let output = klamm(&at, command);
        let printed = output.stdout + &output.stderr;
        assert!(
            printed.contains(r"a\u{1b}[2Jb\u{9b}") && !printed.contains(['\x1b', '\u{9b}']),
            "{printed:?}"
        );
    }
}

#[test]
fn produce_reads_the_json_of_kcat() {
    let cluster = healthy().topic("t", 1, 3).start_blocking().unwrap();
    let at = cluster.bootstrap_servers();
    let line = r#"{"topic":"x","partition":0,"offset":7,"tstype":"create","ts":17,"broker":1,"headers":["a","1"],"key":"k","payload":"v"}"#;
    klamm_with_stdin(&at, "produce t --json", line).success();
    let expected = serde_json::json!({
        "partition": 0, "offset": 0, "timestamp": 17, "key": "k", "value": "v", "headers": [["a", "1"]],
    });
    assert_eq!(klamm(&at, "consume t --exit --json").json(), expected);
}
