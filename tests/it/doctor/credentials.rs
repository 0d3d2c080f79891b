//! Config providers and OAUTHBEARER in the `--command-config` of the client commands.

use std::io::{Read as _, Write as _};
use std::net::TcpListener;
use std::thread::JoinHandle;
use std::time::{SystemTime, UNIX_EPOCH};

use base64::Engine as _;
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD};
use klamm_tests::serve::Serve;

use super::binary::{Output, klamm};

const OAUTH: &str = "sasl.mechanism=OAUTHBEARER";
const MODULE: &str =
    "sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required";

/// Describes the topic `t`, which takes two connections, with these client properties.
fn describe(served: &Serve, properties: &str) -> Output {
    let mut file = tempfile::NamedTempFile::new().unwrap();
    write!(file, "security.protocol=SASL_PLAINTEXT\n{properties}").unwrap();
    klamm(served.bootstrap(), &format!("topics describe t --command-config {}", file.path().display()))
}

fn start_oauth() -> Serve {
    let config = ["--config", "sasl.enabled.mechanisms=OAUTHBEARER", "--secure", "sasl_plaintext"];
    Serve::start(&[&["--brokers", "1", "--topic", "t"], &config[..]].concat()).unwrap()
}

/// Returns an unsigned token for alice that expires in `seconds`.
fn token(seconds: i64) -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs() as i64;
    let claims = format!(r#"{{"sub":"alice","exp":{}}}"#, now + seconds);
    [r#"{"alg":"none"}"#, &claims, ""].map(|part| BASE64_URL_SAFE_NO_PAD.encode(part)).join(".")
}

/// Starts a token endpoint that serves one request. Returns its URL, and a handle for the request.
fn token_endpoint(status: &'static str, body: String) -> (String, JoinHandle<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("sasl.oauthbearer.token.endpoint.url=http://{}/token", listener.local_addr().unwrap());
    let serve = move || {
        let (mut stream, mut request) = (listener.accept().unwrap().0, String::new());
        while !request.contains("grant_type") {
            let mut bytes = [0; 4096];
            let read = stream.read(&mut bytes).unwrap();
            assert!(read > 0, "{request}");
            request += str::from_utf8(&bytes[..read]).unwrap();
        }
        write!(stream, "HTTP/1.1 {status}\r\nContent-Length: {}\r\n\r\n{body}", body.len()).unwrap();
        request
    };
    (url, std::thread::spawn(serve))
}

#[test]
fn credentials_come_from_the_environment_and_from_files() {
    // Cargo sets this variable for tests, and the command inherits it.
    let user = format!("alice:{}", std::env::var("CARGO_MANIFEST_DIR").unwrap());
    let served = Serve::start(&["--brokers", "1", "--topic", "t", "--user", &user]).unwrap();
    let mut secrets = tempfile::NamedTempFile::new().unwrap();
    write!(secrets, "user=alice").unwrap();
    let with_key = |key: &str| {
        let name = format!("${{file:{}:{key}}}", secrets.path().display());
        describe(
            &served,
            &format!("sasl.mechanism=PLAIN\nsasl.username={name}\nsasl.password=${{env:CARGO_MANIFEST_DIR}}"),
        )
    };
    with_key("user").success();
    let missing = with_key("other");
    assert!(missing.code == Some(2) && missing.stderr.ends_with(" has no key other\n"), "{missing:?}");
}

#[test]
fn unsecured_tokens_and_token_files_authenticate() {
    let served = start_oauth();
    describe(&served, &format!("{OAUTH}\n{MODULE} unsecuredLoginStringClaim_sub=\"alice\";")).success();
    describe(&served, &format!("{OAUTH}\nsasl.oauthbearer.config=principal=alice scope=a,b")).success();
    let file = tempfile::NamedTempFile::new().unwrap();
    let with_token = |seconds: i64| {
        std::fs::write(file.path(), token(seconds) + "\n").unwrap();
        let url = format!("sasl.oauthbearer.token.endpoint.url=file://{}", file.path().display());
        describe(&served, &format!("{OAUTH}\n{MODULE};\n{url}"))
    };
    with_token(600).success();
    let expired = with_token(-600);
    assert!(
        expired.stderr.ends_with("the broker rejected the token: {\"status\":\"invalid_token\"}\n"),
        "{expired:?}"
    );
}

#[test]
fn token_is_requested_once_with_the_client_credentials() {
    let served = start_oauth();
    let (url, request) =
        token_endpoint("200 OK", format!(r#"{{"access_token":"{}","expires_in":600}}"#, token(600)));
    describe(
        &served,
        &format!("{OAUTH}\n{url}\n{MODULE} clientId=\"id\" clientSecret=\"hidden\" scope=\"a b\";"),
    )
    .success();
    let request = request.join().unwrap();
    assert!(
        request.starts_with("POST /token ")
            && request.ends_with("\r\ngrant_type=client_credentials&scope=a+b"),
        "{request}"
    );
    assert!(request.contains(&format!("Basic {}\r\n", BASE64_STANDARD.encode("id:hidden"))), "{request}");

    let (url, _) = token_endpoint("401 Unauthorized", r#"{"error":"invalid_client"}"#.to_owned());
    let rejected = describe(
        &served,
        &format!("{OAUTH}\n{url}\nsasl.oauthbearer.client.id=id\nsasl.oauthbearer.client.secret=hidden"),
    );
    assert!(
        rejected.stderr.ends_with("/token: HTTP status 401 Unauthorized: invalid_client\n"),
        "{rejected:?}"
    );
    assert!(!rejected.stderr.contains("hidden"), "{rejected:?}");
}
