//! Test helpers: a single-broker TLS cluster and a blocking client.

use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::sync::Arc;
use std::time::{Duration, Instant};

use klamm_net::tls::rustls::pki_types::ServerName;
use klamm_net::tls::rustls::{ClientConfig, ClientConnection, StreamOwned};
use klamm_net::tls::{Stores, client_config};
use klamm_server::{Server, ServerSettings, TopicSpec};
use klamm_sorted::SortedMap;
use klamm_wire::api::{RequestHeader, decode_response, encode_request};
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ApiKey, Request};

use crate::authority::{Authority, Signed, settings};

/// Timeout for anything that is expected to happen.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(30);

/// Starts a broker whose first listener uses TLS.
pub(crate) fn start(keys: SortedMap<String, String>, more: &[(&str, &str)]) -> Server {
    let mut config = keys;
    config.extend(settings(more));
    let settings = ServerSettings {
        brokers: 1,
        listener_name: "SSL".to_owned(),
        config,
        topics: vec![TopicSpec::new("t", 1, 1)],
        trace_capacity: 10_000,
        ..ServerSettings::default()
    };
    Server::start(settings).unwrap()
}

/// Returns a client TLS configuration that trusts `ca`, optionally with a client certificate.
pub(crate) fn trusting(ca: &Authority, identity: Option<&Signed>) -> Arc<ClientConfig> {
    let anonymous = settings(&[("ssl.truststore.type", "PEM"), ("ssl.truststore.certificates", &ca.pem)]);
    let properties = identity.map_or(anonymous, |identity| identity.settings(&ca.pem));
    Arc::new(client_config(&properties, &Stores::read(&properties).unwrap()).unwrap())
}

/// A blocking Kafka client.
pub(crate) struct Client<S>(pub(crate) S);

impl Client<StreamOwned<ClientConnection, TcpStream>> {
    /// Connects to a broker with TLS.
    pub(crate) fn connect(port: u16, config: &Arc<ClientConfig>) -> io::Result<Self> {
        let mut socket = socket(port);
        let name = ServerName::try_from("localhost").unwrap();
        let mut session = ClientConnection::new(config.clone(), name).unwrap();
        while session.is_handshaking() {
            session.complete_io(&mut socket)?;
        }
        Ok(Self(StreamOwned::new(session, socket)))
    }
}

pub(crate) fn socket(port: u16) -> TcpStream {
    let socket = TcpStream::connect(("127.0.0.1", port)).unwrap();
    socket.set_read_timeout(Some(TIMEOUT)).unwrap();
    socket
}

impl<S: Read + Write> Client<S> {
    pub(crate) fn send(
        &mut self,
        api_key: ApiKey,
        api_version: i16,
        request: impl Into<Request>,
    ) -> io::Result<ResponseKind> {
        let header = RequestHeader { api_key, api_version, correlation_id: 7, client_id: None };
        self.0.write_all(&encode_request(&header, &request.into()).unwrap())?;
        self.0.flush()?;
        let mut size = [0; 4];
        self.0.read_exact(&mut size)?;
        let mut frame = vec![0; u32::from_be_bytes(size) as usize];
        self.0.read_exact(&mut frame)?;
        Ok(decode_response(api_key, api_version, frame.into()).unwrap().1)
    }
}

/// Waits until `condition` is true.
pub(crate) fn wait_until(what: &str, mut condition: impl FnMut() -> bool) {
    let start = Instant::now();
    while !condition() {
        assert!(start.elapsed() < TIMEOUT, "{what}");
        std::thread::yield_now();
    }
}
