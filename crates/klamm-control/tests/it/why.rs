//! Tests the explanations of `GET /v1/why`.

use std::net::SocketAddr;

use serde_json::Value;

use crate::life::{ask, open};

fn sentences(at: SocketAddr, query: &str) -> Vec<String> {
    let (status, answer) = ask(at, &format!("GET /v1/why?{query}"), "");
    assert_eq!(status, 200, "{query}: {answer}");
    let sentences = answer["sentences"].as_array().unwrap().iter();
    sentences.map(|sentence| sentence["text"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn a_cluster_says_why_it_is_as_it_is() {
    let (control, _server) = open();
    let at = control.address();
    let (_, topic) = ask(at, "GET /v1/topics/t/partitions/0", "");
    let leader = topic["leader"].as_i64().unwrap();
    let follower = topic["replicas"][1].as_i64().unwrap();
    assert_eq!(
        sentences(at, "partition=t-0"),
        [format!(
            "The high watermark of t-0 is 0, where the log of its leader, broker {leader}, ends: every record is committed."
        )]
    );
    assert_eq!(ask(at, "POST /v1/clock/pause", "").0, 200);
    assert_eq!(ask(at, &format!("POST /v1/nodes/{follower}/crash"), "").0, 200);
    let (_, said) = ask(at, "POST /v1/steps", "producer p acks=1\nproduce p a");
    assert_eq!(said["held"], true, "{said}");
    let behind = sentences(at, "partition=t-0&about=high-watermark");
    assert!(behind[0].starts_with("The high watermark of t-0 is 0, because replica"), "{behind:?}");
    let seen = sentences(at, "partition=t-0&about=consume&offset=0&read_committed=false");
    assert!(seen[0].starts_with("A consumer does not see offset 0 of t-0 yet"), "{seen:?}");
    assert_eq!(sentences(at, &format!("partition=t-0&about=isr&replica={leader}")).len(), 1);

    // Explain an event by its causes.
    let (_, events) = crate::life::get(at, "/v1/trace?kind=BecameLeader&topic=t");
    let event: Value = serde_json::from_str(events.lines().next().unwrap()).unwrap();
    let story = sentences(at, &format!("event={}", event["id"]));
    let last = event["sentence"].as_str().unwrap().replacen('B', "b", 1);
    assert!(story.len() > 1 && story.last().unwrap().ends_with(&last), "{story:?} {event}");
    control.stop();
}

#[test]
fn a_question_that_makes_no_sense_says_what_would() {
    let (control, _server) = open();
    let wrong = |query: &str| {
        let (status, said) = ask(control.address(), &format!("GET /v1/why?{query}"), "");
        (status, said["message"].as_str().unwrap().to_owned())
    };
    for (query, status, message) in [
        ("", 400, "specify exactly one subject: "),
        ("partition=t-0&group=g", 400, "specify exactly one subject: "),
        ("partition=t", 400, "invalid partition \"t\"; expected TOPIC-INDEX, such as orders-0"),
        ("partition=t-0&offset=3", 400, "`offset` requires about=consume"),
        ("group=g&about=isr", 400, "`about` requires `partition`"),
        ("partition=t-0&about=everything", 400, "invalid query: unknown variant `everything`"),
        ("partition=t-7", 404, "topic \"t\" has no partition 7; its partitions are 0 to 0"),
        ("partition=u-0", 404, "topic \"u\" does not exist"),
        ("group=g", 404, "group \"g\" does not exist"),
        ("event=1000000", 404, "event 1000000 is not retained"),
    ] {
        let said = wrong(query);
        assert!(said.0 == status && said.1.starts_with(message), "{query}: {said:?}");
    }
    control.stop();
}
