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

use crate::client::Client;

/// The timeout for every wait.
const PATIENCE: Duration = Duration::from_secs(20);

/// A signing key and its key id.
struct Key(&'static str, Ed25519KeyPair);

impl Key {
    fn new(id: &'static str) -> Self {
        let mut seed = [0; 32];
        seed[..id.len()].copy_from_slice(id.as_bytes());
        Self(id, Ed25519KeyPair::from_seed_unchecked(&seed).unwrap())
    }

    fn set(&self) -> String {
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
    described(keys).start_blocking()
}

fn described(keys: &str) -> klamm::Builder {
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

fn log_in(cluster: &Cluster, token: &str) -> bool {
    let mut client = Client::connect(&cluster.bootstrap_servers());
    let handshake = SaslHandshakeRequest::default().with_mechanism("OAUTHBEARER".into());
    client.ask(ApiKey::SaslHandshake, 1, &Request::SaslHandshake(handshake));
    let message = format!("n,,\x01auth=Bearer {token}\x01\x01");
    let request = SaslAuthenticateRequest::default().with_auth_bytes(message.into_bytes().into());
    let ResponseKind::SaslAuthenticate(answer) =
        client.ask(ApiKey::SaslAuthenticate, 2, &Request::SaslAuthenticate(request))
    else {
        panic!("unexpected response type")
    };
    if !answer.auth_bytes.is_empty() {
        return false;
    }
    client.ask(ApiKey::Metadata, 12, &Request::Metadata(MetadataRequest::default()));
    true
}

fn until(what: &str, mut condition: impl FnMut() -> bool) {
    let begun = Instant::now();
    while !condition() {
        assert!(begun.elapsed() < PATIENCE, "timed out waiting for {what}");
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// A mock JWKS endpoint. It responds with a configurable body and counts its requests.
struct Authority {
    address: SocketAddr,
    answer: Arc<Mutex<String>>,
    asked: Arc<AtomicUsize>,
}

impl Authority {
    fn open(address: &str, keys: &str) -> Self {
        let listener = TcpListener::bind(address).unwrap();
        let address = listener.local_addr().unwrap();
        let (answer, asked) = (Arc::new(Mutex::new(keys.to_owned())), Arc::new(AtomicUsize::new(0)));
        let (told, count) = (answer.clone(), asked.clone());
        std::thread::spawn(move || {
            for stream in listener.incoming() {
                let mut stream = stream.unwrap();
                let read = stream.read(&mut [0; 4096]).unwrap();
                assert!(read > 0);
                count.fetch_add(1, Ordering::Relaxed);
                let keys = told.lock().unwrap().clone();
                let head =
                    format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\nConnection: close\r\n\r\n", keys.len());
                stream.write_all((head + &keys).as_bytes()).unwrap();
            }
        });
        Self { address, answer, asked }
    }

    fn url(&self) -> String {
        format!("http://{}/keys", self.address)
    }
}

#[test]
fn keys_may_be_in_a_file_that_changes() {
    let (old, new) = (Key::new("old"), Key::new("newer"));
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("keys.json");
    std::fs::write(&file, old.set()).unwrap();
    let cluster = start(&format!("file://{}", file.display())).unwrap();
    assert!(log_in(&cluster, &old.sign()) && !log_in(&cluster, &new.sign()));
    std::fs::write(&file, new.set()).unwrap();
    assert!(log_in(&cluster, &new.sign()) && !log_in(&cluster, &old.sign()));
    // An invalid file is ignored.
    std::fs::write(&file, "{}").unwrap();
    assert!(log_in(&cluster, &new.sign()));
}

#[test]
fn an_authority_is_asked_again_for_a_key_that_nobody_knows() {
    let (old, new) = (Key::new("old"), Key::new("new"));
    let authority = Authority::open("127.0.0.1:0", &old.set());
    let cluster = start(&authority.url()).unwrap();
    assert!(log_in(&cluster, &old.sign()));
    assert_eq!(authority.asked.load(Ordering::Relaxed), 1);
    *authority.answer.lock().unwrap() = new.set();
    assert!(!log_in(&cluster, &new.sign()), "the refresh starts, but authentication does not wait for it");
    until("the new key", || log_in(&cluster, &new.sign()));
    assert_eq!(authority.asked.load(Ordering::Relaxed), 2);

    // A key stays valid until the next JWKS refresh, which happens every hour.
    *authority.answer.lock().unwrap() = old.set();
    assert!(log_in(&cluster, &new.sign()));
    cluster.clock().advance(Duration::from_secs(3601));
    until("the hourly refresh", || !log_in(&cluster, &new.sign()));
    assert!(log_in(&cluster, &old.sign()));
}

#[test]
fn a_cluster_goes_on_without_its_authority() {
    let key = Key::new("one");
    // Nothing listens on this address until the endpoint is opened below.
    let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let cluster = start(&format!("http://{address}/keys")).unwrap();
    assert!(!log_in(&cluster, &key.sign()));
    cluster.create_topic("t", 1, 1).unwrap();
    let _authority = Authority::open(&address.to_string(), &key.set());
    until("the JWKS to be fetched", || log_in(&cluster, &key.sign()));

    // An endpoint that accepts the connection but never responds.
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let begun = Instant::now();
    let cluster = start(&format!("http://{}/keys", silent.local_addr().unwrap())).unwrap();
    assert!(begun.elapsed() < Duration::from_secs(10));
    assert!(!log_in(&cluster, &key.sign()));
}

#[test]
fn keys_that_cannot_be_there_are_refused_at_the_start() {
    let dir = tempfile::tempdir().unwrap();
    let url = |name: &str| format!("file://{}/{name}", dir.path().display());
    std::fs::write(dir.path().join("text"), "no keys").unwrap();
    std::fs::write(dir.path().join("large"), vec![b' '; 2 << 20]).unwrap();
    for (url, why) in [
        (url("none"), "No such file"),
        (url(""), "it is no file"),
        (url("text"), "no JSON Web Key Set"),
        (url("large"), "it is larger than"),
        ("https://127.0.0.1/keys".to_owned(), "does not read that"),
        ("http://issuer.test/keys".to_owned(), "not this machine"),
    ] {
        let said = start(&url).unwrap_err().to_string();
        assert!(said.contains(why), "{url}: {said}");
    }
}

#[test]
fn a_token_that_is_too_large_ends_the_connection() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("keys.json");
    std::fs::write(&file, Key::new("one").set()).unwrap();
    let cluster = start(&format!("file://{}", file.display())).unwrap();
    let mut client = Client::connect(&cluster.bootstrap_servers());
    let handshake = SaslHandshakeRequest::default().with_mechanism("OAUTHBEARER".into());
    client.ask(ApiKey::SaslHandshake, 1, &Request::SaslHandshake(handshake));
    let request = SaslAuthenticateRequest::default().with_auth_bytes(vec![b'a'; 600_000].into());
    let frame = client.frame(ApiKey::SaslAuthenticate, 2, &Request::SaslAuthenticate(request));
    // The broker may close the connection before all bytes are written.
    let _ = client.stream.write_all(&frame);
    assert!(client.is_closed());
}

#[test]
fn a_recording_needs_neither_file_nor_authority() {
    let dir = tempfile::tempdir().unwrap();
    let (file, run) = (dir.path().join("keys.json"), dir.path().join("run"));
    let key = Key::new("one");
    std::fs::write(&file, key.set()).unwrap();
    let builder = described(&format!("file://{}", file.display()));
    let cluster = builder.record(&run).trace(10_000).start_blocking().unwrap();
    assert!(log_in(&cluster, &key.sign()));
    cluster.clock().pause();
    cluster.end_recording();
    let live = cluster.look(|world| (world.status(), world.trace().hash(), world.trace().recorded()));
    std::fs::remove_file(&file).unwrap();
    let replayed = klamm_server::replay_world(&run).unwrap();
    assert_eq!((replayed.status(), replayed.trace().hash(), replayed.trace().recorded()), live);
    let is_known = |event: &klamm_node::TraceEvent| event.to_string().contains("logged in as User:alice");
    assert!(replayed.trace().events().any(is_known));
}
