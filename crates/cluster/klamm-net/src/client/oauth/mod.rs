//! The client side of SASL/OAUTHBEARER (RFC 7628, KIP-255): where the token comes from, and the
//! message that carries it.

mod token_endpoint;
mod unsecured;

use std::path::PathBuf;

use klamm_common::config::LoginModule;
use klamm_common::config::{file_url_path, strip_file_scheme};
use klamm_sorted::SortedMap;

use self::token_endpoint::TokenEndpoint;
use self::unsecured::UnsecuredToken;
use crate::client::credentials::JAAS;
use crate::client::security_config::{SecurityConfigError, read_small_file};

type Properties = SortedMap<String, String>;

pub(crate) const OAUTHBEARER: &str = "OAUTHBEARER";
const PACKAGE: &str = "org.apache.kafka.common.security.oauthbearer.";
const HANDLER: &str = "sasl.login.callback.handler.class";
const URL: &str = "sasl.oauthbearer.token.endpoint.url";
const UNSECURED_CONFIG: &str = "sasl.oauthbearer.config";

/// A source of tokens, and the SASL extensions to send with them (KIP-342).
pub(crate) struct OAuthLogin {
    source: TokenSource,
    extensions: Vec<(String, String)>,
}

enum TokenSource {
    Unsecured(UnsecuredToken),
    /// A file that another process keeps up to date.
    File(PathBuf),
    Endpoint(Box<TokenEndpoint>),
}

impl OAuthLogin {
    /// Reads the settings of Kafka's Java client or of librdkafka.
    pub(crate) fn read(properties: &Properties) -> Result<Self, SecurityConfigError> {
        if let Some(class) = properties.get(HANDLER).filter(|class| !class.starts_with(PACKAGE)) {
            let reason =
                format!("klamm cannot run {class}: remove it, and set {URL} to an endpoint or a file");
            return Err(SecurityConfigError::key(HANDLER, reason));
        }
        let options = jaas_options(properties)?;
        let pairs = |key: &str, separator: char| -> Properties {
            let pairs = properties.get(key).into_iter().flat_map(|text| text.split(separator));
            let pairs = pairs.filter_map(|pair| pair.trim().split_once('='));
            pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
        };
        let config = pairs(UNSECURED_CONFIG, ' ');
        let mut extensions: Vec<_> = pairs("sasl.oauthbearer.extensions", ',').into_iter().collect();
        for (name, value) in options.iter().chain(config.iter()) {
            let name =
                name.strip_prefix("extension_").or_else(|| name.strip_prefix("unsecuredLoginExtension_"));
            extensions.extend(name.map(|name| (name.to_owned(), value.clone())));
        }
        let source = match properties.get(URL).filter(|url| !url.is_empty()) {
            Some(url) => match strip_file_scheme(url) {
                Some(rest) => {
                    let reason = "no absolute path: expected a URL such as file:///run/secrets/token";
                    let path = file_url_path(rest).ok_or_else(|| SecurityConfigError::key(URL, reason))?;
                    TokenSource::File(path.into())
                }
                None => TokenSource::Endpoint(Box::new(TokenEndpoint::read(url, properties, &options)?)),
            },
            None if !config.is_empty() => TokenSource::Unsecured(
                UnsecuredToken::from_librdkafka(&config)
                    .map_err(|reason| SecurityConfigError::key(UNSECURED_CONFIG, reason))?,
            ),
            None if options.keys().any(|name| name.starts_with("unsecuredLogin")) => TokenSource::Unsecured(
                UnsecuredToken::from_jaas(&options)
                    .map_err(|reason| SecurityConfigError::key(JAAS, reason))?,
            ),
            None => {
                let reason = format!(
                    "not set: set it to a token endpoint or a file: URL, or for an unsecured token set \
                     unsecuredLoginStringClaim_sub in {JAAS}"
                );
                return Err(SecurityConfigError::key(URL, reason));
            }
        };
        Ok(Self { source, extensions })
    }

    /// Obtains a token and returns the client's first message
    /// (`OAuthBearerClientInitialResponse`).
    pub(crate) fn initial_response(&self) -> Result<Vec<u8>, String> {
        let token = match &self.source {
            TokenSource::Unsecured(token) => token.issue(),
            TokenSource::File(path) => {
                let bytes = read_small_file(path, &format!("the token file {}", path.display()))?;
                String::from_utf8_lossy(&bytes).trim().to_owned()
            }
            TokenSource::Endpoint(endpoint) => endpoint.token()?,
        };
        let extensions = self.extensions.iter().map(|(name, value)| format!("{name}={value}\x01"));
        Ok(format!("n,,\x01auth=Bearer {token}\x01{}\x01", extensions.collect::<Vec<_>>().concat())
            .into_bytes())
    }
}

fn jaas_options(properties: &Properties) -> Result<Properties, SecurityConfigError> {
    let Some(config) = properties.get(JAAS).filter(|config| !config.is_empty()) else {
        return Ok(SortedMap::new());
    };
    let class = format!("{PACKAGE}OAuthBearerLoginModule");
    let module = LoginModule::read(config).filter(|module| module.class == class);
    module.map(|module| module.options).ok_or_else(|| {
        let reason = format!("invalid value (not shown): expected {class} required NAME=\"VALUE\";");
        SecurityConfigError::key(JAAS, reason)
    })
}
