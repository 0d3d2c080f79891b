//! Tests steps on a cluster that requires SASL authentication.

use klamm_server::{ServerSettings, TopicSpec};

use crate::lifecycle::{open_with, request_json};

#[test]
fn steps_authenticate_when_sasl_is_required() {
    let (control, _server) = open_with(ServerSettings {
        topics: vec![TopicSpec::new("t", 1, 3)],
        users: vec!["alice:open sesame".parse().unwrap()],
        trace_capacity: 1_000,
        ..ServerSettings::default()
    });
    // A client without `user` authenticates as the cluster's first user, and so does the admin
    // client.
    let steps = "create-topic u\nproducer p\nproduce p a to=t-0 offset=0\n\
                 producer q user=alice password=guessed\nproduce q b to=t-0 error=SASL_AUTHENTICATION_FAILED\n\
                 alter-user bob password=\"new word\"\nproducer r user=bob\nproduce r c to=t-0 offset=1";
    let (status, response) = request_json(control.address(), "POST /v1/steps", steps);
    assert_eq!((status, &response["held"]), (200, &true.into()), "{response}");
    let response = response.to_string();
    assert!(
        response.contains("client authenticated as User:bob") && response.contains("User:alice with PLAIN"),
        "{response}"
    );
    assert!(["sesame", "guessed", "new word"].iter().all(|secret| !response.contains(secret)), "{response}");
    control.stop();
}
