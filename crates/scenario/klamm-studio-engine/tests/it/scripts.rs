//! Incremental runs: an extended script must give the same report as a fresh run.

use klamm_studio_engine::Engine;
use serde_json::{Value, json};

use super::{LESSON, send_ok};

/// A script as a user builds it, step by step. A fault that has not fired yet is reported as a
/// failure.
const SCRIPT: &str = r#"scenario "PLAY" title="my own cluster"

cluster brokers=3 controllers=3
config min.insync.replicas=2
topic orders replicas="1,2,3"
producer p
consumer c

send p a b c
settle
consume c orders-0
crash 1
fault Produce do=hold-response as=late
advance 10s
send p d
heal
start 1
advance 10s
cut 2 3
advance 40s
send p e
"#;

fn run(engine: &mut Engine, text: &str) -> String {
    engine.handle(&json!({ "op": "run", "name": "studio.kdl", "text": text }).to_string())
}

/// Runs a script, and completes its report with the entries of `base`. Also returns their number.
fn run_after(engine: &mut Engine, text: &str, base: &str, base_report: &Value) -> (Value, usize) {
    let mut report =
        send_ok(engine, json!({ "op": "run", "name": "studio.kdl", "text": text, "base": base }));
    let omitted: Vec<usize> =
        serde_json::from_value(report.as_object_mut().unwrap().remove("omitted").unwrap()).unwrap();
    for (run, count) in omitted.iter().enumerate() {
        let known = (0..*count).map(|step| base_report["runs"][run]["steps"][step].clone());
        report["runs"][run]["steps"].as_array_mut().unwrap().splice(..0, known);
    }
    (report, omitted.iter().sum())
}

/// Returns the report of `klamm scenario run --json`, which uses no checkpoints.
fn plain_report(text: &str) -> Value {
    let reports = klamm_scenario::run("studio.kdl", text, klamm_scenario::Options::default()).unwrap();
    serde_json::from_str(&klamm_scenario::report::json::render(&reports).to_string()).unwrap()
}

fn moment(engine: &mut Engine, text: &str, step: usize) -> Value {
    send_ok(engine, json!({ "op": "moment", "text": text, "step": step }))
}

/// Returns every valid prefix of the script that ends at a line break.
fn valid_prefixes(text: &str) -> impl Iterator<Item = &str> {
    let ends = text.match_indices('\n').map(|(at, _)| &text[..=at]);
    ends.filter(|text| klamm_scenario::check("a", text).is_ok())
}

#[test]
fn incremental_run_matches_fresh_run() {
    for text in [SCRIPT, LESSON] {
        let mut engine = Engine::default();
        let mut steps = 0;
        for text in valid_prefixes(text) {
            let report = run(&mut engine, text);
            assert!(report == run(&mut Engine::default(), text), "{text}\n{report}");
            let entries =
                serde_json::from_str::<Value>(&report).unwrap()["runs"][0]["steps"].as_array().unwrap().len();
            // The web UI requests the current step and the previous one.
            for step in entries.saturating_sub(2)..entries {
                let fresh = moment(&mut Engine::default(), text, step);
                for _ in 0..2 {
                    assert_eq!(moment(&mut engine, text, step), fresh, "step {step} of\n{text}");
                }
            }
            steps = steps.max(entries);
        }
        assert!(steps > 12, "{steps}");
    }
}

/// The studio captures messages, so only the command line can use the replication fast path.
#[test]
fn faults_that_act_on_a_broker_have_the_same_trace_as_on_the_command_line() {
    const FAULTS: [&str; 12] = [
        "rebalance-mid-batch g\nproduce p c to=t-0\npoll m at-least=1\ncommit m error=UNKNOWN_MEMBER_ID",
        "redeliver g",
        "force-rebalance g",
        "expire-member g m",
        "transaction x begin\nproduce x c to=t-0\ntime-out-transaction T",
        "transaction x begin\nproduce x c to=t-0\ntime-out-next-transaction T\ntransaction x commit wait=#false",
        "lose-unreplicated-records t-0\nsend p c to=t-0",
        "insert-tombstone t-0 key=k",
        "skip-offsets t-0 100",
        "skip-offsets compacted-0 100",
        "roll t-0\napply-retention t-0",
        "produce p c d to=compacted-0 key=k\nroll compacted-0\ncompact compacted-0",
    ];
    let mut differing = Vec::new();
    for protocol in ["classic", "consumer"] {
        for fault in FAULTS {
            let text = format!(
                r#"scenario "A"
config offsets.topic.num.partitions=1 transaction.state.log.num.partitions=1
topic t replicas="1,2,3" retention.bytes=1
topic compacted replicas="1,2,3" cleanup.policy=compact
producer p
producer x transactional-id=T
transaction x init
produce p a b to=t-0
consumer m group=g protocol={protocol} reset=earliest
subscribe m t
poll m at-least=2
commit m
{fault}
advance 1s
"#
            );
            let report: Value = serde_json::from_str(&run(&mut Engine::default(), &text)).unwrap();
            assert_eq!(report["passed"], true, "{text}");
            if report != plain_report(&text) {
                differing.push(format!("{protocol}: {fault}"));
            }
        }
    }
    assert!(differing.is_empty(), "{differing:#?}");
}

#[test]
fn changed_script_is_run_from_start() {
    let mut engine = Engine::default();
    let head = "scenario \"A\"\ntopic t replicas=\"1,2,3\"\nproducer p\n";
    let texts = [
        "send p a\ncrash 1\n",
        "send p a\ncrash 2\n",
        "send p a\ncrash 2\nadvance 1s\n",
        "send p b\ncrash 2\nadvance 1s\n",
        "send p b\n",
        "send p b c\n",
        "send p b error=NOT_LEADER_OR_FOLLOWER\n",
        "send p b error=NOT_LEADER_OR_FOLLOWER\nadvance 1s\n",
        "",
        "advance 1s\nconfig min.insync.replicas=2\n",
    ];
    for text in texts.map(|text| format!("{head}{text}")) {
        assert_eq!(run(&mut engine, &text), run(&mut Engine::default(), &text), "{text}");
    }
}

#[test]
fn invalid_script_keeps_previous_run() {
    let mut engine = Engine::default();
    let text = "scenario \"A\"\ntopic t replicas=\"1,2,3\"\ncrash 1\n";
    run(&mut engine, text);
    assert!(run(&mut engine, &format!("{text}crash 9\n")).contains("\"errors\""));
    let longer = format!("{text}advance 10s\n");
    assert_eq!(run(&mut engine, &longer), run(&mut Engine::default(), &longer));
}

#[test]
fn edited_script_resumes_with_the_result_of_a_plain_run() {
    let head = "scenario A\ntopic t partitions=2 replication-factor=3\nproducer p retries=100\n\
                load p topic=t every=700ms\n";
    let edits = [
        "advance 1s\n",
        "advance 2s\n",
        "advance 2s\ncrash 1\nadvance 21s\nstart 1\nadvance 3s\nend-load p wait=#false\n",
        "advance 2s\ncrash 1\nadvance 21s\ncrash 2\n",
        "advance 2s;crash 1\nadvance 21s\ncrash 2\n",
        "advance 2s\ncrash 1\nadvance 4s\n",
        "advance 2s\nexpect { broker 1 up=#false; }\nadvance 1s\n",
        "advance 2s\nexpect { broker 1 up=#false; }\nadvance 1s\ncrash 3\n",
        "advance 2s\nfault DeleteTopics do=drop\n",
        "advance 2s\nfault DeleteTopics do=drop\nadvance 1s\n",
        "advance 2s\n",
    ];
    let mut engine = Engine::default();
    let mut base = head.to_owned();
    let mut base_report = plain_report(head);
    let mut omitted = Vec::new();
    for edit in edits {
        let text = format!("{head}{edit}");
        let (report, count) = run_after(&mut engine, &text, &base, &base_report);
        assert!(report == plain_report(&text), "{text}");
        omitted.push(count);
        (base, base_report) = (text, report);
    }
    assert_eq!(omitted, [2, 2, 3, 5, 3, 3, 3, 3, 3, 4, 3]);
}

#[test]
fn load_sends_to_each_partition_in_turn_and_can_end_without_waiting() {
    let report = plain_report(
        "scenario A\ncluster brokers=1\ntopic t partitions=2\nproducer p retries=100\n\
         load p topic=t every=1s\nadvance 2500ms\n\
         expect { partition t-0 log-end=2; partition t-1 log-end=1; }\n\
         crash 1\nadvance 1s\nend-load p wait=#false\n",
    );
    assert_eq!(report["passed"], true, "{report}");
    let last = report["runs"][0]["steps"].as_array().unwrap().last().unwrap();
    assert!(last["at_ms"].as_f64().unwrap() < 4000.0, "{last}");
}
