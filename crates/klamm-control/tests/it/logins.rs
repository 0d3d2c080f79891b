//! Tests steps on a cluster that requires SASL authentication.

use klamm_server::{ServerSettings, TopicSpec};

use crate::life::{ask, open_with};

#[test]
fn steps_log_in_where_everybody_has_to() {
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
    let (status, said) = ask(control.address(), "POST /v1/steps", steps);
    assert_eq!((status, &said["held"]), (200, &true.into()), "{said}");
    let said = said.to_string();
    assert!(
        said.contains("client logged in as User:bob") && said.contains("User:alice with PLAIN"),
        "{said}"
    );
    assert!(["sesame", "guessed", "new word"].iter().all(|secret| !said.contains(secret)), "{said}");
    control.stop();
}
