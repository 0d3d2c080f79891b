//! The details of a step that its timeline entry does not include.

use klamm_studio_engine::Engine;
use serde_json::{Value, json};

use super::send_ok;

const TEXT: &str = r#"scenario a
cluster latency=5ms
topic t replicas="1,2,3"
producer p acks=all
consumer c group=readers reset=earliest
produce p a b
subscribe c t
poll c at-least=2 within=15s
commit c
crash 3
advance 20s
"#;

fn moment(step: usize) -> Value {
    send_ok(&mut Engine::default(), json!({ "op": "moment", "text": TEXT, "step": step }))
}

fn metric<'a>(moment: &'a Value, name: &str) -> &'a Value {
    moment["metrics"].as_array().unwrap().iter().find(|metric| metric["name"] == name).unwrap()
}

#[test]
fn step_details_contain_only_messages_of_that_step() {
    let produces = |moment: &Value| {
        let messages = moment["messages"].as_array().unwrap();
        messages.iter().filter(|message| message["api"] == "Produce").count()
    };
    assert_eq!([1, 2, 3].map(|step| produces(&moment(step))), [0, 4, 0]);
    // Two records, each with a request and a response. There are no messages after the last step.
    assert_eq!(moment(99)["messages"], json!([]));
}

#[test]
fn step_details_contain_metrics_and_groups_after_that_step() {
    let (produced, committed, crashed) = (moment(2), moment(5), moment(7));
    let under = "UnderReplicatedPartitions";
    assert_eq!(metric(&produced, under)["value"], 0.0);
    assert!(metric(&crashed, under)["value"].as_f64().unwrap() >= 1.0);
    assert_eq!(metric(&produced, under)["type"], "ReplicaManager");
    assert_eq!(metric(&produced, "MessagesInPerSec")["value"], 2.0);
    assert_eq!(produced["groups"], json!([]));
    assert_eq!(committed["groups"][0]["offsets"], json!([{ "topic": "t", "partition": 0, "offset": 2 }]));
    assert_eq!(committed["groups"][0]["lags"], json!([{ "topic": "t", "partition": 0, "remaining": 0 }]));
    let lag = &metric(&committed, "kafka_consumergroup_lag")["series"][0];
    assert_eq!((&lag["value"], &lag["tags"]["consumergroup"]), (&json!(0.0), &json!("readers")));
}
