//! Parses the JWKS endpoint URL.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;

use hyper::header::{ACCEPT, HOST};
use hyper::{Request, StatusCode, Uri};
use klamm_common::config::{file_url_path, strip_file_scheme};
use tokio::net::TcpStream;

/// The location of a JWKS.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum JwksLocation {
    File(PathBuf),
    /// A loopback HTTP endpoint. klamm never contacts another host, regardless of the
    /// configuration.
    Http {
        uri: Uri,
        sockets: Vec<SocketAddr>,
    },
}

impl JwksLocation {
    /// Parses `file:///keys.json` or `http://127.0.0.1:8080/keys`.
    ///
    /// # Errors
    ///
    /// Returns an error for any other scheme, or for a host that is not loopback.
    pub(super) fn parse(url: &str) -> Result<Self, String> {
        let invalid = |reason: &str| {
            format!(
                "sasl.oauthbearer.jwks.endpoint.url={url}: {reason}; expected a file (file:///keys.json) \
                 or a loopback HTTP URL (http://127.0.0.1:8080/keys)"
            )
        };
        if let Some(rest) = strip_file_scheme(url) {
            return Ok(Self::File(file_url_path(rest).ok_or_else(|| invalid("no absolute path"))?.into()));
        }
        if !url.split(':').next().unwrap_or_default().eq_ignore_ascii_case("http") {
            return Err(invalid("unsupported URL scheme"));
        }
        let uri: Uri = url.parse().map_err(|_| invalid("invalid URL"))?;
        let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
        if uri.authority().is_some_and(|authority| authority.as_str().contains('@')) {
            return Err("sasl.oauthbearer.jwks.endpoint.url contains a user name or password, which klamm \
                 does not support"
                .to_owned());
        }
        let addresses = match host.parse::<IpAddr>() {
            Ok(address) if address.is_loopback() => vec![address],
            Err(_) if host.eq_ignore_ascii_case("localhost") => {
                vec![Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()]
            }
            _ => return Err(invalid(&format!("{host} is not a loopback address"))),
        };
        let port = uri.port_u16().unwrap_or(80);
        let sockets = addresses.into_iter().map(|address| SocketAddr::new(address, port)).collect();
        Ok(Self::Http { uri, sockets })
    }

    /// Fetches the JWKS from an HTTP location.
    pub(super) async fn fetch(&self, max_bytes: usize) -> Result<String, String> {
        let Self::Http { uri, sockets } = self else { return Err("not an HTTP URL".to_owned()) };
        let stream = TcpStream::connect(&sockets[..]).await.map_err(|error| error.to_string())?;
        let path = uri.path_and_query().map_or("/", |path| path.as_str());
        let host = uri.authority().map_or("localhost", |authority| authority.as_str());
        let request = Request::get(path).header(HOST, host).header(ACCEPT, "application/json");
        let request = request.body(Default::default()).map_err(|error| error.to_string())?;
        let (status, body) = klamm_net::client::exchange_http(stream, request, max_bytes).await?;
        if status != StatusCode::OK {
            return Err(format!("HTTP status {status}"));
        }
        String::from_utf8(body.into()).map_err(|_| "the response body is not valid UTF-8".to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_file_and_loopback_http_urls_are_accepted() {
        for url in ["file:///a/keys.json", "file:/a/keys.json", "FILE://localhost/a/keys.json"] {
            assert_eq!(JwksLocation::parse(url), Ok(JwksLocation::File("/a/keys.json".into())), "{url}");
        }
        for (url, socket) in [
            ("http://127.0.0.1:81/keys?a=b", "127.0.0.1:81"),
            ("http://localhost/", "127.0.0.1:80"),
            ("http://[::1]:82", "[::1]:82"),
        ] {
            let Ok(JwksLocation::Http { sockets, .. }) = JwksLocation::parse(url) else { panic!("{url}") };
            assert_eq!(sockets[0], socket.parse().unwrap());
        }
        for (url, reason) in [
            ("", "unsupported URL scheme"),
            ("keys.json", "unsupported URL scheme"),
            ("https://localhost/keys", "unsupported URL scheme"),
            ("file:keys.json", "no absolute path"),
            ("file://keys.json", "no absolute path"),
            ("http://", "invalid URL"),
            ("http://192.0.2.1/keys", "not a loopback address"),
            ("http://localhost.example.com/keys", "not a loopback address"),
            ("http://0.0.0.0/keys", "not a loopback address"),
            ("http://127.0.0.1@192.0.2.1/", "a user name or password"),
        ] {
            let message = JwksLocation::parse(url).unwrap_err();
            assert!(message.contains(reason), "{url}: {message}");
        }
        assert!(!JwksLocation::parse("http://a:secret@localhost/").unwrap_err().contains("secret"));
    }
}
