//! Client-side TLS: configuration, handshake, and error messages that name the setting to change.

use std::io::{self, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Instant;

use crate::client::{AsyncStream, Stream};
use crate::tls::rustls::pki_types::ServerName;
use crate::tls::rustls::{
    AlertDescription, CertificateError, ClientConfig, ClientConnection, Error, StreamOwned,
};
use crate::tls::{Stores, client_config, describe};
use klamm_sorted::SortedMap;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::client::peer::Peer;
use crate::client::security_config::SecurityConfigError;

/// A client's TLS configuration.
#[derive(Debug, Clone)]
pub struct Tls(Arc<ClientConfig>);

/// An async TLS connection.
#[derive(Debug)]
struct AsyncTlsStream(tokio_rustls::client::TlsStream<tokio::net::TcpStream>);

/// A blocking TLS connection.
#[derive(Debug)]
struct TlsStream(StreamOwned<ClientConnection, TcpStream>);

/// Pairs of a librdkafka key and the equivalent Kafka key.
const ALIASES: [(&str, &str); 4] = [
    ("ssl.ca.location", "ssl.truststore.location"),
    ("ssl.ca.pem", "ssl.truststore.certificates"),
    ("ssl.certificate.pem", "ssl.keystore.certificate.chain"),
    ("ssl.key.pem", "ssl.keystore.key"),
];
/// Like `ALIASES`, but the librdkafka key names a file and the Kafka key holds its contents.
const FILE_ALIASES: [(&str, &str); 2] = [
    ("ssl.certificate.location", "ssl.keystore.certificate.chain"),
    ("ssl.key.location", "ssl.keystore.key"),
];

impl Tls {
    /// Reads the `ssl.*` keys.
    pub(crate) fn read(properties: &SortedMap<String, String>) -> Result<Self, SecurityConfigError> {
        let (translated, names) = translate(properties)?;
        let config = Stores::read(&translated).and_then(|stores| client_config(&translated, &stores));
        // Report errors under the librdkafka key if the user wrote that one.
        let name = |key: String| names.get(&key).cloned().unwrap_or(key);
        let config = config.map_err(|error| SecurityConfigError::key(name(error.key), error.reason))?;
        Ok(Self(Arc::new(config)))
    }

    /// Performs the TLS handshake on a connection to `host:port`. The error is human-readable.
    pub(crate) fn connect(
        &self,
        address: &str,
        mut socket: TcpStream,
        deadline: Instant,
    ) -> Result<Box<dyn Stream>, String> {
        let name = server_name(address)?;
        let tls = ClientConnection::new(self.0.clone(), name);
        let mut tls = tls.map_err(|error| explain(&error, Peer::Broker, host(address)))?;
        while tls.is_handshaking() {
            if let Err(error) = handshake_step(&mut tls, &mut socket, deadline) {
                // Send the alert, in case the broker is still reading.
                let _ = tls.write_tls(&mut socket);
                return Err(explain_io(&error, Peer::Broker, address));
            }
        }
        Ok(Box::new(TlsStream(StreamOwned::new(tls, socket))))
    }

    /// The async counterpart of `connect`. The caller applies the timeout.
    pub(crate) async fn connect_async(
        &self,
        peer: Peer,
        address: &str,
        socket: tokio::net::TcpStream,
    ) -> Result<Box<dyn AsyncStream>, String> {
        let connector = tokio_rustls::TlsConnector::from(self.0.clone());
        match connector.connect(server_name(address)?, socket).await {
            Ok(stream) => Ok(Box::new(AsyncTlsStream(stream))),
            Err(error) => Err(explain_io(&error, peer, address)),
        }
    }
}

/// Returns the name that the certificate of the broker at `host:port` must match.
fn server_name(address: &str) -> Result<ServerName<'static>, String> {
    let host = host(address);
    ServerName::try_from(host.to_owned()).map_err(|_| format!("{host:?} is not a valid TLS server name"))
}

/// Writes pending handshake data if there is any, and otherwise reads.
fn handshake_step(tls: &mut ClientConnection, socket: &mut TcpStream, deadline: Instant) -> io::Result<()> {
    let remaining = deadline.saturating_duration_since(Instant::now());
    if remaining.is_zero() {
        return Err(ErrorKind::TimedOut.into());
    }
    if tls.wants_write() {
        socket.set_write_timeout(Some(remaining))?;
        return tls.write_tls(socket).map(drop);
    }
    socket.set_read_timeout(Some(remaining))?;
    if tls.read_tls(socket)? == 0 {
        return Err(ErrorKind::UnexpectedEof.into());
    }
    tls.process_new_packets().map(drop).map_err(|error| io::Error::new(ErrorKind::InvalidData, error))
}

impl Stream for TlsStream {
    fn socket(&self) -> &TcpStream {
        &self.0.sock
    }
}

impl Read for TlsStream {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self.0.read(buffer) {
            // Brokers close the connection without `close_notify`.
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => Ok(0),
            read => read,
        }
    }
}

impl Write for TlsStream {
    fn write(&mut self, buffer: &[u8]) -> io::Result<usize> {
        self.0.write(buffer)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

impl AsyncStream for AsyncTlsStream {
    fn socket(&self) -> &tokio::net::TcpStream {
        self.0.get_ref().0
    }
}

impl AsyncRead for AsyncTlsStream {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        // With TLS 1.3, a broker rejects a client certificate after the client's handshake is done.
        Pin::new(&mut self.get_mut().0).poll_read(context, buffer).map_err(|error| {
            match error.get_ref().and_then(|inner| inner.downcast_ref::<Error>()) {
                Some(inner) => {
                    io::Error::new(error.kind(), explain(inner, Peer::Broker, "the broker's address"))
                }
                None => error,
            }
        })
    }
}

impl AsyncWrite for AsyncTlsStream {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, buffer: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.get_mut().0).poll_write(context, buffer)
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().0).poll_flush(context)
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().0).poll_shutdown(context)
    }
}

/// Returns the host of `host:port`.
fn host(address: &str) -> &str {
    address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']'])
}

/// Describes an I/O error of a TLS connection.
pub(crate) fn explain_io(error: &io::Error, peer: Peer, address: &str) -> String {
    match (error.get_ref().and_then(|inner| inner.downcast_ref::<Error>()), error.kind()) {
        (Some(error), _) => explain(error, peer, host(address)),
        (None, ErrorKind::UnexpectedEof | ErrorKind::ConnectionReset | ErrorKind::BrokenPipe) => {
            format!("{peer} closed the connection; {PLAINTEXT_HINT}")
        }
        (None, ErrorKind::TimedOut | ErrorKind::WouldBlock) => format!("timed out; {PLAINTEXT_HINT}"),
        (None, _) => error.to_string(),
    }
}

const PLAINTEXT_HINT: &str =
    "if the listener does not use TLS, set security.protocol to PLAINTEXT or SASL_PLAINTEXT";

fn explain(error: &Error, peer: Peer, host: &str) -> String {
    match error {
        // A bad signature means that a different CA has the same name.
        Error::InvalidCertificate(CertificateError::UnknownIssuer | CertificateError::BadSignature) => {
            format!(
                "{peer}'s certificate was issued by an untrusted CA: set ssl.truststore.location to \
             the CA certificate"
            )
        }
        Error::InvalidCertificate(
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
        ) => format!(
            "{peer}'s certificate is not valid for {host}: connect with a host name that it \
             lists, or set ssl.endpoint.identification.algorithm to an empty value to disable hostname \
             verification"
        ),
        Error::InvalidCertificate(CertificateError::Expired | CertificateError::ExpiredContext { .. }) => {
            format!("{peer}'s certificate has expired: {}", describe(error))
        }
        Error::AlertReceived(AlertDescription::CertificateRequired | AlertDescription::BadCertificate) => {
            format!("{peer} requires a client certificate: set ssl.keystore.location")
        }
        Error::AlertReceived(AlertDescription::CertificateExpired) => {
            "the client certificate in ssl.keystore.location has expired, or is not valid yet".to_owned()
        }
        Error::AlertReceived(AlertDescription::UnknownCA) => {
            format!(
                "{peer} does not trust the CA that issued the client certificate in ssl.keystore.location"
            )
        }
        Error::AlertReceived(AlertDescription::ProtocolVersion) | Error::PeerIncompatible(_) => {
            format!(
                "no TLS version or cipher suite in common: {}; check ssl.enabled.protocols",
                describe(error)
            )
        }
        Error::InvalidMessage(_) => format!("{peer} sent data that is not TLS; {PLAINTEXT_HINT}"),
        other => describe(other),
    }
}

type Properties = SortedMap<String, String>;

/// Translates librdkafka keys to Kafka keys. Also returns the original name of each translated key.
fn translate(properties: &Properties) -> Result<(Properties, Properties), SecurityConfigError> {
    let (mut all, mut names) = (properties.clone(), SortedMap::new());
    let mut set = |librdkafka_key: &str, kafka_key: &str, value: String| {
        let store =
            if kafka_key.contains("truststore") { "ssl.truststore.type" } else { "ssl.keystore.type" };
        all.insert(store.to_owned(), "PEM".to_owned());
        all.insert(kafka_key.to_owned(), value);
        names.insert(kafka_key.to_owned(), librdkafka_key.to_owned());
    };
    for (librdkafka_key, kafka_key) in ALIASES {
        if let Some(value) = properties.get(librdkafka_key).filter(|_| !properties.contains_key(kafka_key)) {
            set(librdkafka_key, kafka_key, value.clone());
        }
    }
    for (librdkafka_key, kafka_key) in FILE_ALIASES {
        if let Some(file) = properties.get(librdkafka_key).filter(|_| !properties.contains_key(kafka_key)) {
            let text = std::fs::read_to_string(file).map_err(|error| {
                SecurityConfigError::key(librdkafka_key, format!("cannot read {file}: {error}"))
            })?;
            set(librdkafka_key, kafka_key, text);
        }
    }
    const ENDPOINT_IDENTIFICATION: &str = "ssl.endpoint.identification.algorithm";
    if all.get(ENDPOINT_IDENTIFICATION).is_some_and(|value| value.eq_ignore_ascii_case("none")) {
        all.insert(ENDPOINT_IDENTIFICATION.to_owned(), String::new());
    }
    Ok((all, names))
}
