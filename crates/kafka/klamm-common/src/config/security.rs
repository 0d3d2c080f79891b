//! Rejects the security settings that klamm cannot enforce. Ignoring one of them would give a
//! cluster with less security than configured.

use super::authorizer::{LEGACY_AUTHORIZERS, STANDARD_AUTHORIZER};
use super::names::strip_listener_prefix;
use super::{ConfigError, broker};

const SECURITY_PROTOCOLS: [&str; 4] = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];

/// The keys that select security code, each with the values whose behavior klamm implements. An
/// empty value selects the default.
const PLUGINS: &[(&str, &[&str])] = &[
    ("alter.config.policy.class.name", &[]),
    ("authorizer.class.name", &[STANDARD_AUTHORIZER, LEGACY_AUTHORIZERS[0], LEGACY_AUTHORIZERS[1]]),
    ("create.topic.policy.class.name", &[]),
    (
        "plain.sasl.server.callback.handler.class",
        &["org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler"],
    ),
    (
        "principal.builder.class",
        &["org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"],
    ),
    (
        "sasl.oauthbearer.jwt.validator.class",
        &[
            "org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator",
            "org.apache.kafka.common.security.oauthbearer.BrokerJwtValidator",
        ],
    ),
    ("scram-sha-256.sasl.server.callback.handler.class", &[]),
    ("scram-sha-512.sasl.server.callback.handler.class", &[]),
    ("security.providers", &[]),
    ("ssl.engine.factory.class", &["org.apache.kafka.common.security.ssl.DefaultSslEngineFactory"]),
    ("ssl.keymanager.algorithm", &["SunX509", "NewSunX509", "PKIX"]),
    ("ssl.provider", &["SunJSSE"]),
    ("ssl.trustmanager.algorithm", &["PKIX", "SunPKIX", "SunX509", "X509", "X.509"]),
];

/// Checks that klamm can enforce a server property, if it concerns security.
///
/// # Errors
///
/// Returns an error if the property selects a plugin that klamm does not implement, or maps a
/// listener to an unknown security protocol.
pub fn validate_security_config(name: &str, value: &str) -> Result<(), ConfigError> {
    let (key, value) = (strip_listener_prefix(name).unwrap_or(name), value.trim());
    let reject = |reason: String| ConfigError::Rule(format!("{name}={value}: {reason}"));
    if name == broker::LISTENER_SECURITY_PROTOCOL_MAP.name() {
        return validate_protocol_map(value).map_err(reject);
    }
    let Some((_, supported)) = PLUGINS.iter().find(|(plugin, _)| *plugin == key) else { return Ok(()) };
    // Java's algorithm names are case-insensitive.
    let is_supported =
        |known: &&str| *known == value || key.ends_with(".algorithm") && known.eq_ignore_ascii_case(value);
    if value.is_empty() || supported.iter().any(is_supported) {
        return Ok(());
    }
    let remedy = match supported.first() {
        Some(known) => format!("set it to {known}"),
        None => "remove it, or set it to an empty value".to_owned(),
    };
    Err(reject(format!(
        "klamm cannot load this Java plugin, and does not start with less security than configured; {remedy}"
    )))
}

/// Checks that each entry has the form `NAME:PROTOCOL`, and that no listener has two protocols.
fn validate_protocol_map(map: &str) -> Result<(), String> {
    let mut seen: Vec<(&str, &str)> = Vec::new();
    for entry in map.split(',').map(str::trim).filter(|entry| !entry.is_empty()) {
        let (listener, protocol) =
            entry.split_once(':').ok_or_else(|| format!("{entry} is not of the form NAME:PROTOCOL"))?;
        let (listener, protocol) = (listener.trim(), protocol.trim());
        let Some(protocol) =
            SECURITY_PROTOCOLS.into_iter().find(|known| known.eq_ignore_ascii_case(protocol))
        else {
            let expected = SECURITY_PROTOCOLS.join(", ");
            return Err(format!("{entry} has an unknown security protocol; expected one of: {expected}"));
        };
        if seen.iter().any(|(name, other)| name.eq_ignore_ascii_case(listener) && *other != protocol) {
            return Err(format!("{listener} is mapped to two security protocols; remove one"));
        }
        seen.push((listener, protocol));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use klamm_wire::KafkaVersion;

    use super::*;
    use crate::config::validate_static_broker_config;

    #[test]
    fn unknown_security_plugin_is_rejected_with_and_without_listener_prefix() {
        for (key, supported) in PLUGINS {
            let name = format!("listener.name.external.{key}");
            assert_eq!(
                validate_static_broker_config(KafkaVersion::NEWEST, &name, "x"),
                Ok(()),
                "{key} is not a Kafka key"
            );
            for name in [*key, &name] {
                let error = validate_security_config(name, "com.example.Plugin").unwrap_err().to_string();
                assert!(error.starts_with(&format!("{name}=com.example.Plugin: klamm cannot")), "{error}");
                for value in supported.iter().chain(&[""]) {
                    assert_eq!(validate_security_config(name, value), Ok(()), "{name}={value}");
                }
            }
        }
        assert_eq!(validate_security_config("metric.reporters", "com.example.Plugin"), Ok(()));
    }

    #[test]
    fn invalid_protocol_map_is_rejected() {
        assert_eq!(validate_protocol_map("a:ssl, B : PLAINTEXT,A:SSL,"), Ok(()));
        for (map, reason) in [
            ("A:SASL-SSL", "A:SASL-SSL has an unknown security protocol"),
            ("A:SSL;B:SSL", "has an unknown security protocol"),
            ("A=SSL", "A=SSL is not of the form NAME:PROTOCOL"),
            ("A:PLAINTEXT,a:SSL", "a is mapped to two security protocols"),
        ] {
            let error = validate_protocol_map(map).unwrap_err();
            assert!(error.contains(reason), "{error}");
        }
    }
}
