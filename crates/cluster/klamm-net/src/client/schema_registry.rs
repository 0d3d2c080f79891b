//! A client that reads from a Schema Registry with Confluent's REST API.

use std::fmt;
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use http_body_util::Full;
use hyper::header::{ACCEPT, AUTHORIZATION, HOST, HeaderValue};
use hyper::{Request, StatusCode, Uri};
use klamm_sorted::SortedMap;
use percent_encoding::percent_decode_str;
use serde_json::Value;

use crate::client::credentials::Secret;
use crate::client::http::{self, HttpError};
use crate::client::peer::Peer;
use crate::client::security_config::{ClientSecurityConfig, SecurityConfigError};
use crate::client::tls::Tls;

/// The prefix that any of the registry client's properties can have, and that `ssl.*` must have.
const PREFIX: &str = "schema.registry.";
const URL: &str = "schema.registry.url";
const BASIC_SOURCE: &str = "basic.auth.credentials.source";
const USER_INFO: &str = "basic.auth.user.info";
const BEARER_SOURCE: &str = "bearer.auth.credentials.source";
const BEARER_TOKEN: &str = "bearer.auth.token";

const MAX_RESPONSE_BYTES: usize = 8 << 20;
const FIRST_BACKOFF: Duration = Duration::from_millis(50);
const MAX_BACKOFF: Duration = Duration::from_secs(1);

/// The properties for the registry, without [`PREFIX`]. They are only validated if they are used.
#[derive(Clone, Default)]
pub(crate) struct RegistryProperties(SortedMap<String, String>);

impl RegistryProperties {
    pub(crate) fn read(properties: &SortedMap<String, String>) -> Self {
        let mut selected = SortedMap::new();
        let set = || properties.iter().filter(|(_, value)| !value.is_empty());
        let plain =
            set().filter(|(key, _)| key.starts_with("basic.auth.") || key.starts_with("bearer.auth."));
        let prefixed = set().filter_map(|(key, value)| Some((key.strip_prefix(PREFIX)?, value)));
        for (key, value) in plain.map(|(key, value)| (key.as_str(), value)).chain(prefixed) {
            selected.insert(key.to_owned(), value.clone());
        }
        Self(selected)
    }

    pub(crate) fn get(&self, key: &str) -> Option<&str> {
        self.0.get(key).map(String::as_str)
    }
}

/// Omits the values, which include secrets.
impl fmt::Debug for RegistryProperties {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RegistryProperties").finish_non_exhaustive()
    }
}

/// A failed request to a Schema Registry.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SchemaRegistryError {
    /// The subject, version or schema does not exist.
    #[error("{0}")]
    NotFound(String),
    /// The registry is unavailable, or rejected the request.
    #[error("{0}")]
    Failed(String),
}

/// A blocking client of a Schema Registry.
#[derive(Debug)]
pub struct SchemaRegistryClient {
    endpoints: Vec<Endpoint>,
    retry_timeout: Duration,
}

#[derive(Debug)]
struct Endpoint {
    /// The URL without credentials.
    uri: Uri,
    /// The endpoint's `host:port`.
    address: String,
    tls: Option<Tls>,
    authorization: Option<HeaderValue>,
}

impl SchemaRegistryClient {
    /// Creates a client for a comma-separated list of URLs, without connecting.
    ///
    /// The credentials and the TLS settings come from `config`, under the names that Confluent's
    /// serializers use. `user_info` is a `user:password` that applies if there are no others.
    ///
    /// # Errors
    ///
    /// Returns an error if a URL or a property is invalid or not supported.
    pub fn new(
        urls: &str,
        config: &ClientSecurityConfig,
        user_info: Option<&str>,
        retry_timeout: Duration,
    ) -> Result<Self, SecurityConfigError> {
        let endpoints = urls.split(',').map(|url| Endpoint::new(url.trim(), config, user_info));
        Ok(Self { endpoints: endpoints.collect::<Result<_, _>>()?, retry_timeout })
    }

    /// Returns the JSON resource at a percent-encoded `path`. After a retriable error, tries the
    /// other URLs, and repeats that until the retry timeout expires.
    ///
    /// # Errors
    ///
    /// Returns the registry's error, or the last retriable one.
    pub fn get(&self, path: &str) -> Result<Value, SchemaRegistryError> {
        let (start, mut backoff) = (Instant::now(), FIRST_BACKOFF);
        loop {
            let mut last = String::new();
            for endpoint in &self.endpoints {
                match endpoint.get(path) {
                    Ok(result) => return result,
                    Err(retriable) => last = retriable,
                }
            }
            if start.elapsed() >= self.retry_timeout {
                return Err(SchemaRegistryError::Failed(last));
            }
            std::thread::sleep(backoff);
            backoff = MAX_BACKOFF.min(backoff * 2);
        }
    }
}

impl Endpoint {
    fn new(
        url: &str,
        config: &ClientSecurityConfig,
        user_info: Option<&str>,
    ) -> Result<Self, SecurityConfigError> {
        // The URL can contain a password.
        let invalid = || {
            SecurityConfigError::key(
                URL,
                "invalid URL (not shown): expected http://HOST:PORT or https://HOST:PORT",
            )
        };
        let uri: Uri = url.parse().map_err(|_| invalid())?;
        let authority = uri.authority().ok_or_else(invalid)?.as_str();
        let (in_url, authority) =
            authority.rsplit_once('@').map_or((None, authority), |(info, rest)| (Some(info), rest));
        let in_url = in_url.map(|info| percent_decode_str(info).decode_utf8_lossy().into_owned());
        let (scheme, tls, default_port) = match uri.scheme_str() {
            Some("http") => ("http", None, 80),
            Some("https") => ("https", Some(tls(config)?), 443),
            _ => return Err(invalid()),
        };
        Ok(Self {
            address: format!(
                "{}:{}",
                uri.host().ok_or_else(invalid)?,
                uri.port_u16().unwrap_or(default_port)
            ),
            uri: format!("{scheme}://{authority}{}", uri.path()).parse().map_err(|_| invalid())?,
            tls,
            authorization: authorization(config, in_url.as_deref(), user_info)?,
        })
    }

    /// Sends one request. The outer error is retriable.
    fn get(&self, path: &str) -> Result<Result<Value, SchemaRegistryError>, String> {
        let describe = |problem: &str| {
            format!("the Schema Registry at {} {problem}", self.uri.to_string().trim_end_matches('/'))
        };
        let failed = |problem: &str| Ok(Err(SchemaRegistryError::Failed(describe(problem))));
        let mut request = Request::get(format!("{}{path}", self.uri.path().trim_end_matches('/')))
            .header(HOST, self.uri.authority().map_or("", |authority| authority.as_str()))
            .header(ACCEPT, "application/vnd.schemaregistry.v1+json, application/json");
        if let Some(authorization) = &self.authorization {
            request = request.header(AUTHORIZATION, authorization);
        }
        let request = match request.body(Full::default()) {
            Ok(request) => request,
            Err(error) => return failed(&format!("cannot be sent the request: {error}")),
        };
        let (status, body) = match http::send(
            Peer::SchemaRegistry,
            &self.address,
            self.tls.as_ref(),
            request,
            MAX_RESPONSE_BYTES,
        ) {
            Ok(response) => response,
            Err(HttpError::Other(reason)) => return Err(describe(&format!("is unavailable: {reason}"))),
            Err(HttpError::Handshake(reason)) => {
                return failed(&format!(
                    "failed the TLS handshake: {reason} (its ssl.* settings start with {PREFIX})"
                ));
            }
        };
        let body: Value = serde_json::from_slice(&body).unwrap_or_default();
        let message = body["message"].as_str();
        let problem =
            format!("responded with {status}{}", message.map(|text| format!(": {text}")).unwrap_or_default());
        match (status, message) {
            _ if status.is_success() && body.is_object() => Ok(Ok(body)),
            _ if status.is_success() => failed("did not respond with a JSON object; check the URL"),
            // Other codes, and other servers, also use this status for an unknown path.
            (StatusCode::NOT_FOUND, Some(message)) if body["error_code"].as_u64() > Some(40400) => {
                Ok(Err(SchemaRegistryError::NotFound(message.to_owned())))
            }
            (StatusCode::UNAUTHORIZED, _) => {
                failed(&format!("{problem}; check {USER_INFO} in the client properties"))
            }
            _ if matches!(status.as_u16(), 408 | 429 | 500 | 502..=504) => Err(describe(&problem)),
            _ => failed(&problem),
        }
    }
}

/// Reads `schema.registry.ssl.*`. As in Confluent's clients, the brokers' settings do not apply.
fn tls(config: &ClientSecurityConfig) -> Result<Tls, SecurityConfigError> {
    Tls::read(&config.schema_registry.0).map_err(|error| match error {
        SecurityConfigError::Key { key, reason } => {
            SecurityConfigError::key(format!("{PREFIX}{key}"), reason)
        }
        other => other,
    })
}

/// Returns the value of the `Authorization` header.
fn authorization(
    config: &ClientSecurityConfig,
    in_url: Option<&str>,
    fallback: Option<&str>,
) -> Result<Option<HeaderValue>, SecurityConfigError> {
    let get = |key| config.schema_registry.get(key);
    let missing = |key, source| SecurityConfigError::key(key, format!("not set, but required by {source}"));
    let unsupported = |key, value, expected| {
        SecurityConfigError::key(key, format!("unsupported value {value:?}: expected {expected}"))
    };
    let user_info = match (get(BASIC_SOURCE), config.credentials().map(|credentials| &credentials.0)) {
        (None | Some("URL"), _) => in_url.or_else(|| get(USER_INFO)).or(fallback).map(str::to_owned),
        (Some("USER_INFO"), _) => {
            Some(get(USER_INFO).or(fallback).ok_or_else(|| missing(USER_INFO, BASIC_SOURCE))?.to_owned())
        }
        (Some("SASL_INHERIT"), Some(Secret::Password(sasl))) => {
            Some(format!("{}:{}", sasl.user, sasl.password))
        }
        (Some("SASL_INHERIT"), _) => {
            return Err(SecurityConfigError::key(
                BASIC_SOURCE,
                "SASL_INHERIT needs SASL with PLAIN or SCRAM",
            ));
        }
        (Some(other), _) => return Err(unsupported(BASIC_SOURCE, other, "URL, USER_INFO or SASL_INHERIT")),
    };
    let text = match (get(BEARER_SOURCE), get(BEARER_TOKEN), user_info) {
        (None | Some("STATIC_TOKEN"), Some(token), _) => format!("Bearer {token}"),
        (Some("STATIC_TOKEN"), None, _) => return Err(missing(BEARER_TOKEN, BEARER_SOURCE)),
        (Some(other), ..) => return Err(unsupported(BEARER_SOURCE, other, "STATIC_TOKEN")),
        (None, None, Some(user_info)) => format!("Basic {}", BASE64_STANDARD.encode(user_info)),
        (None, None, None) => return Ok(None),
    };
    let mut value = HeaderValue::try_from(text)
        .map_err(|_| SecurityConfigError::key(BEARER_TOKEN, "contains control characters"))?;
    value.set_sensitive(true);
    Ok(Some(value))
}
