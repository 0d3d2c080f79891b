//! OAUTHBEARER authentication (KIP-255, KIP-342, KIP-368, KIP-768).

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use klamm_common::ConnectionId;
use klamm_wire::ErrorCode;
use klamm_world::Command;
use ring::signature::{Ed25519KeyPair, KeyPair as _};
use serde_json::{Value, json};

use crate::cluster::{Cluster, Outcome};
use crate::sasl::{authenticated, connect, is_served, select_mechanism, send_token, token, trace};

/// The start time of the test clusters, in seconds.
const NOW: i64 = 1_700_000_000;
const URL: &str = "http://127.0.0.1/keys";
const INVALID: &str = r#"{"status":"invalid_token"}"#;
/// The configuration for validating signed tokens.
const SIGNED: [(&str, &str); 5] = [
    MECHANISM,
    (
        "listener.name.outside.oauthbearer.sasl.server.callback.handler.class",
        "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
    ),
    ("sasl.oauthbearer.jwks.endpoint.url", URL),
    ("sasl.oauthbearer.expected.audience", "klamm"),
    ("sasl.oauthbearer.expected.issuer", "https://issuer.test"),
];
const MECHANISM: (&str, &str) = ("sasl.enabled.mechanisms", "OAUTHBEARER");

fn part(json: &Value) -> String {
    URL_SAFE_NO_PAD.encode(json.to_string())
}

fn unsecured(claims: &Value) -> String {
    format!("{}.{}.", part(&json!({ "alg": "none" })), part(claims))
}

/// An issuer's signing key.
struct Signer(Ed25519KeyPair);

impl Signer {
    fn new(seed: u8) -> Self {
        Self(Ed25519KeyPair::from_seed_unchecked(&[seed; 32]).unwrap())
    }

    fn keys(&self, id: &str) -> String {
        let x = URL_SAFE_NO_PAD.encode(self.0.public_key());
        json!({ "keys": [{ "kty": "OKP", "crv": "Ed25519", "kid": id, "x": x }] }).to_string()
    }

    fn sign_with(&self, header: &Value, claims: &Value) -> String {
        let signed = format!("{}.{}", part(header), part(claims));
        let signature = URL_SAFE_NO_PAD.encode(self.0.sign(signed.as_bytes()));
        format!("{signed}.{signature}")
    }

    fn sign(&self, claims: &Value) -> String {
        self.sign_with(&json!({ "alg": "EdDSA", "kid": "one" }), claims)
    }
}

/// Returns claims that are valid for an hour, overridden by `others`. Null values remove a claim.
fn claims(others: Value) -> Value {
    let mut claims = json!({
        "iss": "https://issuer.test", "aud": "klamm", "sub": "alice", "iat": NOW, "exp": NOW + 3600,
    });
    let members = claims.as_object_mut().unwrap();
    let Value::Object(others) = others else { panic!("the claims must be an object") };
    members.extend(others);
    members.retain(|_, value| !value.is_null());
    claims
}

fn set_jwks(c: &mut Cluster, keys: &str) {
    c.command(Command::SetKeys { url: URL.into(), keys: keys.to_owned().into() });
}

/// Authenticates or re-authenticates. Returns the session lifetime in milliseconds, or the error.
fn authenticate_over(c: &mut Cluster, connection: ConnectionId, token: &str) -> Result<i64, String> {
    assert_eq!(select_mechanism(c, connection, "OAUTHBEARER").0, ErrorCode::None);
    let (response, lifetime) = send_token(c, connection, format!("n,,\x01auth=Bearer {token}\x01\x01"))?;
    if response.is_empty() {
        return Ok(lifetime);
    }
    let challenge = String::from_utf8(response).unwrap();
    let again = send_token(c, connection, "\x01").unwrap_err();
    assert_eq!(again, challenge, "the error is repeated after the client acknowledges it");
    Err(challenge)
}

fn authenticate(c: &mut Cluster, token: &str) -> Result<i64, String> {
    let connection = connect(c);
    let result = authenticate_over(c, connection, token);
    assert_eq!(is_served(c, connection), result.is_ok());
    result
}

#[test]
fn unsecured_token_is_validated() {
    let mut c = Cluster::start(1, &[MECHANISM]);
    let good = unsecured(&json!({ "sub": "alice", "exp": NOW + 3600 }));
    let connection = connect(&mut c);
    let lifetime = authenticate_over(&mut c, connection, &good).unwrap();
    assert!((3_590_000..3_600_000).contains(&lifetime), "{lifetime}");
    assert!(is_served(&mut c, connection));
    let trace = trace(&c);
    assert!(trace.contains("client authenticated as User:alice with OAUTHBEARER"), "{trace}");
    assert!(!trace.contains(&good), "the token must not appear in the trace");

    for invalid in [
        json!({ "sub": "alice" }),
        json!({ "sub": "alice", "exp": NOW - 1 }),
        json!({ "sub": "alice", "exp": "never" }),
        json!({ "sub": "alice", "exp": NOW + 3600, "iat": NOW + 1800 }),
        json!({ "sub": "alice", "exp": NOW + 3600, "iat": "now" }),
        json!({ "sub": "alice", "exp": NOW + 3600, "scope": 1 }),
        json!({ "sub": " ", "exp": NOW + 3600 }),
        json!({ "sub": 1, "exp": NOW + 3600 }),
        json!({ "exp": NOW + 3600 }),
        json!([]),
    ] {
        assert_eq!(authenticate(&mut c, &unsecured(&invalid)), Err(INVALID.to_owned()), "{invalid}");
    }
    let signed = Signer::new(1).sign(&claims(json!({})));
    for invalid in ["a", "a.b", "a.b.c", "..", &*format!("{good}e30"), &*format!("{good}."), &*signed] {
        assert_eq!(authenticate(&mut c, invalid), Err(INVALID.to_owned()), "{invalid}");
    }
}

#[test]
fn unsecured_token_rules_are_configured_per_listener() {
    let module = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required \
                  unsecuredValidatorPrincipalClaimName=email unsecuredValidatorRequiredScope=\"read write\" \
                  unsecuredValidatorAllowableClockSkewMs=\"60000\";";
    let mut c =
        Cluster::start(1, &[MECHANISM, ("listener.name.outside.oauthbearer.sasl.jaas.config", module)]);
    let with_scope = |c: &mut Cluster, scope: Value| {
        authenticate(
            c,
            &unsecured(&json!({ "email": "a@b", "exp": NOW - 1, "iat": NOW - 9, "scope": scope })),
        )
    };
    // A token that expired within the allowed clock skew is accepted, with a session lifetime of
    // zero.
    let connection = connect(&mut c);
    let late = unsecured(&json!({ "email": "a@b", "exp": NOW - 1, "scope": ["write", " read "] }));
    assert_eq!(authenticate_over(&mut c, connection, &late), Ok(0));
    assert!(!is_served(&mut c, connection));
    for insufficient in [json!(["read"]), json!("read write"), json!(null)] {
        let challenge = r#"{"status":"insufficient_scope", "scope":"[read, write]"}"#;
        assert_eq!(with_scope(&mut c, insufficient), Err(challenge.to_owned()));
    }
}

#[test]
fn client_can_send_another_token_after_a_rejection() {
    let mut c = Cluster::start(1, &[MECHANISM]);
    let connection = connect(&mut c);
    select_mechanism(&mut c, connection, "OAUTHBEARER");
    let (challenge, lifetime) = send_token(&mut c, connection, "n,,\x01auth=Bearer a.b.c\x01\x01").unwrap();
    assert_eq!((&*challenge, lifetime), (INVALID.as_bytes(), 0));
    let good = unsecured(&json!({ "sub": "alice", "exp": NOW + 3600 }));
    send_token(&mut c, connection, format!("n,a=alice,\x01auth=Bearer {good}\x01tenant=a b\x01\x01"))
        .unwrap();
    assert!(is_served(&mut c, connection));

    let mut error_for = |message: String| {
        let connection = connect(&mut c);
        select_mechanism(&mut c, connection, "OAUTHBEARER");
        send_token(&mut c, connection, message).unwrap_err()
    };
    assert_eq!(
        error_for(format!("n,a=bob,\x01auth=Bearer {good}\x01\x01")),
        "Authentication failed: Client requested an authorization id (bob) that is different from the token's \
         principal name (alice)"
    );
    let generic_error = "Authentication failed during authentication due to invalid credentials with SASL mechanism OAUTHBEARER";
    assert_eq!(error_for("\x01".to_owned()), generic_error);
    assert_eq!(error_for(good), generic_error);
}

#[test]
fn tokens_that_make_kafka_throw_close_the_connection_without_a_response() {
    let mut c = Cluster::start(1, &[MECHANISM]);
    let no_algorithm = format!("{}.{}.", part(&json!({})), part(&json!({ "sub": "a", "exp": NOW + 3600 })));
    let endless = unsecured(&json!({ "sub": "a", "exp": 99_999_999_999_i64 }));
    for auth in [format!("Bearer {no_algorithm}"), format!("Bearer {endless}"), "Basic abc".to_owned()] {
        let connection = connect(&mut c);
        select_mechanism(&mut c, connection, "OAUTHBEARER");
        let sent = c.send_over(connection, 2, token(format!("n,,\x01auth={auth}\x01\x01")));
        assert_eq!(c.outcome(sent), Some(&Outcome::Closed), "{auth}");
    }
}

#[test]
fn session_expires_with_its_token() {
    let mut c = Cluster::start(1, &[MECHANISM]);
    let now = |c: &Cluster| NOW + c.now.as_millis() / 1000;
    let token = |user: &str, until: i64| unsecured(&json!({ "sub": user, "exp": until }));
    let connection = connect(&mut c);
    let until = now(&c) + 60;
    authenticate_over(&mut c, connection, &token("alice", until)).unwrap();
    c.run(Duration::from_secs(50));
    assert!(is_served(&mut c, connection));
    // A client that renews its token in time keeps its connection. Otherwise it is disconnected.
    authenticate_over(&mut c, connection, &token("alice", until + 60)).unwrap();
    c.run(Duration::from_secs(50));
    assert!(is_served(&mut c, connection));
    c.run(Duration::from_secs(20));
    assert!(!is_served(&mut c, connection));

    let connection = connect(&mut c);
    let until = now(&c) + 60;
    authenticate_over(&mut c, connection, &token("alice", until)).unwrap();
    let reason = authenticate_over(&mut c, connection, &token("bob", until)).unwrap_err();
    assert_eq!(reason, "Cannot change principals during re-authentication from User.alice: User.bob");

    // The broker can require re-authentication before the token expires.
    let often = ("listener.name.outside.oauthbearer.connections.max.reauth.ms", "5000");
    let mut c = Cluster::start(1, &[MECHANISM, often]);
    assert_eq!(authenticate(&mut c, &token("alice", NOW + 3600)), Ok(5000));
}

#[test]
fn signed_token_is_validated() {
    let mut c = Cluster::start(1, &SIGNED);
    let (one, other) = (Signer::new(1), Signer::new(2));
    let good = one.sign(&claims(json!({})));
    assert_eq!(authenticate(&mut c, &good), Err(INVALID.to_owned()), "no JWKS has been set yet");
    set_jwks(&mut c, &one.keys("one"));
    authenticate(&mut c, &good).unwrap();

    for valid in [
        json!({ "aud": ["other", "klamm"] }),
        json!({ "iat": NOW + 1800 }),
        json!({ "exp": NOW + 3600, "nbf": NOW + 20 }),
        json!({ "exp": NOW + 3600, "scope": "read write" }),
        json!({ "scope": ["read", "write"] }),
        json!({ "scope": 7 }),
    ] {
        authenticate(&mut c, &one.sign(&claims(valid))).unwrap();
    }
    for invalid in [
        json!({ "aud": "other" }),
        json!({ "aud": ["klamm", 1] }),
        json!({ "aud": null }),
        json!({ "iss": "https://other.test" }),
        json!({ "iss": null }),
        json!({ "iat": null }),
        json!({ "exp": null }),
        json!({ "exp": "tomorrow" }),
        json!({ "exp": NOW - 60, "iat": NOW - 90 }),
        json!({ "exp": NOW + 60, "iat": NOW + 90 }),
        json!({ "exp": NOW + 3600, "nbf": NOW + 1800 }),
        json!({ "sub": null }),
        json!({ "sub": " " }),
        json!({ "sub": 7 }),
        json!({ "scope": "" }),
        json!({ "scope": ["read", "read "] }),
    ] {
        assert_eq!(
            authenticate(&mut c, &one.sign(&claims(invalid.clone()))),
            Err(INVALID.to_owned()),
            "{invalid}"
        );
    }
    for header in [
        json!({ "alg": "none" }),
        json!({ "alg": "RS256", "kid": "one" }),
        json!({ "alg": "HS256", "kid": "one" }),
        json!({ "kid": "one" }),
        json!({ "alg": "EdDSA", "kid": "two" }),
        json!({ "alg": "EdDSA", "kid": "one", "crit": ["b64"], "b64": false }),
    ] {
        let token = one.sign_with(&header, &claims(json!({})));
        assert_eq!(authenticate(&mut c, &token), Err(INVALID.to_owned()), "{header}");
    }
    let forged = other.sign(&claims(json!({})));
    let (signed, signature) = forged.rsplit_once('.').unwrap();
    for forged in [&*forged, signed, &*format!("{signed}."), &*format!("{signed}.{}", &signature[..20])] {
        assert_eq!(authenticate(&mut c, forged), Err(INVALID.to_owned()), "{forged}");
    }
    let unsigned = unsecured(&claims(json!({})));
    assert_eq!(authenticate(&mut c, &unsigned), Err(INVALID.to_owned()));

    // A key rotation takes effect immediately, and also after a broker restart.
    set_jwks(&mut c, &other.keys("one"));
    assert_eq!(authenticate(&mut c, &good), Err(INVALID.to_owned()));
    let node = klamm_common::NodeId(1);
    c.command(Command::Crash(node));
    c.command(Command::Start(node));
    c.wait_for("the broker", Duration::from_secs(30), |c| c.world.is_ready());
    authenticate(&mut c, &other.sign(&claims(json!({})))).unwrap();
}

/// `oauth/` has keys, and a token for each algorithm that was signed with OpenSSL.
#[test]
fn tokens_signed_with_openssl_are_verified() {
    let mut c = Cluster::start(1, &SIGNED);
    set_jwks(&mut c, include_str!("oauth/keys.json"));
    for line in include_str!("oauth/tokens.txt").lines() {
        let (algorithm, token) = line.split_once(' ').unwrap();
        authenticate(&mut c, token).unwrap_or_else(|reason| panic!("{algorithm}: {reason}"));
        let (rest, signature) = token.rsplit_once('.').unwrap();
        let other = if signature.starts_with('A') { 'B' } else { 'A' };
        let damaged = format!("{rest}.{other}{}", &signature[1..]);
        assert_eq!(authenticate(&mut c, &damaged), Err(INVALID.to_owned()), "{algorithm}");
    }
}

#[test]
fn oversized_and_deeply_nested_tokens_are_rejected() {
    let mut c = Cluster::start(1, &SIGNED);
    let signer = Signer::new(1);
    set_jwks(&mut c, &signer.keys("one"));
    let deep = |text: &str, times: usize| URL_SAFE_NO_PAD.encode(text.repeat(times));
    let header = part(&json!({ "alg": "EdDSA", "kid": "one" }));
    for token in [
        "a".repeat(500_000),
        ".".repeat(500_000),
        format!("{}.a.a", deep("[", 300_000)),
        format!("{}.a.a", deep("{\"a\":", 70_000)),
        format!("{header}.{}.a", deep("[", 300_000)),
        format!("{header}.a.{}", "a".repeat(400_000)),
        signer.sign_with(&json!({ "alg": "EdDSA", "kid": "k".repeat(300_000) }), &json!({})),
    ] {
        assert_eq!(authenticate(&mut c, &token), Err(INVALID.to_owned()));
    }
    let connection = connect(&mut c);
    select_mechanism(&mut c, connection, "OAUTHBEARER");
    let sent = c.send_over(connection, 2, token("n,,\x01".to_owned() + &"a=b\x01".repeat(120_000) + "\x01"));
    c.run(Duration::from_millis(100));
    assert_eq!(authenticated(&c, sent).error_code, ErrorCode::SaslAuthenticationFailed.code());
}
