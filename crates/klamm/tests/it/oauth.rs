//! Tests OAUTHBEARER authentication, with the JWKS in a file or at an HTTP endpoint that may be
//! slow or unreachable.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpListener};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use klamm::blocking::Cluster;
use klamm_wire::messages::{MetadataRequest, ResponseKind, SaslAuthenticateRequest, SaslHandshakeRequest};
use klamm_wire::{ApiKey, Request};
use ring::signature::{Ed25519KeyPair, KeyPair as _};
use socket2::{Domain, Socket, Type};

use crate::client::Client;

/// The timeout for every wait.
const TIMEOUT: Duration = Duration::from_secs(20);

/// A signing key and its key id.
struct Key(&'static str, Ed25519KeyPair);

impl Key {
    fn new(id: &'static str) -> Self {
        let mut seed = [0; 32];
        seed[..id.len()].copy_from_slice(id.as_bytes());
        Self(id, Ed25519KeyPair::from_seed_unchecked(&seed).unwrap())
    }

    fn jwks(&self) -> String {
        let (id, x) = (self.0, URL_SAFE_NO_PAD.encode(self.1.public_key()));
        format!(r#"{{"keys":[{{"kty":"OKP","crv":"Ed25519","kid":"{id}","x":"{x}"}}]}}"#)
    }

    /// Returns a signed JWT that is valid for a day.
    fn sign(&self) -> String {
        let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap().as_secs();
        let header = format!(r#"{{"alg":"EdDSA","kid":"{}"}}"#, self.0);
        let claims = format!(r#"{{"sub":"alice","aud":"klamm","iat":{now},"exp":{}}}"#, now + 86_400);
        let signed = format!("{}.{}", URL_SAFE_NO_PAD.encode(header), URL_SAFE_NO_PAD.encode(claims));
        let signature = URL_SAFE_NO_PAD.encode(self.1.sign(signed.as_bytes()));
        format!("{signed}.{signature}")
    }
}

fn start(keys: &str) -> Result<Cluster, klamm::Error> {
    oauth_builder(keys).start_blocking()
}

fn oauth_builder(keys: &str) -> klamm::Builder {
    klamm::Cluster::builder()
        .brokers(1)
        .config("listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT")
        .config("sasl.enabled.mechanisms", "OAUTHBEARER")
        .config(
            "listener.name.plaintext.oauthbearer.sasl.server.callback.handler.class",
            "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
        )
        .config("sasl.oauthbearer.expected.audience", "klamm")
        .config("sasl.oauthbearer.allow.unverified.issuer", "true")
        .config("sasl.oauthbearer.jwks.endpoint.url", keys)
}

fn authenticate(cluster: &Cluster, token: &str) -> bool {
    let mut client = Client::connect(&cluster.bootstrap_servers());
    let handshake = SaslHandshakeRequest::default().with_mechanism("OAUTHBEARER".into());
    client.call(ApiKey::SaslHandshake, 1, &Request::SaslHandshake(handshake));
    let message = format!("n,,\x01auth=Bearer {token}\x01\x01");
    let request = SaslAuthenticateRequest::default().with_auth_bytes(message.into_bytes().into());
    let ResponseKind::SaslAuthenticate(response) =
        client.call(ApiKey::SaslAuthenticate, 2, &Request::SaslAuthenticate(request))
    else {
        panic!("unexpected response type")
    };
    if !response.auth_bytes.is_empty() {
        return false;
    }
    client.call(ApiKey::Metadata, 12, &Request::Metadata(MetadataRequest::default()));
    true
}

fn wait_for(what: &str, mut condition: impl FnMut() -> bool) {
    let start = Instant::now();
    while !condition() {
        assert!(start.elapsed() < TIMEOUT, "timed out waiting for {what}");
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// A mock JWKS endpoint. It responds with a configurable body and counts its requests.
struct JwksEndpoint {
    address: SocketAddr,
    body: Arc<Mutex<String>>,
    request_count: Arc<AtomicUsize>,
}

impl JwksEndpoint {
    fn open(listener: TcpListener, keys: &str) -> Self {
        let address = listener.local_addr().unwrap();
        let (response, request_count) =
            (Arc::new(Mutex::new(keys.to_owned())), Arc::new(AtomicUsize::new(0)));
        let (served_body, count) = (response.clone(), request_count.clone());
        std::thread::spawn(move || {
            for stream in listener.incoming() {
                let mut stream = stream.unwrap();
                let read = stream.read(&mut [0; 4096]).unwrap();
                assert!(read > 0);
                count.fetch_add(1, Ordering::Relaxed);
                let keys = served_body.lock().unwrap().clone();
                let head =
                    format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\nConnection: close\r\n\r\n", keys.len());
                stream.write_all((head + &keys).as_bytes()).unwrap();
            }
        });
        Self { address, body: response, request_count }
    }

    fn url(&self) -> String {
        format!("http://{}/keys", self.address)
    }
}

#[test]
fn jwks_file_is_reloaded_when_it_changes() {
    let (old, new) = (Key::new("old"), Key::new("newer"));
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("keys.json");
    std::fs::write(&file, old.jwks()).unwrap();
    let cluster = start(&format!("file://{}", file.display())).unwrap();
    assert!(authenticate(&cluster, &old.sign()) && !authenticate(&cluster, &new.sign()));
    std::fs::write(&file, new.jwks()).unwrap();
    assert!(authenticate(&cluster, &new.sign()) && !authenticate(&cluster, &old.sign()));
    // An invalid file is ignored.
    std::fs::write(&file, "{}").unwrap();
    assert!(authenticate(&cluster, &new.sign()));
}

#[test]
fn unknown_key_id_triggers_jwks_refresh() {
    let (old, new) = (Key::new("old"), Key::new("new"));
    let endpoint = JwksEndpoint::open(TcpListener::bind("127.0.0.1:0").unwrap(), &old.jwks());
    let cluster = start(&endpoint.url()).unwrap();
    assert!(authenticate(&cluster, &old.sign()));
    assert_eq!(endpoint.request_count.load(Ordering::Relaxed), 1);
    *endpoint.body.lock().unwrap() = new.jwks();
    assert!(
        !authenticate(&cluster, &new.sign()),
        "the refresh starts, but authentication does not wait for it"
    );
    wait_for("the new key", || authenticate(&cluster, &new.sign()));
    assert_eq!(endpoint.request_count.load(Ordering::Relaxed), 2);

    // A key stays valid until the next JWKS refresh, which happens every hour.
    *endpoint.body.lock().unwrap() = old.jwks();
    assert!(authenticate(&cluster, &new.sign()));
    cluster.clock().advance(Duration::from_secs(3601));
    wait_for("the hourly refresh", || !authenticate(&cluster, &new.sign()));
    assert!(authenticate(&cluster, &old.sign()));
}

#[test]
fn cluster_runs_while_jwks_endpoint_is_unavailable() {
    let key = Key::new("one");
    // The socket rejects connections until it listens, and no other socket can take its port.
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
    socket.bind(&SocketAddr::from(([127, 0, 0, 1], 0)).into()).unwrap();
    let address = socket.local_addr().unwrap().as_socket().unwrap();
    let cluster = start(&format!("http://{address}/keys")).unwrap();
    assert!(!authenticate(&cluster, &key.sign()));
    cluster.create_topic("t", 1, 1).unwrap();
    socket.listen(16).unwrap();
    let _endpoint = JwksEndpoint::open(socket.into(), &key.jwks());
    wait_for("the JWKS to be fetched", || authenticate(&cluster, &key.sign()));

    // An endpoint that accepts the connection but never responds.
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let begun = Instant::now();
    let cluster = start(&format!("http://{}/keys", silent.local_addr().unwrap())).unwrap();
    assert!(begun.elapsed() < Duration::from_secs(10));
    assert!(!authenticate(&cluster, &key.sign()));
}

#[test]
fn invalid_jwks_url_fails_startup() {
    let dir = tempfile::tempdir().unwrap();
    let url = |name: &str| format!("file://{}/{name}", dir.path().display());
    std::fs::write(dir.path().join("text"), "no keys").unwrap();
    std::fs::write(dir.path().join("large"), vec![b' '; 2 << 20]).unwrap();
    for (url, expected) in [
        (url("none"), "No such file"),
        (url(""), "not a regular file"),
        (url("text"), "not a valid JSON Web Key Set"),
        (url("large"), "larger than"),
        ("https://127.0.0.1/keys".to_owned(), "unsupported URL scheme"),
        ("http://issuer.test/keys".to_owned(), "not a loopback address"),
    ] {
        let message = start(&url).unwrap_err().to_string();
        assert!(message.contains(expected), "{url}: {message}");
    }
}

#[test]
fn oversized_token_closes_connection() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("keys.json");
    std::fs::write(&file, Key::new("one").jwks()).unwrap();
    let cluster = start(&format!("file://{}", file.display())).unwrap();
    let mut client = Client::connect(&cluster.bootstrap_servers());
    let handshake = SaslHandshakeRequest::default().with_mechanism("OAUTHBEARER".into());
    client.call(ApiKey::SaslHandshake, 1, &Request::SaslHandshake(handshake));
    let request = SaslAuthenticateRequest::default().with_auth_bytes(vec![b'a'; 600_000].into());
    let frame = client.frame(ApiKey::SaslAuthenticate, 2, &Request::SaslAuthenticate(request));
    // The broker may close the connection before all bytes are written.
    let _ = client.stream.write_all(&frame);
    assert!(client.is_closed());
}

#[test]
fn replay_does_not_need_jwks_source() {
    let dir = tempfile::tempdir().unwrap();
    let (file, run) = (dir.path().join("keys.json"), dir.path().join("run"));
    let key = Key::new("one");
    std::fs::write(&file, key.jwks()).unwrap();
    let builder = oauth_builder(&format!("file://{}", file.display()));
    let cluster = builder.record(&run).trace(10_000).start_blocking().unwrap();
    assert!(authenticate(&cluster, &key.sign()));
    cluster.clock().pause();
    cluster.end_recording();
    let live =
        cluster.engine().inspect(|world| (world.status(), world.trace().hash(), world.trace().recorded()));
    std::fs::remove_file(&file).unwrap();
    let replayed = klamm_server::replay_world(&run).unwrap();
    assert_eq!((replayed.status(), replayed.trace().hash(), replayed.trace().recorded()), live);
    let is_authentication =
        |event: &klamm_common::TraceEvent| event.to_string().contains("authenticated as User:alice");
    assert!(replayed.trace().events().any(is_authentication));
}

#[test]
fn missing_issuer_is_reported_in_standard_wording() {
    let builder =
        oauth_builder("file:/unused.json").config("sasl.oauthbearer.allow.unverified.issuer", "false");
    let error = builder.start_blocking().unwrap_err().to_string();
    let expected = "to validate signed JWTs, set sasl.oauthbearer.expected.issuer to the expected issuer";
    assert!(error.contains(expected), "{error}");
}
