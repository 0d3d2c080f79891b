//! The TLS configuration keys (`SslConfigs`, `BrokerSecurityConfigs`) that klamm implements. The
//! driver reads them, because it terminates TLS.

use super::{ConfigKey, ConfigKind, Importance, Key, PrincipalRules, Scope, Valid};

/// The rules that map a client certificate's distinguished name to a principal name. See
/// [`PrincipalRules`].
pub const SSL_PRINCIPAL_MAPPING_RULES: Key<String> = Key::new(PrincipalRules::KEY);

/// Defines the table with one row per key: name, type, default, validator, importance, update mode
/// and description.
macro_rules! tls_keys {
    ($($name:literal: $kind:ident = $default:tt, $valid:ident $(($bound:expr))?, $importance:ident, $scope:ident, $doc:literal;)*) => {
        &[$(ConfigKey {
            name: $name,
            kind: ConfigKind::$kind,
            default: $crate::config::def::default_value!($default),
            valid: Valid::$valid $(($bound))?,
            importance: Importance::$importance,
            scope: Scope::$scope,
            synonyms: &[],
            internal: false,
            doc: $doc,
        }),*]
    };
}

/// The broker's TLS configuration keys, sorted by name. Each can also be set per listener.
pub static TLS_KEYS: &[ConfigKey] = tls_keys! {
    "ssl.allow.dn.changes": Boolean = "false", Any, Low, ReadOnly, "Whether a certificate can be replaced by one with a different distinguished name.";
    "ssl.allow.san.changes": Boolean = "false", Any, Low, ReadOnly, "Whether a certificate can be replaced by one that lacks some of its subject alternative names.";
    "ssl.cipher.suites": List = "", ListOf(&[]), Medium, PerBroker, "The allowed cipher suites, by their Java names. If empty, all supported suites are allowed.";
    "ssl.client.auth": String = "none", OneOf(&["required", "requested", "none"]), Medium, PerBroker, "Whether clients must, may or do not authenticate with a certificate (mutual TLS).";
    "ssl.enabled.protocols": List = "TLSv1.2,TLSv1.3", ListOf(&[]), Medium, PerBroker, "The allowed TLS versions.";
    "ssl.key.password": Password = null, Any, Medium, PerBroker, "The password of an encrypted private key.";
    "ssl.keystore.certificate.chain": Password = null, Any, Medium, PerBroker, "The certificate and any intermediate certificates, in PEM format.";
    "ssl.keystore.key": Password = null, Any, Medium, PerBroker, "The private key in PEM format.";
    "ssl.keystore.location": String = null, Any, Medium, PerBroker, "The path of the keystore file, which contains the private key and its certificate.";
    "ssl.keystore.password": Password = null, Any, Medium, PerBroker, "The password of the keystore file. Not used for PEM.";
    "ssl.keystore.type": String = "JKS", Any, Medium, PerBroker, "The keystore format: `PEM`, `PKCS12` or `JKS`. The last two accept files of either format.";
    "ssl.principal.mapping.rules": String = "DEFAULT", Any, Low, ReadOnly, "The rules that map a client certificate's distinguished name to a principal name.";
    "ssl.protocol": String = "TLSv1.3", Any, Medium, PerBroker, "The highest TLS version to allow if `ssl.enabled.protocols` is empty.";
    "ssl.truststore.certificates": Password = null, Any, Medium, PerBroker, "The CA certificates trusted for client authentication, in PEM format.";
    "ssl.truststore.location": String = null, Any, Medium, PerBroker, "The path of the truststore file, which contains the CA certificates trusted for client \
         authentication.";
    "ssl.truststore.password": Password = null, Any, Medium, PerBroker, "The password of the truststore file. Not used for PEM.";
    "ssl.truststore.type": String = "JKS", Any, Medium, PerBroker, "The truststore format. Takes the same values as `ssl.keystore.type`.";
};
