//! Tests how the tests on a shared cluster take turns, and what each of them sees.

use std::net::SocketAddr;

use klamm_common::Rng;
use klamm_server::{ServerSettings, TopicSpec};
use serde_json::{Value, json};

use crate::lifecycle::{open_with, request_json};
use crate::search::post;

fn settings() -> ServerSettings {
    ServerSettings { topics: vec![TopicSpec::new("t", 2, 3)], ..ServerSettings::default() }
}

fn begin(at: SocketAddr, parent: Option<u64>) -> u64 {
    post(at, "/v1/tests", &json!({ "name": "outer", "parent": parent }))["id"].as_u64().unwrap()
}

fn end(at: SocketAddr, test: u64) -> Value {
    post(at, &format!("/v1/tests/{test}/end"), &json!({}))
}

fn produce(at: SocketAddr, value: usize) {
    post(at, "/v1/topics/t/produce", &json!({ "records": [{ "value": value.to_string() }] }));
}

fn visible(at: SocketAddr) -> Vec<usize> {
    let records = request_json(at, "GET /v1/topics/t/committed-records", "").1;
    let values = records.as_array().unwrap().iter().map(|record| record["value"].as_str().unwrap());
    let mut values = Vec::from_iter(values.map(|value| value.parse::<usize>().unwrap()));
    values.sort_unstable();
    values
}

#[test]
fn test_sees_the_records_of_fixtures_and_of_its_outer_and_inner_tests() {
    for seed in 0..4 {
        let (control, _server) = open_with(settings());
        let (at, mut rng) = (control.address(), Rng::stream(seed, "scopes"));
        // The running tests, and for each record those that were running when it was written.
        let (mut path, mut writers) = (Vec::<u64>::new(), Vec::<Vec<u64>>::new());
        for _ in 0..60 {
            match rng.below(3) {
                0 if path.len() < 3 => path.push(begin(at, path.last().copied())),
                1 if !path.is_empty() => {
                    let depth = usize::try_from(rng.below(path.len() as u64)).unwrap();
                    end(at, path.split_off(depth)[0]);
                }
                _ => {
                    produce(at, writers.len());
                    writers.push(path.clone());
                }
            }
            let is_related =
                |index: &usize| writers[*index].starts_with(&path) || path.starts_with(&writers[*index]);
            assert_eq!(visible(at), Vec::from_iter((0..writers.len()).filter(is_related)), "seed {seed}");
        }
    }
}

#[test]
fn test_waits_for_its_turn_and_can_resume() {
    let (control, _server) = open_with(settings());
    let at = control.address();
    let first = begin(at, None);
    produce(at, 1);
    let (status, error) = request_json(at, "POST /v1/tests", r#"{"name": "late", "timeout": "1ms"}"#);
    assert_eq!((status, error["error"].as_str()), (409, Some("TIMEOUT")));
    assert!(error["message"].as_str().unwrap().contains("test outer has not ended"), "{error}");

    let second = std::thread::spawn(move || begin(at, None));
    assert_eq!(end(at, first)["had_faults"], false);
    let second = second.join().unwrap();
    produce(at, 2);
    end(at, second);
    post(at, "/v1/tests", &json!({ "name": "first", "resume": first }));
    assert_eq!(visible(at), [1]);
    assert_eq!(request_json(at, "POST /v1/tests/9/end", "").0, 404);
}

#[test]
fn inner_test_neither_checks_nor_undoes_the_faults_of_its_outer_test() {
    let (control, server) = open_with(settings());
    let at = control.address();
    let state = || {
        server
            .inspect(|world| (world.nodes().iter().filter(|node| !node.up).count(), world.faults()[0].armed))
    };
    let outer = begin(at, None);
    post(at, "/v1/faults", &json!({ "step": "lose-ack t" }));
    post(at, "/v1/nodes/1/stop", &json!({}));

    let inner = begin(at, Some(outer));
    post(at, "/v1/nodes/2/stop", &json!({}));
    assert_eq!(post(at, "/v1/steps/end", &json!({}))["passed"], true);
    assert_eq!(end(at, inner)["had_faults"], true);
    assert_eq!(state(), (1, true));

    assert_eq!(post(at, "/v1/steps/end", &json!({}))["passed"], false);
    end(at, outer);
    assert_eq!(state(), (0, false));
}

#[test]
fn test_continues_after_a_reset() {
    let (control, _server) = open_with(settings());
    let at = control.address();
    let test = begin(at, None);
    post(at, "/v1/reset", &json!({}));
    produce(at, 1);
    assert_eq!(visible(at), [1]);
    end(at, test);
    begin(at, None);
    assert_eq!(visible(at), [0; 0]);
}

#[test]
fn cursor_that_was_changed_is_rejected() {
    let (control, _server) = open_with(settings());
    let at = control.address();
    produce(at, 1);
    let page = post(at, "/v1/topics/t/poll", &json!({ "count": 1 }));
    let cursor = page["cursor"].as_str().unwrap();
    for changed in [cursor.replace("[1,0]", "[-9223372036854775808,0]"), cursor[1..].to_owned()] {
        let body = json!({ "count": 1, "cursor": changed }).to_string();
        assert_eq!(request_json(at, "POST /v1/topics/t/poll", &body).0, 400, "{changed}");
    }
}
