//! Secures a cluster with a single option, generating its certificates and each client's
//! configuration.

pub use klamm_types::SecurityProtocol;
use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;

#[cfg(feature = "authority")]
use crate::config::certificates::issue_certificates;
use crate::config::sasl_config::{
    User, has_tls, listener_requires_sasl, password_mechanism, protocol, secure_first_listener,
};
use crate::config::settings::{ServerSettings, StartError};

/// A client's TLS material, in PEM format.
#[derive(Clone, PartialEq, Eq)]
pub struct ClientCertificates {
    /// The CA certificate to trust.
    pub ca_certificate: String,
    /// The client's certificate.
    pub certificate: String,
    /// The client's private key, in PKCS#8.
    pub key: String,
}

/// Omits the private key.
impl fmt::Debug for ClientCertificates {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClientCertificates").finish_non_exhaustive()
    }
}

/// The connection settings of one user.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientSettings {
    pub user: User,
    pub protocol: SecurityProtocol,
    /// The `sasl.mechanism`, if the protocol uses SASL.
    pub mechanism: &'static str,
    /// Present if the protocol uses TLS.
    pub certificates: Option<ClientCertificates>,
}

impl ClientSettings {
    /// Returns the settings as librdkafka properties.
    pub fn librdkafka(&self, bootstrap_servers: &str) -> BTreeMap<String, String> {
        let mut config =
            vec![("bootstrap.servers", bootstrap_servers), ("security.protocol", self.protocol.name())];
        if self.protocol.has_sasl() {
            config.extend([
                ("sasl.mechanism", self.mechanism),
                ("sasl.username", &self.user.name),
                ("sasl.password", &self.user.password),
            ]);
        }
        if let Some(ClientCertificates { ca_certificate, certificate, key }) = &self.certificates {
            config.extend([
                ("ssl.ca.pem", ca_certificate.as_str()),
                ("ssl.certificate.pem", certificate),
                ("ssl.key.pem", key),
            ]);
        }
        config.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
    }
}

impl ServerSettings {
    /// Returns whether clients are unauthenticated: no broker listener requires SASL, and the first
    /// one does not use TLS.
    pub fn is_unauthenticated(&self) -> bool {
        !self.has_sasl_listener() && !has_tls(&self.config, &self.listener_name)
    }

    /// Returns whether any listener of the brokers requires SASL.
    pub fn has_sasl_listener(&self) -> bool {
        let extra = self.listeners.iter().map(|listener| &listener.name);
        extra.chain([&self.listener_name]).any(|name| listener_requires_sasl(&self.config, name))
    }

    /// Returns the connection settings of each of [`ServerSettings::users`] for the brokers' first
    /// listener. Empty if that listener does not require SASL.
    pub fn clients(&self) -> Vec<ClientSettings> {
        match protocol(&self.config, &self.listener_name).parse::<SecurityProtocol>() {
            Ok(protocol) if protocol.has_sasl() => {
                let mechanism = password_mechanism(&self.config, &self.listener_name);
                let client = |user| ClientSettings { user, protocol, mechanism, certificates: None };
                self.users.iter().cloned().map(client).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Sets the brokers' first listener to `protocol`, and returns the connection settings of each
    /// of [`ServerSettings::users`].
    ///
    /// For TLS, certificates from a generated CA replace any configured ones. The CA is stored in
    /// `dir`; without a directory, a new CA is generated each time. If there are no users, one
    /// named `client` is added, and the brokers do not require client certificates.
    ///
    /// # Errors
    ///
    /// Returns an error if the listener would lose TLS or SASL, the directory cannot be used, or a
    /// host name is not valid in a certificate.
    pub fn secure(
        &mut self,
        protocol: SecurityProtocol,
        dir: Option<&Path>,
    ) -> Result<Vec<ClientSettings>, StartError> {
        secure_first_listener(&mut self.listener_name, &self.listeners, &mut self.config, protocol)?;
        let users = self.client_users(protocol);
        let mut certificates = issue_certificates(self, protocol, dir, &users)?;
        let mechanism = password_mechanism(&self.config, &self.listener_name);
        let client = |user| ClientSettings { user, protocol, mechanism, certificates: certificates.next() };
        Ok(users.into_iter().map(client).collect())
    }

    /// Returns the users for which [`Self::secure`] returns settings.
    pub fn client_users(&self, protocol: SecurityProtocol) -> Vec<User> {
        if self.users.is_empty() && !protocol.has_sasl() {
            return vec![User { name: "client".to_owned(), password: String::new() }];
        }
        self.users.clone()
    }
}

#[cfg(not(feature = "authority"))]
fn issue_certificates(
    _: &ServerSettings,
    protocol: SecurityProtocol,
    _: Option<&Path>,
    _: &[User],
) -> Result<std::iter::Empty<ClientCertificates>, StartError> {
    if protocol.has_tls() {
        return Err(StartError::Settings(format!("{protocol} requires klamm's `tls` feature")));
    }
    Ok(std::iter::empty())
}
