//! Tests OAUTHBEARER authentication with librdkafka, kafka-python and Kafka's Java client.

use std::path::Path;
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use klamm_tests::serve::Serve;
use klamm_tests::tools::{Tool, Tools};
use klamm_tests::{clients, java, toolchain};
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _};

/// The arguments that enable unsigned tokens.
const TOKENS: [&str; 6] =
    ["--secure", "sasl_plaintext", "--config", "sasl.enabled.mechanisms=OAUTHBEARER", "--topic", "t:1"];

const MODULE: &str = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required";

/// Returns a new issuer's JWKS, and a JWT that it signed with ES256.
fn sign() -> (String, String) {
    let random = SystemRandom::new();
    let how = &ECDSA_P256_SHA256_FIXED_SIGNING;
    let key = EcdsaKeyPair::generate_pkcs8(how, &random).unwrap();
    let key = EcdsaKeyPair::from_pkcs8(how, key.as_ref(), &random).unwrap();
    let (x, y) = key.public_key().as_ref()[1..].split_at(32);
    let (x, y) = (URL_SAFE_NO_PAD.encode(x), URL_SAFE_NO_PAD.encode(y));
    let keys = format!(r#"{{"keys":[{{"kty":"EC","crv":"P-256","kid":"k","x":"{x}","y":"{y}"}}]}}"#);
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs();
    let claims = format!(r#"{{"iss":"tests","aud":"klamm","sub":"alice","iat":{now},"exp":{}}}"#, now + 3600);
    let header = URL_SAFE_NO_PAD.encode(r#"{"alg":"ES256","kid":"k"}"#);
    let signed = format!("{header}.{}", URL_SAFE_NO_PAD.encode(claims));
    let signature = URL_SAFE_NO_PAD.encode(key.sign(&random, signed.as_bytes()).unwrap());
    (keys, format!("{signed}.{signature}"))
}

/// Starts a cluster that accepts signed JWTs, with the JWKS in `dir`. Also returns a valid token.
fn start_with_jwks(dir: &Path) -> (Serve, String) {
    let (keys, token) = sign();
    let file = dir.join("keys.json");
    std::fs::write(&file, keys).unwrap();
    let url = format!("sasl.oauthbearer.jwks.endpoint.url=file://{}", file.display());
    let signed = [
        "--config",
        "listener.name.sasl_plaintext.oauthbearer.sasl.server.callback.handler.class=\
         org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
        "--config",
        &url,
        "--config",
        "sasl.oauthbearer.expected.audience=klamm",
        "--config",
        "sasl.oauthbearer.expected.issuer=tests",
    ];
    (Serve::start(&[&TOKENS[..], &signed].concat()).unwrap(), token)
}

fn authenticate(served: &Serve, token: &[&str]) {
    let arguments = [&[served.bootstrap()], token].concat();
    let started = Instant::now();
    let running = clients::start_extra("confluent-kafka", "confluent_oauth.py", &arguments).unwrap();
    let finished = running.finish(clients::DEADLINE).unwrap();
    eprintln!("{}", clients::check_result("confluent-oauth", &finished, started.elapsed()).unwrap());
}

#[test]
fn librdkafka_and_kafka_python_authenticate_with_tokens() {
    if toolchain::skip("oauth", clients::find("confluent-kafka").unwrap().toolchain()) {
        return;
    }
    let served = Serve::start(&TOKENS).unwrap();
    authenticate(&served, &[]);
    let log = served.log();
    assert!(log.contains("OAuth token rejected: JWT claim sub is missing or empty"), "{log}");

    let dir = tempfile::tempdir().unwrap();
    let (served, token) = start_with_jwks(dir.path());
    authenticate(&served, &[&token]);
    let log = served.log();
    assert!(log.contains("invalid JWT signature") && !log.contains(&token[..token.len() - 8]), "{log}");
}

#[test]
fn kafka_tools_authenticate_with_unsigned_tokens() {
    if toolchain::skip("oauth", &java::PROGRAMS) {
        return;
    }
    let rules = format!(
        "listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config={MODULE} unsecuredValidatorRequiredScope=\"read\";"
    );
    let served = Serve::start(&[&TOKENS[..], &["--config", &rules]].concat()).unwrap();
    let dir = tempfile::tempdir().unwrap();
    let file = |name: &str, claims: &str| {
        let path = dir.path().join(name);
        let text = format!(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\ndefault.api.timeout.ms=30000\n\
             sasl.jaas.config={MODULE} unsecuredLoginStringClaim_sub=\"alice\" {claims};\n"
        );
        std::fs::write(&path, text).unwrap();
        path.display().to_string()
    };
    let mut tools = Tools::start(served.bootstrap()).unwrap();
    let alice = file("reader", "unsecuredLoginListClaim_scope=\"|read|write\"");
    let text = tools.ok(Tool::Topics, &["--command-config", &alice, "--list"]).unwrap();
    assert!(text.lines().any(|line| line == "t"), "{text}");
    let stranger = file("stranger", "");
    let response = tools.run(Tool::Topics, &["--command-config", &stranger, "--list"]).unwrap();
    assert!(response.code == 1 && response.text.contains("insufficient_scope"), "{response:?}");
}

#[test]
fn kafka_tools_authenticate_with_signed_tokens() {
    if toolchain::skip("oauth", &java::PROGRAMS) {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    let (served, token) = start_with_jwks(dir.path());
    let (_, forged) = sign();
    let write = |name: &str, text: &str| {
        let path = dir.path().join(name);
        std::fs::write(&path, text).unwrap();
        path.display().to_string()
    };
    let client = |name: &str, token: &str| {
        let url = format!("file://{}", write(&format!("{name}.jwt"), token));
        let text = format!(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\ndefault.api.timeout.ms=30000\n\
             sasl.jaas.config={MODULE};\nsasl.oauthbearer.token.endpoint.url={url}\n\
             sasl.login.callback.handler.class=\
             org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler\n"
        );
        (write(name, &text), url)
    };
    let [(alice, hers), (forger, his)] = [client("alice", &token), client("forger", &forged)];
    let allowed = format!("-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={hers},{his}");
    let mut tools = Tools::on_java_with(&[&allowed], served.bootstrap()).unwrap();
    let text = tools.ok(Tool::Topics, &["--command-config", &alice, "--list"]).unwrap();
    assert!(text.lines().any(|line| line == "t"), "{text}");
    let response = tools.run(Tool::Topics, &["--command-config", &forger, "--list"]).unwrap();
    assert!(response.code == 1 && response.text.contains("invalid_token"), "{response:?}");
    let log = served.log();
    assert!(log.contains("invalid JWT signature"), "{log}");
}
