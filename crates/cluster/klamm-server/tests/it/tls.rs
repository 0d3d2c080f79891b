//! Tests that TLS clients are served normally and authenticated by their certificates.

use klamm_server::{Server, ServerSettings};
use klamm_wire::messages::describe_configs_request::DescribeConfigsResource;
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::{
    ApiVersionsRequest, DescribeConfigsRequest, MetadataRequest, ResponseKind, SaslAuthenticateRequest,
    SaslHandshakeRequest,
};
use klamm_wire::{ApiKey, StrBytes};

use crate::authority::{Authority, settings};
use crate::client::{Client, socket, start, trusting};

#[test]
fn principal_is_derived_from_the_client_certificate() {
    let ca = Authority::new();
    let keys = ca.sign("broker", &["localhost"]).settings(&ca.pem);
    let rules = [
        ("ssl.client.auth", "requested"),
        ("listener.name.ssl.ssl.principal.mapping.rules", "RULE:^CN=([a-z]*)$/$1@test/"),
    ];
    let server = start(keys, &rules);
    let port = server.brokers()[0].port;
    let alice = ca.sign("alice", &[]);
    let mut client = Client::connect(port, &trusting(&ca, Some(&alice))).unwrap();
    let response = client.send(ApiKey::Metadata, 12, MetadataRequest::default()).unwrap();
    let ResponseKind::Metadata(response) = response else { panic!("{response:?}") };
    assert_eq!(response.brokers[0].port, i32::from(port));
    let trace = || {
        server.inspect(|world| world.trace().events().map(|event| format!("{event}\n")).collect::<String>())
    };
    assert!(
        trace().contains("client authenticated as User:alice@test with a TLS client certificate"),
        "{}",
        trace()
    );

    // A client certificate is optional here.
    let mut anonymous = Client::connect(port, &trusting(&ca, None)).unwrap();
    anonymous.send(ApiKey::Metadata, 12, MetadataRequest::default()).unwrap();
    // A client whose name matches no mapping rule is rejected.
    let other = ca.sign("Alice", &[]);
    let mut other = Client::connect(port, &trusting(&ca, Some(&other))).unwrap();
    other.send(ApiKey::Metadata, 12, MetadataRequest::default()).unwrap_err();
    assert!(trace().contains("failed: No rules apply to CN=Alice, rules"), "{}", trace());
}

/// This also covers a connection that moves to a bulk runtime.
#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn large_requests_and_responses_pass_through_tls() {
    let ca = Authority::new();
    let server = start(ca.sign("broker", &["localhost"]).settings(&ca.pem), &[]);
    let mut client = Client::connect(server.brokers()[0].port, &trusting(&ca, None)).unwrap();
    let name = |i: usize| StrBytes::from(format!("{i:0>200}"));
    let topics = (0..10_000).map(|i| MetadataRequestTopic::default().with_name(Some(name(i).into())));
    let request = MetadataRequest::default().with_topics(Some(topics.collect()));
    for _ in 0..3 {
        let ResponseKind::Metadata(response) = client.send(ApiKey::Metadata, 12, request.clone()).unwrap()
        else {
            panic!("unexpected response type")
        };
        let names = response.topics.iter().map(|topic| topic.name.clone().unwrap().0);
        assert!(names.eq((0..10_000).map(name)));
    }
}

#[test]
fn sasl_ssl_listener_authenticates_with_sasl() {
    let ca = Authority::new();
    let mut config = ca.sign("broker", &["localhost"]).settings(&ca.pem);
    // A SASL listener requests client certificates only if that is set with its own prefix.
    config.extend(settings(&[
        ("listener.security.protocol.map", "OUT:SASL_SSL"),
        ("ssl.client.auth", "required"),
    ]));
    let settings = ServerSettings {
        brokers: 1,
        listeners: vec!["OUT=127.0.0.1:0".parse().unwrap()],
        users: vec!["alice:secret".parse().unwrap()],
        config,
        ..ServerSettings::default()
    };
    let server = Server::start(settings).unwrap();
    let [out] = server.listeners() else { panic!("{:?}", server.listeners()) };
    assert_eq!((server.protocol(), &*out.protocol, out.requires_sasl), ("PLAINTEXT", "SASL_SSL", true));

    let mut client = Client::connect(out.brokers[0].port, &trusting(&ca, None)).unwrap();
    client.send(ApiKey::ApiVersions, 0, ApiVersionsRequest::default()).unwrap();
    let mechanism = SaslHandshakeRequest::default().with_mechanism("PLAIN".into());
    client.send(ApiKey::SaslHandshake, 1, mechanism).unwrap();
    let token = SaslAuthenticateRequest::default().with_auth_bytes("\0alice\0secret".into());
    let ResponseKind::SaslAuthenticate(response) = client.send(ApiKey::SaslAuthenticate, 2, token).unwrap()
    else {
        panic!("unexpected response type")
    };
    assert_eq!(response.error_code, 0, "{response:?}");
    let ResponseKind::Metadata(response) =
        client.send(ApiKey::Metadata, 12, MetadataRequest::default()).unwrap()
    else {
        panic!("unexpected response type")
    };
    assert_eq!(response.brokers[0].port, i32::from(out.brokers[0].port));

    // DescribeConfigs shows both listeners, but not the private key.
    let broker = DescribeConfigsResource::default().with_resource_type(4).with_resource_name("1".into());
    let request =
        DescribeConfigsRequest::default().with_resources(vec![broker.with_configuration_keys(None)]);
    let mut plain = Client(socket(server.brokers()[0].port));
    let ResponseKind::DescribeConfigs(response) = plain.send(ApiKey::DescribeConfigs, 4, request).unwrap()
    else {
        panic!("unexpected response type")
    };
    let configs = &response.results[0].configs;
    let value = |name: &str| configs.iter().find(|config| &*config.name == name).unwrap().value.clone();
    let (first, out) = (server.brokers()[0].port, out.brokers[0].port);
    let expected = format!("PLAINTEXT://127.0.0.1:{first},OUT://127.0.0.1:{out}");
    assert_eq!(value("listeners").as_deref(), Some(&*expected));
    assert_eq!(value("ssl.keystore.key"), None);
    assert!(!server.inspect(|world| format!("{:?}", world.settings())).contains("BEGIN PRIVATE KEY"));
}
