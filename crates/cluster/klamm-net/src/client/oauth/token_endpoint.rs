//! Requests tokens from an identity provider with the client credentials grant (KIP-768).

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use http_body_util::Full;
use hyper::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HOST};
use hyper::{Request, StatusCode, Uri};
use serde_json::Value;

use super::{Properties, URL};
use crate::client::http::{self, HttpError};
use crate::client::peer::Peer;
use crate::client::security_config::SecurityConfigError;
use crate::client::tls::Tls;

const MAX_RESPONSE_BYTES: usize = 1 << 20;
/// The lifetime in seconds that is assumed if the response has no `expires_in`.
const DEFAULT_LIFETIME: u64 = 60;
/// Percentage of a token's lifetime after which it is replaced, as in the Java client. It is below
/// the percentage at which a connection re-authenticates.
const REFRESH_AT_PERCENT: u32 = 80;

/// A token endpoint, the client's credentials for it, and the current token.
pub(super) struct TokenEndpoint {
    uri: Uri,
    /// The endpoint's `host:port`.
    address: String,
    tls: Option<Tls>,
    authorization: String,
    form: String,
    /// The token, and the time at which to replace it.
    cached: Mutex<Option<(String, Instant)>>,
}

impl TokenEndpoint {
    /// Reads the settings from the client's properties and the options of its JAAS login module.
    pub(super) fn read(
        url: &str,
        properties: &Properties,
        options: &Properties,
    ) -> Result<Self, SecurityConfigError> {
        let invalid =
            || SecurityConfigError::key(URL, "invalid URL (not shown): expected https:, http: or file:");
        let uri: Uri = url.parse().ok().filter(|_| !url.contains('@')).ok_or_else(invalid)?;
        let (tls, default_port) = match uri.scheme_str() {
            Some("http") => (None, 80),
            Some("https") => {
                // As in Kafka's clients, the TLS settings for the brokers do not apply here.
                let mut settings = options.clone();
                if let Some(file) = properties.get("https.ca.location") {
                    settings.insert("ssl.ca.location".to_owned(), file.clone());
                }
                (Some(Tls::read(&settings)?), 443)
            }
            _ => return Err(invalid()),
        };
        let address =
            format!("{}:{}", uri.host().ok_or_else(invalid)?, uri.port_u16().unwrap_or(default_port));
        let credential = |name: &str, option: &str| {
            let key = format!("sasl.oauthbearer.client.credentials.{name}");
            let librdkafka = properties.get(&format!("sasl.oauthbearer.{name}"));
            let value = properties.get(&key).or(librdkafka).or_else(|| options.get(option));
            let reason = format!("not set: set it, or the option {option} in sasl.jaas.config");
            let value = value.ok_or_else(|| SecurityConfigError::key(key, reason))?;
            let encodes = properties.get("sasl.oauthbearer.header.urlencode").is_some_and(|on| on == "true");
            Ok::<_, SecurityConfigError>(if encodes { form_encode(value) } else { value.clone() })
        };
        let basic = format!(
            "{}:{}",
            credential("client.id", "clientId")?,
            credential("client.secret", "clientSecret")?
        );
        let scope = properties.get("sasl.oauthbearer.scope").or_else(|| options.get("scope"));
        let scope = scope.map_or_else(String::new, |scope| format!("&scope={}", form_encode(scope)));
        Ok(Self {
            uri,
            address,
            tls,
            authorization: format!("Basic {}", BASE64_STANDARD.encode(basic)),
            form: format!("grant_type=client_credentials{scope}"),
            cached: Mutex::new(None),
        })
    }

    /// Returns the current token. Blocks to request a new one if it is about to expire.
    pub(super) fn token(&self) -> Result<String, String> {
        let mut cached = self.cached.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Instant::now();
        if let Some((token, _)) = cached.as_ref().filter(|(_, refresh_at)| now < *refresh_at) {
            return Ok(token.clone());
        }
        let (token, lifetime) = self
            .request_token()
            .map_err(|reason| format!("cannot get a token from {}: {reason}", self.uri))?;
        *cached = Some((token.clone(), now + lifetime * REFRESH_AT_PERCENT / 100));
        Ok(token)
    }

    fn request_token(&self) -> Result<(String, Duration), String> {
        let (status, body) = self.post()?;
        let body: Value = serde_json::from_slice(&body).unwrap_or_default();
        if !status.is_success() {
            let details = ["error", "error_description"].into_iter().filter_map(|name| body[name].as_str());
            return Err(details.fold(format!("HTTP status {status}"), |text, detail| text + ": " + detail));
        }
        let token = body["access_token"].as_str().ok_or("the response has no access_token")?;
        let lifetime = body["expires_in"].as_u64().unwrap_or(DEFAULT_LIFETIME).min(u32::MAX.into());
        Ok((token.to_owned(), Duration::from_secs(lifetime)))
    }

    fn post(&self) -> Result<(StatusCode, Bytes), String> {
        let request = Request::post(self.uri.path_and_query().map_or("/", |path| path.as_str()))
            .header(HOST, self.uri.authority().map_or("", |authority| authority.as_str()))
            .header(AUTHORIZATION, &self.authorization)
            .header(ACCEPT, "application/json")
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
            .body(Full::new(Bytes::from(self.form.clone())))
            .map_err(|error| error.to_string())?;
        http::send(Peer::TokenEndpoint, &self.address, self.tls.as_ref(), request, MAX_RESPONSE_BYTES)
            .map_err(|error| match error {
                HttpError::Handshake(reason) => format!(
                    "{reason} (for the token endpoint, ssl.* settings are options in sasl.jaas.config)"
                ),
                HttpError::Other(reason) => reason,
            })
    }
}

fn form_encode(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect()
}
