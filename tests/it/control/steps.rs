//! Runs scenario steps on a cluster that real clients use.

use std::process::Command;
use std::time::{Duration, Instant};

use klamm_tests::{TIMEOUT, clients, process, toolchain, wait_until, workspace};
use serde_json::{Value, json};

use super::{Api, read};

/// Runs kcat (librdkafka) and returns its output.
fn kcat(api: &Api, arguments: &[&str], input: &str) -> String {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), input).unwrap();
    let mut kcat = Command::new("kcat");
    kcat.args(["-b", api.serve.bootstrap(), "-t", "orders"]).args(arguments);
    if !input.is_empty() {
        kcat.args(["-P", "-l"]).arg(file.path());
    }
    process::run(&format!("kcat-{}", api.serve.pid()), kcat, &workspace::cache().join("logs"), TIMEOUT)
        .unwrap()
}

#[test]
fn real_client_survives_leader_crash_step() {
    if toolchain::skip("control", &["kcat"]) {
        return;
    }
    let api = Api::start(&["--topic", "orders:1:3", "--config", "broker.session.timeout.ms=120000"]);
    kcat(&api, &["-X", "acks=all"], "one\ntwo\n");
    let leader = api.get("/v1/topics/orders/partitions/0")["leader"].as_i64().unwrap();
    let others: Vec<_> =
        (1..=3).filter(|broker| *broker != leader).map(|broker| broker.to_string()).collect();
    // Without `advance`, the leader's broker session would not expire in time.
    let output = api.run_steps(&format!(
        "crash {leader}\nadvance 121s\nexpect-eventually within=30s {{ partition orders-0 isr=\"{}\"; }}",
        others.join(",")
    ));
    assert_eq!(output["steps"][0]["text"], format!("crash {leader}"));
    assert_eq!(output["message"], Value::Null);
    let next = api.get("/v1/topics/orders/partitions/0")["leader"].as_i64().unwrap();
    assert_ne!(next, leader);
    kcat(&api, &["-X", "acks=all"], "three\n");
    assert_eq!(kcat(&api, &["-C", "-e", "-q"], ""), "one\ntwo\nthree\n");
}

#[test]
fn expectation_waits_for_a_group_that_does_not_exist_yet() {
    if toolchain::skip("control", &["kcat"]) {
        return;
    }
    let api = Api::start(&["--topic", "orders:1:3", "--fast"]);
    kcat(&api, &[], "one\n");
    std::thread::scope(|scope| {
        scope.spawn(|| {
            api.run_steps("create-topic started\nexpect-eventually { committed late orders-0 1; }")
        });
        wait_until(TIMEOUT, || api.get("/v1/topics").to_string().find("started")).unwrap();
        assert_eq!(
            kcat(&api, &["-G", "late", "-X", "auto.offset.reset=earliest", "-e", "-q", "orders"], ""),
            "one\n"
        );
    });
}

#[test]
fn fail_over_route_and_step_do_not_move_a_paused_clock() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    let path = "/v1/topics/orders/partitions/0";
    let replicas = api.get(path)["replicas"].clone();
    let paused = api.post("/v1/clock/pause");
    assert_eq!(api.post(&format!("{path}/fail-over"))["leader"], replicas[1]);
    api.run_steps("fail-over orders-0");
    assert_eq!(api.get(path)["leader"], replicas[2]);
    assert_eq!(api.get("/v1/clock")["elapsed_ms"], paused["elapsed_ms"]);

    let (error, message) = api.request(&format!("POST {path}/fail-over"), &Value::Null).expect_error(409);
    assert_eq!(error, "IMPOSSIBLE");
    assert!(message.contains("no replica can take over"), "{message}");
    api.request("POST /v1/topics/orders/partitions/1/fail-over", &Value::Null).expect_error(404);
    assert_eq!(api.post("/v1/steps/end")["passed"], true);
}

#[test]
fn request_fault_may_name_a_topic_that_does_not_exist_yet() {
    let api = Api::start(&[]);
    api.run_steps(
        "fault Produce topic=orders nth=1 error=INVALID_RECORD\nfault Produce of=orders-0 error=POLICY_VIOLATION\n\
         fault Produce topic=ordres do=drop",
    );
    api.request_ok("POST /v1/topics", &json!({ "name": "orders" }));
    api.run_steps("producer p\nproduce p a error=INVALID_RECORD\nproduce p b error=POLICY_VIOLATION");
    let unfired = api.post("/v1/steps/end")["failures"].clone();
    assert_eq!(unfired.as_array().unwrap().len(), 1, "{unfired}");
    assert_eq!(
        unfired[0]["actual"],
        "it never fired, and topic `ordres` does not exist; did you mean `orders`?"
    );
}

#[test]
fn a_lost_acknowledgement_is_retried() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    let output = api.run_steps(
        "fault Produce nth=1 do=drop-response as=lost\nproducer p retries=5 request-timeout=1s\nproduce p a b\n\
         expect { fired lost times=1; log 1 2 3 \"a@0\" \"b@0\"; }",
    );
    assert_eq!(output["steps"].as_array().unwrap().len(), 4);
    assert_eq!(api.post("/v1/steps/end"), json!({ "failures": [], "message": null, "passed": true }));
}

#[test]
fn failed_expectation_reports_actual_value() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    let output =
        api.steps("producer p\nproduce p a\nexpect { partition orders-0 high-watermark=2; }\ncrash 1").json();
    assert_eq!(output["passed"], false);
    assert_eq!(output["passed"], false);
    let steps = output["steps"].as_array().unwrap();
    assert_eq!(steps.len(), 3, "later steps do not run");
    assert_eq!(steps[2]["failures"][0]["expected"], "high watermark 2");
    let message = output["message"].as_str().unwrap();
    for part in ["line 3: ", "expected  high watermark 2", "actual    high watermark 1", "orders-0  leader "]
    {
        assert!(message.contains(part), "{part}:\n{message}");
    }
    assert_eq!(api.get("/v1/nodes/1")["up"], true);
}

#[test]
fn ending_steps_reports_unfired_faults_and_releases_names() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    for _ in 0..2 {
        api.run_steps("producer p\nconsumer c\nfault Produce nth=9 do=drop as=late\nfault Produce nth=9 do=drop may-not-fire=#true");
        // Faults count regardless of how they were injected, even if they have been healed.
        api.request_raw("POST /v1/faults", "", b"fault Fetch topic=orders nth=99 do=drop as=healed");
        api.request_raw("POST /v1/faults", "", b"fault Fetch topic=orders nth=99 do=drop may-not-fire=#true");
        api.request_raw("POST /v1/faults", "", b"hold-isr orders-0 as=held");
        api.request_ok("DELETE /v1/faults", &Value::Null);
        let end = api.post("/v1/steps/end");
        assert_eq!(end["passed"], false);
        let failures: Vec<_> = end["failures"]
            .as_array()
            .unwrap()
            .iter()
            .map(|failure| failure["what"].as_str().unwrap())
            .collect();
        assert!(
            failures.len() == 3
                && failures[0].starts_with("fault `late`")
                && failures[1].starts_with("fault `healed`")
                && failures[2].starts_with("fault `held`"),
            "{end:#}"
        );
        assert!(end["message"].as_str().unwrap().contains("it never fired"));
    }
    assert_eq!(api.post("/v1/steps/end")["passed"], true);
}

#[test]
fn ending_steps_makes_clients_leave_their_groups() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    api.run_steps(
        "consumer c group=classic\nsubscribe c orders\npoll c within=4s\n\
         consumer n group=new protocol=consumer\nsubscribe n orders\npoll n within=4s\n\
         share-consumer s group=shared\nshare-join s orders",
    );
    let members = |group: &str| api.get(&format!("/v1/groups/{group}"))["members"].as_array().unwrap().len();
    let groups = ["classic", "new", "shared"];
    assert_eq!(groups.map(members), [1, 1, 1]);
    let elapsed = || api.get("/v1/clock")["elapsed_ms"].as_f64().unwrap();
    let started = elapsed();
    api.post("/v1/steps/end");
    let left = wait_until(TIMEOUT, || (groups.map(members) == [0, 0, 0]).then_some(()));
    assert!(left.is_some(), "{:?}", groups.map(members));
    assert!(elapsed() - started < 30_000.0, "no session had to expire");
    let closed = wait_until(TIMEOUT, || (api.get("/v1/snapshot")["connections"] == 0).then_some(()));
    assert!(closed.is_some(), "their connections are closed");
}

#[test]
fn load_continues_between_requests() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    api.run_steps("producer p retries=10\nload p every=5ms");
    let end = || api.get("/v1/topics/orders/partitions/0")["log_end_offset"].as_i64().unwrap_or(0);
    let before = end();
    assert!(wait_until(TIMEOUT, || (end() > before + 20).then_some(())).is_some());
    api.run_steps("end-load p\nexpect { load p at-least=20 failed=0 lost=0; }");
}

#[test]
fn running_step_does_not_block_other_requests() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    let waits = b"expect-eventually within=1h { partition orders-0 high-watermark=1; }";
    let mut step = api.start_request("POST /v1/steps", "", waits);
    // Neither reads nor node operations wait for the step.
    for path in ["/v1/cluster", "/v1/snapshot", "/v1/topics", "/v1/groups", "/v1/clock", "/v1/faults"] {
        api.get(path);
    }
    api.post("/v1/nodes/1/restart");
    // Disconnect two clients: one whose step is running, and one whose step is queued.
    for _ in 0..20 {
        let turn = api.start_request("POST /v1/steps", "", b"crash 2");
        drop(turn);
        // The queued step would run as soon as the step before it is cancelled.
        step = api.start_request("POST /v1/steps", "", waits);
    }
    drop(step);
    let started = Instant::now();
    api.run_steps("producer p\nproduce p a");
    assert!(started.elapsed() < Duration::from_secs(60), "{:?}", started.elapsed());
    assert_eq!(api.get("/v1/nodes/2")["up"], true, "the step of a disconnected client does not run");
}

#[test]
fn shutdown_does_not_wait_for_pending_requests() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    let step = api.start_request(
        "POST /v1/steps",
        "",
        b"expect-eventually within=1h { partition orders-0 high-watermark=1; }",
    );
    let trace = api.start_request("GET /v1/trace?kind=Nothing&follow=true", "", b"");
    api.post("/v1/nodes/100/pause");
    api.post("/v1/clock/pause");
    let Api { serve, .. } = api;
    let started = Instant::now();
    assert!(serve.stop().unwrap().success());
    assert!(started.elapsed() < Duration::from_secs(5), "{:?}", started.elapsed());
    drop((step, trace));
}

#[test]
fn steps_are_accepted_as_string_or_objects() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    let line = |keyword: &str, args: Value, props: Value| json!({ "keyword": keyword, "args": args, "props": props });
    let mut expect = line("expect", json!([]), json!({}));
    expect["block"] = json!([line("log", json!([1, "say \"hi\" {}@0"]), json!({}))]);
    let steps = json!({ "steps": [
        line("producer", json!(["p"]), json!({ "request-timeout": "5s" })),
        line("produce", json!(["p", "say \"hi\" {}"]), json!({})),
        expect,
    ] });
    assert_eq!(api.request_ok("POST /v1/steps", &steps)["passed"], true);
    assert_eq!(
        api.request_ok("POST /v1/steps", &json!({ "steps": "advance 1s\nadvance 2s" }))["steps"][1]["line"],
        2
    );
    // A JSON body is recognized without a `Content-Type` header.
    let output = read(api.start_request("POST /v1/steps", "", br#"{"steps": "advance 1s"}"#));
    assert_eq!((output.status, &output.json()["passed"]), (200, &json!(true)));
}

#[test]
fn step_clients_authenticate_to_secured_cluster() {
    let scram = ["--config", "sasl.enabled.mechanisms=SCRAM-SHA-512", "--listener", "OPEN=127.0.0.1:0"];
    for (protocol, who) in [
        ("ssl", "User:CN=alice with a TLS client certificate"),
        ("sasl_ssl", "User:alice with SCRAM-SHA-512"),
    ] {
        let secured = ["--brokers", "1", "--topic", "t:1:1", "--secure", protocol, "--user", "alice:secret"];
        let api = Api::start(&[&secured[..], &scram[..2]].concat());
        api.run_steps("producer p\nproduce p a");
        let events = api.text("/v1/trace?kind=ClientLoggedIn");
        assert!(events.contains(&format!("client authenticated as {who}")), "{events}");
        // Steps also work if the cluster has a listener without TLS.
        let api = Api::start(&[&secured[..], &scram].concat());
        api.run_steps("producer p\nproduce p a");
    }
}

/// Returns the lines that the step at `index` has reported about the clients.
fn client_results(outcome: &Value, index: usize) -> String {
    outcome["steps"][index]["client_results"].to_string()
}

#[test]
fn advance_keeps_pace_with_a_load() {
    for pause in [false, true] {
        let api = Api::start(&["--topic", "t:1:3"]);
        if pause {
            api.post("/v1/clock/pause");
        }
        let outcome = api.run_steps(
            "producer p java-defaults=#true\nload p every=1s size=50000\nadvance 3m\nend-load p\n\
             expect { load p at-least=180 failed=0 lost=0; }",
        );
        assert!(!client_results(&outcome, 2).contains("jumped"), "{outcome:#}");
    }
}

#[test]
fn advance_keeps_pace_with_a_load_that_waits_for_the_isr_to_shrink() {
    let api = Api::start(&["--topic", "t:1:3", "--config", "broker.session.timeout.ms=3000"]);
    let follower = &api.get("/v1/topics/t/partitions/0")["replicas"][2];
    api.post("/v1/clock/pause");
    api.run_steps(&format!(
        "producer p java-defaults=#true\nload p every=1s\nadvance 2s\ncrash {follower}\nadvance 3m\nend-load p\n\
         expect {{ load p at-least=182 failed=0 lost=0; }}"
    ));
}

#[test]
fn advance_does_not_time_out_a_record_that_was_just_sent() {
    Api::start(&["--topic", "t:1:3"]).run_steps("producer p\nsend p a b\nadvance 3m\nawait p a b");
}

#[test]
fn advance_jumps_and_says_so_when_it_cannot_keep_pace_with_a_load() {
    let api = Api::start(&["--topic", "t:1:3"]);
    let outcome = api.run_steps("producer p\nload p every=1ms during=5m\nadvance 5m");
    assert!(
        client_results(&outcome, 2).contains("for 5 s of real time, and jumped the remaining"),
        "{outcome:#}"
    );
}

#[test]
fn advance_warns_when_it_expires_the_session_of_a_real_consumer() {
    if toolchain::skip("confluent-kafka", clients::find("confluent-kafka").unwrap().toolchain()) {
        return;
    }
    let api = Api::start(&["--topic", "idle:1:3", "--config", "group.initial.rebalance.delay.ms=0"]);
    let environment = [("KLAMM_BOOTSTRAP_SERVERS", api.serve.bootstrap())];
    let _consumer =
        clients::start_extra_with("confluent-kafka", "idle_consumer.py", &["100"], &environment).unwrap();
    api.run_steps("expect-eventually within=100s { group idle state=Stable; }");
    assert!(!client_results(&api.run_steps("advance 5s"), 0).contains("warning"));
    let results = client_results(&api.run_steps("advance 1h"), 0);
    assert!(results.contains("expired the session of 1 member of group idle"), "{results}");
}

#[test]
fn advance_does_not_warn_of_a_consumer_that_a_step_has_killed() {
    let api = Api::start(&["--topic", "t:1:3", "--config", "group.initial.rebalance.delay.ms=0"]);
    let outcome = api.run_steps(
        "consumer m group=g\nsubscribe m t\npoll m within=1s\nkill-consumer m\nadvance 1m\n\
         expect { group g state=Empty; }",
    );
    assert!(!client_results(&outcome, 4).contains("warning"), "{outcome:#}");
}
