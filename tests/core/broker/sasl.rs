//! SASL authentication (KIP-12, KIP-43, KIP-84, KIP-152, KIP-368), which must precede all other
//! requests.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use klamm_common::ConnectionId;
use klamm_common::scram::{ScramMechanism, xor};
use klamm_wire::messages::alter_user_scram_credentials_request::{
    ScramCredentialDeletion, ScramCredentialUpsertion,
};
use klamm_wire::messages::{
    AlterUserScramCredentialsRequest, ApiVersionsRequest, DescribeUserScramCredentialsRequest,
    MetadataRequest, ResponseKind, SaslAuthenticateRequest, SaslAuthenticateResponse, SaslHandshakeRequest,
    SaslHandshakeResponse,
};
use klamm_wire::{ErrorCode, KafkaVersion, Request, Response, StrBytes};
use klamm_world::SaslState;

use crate::admin_reasons::close_reason;
use crate::cluster::{Cluster, Outcome, Sent};

const USERS: (&str, &str) = (
    "listener.name.outside.plain.sasl.jaas.config",
    "org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"se cret\" user_bob=\"hidden\";",
);
pub(crate) const MECHANISMS: (&str, &str) =
    ("sasl.enabled.mechanisms", "PLAIN,GSSAPI,SCRAM-SHA-256,SCRAM-SHA-512");

fn start(config: &[(&str, &str)]) -> Cluster {
    Cluster::start(1, &[&[USERS, MECHANISMS], config].concat())
}

pub(crate) fn connect(c: &mut Cluster) -> ConnectionId {
    c.connect_sasl(1, Some("OUTSIDE".into()))
}

pub(crate) fn handshake(mechanism: &str) -> SaslHandshakeRequest {
    SaslHandshakeRequest::default().with_mechanism(StrBytes::from(mechanism.to_owned()))
}

pub(crate) fn token(token: impl Into<Vec<u8>>) -> SaslAuthenticateRequest {
    SaslAuthenticateRequest::default().with_auth_bytes(Bytes::from(token.into()))
}

/// Sends SaslHandshake, and returns the response's error code and mechanisms.
pub(crate) fn select_mechanism(
    c: &mut Cluster,
    connection: ConnectionId,
    mechanism: &str,
) -> (ErrorCode, Vec<String>) {
    let sent = c.send_over(connection, 1, handshake(mechanism));
    c.run(Duration::from_secs(1));
    let ResponseKind::SaslHandshake(SaslHandshakeResponse { error_code, mechanisms, .. }) = c.response(sent)
    else {
        panic!("unexpected response type");
    };
    (ErrorCode::from_code(*error_code).unwrap(), mechanisms.iter().map(ToString::to_string).collect())
}

pub(crate) fn authenticated(c: &Cluster, sent: Sent) -> &SaslAuthenticateResponse {
    match c.response(sent) {
        ResponseKind::SaslAuthenticate(response) => response,
        other => panic!("unexpected response: {other:?}"),
    }
}

/// Sends a token and waits out the authentication failure delay. Returns the server's bytes and the
/// session lifetime, or the error message.
pub(crate) fn send_token(
    c: &mut Cluster,
    connection: ConnectionId,
    bytes: impl Into<Vec<u8>>,
) -> Result<(Vec<u8>, i64), String> {
    let sent = c.send_over(connection, 2, token(bytes));
    c.run(Duration::from_millis(100));
    let response = authenticated(c, sent);
    if response.error_code == 0 {
        return Ok((response.auth_bytes.to_vec(), response.session_lifetime_ms));
    }
    assert_eq!(response.error_code, ErrorCode::SaslAuthenticationFailed.code());
    Err(response.error_message.as_deref().unwrap().to_owned())
}

pub(crate) fn authenticate_plain(
    c: &mut Cluster,
    connection: ConnectionId,
    bytes: &str,
) -> Result<i64, String> {
    assert_eq!(select_mechanism(c, connection, "PLAIN").0, ErrorCode::None);
    send_token(c, connection, bytes).map(|(response, lifetime)| {
        assert!(response.is_empty());
        lifetime
    })
}

/// Whether a request on this connection gets a response, rather than closing the connection.
pub(crate) fn is_served(c: &mut Cluster, connection: ConnectionId) -> bool {
    let sent = c.send_over(connection, 12, MetadataRequest::default());
    c.run(Duration::from_secs(1));
    matches!(c.outcome(sent), Some(Outcome::Responded(Response::Other(_))))
}

pub(crate) fn trace(c: &Cluster) -> String {
    c.world.trace().events().map(|event| format!("{event}\n{event:?}\n")).collect()
}

#[test]
fn authenticated_client_is_served() {
    let mut c = start(&[]);
    let connection = connect(&mut c);
    let versions = c.send_over(connection, 0, ApiVersionsRequest::default());
    assert!(matches!(c.response(versions), ResponseKind::ApiVersions(_)));
    assert_eq!(authenticate_plain(&mut c, connection, "\0alice\0se cret"), Ok(0));
    assert!(is_served(&mut c, connection));
    // The session never expires, so the client cannot re-authenticate.
    assert_eq!(select_mechanism(&mut c, connection, "PLAIN"), (ErrorCode::IllegalSaslState, vec![]));
    let sent = c.send_over(connection, 2, token("\0alice\0se cret"));
    assert_eq!(authenticated(&c, sent).error_code, ErrorCode::IllegalSaslState.code());
    let trace = trace(&c);
    assert!(trace.contains("client authenticated as User:alice with PLAIN"), "{trace}");
    assert!(!trace.contains("cret"), "{trace}");
}

#[test]
fn requests_before_sasl_authentication_are_rejected() {
    let mut c = start(&[]);
    let connection = connect(&mut c);
    assert!(!is_served(&mut c, connection));
    let connection = connect(&mut c);
    let sent = c.send_over(connection, 2, token("\0alice\0se cret"));
    assert_eq!(c.outcome(sent), Some(&Outcome::Closed), "no mechanism was selected");
    // ApiVersions is allowed only once.
    let connection = connect(&mut c);
    c.send_over(connection, 0, ApiVersionsRequest::default());
    let again = c.send_over(connection, 0, ApiVersionsRequest::default());
    assert_eq!(c.outcome(again), Some(&Outcome::Closed));
    // While a token is expected, any other request gets its own error response.
    let connection = connect(&mut c);
    assert_eq!(select_mechanism(&mut c, connection, "PLAIN").0, ErrorCode::None);
    let sent = c.send_over(connection, 1, handshake("PLAIN"));
    c.run(Duration::from_secs(1));
    let ResponseKind::SaslHandshake(response) = c.response(sent) else { panic!("unexpected response type") };
    assert_eq!(response.error_code, ErrorCode::IllegalSaslState.code());
    assert!(!is_served(&mut c, connection));
    // Other listeners are unaffected.
    let plain = c.connect(1);
    assert!(is_served(&mut c, plain));
    assert_eq!(select_mechanism(&mut c, plain, "PLAIN"), (ErrorCode::IllegalSaslState, vec![]));
}

#[test]
fn invalid_password_is_reported_after_the_failure_delay() {
    let mut c = start(&[]);
    let connection = connect(&mut c);
    assert_eq!(select_mechanism(&mut c, connection, "PLAIN").0, ErrorCode::None);
    let sent = c.send_over(connection, 2, token("\0alice\0guess"));
    let queued = c.send_over(connection, 2, token("\0alice\0se cret"));
    c.run(Duration::from_millis(99));
    assert_eq!(c.outcome(sent), None, "connection.failed.authentication.delay.ms has not passed");
    c.run(Duration::from_millis(1));
    let response = authenticated(&c, sent);
    assert_eq!(response.error_code, ErrorCode::SaslAuthenticationFailed.code());
    assert_eq!(
        response.error_message.as_deref(),
        Some("Authentication failed: Invalid username or password")
    );
    assert_eq!(c.outcome(queued), Some(&Outcome::Closed));
    assert_eq!(
        close_reason(&c, connection),
        "it could not authenticate (Authentication failed: Invalid username or password)"
    );
    let trace = trace(&c);
    assert!(trace.contains("authentication from 127.0.0.1 failed: Authentication failed"), "{trace}");
    assert!(!trace.contains("guess") && !trace.contains("cret"), "{trace}");
}

#[test]
fn repeated_invalid_passwords_never_authenticate() {
    let mut c = start(&[("connection.failed.authentication.delay.ms", "0")]);
    for guess in 0..1000 {
        let connection = connect(&mut c);
        c.send_over(connection, 1, handshake("PLAIN"));
        let sent = c.send_over(connection, 2, token(format!("\0alice\0se cret{guess}")));
        assert_eq!(authenticated(&c, sent).error_code, ErrorCode::SaslAuthenticationFailed.code());
    }
    assert_eq!(c.world.connections(), 0, "every connection is closed");
    let connection = connect(&mut c);
    authenticate_plain(&mut c, connection, "\0alice\0se cret").unwrap();
}

#[test]
fn malformed_tokens_are_rejected() {
    let mut c = start(&[]);
    upsert(&mut c, "carol", ScramMechanism::Sha256, "pencil");
    let long = "x".repeat(500_000);
    for (mechanism, text) in [
        ("PLAIN", String::new()),
        ("PLAIN", "\0".repeat(500_000)),
        ("PLAIN", format!("\0alice\0{long}")),
        ("SCRAM-SHA-256", String::new()),
        ("SCRAM-SHA-256", "n,,n=carol".to_owned()),
        ("SCRAM-SHA-256", "n,,n=carol,r=".to_owned()),
        ("SCRAM-SHA-256", "p=tls-unique,,n=carol,r=abc".to_owned()),
        ("SCRAM-SHA-256", "n,,n=car=ol,r=abc".to_owned()),
        ("SCRAM-SHA-256", "n,,n=carol,r=äbc".to_owned()),
        ("SCRAM-SHA-256", format!("n,,n={long},r=abc")),
        ("SCRAM-SHA-256", "n,a=bob,n=carol,r=abc".to_owned()),
    ] {
        let connection = connect(&mut c);
        assert_eq!(select_mechanism(&mut c, connection, mechanism).0, ErrorCode::None);
        send_token(&mut c, connection, text).unwrap_err();
        assert!(!is_served(&mut c, connection));
    }
}

#[test]
fn only_enabled_and_supported_mechanisms_can_be_selected() {
    let mut c = start(&[]);
    let connection = connect(&mut c);
    let known = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"].map(str::to_owned).to_vec();
    assert_eq!(select_mechanism(&mut c, connection, "GSSAPI"), (ErrorCode::UnsupportedSaslMechanism, known));
    assert!(!is_served(&mut c, connection));
    let mut c = start(&[("listener.name.outside.sasl.enabled.mechanisms", "SCRAM-SHA-512")]);
    let connection = connect(&mut c);
    let only = vec!["SCRAM-SHA-512".to_owned()];
    assert_eq!(select_mechanism(&mut c, connection, "PLAIN"), (ErrorCode::UnsupportedSaslMechanism, only));
}

#[test]
fn handshake_v0_uses_raw_tokens() {
    let mut c = start(&[]);
    let connection = connect(&mut c);
    assert_eq!(c.world.login_stage(connection), SaslState::Requests);
    c.send_over(connection, 0, handshake("PLAIN"));
    assert_eq!(c.world.login_stage(connection), SaslState::Token);
    send_token(&mut c, connection, "\0bob\0hidden").unwrap();
    assert_eq!(c.world.login_stage(connection), SaslState::Over);
    assert!(is_served(&mut c, connection));
    // A client that fails gets no response.
    let connection = connect(&mut c);
    c.send_over(connection, 0, handshake("PLAIN"));
    let sent = c.send_over(connection, 0, token("\0bob\0hid"));
    assert_eq!(c.outcome(sent), None);
    c.run(Duration::from_millis(100));
    assert_eq!(c.outcome(sent), Some(&Outcome::Closed));
}

#[test]
fn session_expires_unless_the_client_reauthenticates() {
    let mut c = start(&[("listener.name.outside.plain.connections.max.reauth.ms", "5000")]);
    let connection = connect(&mut c);
    assert_eq!(authenticate_plain(&mut c, connection, "\0alice\0se cret"), Ok(5000));
    // The client may re-authenticate as the same user at any time, but at most once per second.
    c.run(Duration::from_secs(2));
    assert_eq!(authenticate_plain(&mut c, connection, "\0alice\0se cret"), Ok(5000));
    c.run(Duration::from_secs(4));
    assert!(is_served(&mut c, connection), "re-authentication extended the session");
    c.run(Duration::from_secs(1));
    assert!(!is_served(&mut c, connection), "the session has expired");
    assert!(close_reason(&c, connection).starts_with("the SASL session of User:alice had expired"));

    let connection = connect(&mut c);
    authenticate_plain(&mut c, connection, "\0alice\0se cret").unwrap();
    let reason = authenticate_plain(&mut c, connection, "\0bob\0hidden").unwrap_err();
    assert_eq!(reason, "Cannot change principals during re-authentication from User.alice: User.bob");

    let connection = connect(&mut c);
    authenticate_plain(&mut c, connection, "\0alice\0se cret").unwrap();
    assert_eq!(select_mechanism(&mut c, connection, "SCRAM-SHA-256").0, ErrorCode::None);
    let sent = c.send_over(connection, 2, token("n,,n=alice,r=abc"));
    c.run(Duration::from_millis(100));
    assert_eq!(c.outcome(sent), Some(&Outcome::Closed), "the mechanism must stay the same");

    let connection = connect(&mut c);
    authenticate_plain(&mut c, connection, "\0alice\0se cret").unwrap();
    c.send_over(connection, 1, handshake("PLAIN"));
    c.send_over(connection, 2, token("\0alice\0se cret"));
    let sent = c.send_over(connection, 1, handshake("PLAIN"));
    let ResponseKind::SaslHandshake(response) = c.response(sent) else { panic!("unexpected response type") };
    assert_eq!(response.error_code, ErrorCode::IllegalSaslState.code(), "at most once per second");
}

fn alter(c: &mut Cluster, request: AlterUserScramCredentialsRequest) -> Vec<(String, ErrorCode)> {
    let ResponseKind::AlterUserScramCredentials(response) = c.call(1, 0, request) else {
        panic!("unexpected response type")
    };
    let results = response.results.iter();
    results.map(|user| (user.user.to_string(), ErrorCode::from_code(user.error_code).unwrap())).collect()
}

fn upsertion(user: &str, mechanism: ScramMechanism, password: &str) -> ScramCredentialUpsertion {
    ScramCredentialUpsertion::default()
        .with_name(StrBytes::from(user.to_owned()))
        .with_mechanism(mechanism.id())
        .with_iterations(4096)
        .with_salt(Bytes::from_static(b"salt"))
        .with_salted_password(mechanism.salt(password, b"salt", 4096).into())
}

fn upsert(c: &mut Cluster, user: &str, mechanism: ScramMechanism, password: &str) {
    let upsertions = vec![upsertion(user, mechanism, password)];
    let request = AlterUserScramCredentialsRequest::default().with_upsertions(upsertions);
    assert_eq!(alter(c, request), [(user.to_owned(), ErrorCode::None)]);
    c.run(Duration::from_secs(1));
}

/// Builds the client's final SCRAM message, which proves the password, from the broker's challenge.
pub(crate) fn prove(mechanism: ScramMechanism, password: &str, first: &str, challenge: &str) -> String {
    sign(mechanism, password, first, challenge, &format!("c=biws,{}", challenge.split(',').next().unwrap()))
}

/// Appends the proof to the start of the client's final message.
fn sign(mechanism: ScramMechanism, password: &str, first: &str, challenge: &str, last: &str) -> String {
    let parts: Vec<&str> = challenge.split(',').collect();
    let salt = STANDARD.decode(&parts[1][2..]).unwrap();
    let salted = mechanism.salt(password, &salt, parts[2][2..].parse().unwrap());
    let mut proof = mechanism.hmac(&salted, b"Client Key");
    let signature = mechanism.hmac(&mechanism.hash(&proof), format!("{first},{challenge},{last}").as_bytes());
    xor(&mut proof, &signature);
    format!("{last},p={}", STANDARD.encode(proof))
}

/// Starts a SCRAM authentication and returns the broker's challenge.
fn challenge(c: &mut Cluster, mechanism: ScramMechanism, first: &str) -> (ConnectionId, String) {
    let connection = connect(c);
    assert_eq!(select_mechanism(c, connection, mechanism.name()).0, ErrorCode::None);
    let (challenge, _) = send_token(c, connection, format!("n,,{first}")).unwrap();
    (connection, String::from_utf8(challenge).unwrap())
}

#[test]
fn scram_accepts_the_repeated_client_nonce_of_old_librdkafka_before_kafka_4() {
    for (release, is_accepted) in [(KafkaVersion::V3_9, true), (KafkaVersion::V4_0, false)] {
        let (mechanism, first) = (ScramMechanism::ALL[0], "n=carol,r=nonce");
        let mut c = Cluster::with_release(1, &[USERS, MECHANISMS], release);
        upsert(&mut c, "carol", mechanism, "pencil");
        let (connection, server_first) = challenge(&mut c, mechanism, first);
        let last = format!("c=biws,r=nonce{}", &server_first[2..server_first.find(',').unwrap()]);
        let proof = sign(mechanism, "pencil", first, &server_first, &last);
        assert_eq!(send_token(&mut c, connection, proof).is_ok(), is_accepted, "{release}");
    }
}

#[test]
fn scram_accepts_only_a_valid_proof() {
    let mut c = start(&[]);
    for mechanism in ScramMechanism::ALL {
        upsert(&mut c, "carol,=", mechanism, "pencil");
        let first = "n=carol=2C=3D,r=nonce";
        let (connection, server_first) = challenge(&mut c, mechanism, first);
        assert!(
            server_first.starts_with("r=nonce") && server_first.ends_with(",s=c2FsdA==,i=4096"),
            "{server_first}"
        );
        let proof = prove(mechanism, "pencil", first, &server_first);
        let (response, _) = send_token(&mut c, connection, proof.clone()).unwrap();
        assert!(response.starts_with(b"v="));
        assert!(is_served(&mut c, connection));

        // A replayed proof, a truncated proof, a wrong password and an unknown user all fail.
        let generic_error = format!(
            "Authentication failed during authentication due to invalid credentials with SASL mechanism {}",
            mechanism.name()
        );
        let (connection, again) = challenge(&mut c, mechanism, first);
        assert_ne!(again, server_first);
        assert_eq!(send_token(&mut c, connection, proof), Err(generic_error.clone()));
        let (connection, server_first) = challenge(&mut c, mechanism, first);
        let proof = prove(mechanism, "pencil", first, &server_first);
        let (rest, whole) = proof.split_once(",p=").unwrap();
        let cut = STANDARD.encode(&STANDARD.decode(whole).unwrap()[..8]);
        assert_eq!(send_token(&mut c, connection, format!("{rest},p={cut}")), Err(generic_error.clone()));
        let (connection, server_first) = challenge(&mut c, mechanism, first);
        let invalid = prove(mechanism, "pen", first, &server_first);
        assert_eq!(send_token(&mut c, connection, invalid), Err(generic_error.clone()));
        let connection = connect(&mut c);
        select_mechanism(&mut c, connection, mechanism.name());
        assert_eq!(send_token(&mut c, connection, "n,,n=nobody,r=nonce"), Err(generic_error));
    }
    assert!(trace(&c).contains("client authenticated as User:carol,= with SCRAM-SHA-512"));
}

#[test]
fn scram_credentials_can_be_created_described_and_deleted() {
    let mut c = start(&[]);
    let described = |c: &mut Cluster| {
        let request = Request::from(DescribeUserScramCredentialsRequest::default());
        let ResponseKind::DescribeUserScramCredentials(response) = c.call(1, 0, request) else {
            panic!("unexpected response type");
        };
        let infos = |user: &klamm_wire::messages::describe_user_scram_credentials_response::DescribeUserScramCredentialsResult| {
            user.credential_infos.iter().map(|info| (info.mechanism, info.iterations)).collect::<Vec<_>>()
        };
        response.results.iter().map(|user| (user.user.to_string(), infos(user))).collect::<Vec<_>>()
    };
    assert_eq!(described(&mut c), []);
    upsert(&mut c, "carol", ScramMechanism::Sha256, "pencil");
    upsert(&mut c, "carol", ScramMechanism::Sha512, "pencil");
    assert_eq!(described(&mut c), [("carol".to_owned(), vec![(1, 4096), (2, 4096)])]);
    let delete = |user: &str| {
        ScramCredentialDeletion::default().with_name(StrBytes::from(user.to_owned())).with_mechanism(1)
    };
    let request = AlterUserScramCredentialsRequest::default()
        .with_deletions(vec![delete("carol"), delete("dave"), delete("erin")])
        .with_upsertions(vec![
            upsertion("frank", ScramMechanism::Sha256, "x"),
            upsertion("frank", ScramMechanism::Sha512, "x"),
        ]);
    let result = |user: &str, error| (user.to_owned(), error);
    let expected = [
        result("carol", ErrorCode::None),
        result("dave", ErrorCode::ResourceNotFound),
        result("erin", ErrorCode::ResourceNotFound),
        result("frank", ErrorCode::DuplicateResource),
    ];
    assert_eq!(alter(&mut c, request), expected);
    c.run(Duration::from_secs(1));
    assert_eq!(described(&mut c), [("carol".to_owned(), vec![(2, 4096)])]);
}
