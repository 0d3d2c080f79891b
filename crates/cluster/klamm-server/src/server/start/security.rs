//! Reads the TLS and SASL settings of the brokers' listeners.

use std::sync::Arc;

use klamm_sorted::SortedMap;

use crate::config::resolve_settings::hide_tls_secrets;
use crate::config::sasl_config;
use crate::config::secure_mode::ClientCertificates;
use crate::config::settings::{ServerSettings, StartError};
use crate::net::listener::ListenerConfig;
use crate::net::tls::Keyring;

/// The security settings of all broker listeners.
pub(super) struct Security {
    pub(super) first: ListenerSecurity,
    /// The additional listeners, in the order of [`ServerSettings::listeners`].
    pub(super) extra: Vec<ListenerSecurity>,
    /// The SASL mechanism of the first listener.
    pub(super) mechanism: &'static str,
    /// The first user's certificates, if the brokers use a generated CA.
    pub(super) certificates: Option<ClientCertificates>,
}

pub(super) struct ListenerSecurity {
    pub(super) config: ListenerConfig,
    /// The clients' `security.protocol`.
    pub(super) protocol: &'static str,
}

impl Security {
    /// Reads the settings and the keys. It then hides the TLS secrets in `properties`, and adds any
    /// missing listeners to the protocol map.
    pub(super) fn read(
        settings: &ServerSettings,
        properties: &mut SortedMap<String, String>,
    ) -> Result<Self, StartError> {
        let mut names = Vec::from_iter(settings.listeners.iter().map(|listener| listener.name.as_str()));
        names.push(&settings.listener_name);
        let mut with_tls = names.clone();
        with_tls.retain(|name| sasl_config::has_tls(properties, name));

        let brokers = settings.broker_nodes();
        #[cfg_attr(
            not(feature = "authority"),
            expect(unused_mut, reason = "only the `authority` feature mutates it")
        )]
        let mut keyring = Keyring::read(properties, &with_tls, &brokers)?;
        #[cfg(feature = "authority")]
        if let Some(ca) = &settings.generated_ca {
            keyring.follow_cluster_clock(ca, &brokers);
        }
        let keyring = Arc::new(keyring);

        let mut extra = Vec::new();
        for listener in &settings.listeners {
            extra.push(ListenerSecurity::new(&listener.name, properties, &keyring));
        }
        let security = Self {
            first: ListenerSecurity::new(&settings.listener_name, properties, &keyring),
            extra,
            mechanism: sasl_config::mechanism(properties, &settings.listener_name),
            #[cfg(feature = "authority")]
            certificates: settings.generated_ca.as_ref().map(|ca| ca.client.clone()),
            #[cfg(not(feature = "authority"))]
            certificates: None,
        };
        hide_tls_secrets(properties);
        sasl_config::complete_protocol_map(properties, names);
        Ok(security)
    }
}

impl ListenerSecurity {
    fn new(name: &str, properties: &SortedMap<String, String>, keyring: &Arc<Keyring>) -> Self {
        let requires_sasl = sasl_config::listener_requires_sasl(properties, name);
        let config = ListenerConfig {
            advertised: None,
            sasl_listener: requires_sasl.then(|| name.to_owned().into()),
            listener: name.to_owned().into(),
            has_tls: sasl_config::has_tls(properties, name),
            keyring: keyring.clone(),
        };
        Self { config, protocol: sasl_config::client_protocol(properties, name) }
    }
}
