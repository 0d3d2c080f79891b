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
    assert!(run(&mut engine, &format!("{text}crash 9\n")).contains("\"mistakes\""));
    let longer = format!("{text}advance 10s\n");
    assert_eq!(run(&mut engine, &longer), run(&mut Engine::default(), &longer));
}
