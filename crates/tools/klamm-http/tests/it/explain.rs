//! Tests the explanations of `GET /v1/why`.

use std::net::SocketAddr;

use serde_json::{Value, json};

use crate::lifecycle::{open, request_json};

fn sentences(at: SocketAddr, query: &str) -> Vec<String> {
    let (status, response) = request_json(at, &format!("GET /v1/why?{query}"), "");
    assert_eq!(status, 200, "{query}: {response}");
    let sentences = response["sentences"].as_array().unwrap().iter();
    sentences.map(|sentence| sentence["text"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn why_explains_partitions_and_events() {
    let (control, _server) = open();
    let at = control.address();
    let (_, topic) = request_json(at, "GET /v1/topics/t/partitions/0", "");
    let leader = topic["leader"].as_i64().unwrap();
    let follower = topic["replicas"][1].as_i64().unwrap();
    assert_eq!(
        sentences(at, "partition=t-0"),
        [format!(
            "The high watermark of t-0 is 0, which equals the log end offset of its leader (broker {leader}): all records are committed."
        )]
    );
    assert_eq!(request_json(at, "POST /v1/clock/pause", "").0, 200);
    assert_eq!(request_json(at, &format!("POST /v1/nodes/{follower}/crash"), "").0, 200);
    let (_, response) = request_json(at, "POST /v1/steps", "producer p acks=1\nproduce p a");
    assert_eq!(response["passed"], true, "{response}");
    let lagging = sentences(at, "partition=t-0&about=high-watermark");
    assert!(lagging[0].starts_with("The high watermark of t-0 is 0, because replica"), "{lagging:?}");
    let seen = sentences(at, "partition=t-0&about=consume&offset=0&read_committed=false");
    assert!(seen[0].starts_with("A consumer does not see offset 0 of t-0 yet"), "{seen:?}");
    assert_eq!(sentences(at, &format!("partition=t-0&about=isr&replica={leader}")).len(), 1);

    let (_, response) = request_json(at, "GET /v1/why?partition=t-0", "");
    let facts =
        Vec::from_iter(response["sentences"].as_array().unwrap().iter().map(|sentence| &sentence["fact"]));
    assert!(facts.contains(&&json!({ "kind": "node-down", "node": follower })), "{response}");
    assert!(sentences(at, "partition=t-0&about=retention")[0].contains("the only segment"));
    assert!(sentences(at, "leaders=true")[0].contains(&format!("broker {leader} leads 1")));
    request_json(at, "POST /v1/steps", "fault Produce client=a do=hold");
    let is_held = |client: &str| {
        let query = format!("partition=t-0&about=produce&client_id={client}");
        sentences(at, &query)
            .iter()
            .any(|sentence| sentence.contains("a copy of this cluster, healing fault"))
    };
    assert!(is_held("a") && !is_held("b"));

    // Explain an event by its causes.
    let (_, events) = crate::lifecycle::get(at, "/v1/trace?kind=BecameLeader&topic=t");
    let event: Value = serde_json::from_str(events.lines().next().unwrap()).unwrap();
    let story = sentences(at, &format!("event={}", event["id"]));
    let last = event["sentence"].as_str().unwrap().replacen('B', "b", 1);
    assert!(story.len() > 1 && story.last().unwrap().ends_with(&last), "{story:?} {event}");
    control.stop();
}

#[test]
fn why_explains_the_rejected_writes_of_a_partition_and_of_a_client() {
    let (control, _server) = open();
    let at = control.address();
    let steps = "create-topic u replicas=\"1,2\" min.insync.replicas=2\nstop 2\nproducer p\n\
                 produce p a to=u-0 error=NOT_ENOUGH_REPLICAS";
    let (_, response) = request_json(at, "POST /v1/steps", steps);
    assert_eq!(response["passed"], true, "{response}");
    let rejected = "Produce requests to u-0 with acks=all are rejected with NOT_ENOUGH_REPLICAS";
    let high_watermark = sentences(at, "partition=u-0&about=high-watermark");
    assert_eq!(high_watermark.len(), 1);
    let all = sentences(at, "partition=u-0");
    assert!(all[0] == high_watermark[0] && all[1].starts_with(rejected), "{all:?}");

    let repair = "In a copy of this cluster, starting broker 2 let a write to u-0 with acks=all succeed";
    assert!(all.last().unwrap().starts_with(repair), "{all:?}");
    assert_eq!(request_json(at, "GET /v1/topics/u/partitions/0", "").1["isr"], json!([1]));

    let (_, response) = request_json(at, "GET /v1/why?client=p", "");
    assert_eq!(
        response["sentences"][0]["fact"],
        json!({ "kind": "rejected", "client_id": "p", "api": "Produce", "error": "NOT_ENOUGH_REPLICAS", "requests": 1 })
    );
    assert!(sentences(at, "client=p")[1].starts_with(rejected), "{response}");
    control.stop();
}

#[test]
fn invalid_why_query_returns_helpful_error() {
    let (control, _server) = open();
    let error_for = |query: &str| {
        let (status, response) = request_json(control.address(), &format!("GET /v1/why?{query}"), "");
        (status, response["message"].as_str().unwrap().to_owned())
    };
    for (query, status, message) in [
        ("", 400, "specify exactly one subject: "),
        ("partition=t-0&group=g", 400, "specify exactly one subject: "),
        ("partition=t", 400, "invalid partition \"t\"; expected TOPIC-INDEX, such as orders-0"),
        ("partition=t-0&offset=3", 400, "`offset` requires about=consume"),
        ("group=g&about=isr", 400, "`about` requires `partition`"),
        ("partition=t-0&about=everything", 400, "invalid query: unknown variant `everything`"),
        ("partition=t-0&offset=x", 400, "invalid query: the value in `offset=x` must be a number"),
        ("partition=t-7", 404, "topic \"t\" has no partition 7; its partitions are 0 to 0"),
        ("partition=u-0", 404, "topic \"u\" does not exist"),
        ("group=g", 404, "group \"g\" does not exist"),
        ("transactional_id=T", 404, "transactional id \"T\" does not exist"),
        ("client=c", 404, "no client with the client.id \"c\" has sent a request recently"),
        ("leaders=true&client_id=a", 400, "`client_id` requires"),
        ("event=1000000", 404, "event 1000000 is not retained"),
    ] {
        let response = error_for(query);
        assert!(response.0 == status && response.1.starts_with(message), "{query}: {response:?}");
    }
    control.stop();
}
