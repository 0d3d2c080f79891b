//! A client's security settings: `security.protocol`, `sasl.*` and `ssl.*`.

use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use klamm_common::config::read_properties;
use klamm_sorted::SortedMap;

use crate::client::config_providers;
use crate::client::credentials::Credentials;
use crate::client::schema_registry::RegistryProperties;
use crate::client::tls::Tls;

/// Maximum size of a properties or token file, in bytes.
const MAX_FILE_BYTES: u64 = 1 << 20;

/// A client's SASL and TLS settings. The default is `PLAINTEXT`.
#[derive(Debug, Clone, Default)]
pub struct ClientSecurityConfig {
    pub(crate) credentials: Option<Arc<Credentials>>,
    pub(crate) tls: Option<Tls>,
    bootstrap: Option<String>,
    pub(crate) schema_registry: RegistryProperties,
}

/// An error in a client's properties.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SecurityConfigError {
    /// The file is unreadable or invalid.
    #[error("{}: {reason}", file.display())]
    File {
        file: PathBuf,
        /// The problem, including the key if there is one.
        reason: String,
    },
    /// A key has an invalid value.
    #[error("{key}: {reason}")]
    Key {
        key: String,
        /// The problem, and how to fix it.
        reason: String,
    },
}

impl SecurityConfigError {
    pub(crate) fn key(key: impl Into<String>, reason: impl Into<String>) -> Self {
        Self::Key { key: key.into(), reason: reason.into() }
    }
}

impl ClientSecurityConfig {
    /// Reads a `client.properties` file with Kafka's or librdkafka's key names. Unrelated keys are
    /// ignored. Variables such as `${env:NAME}` are resolved.
    ///
    /// # Errors
    ///
    /// Returns an error if the file cannot be read or contains an invalid value.
    pub fn read(file: &Path) -> Result<Self, SecurityConfigError> {
        Self::read_with(file, &[])
    }

    /// Like [`read`](Self::read), with properties that override those of the file.
    ///
    /// # Errors
    ///
    /// See [`read`](Self::read).
    pub fn read_with(file: &Path, overrides: &[(String, String)]) -> Result<Self, SecurityConfigError> {
        let file_error = |reason: String| SecurityConfigError::File { file: file.to_owned(), reason };
        let mut properties = read_properties_file(file, "the client properties").map_err(file_error)?;
        properties.extend(overrides.iter().cloned());
        let properties =
            config_providers::resolve(&properties).map_err(|error| file_error(error.to_string()))?;
        Self::from_properties(&properties).map_err(|error| file_error(error.to_string()))
    }

    /// Builds the settings from a client's properties.
    ///
    /// # Errors
    ///
    /// Returns an error if a value is invalid.
    pub fn from_properties(properties: &SortedMap<String, String>) -> Result<Self, SecurityConfigError> {
        const PROTOCOL: &str = "security.protocol";
        let protocol = properties.get(PROTOCOL).map_or("PLAINTEXT", String::as_str);
        let (has_sasl, has_tls) = match &*protocol.to_ascii_uppercase() {
            "PLAINTEXT" => (false, false),
            "SASL_PLAINTEXT" => (true, false),
            "SSL" => (false, true),
            "SASL_SSL" => (true, true),
            _ => {
                let reason = format!(
                    "invalid value {protocol:?}: expected PLAINTEXT, SASL_PLAINTEXT, SSL or SASL_SSL"
                );
                return Err(SecurityConfigError::key(PROTOCOL, reason));
            }
        };
        let credentials = if has_sasl { Some(Arc::new(Credentials::read(properties)?)) } else { None };
        let tls = if has_tls { Some(Tls::read(properties)?) } else { None };
        let bootstrap =
            properties.get("bootstrap.servers").or_else(|| properties.get("metadata.broker.list"));
        Ok(Self {
            credentials,
            tls,
            bootstrap: bootstrap.filter(|value| !value.is_empty()).cloned(),
            schema_registry: RegistryProperties::read(properties),
        })
    }

    /// Returns a copy without TLS, for use when TLS is terminated in front of the cluster, as by a
    /// proxy.
    pub fn without_tls(&self) -> Self {
        Self { tls: None, ..self.clone() }
    }

    /// Returns the bootstrap servers, if the properties contain them.
    pub fn bootstrap(&self) -> Option<&str> {
        self.bootstrap.as_deref()
    }

    /// Returns `schema.registry.url`, if the properties contain it.
    pub fn schema_registry_url(&self) -> Option<&str> {
        self.schema_registry.get("url")
    }

    /// Returns the TLS settings, if TLS is enabled.
    pub const fn tls(&self) -> Option<&Tls> {
        self.tls.as_ref()
    }

    /// Returns the SASL credentials, if SASL is enabled.
    pub fn credentials(&self) -> Option<&Arc<Credentials>> {
        self.credentials.as_ref()
    }
}

/// Reads a file of up to 1 MiB. Errors call it `name`.
pub(crate) fn read_small_file(file: &Path, name: &str) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    let read = File::open(file).and_then(|file| file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes));
    read.map_err(|error| format!("cannot read {name}: {error}"))?;
    if bytes.len() as u64 > MAX_FILE_BYTES {
        return Err(format!("cannot read {name}: larger than 1 MiB"));
    }
    Ok(bytes)
}

/// Reads a properties file. Errors call it `name`.
pub(crate) fn read_properties_file(file: &Path, name: &str) -> Result<SortedMap<String, String>, String> {
    let entries = read_properties(&read_small_file(file, name)?).map_err(|error| error.to_string())?;
    Ok(entries.into_iter().map(|entry| (entry.name, entry.value.trim().to_owned())).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<ClientSecurityConfig, String> {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("client.properties");
        std::fs::write(&file, text).unwrap();
        let shown = file.display().to_string();
        ClientSecurityConfig::read(&file).map_err(|error| error.to_string().replace(&shown, "FILE"))
    }

    #[test]
    fn reads_java_and_librdkafka_properties_files() {
        let java = "# mine\r\nbootstrap.servers=kafka:9092\r\nbatch.size=5\r\nsecurity.protocol=SASL_PLAINTEXT\r\n\
                    sasl.mechanism = PLAIN \r\nsasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule \\\r\n  \
                    required username=\"alice\" password=\"secret\";\r\n";
        let security = read(java).unwrap();
        assert_eq!(
            (&*security.credentials().unwrap().password().user, security.bootstrap()),
            ("alice", Some("kafka:9092"))
        );
        let librdkafka =
            "security.protocol=sasl_plaintext\nsasl.mechanisms=PLAIN\nsasl.username=bob\nsasl.password=x\n";
        assert_eq!(read(librdkafka).unwrap().credentials().unwrap().password().user, "bob");
        assert!(read("batch.size=5\n").unwrap().credentials().is_none());
    }

    #[test]
    fn errors_name_the_file_and_the_key() {
        let protocol = read("security.protocol=TLS\n").unwrap_err();
        assert_eq!(
            protocol,
            "FILE: security.protocol: invalid value \"TLS\": expected PLAINTEXT, SASL_PLAINTEXT, SSL \
             or SASL_SSL"
        );
        assert!(read("security.protocol=SASL_PLAINTEXT").unwrap_err().starts_with("FILE: sasl.mechanism: "));
        assert!(read("a=\\u12").unwrap_err().starts_with("FILE: line 1: "));
        assert!(read(&"#".repeat(2 << 20)).unwrap_err().contains("larger than 1 MiB"));
        let missing_file = ClientSecurityConfig::read(Path::new("/nowhere")).unwrap_err().to_string();
        assert!(missing_file.starts_with("/nowhere: cannot read the client properties"), "{missing_file}");
    }
}
