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
    // A client without `user` authenticates as the cluster's first user.
    let steps = "create-topic u\nproducer p\nproduce p a to=t-0 offset=0\n\
                 producer q user=alice password=guessed\nproduce q b to=t-0 error=SASL_AUTHENTICATION_FAILED\n\
                 alter-user bob password=\"new word\"\nproducer r user=bob\nproduce r c to=t-0 offset=1";
    let (status, response) = request_json(control.address(), "POST /v1/steps", steps);
    assert_eq!((status, &response["passed"]), (200, &true.into()), "{response}");
    let response = response.to_string();
    assert!(
        response.contains("client authenticated as User:bob") && response.contains("User:alice with PLAIN"),
        "{response}"
    );
    assert!(["sesame", "guessed", "new word"].iter().all(|secret| !response.contains(secret)), "{response}");
    control.stop();
}

#[test]
fn administrative_steps_work_under_any_authorizer_and_source_of_users() {
    let jaas = "org.apache.kafka.common.security.plain.PlainLoginModule required user_bob=\"b\";";
    let from_jaas =
        [("sasl.enabled.mechanisms", "PLAIN"), ("listener.name.sasl_plaintext.plain.sasl.jaas.config", jaas)];
    let bob = "user=bob password=b mechanism=PLAIN";
    for (listener, users, config, credentials, principal) in [
        ("PLAINTEXT", &[][..], &[][..], "", "ANONYMOUS"),
        ("PLAINTEXT", &["bob:b"], &[], bob, "bob"),
        ("SASL_PLAINTEXT", &[], &from_jaas, bob, "bob"),
    ] {
        let authorizer = [("authorizer.class.name", "kafka.security.authorizer.AclAuthorizer")];
        let config = config.iter().chain(&authorizer);
        let (control, _server) = open_with(ServerSettings {
            listener_name: listener.to_owned(),
            users: users.iter().map(|user| user.parse().unwrap()).collect(),
            config: config.map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect(),
            ..ServerSettings::default()
        });
        // The test's clients remain subject to the ACLs.
        let steps = format!(
            "create-topic t\nalter-config t retention.ms=100000\nalter-user carol password=c\n\
             create-acl allow {principal} Write topic=t\nproducer p {credentials}\nproduce p a to=t-0 offset=0\n\
             delete-records t-0\ncrash 1\ndelete-acl allow {principal} Write topic=t\nstart 1\n\
             producer q {credentials} idempotence=#false\nproduce q b to=t-0 error=TOPIC_AUTHORIZATION_FAILED\n\
             delete-user carol"
        );
        let (status, response) = request_json(control.address(), "POST /v1/steps", &steps);
        assert_eq!((status, &response["passed"]), (200, &true.into()), "{listener}: {response}");
        control.stop();
    }
}
