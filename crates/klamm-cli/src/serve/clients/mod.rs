//! Generates the configuration files and certificates for the clients of a secured cluster.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use klamm_net::tls::ca::{CERTIFICATE_FILE, CaError, Readers, key_store, trust_store, write};
use klamm_server::{ClientSettings, SECURE_DIR, SecurityProtocol, ServerSettings};
use tempfile::TempDir;

use crate::errors::UsageError;

mod existing;
mod file_names;
mod go;
mod java;
mod json;
mod kcat;

/// The password of the clients' keystores and truststore. It is not a secret: it is written to the
/// same directory.
const STORE_PASSWORD: &str = "changeit";
/// The file name of the truststore for Java clients.
const TRUST_STORE: &str = "truststore.p12";

/// A kind of configuration file, of which each client gets one.
struct ConfigFile {
    suffix: &'static str,
    /// A string that each such file contains.
    marker: &'static str,
    render: fn(&ClientFiles<'_>, &ClientSettings, &str) -> String,
}

/// The file whose marker only klamm writes. It identifies a client's other configuration files as
/// klamm's, so it is written first.
const FRANZ: ConfigFile = ConfigFile {
    suffix: "-franz.go",
    marker: "func klammOptions()",
    render: |_, client, bootstrap| go::franz(client, bootstrap),
};

const CONFIG_FILES: [ConfigFile; 7] = [
    FRANZ,
    ConfigFile {
        suffix: "-sarama.go",
        marker: "func klammConfig()",
        render: |_, client, bootstrap| go::sarama(client, bootstrap),
    },
    ConfigFile { suffix: ".properties", marker: "\nsecurity.protocol=", render: java::properties },
    ConfigFile {
        suffix: "-librdkafka.json",
        marker: "\"security.protocol\": ",
        render: |_, client, bootstrap| json::librdkafka(client, bootstrap),
    },
    ConfigFile { suffix: "-kcat.conf", marker: "\nsecurity.protocol=", render: kcat::settings },
    ConfigFile {
        suffix: "-kafka-python.json",
        marker: "\"security_protocol\": ",
        render: json::kafka_python,
    },
    ConfigFile {
        suffix: "-kafkajs.json",
        marker: "\"brokers\": [",
        render: |_, client, bootstrap| json::kafkajs(client, bootstrap),
    },
];

/// The clients of a secured cluster, and the directory for their files. A temporary directory is
/// deleted on drop.
pub(crate) struct ClientConfigs {
    pub(super) protocol: SecurityProtocol,
    clients: Vec<ClientSettings>,
    directory: PathBuf,
    _temporary: Option<TempDir>,
}

impl ClientConfigs {
    /// Enables `protocol` in `settings`. The directory is `given`, or else inside the data
    /// directory, or else temporary.
    pub(super) fn create(
        settings: &mut ServerSettings,
        protocol: SecurityProtocol,
        given: Option<PathBuf>,
    ) -> Result<Self, UsageError> {
        // The server properties may define users or other ways to authenticate.
        let has_sasl_config = settings.config.keys().any(|key| key.contains("sasl."));
        if protocol.has_sasl() && settings.users.is_empty() && !has_sasl_config {
            return Err(UsageError(format!(
                "{protocol} requires at least one user: add one, such as --user alice:secret"
            )));
        }
        let persistent_dir = given.or_else(|| settings.data_dir.as_ref().map(|dir| dir.join(SECURE_DIR)));
        let io_error = |path: &Path, error| UsageError(format!("cannot use {}: {error}", path.display()));
        let (directory, temporary) = match persistent_dir {
            Some(path) => (path, None),
            None => {
                let new = tempfile::Builder::new().prefix("klamm-").tempdir();
                let new = new.map_err(|error| io_error(&std::env::temp_dir(), error))?;
                (new.path().to_owned(), Some(new))
            }
        };
        fs::create_dir_all(&directory).map_err(|error| match error.kind() {
            io::ErrorKind::AlreadyExists => {
                UsageError(format!("{} is a file, not a directory", directory.display()))
            }
            _ => io_error(&directory, error),
        })?;
        // Clients have their own working directories, so they need absolute paths.
        let directory =
            crate::platform::resolve_path(&directory).map_err(|error| io_error(&directory, error))?;
        let users = settings.client_users(protocol);
        existing::check(&directory, protocol, users.iter().map(|user| user.name.as_str()))
            .map_err(|error| UsageError(error.to_string()))?;
        let clients =
            settings.secure(protocol, Some(&directory)).map_err(|error| UsageError(error.to_string()))?;
        Ok(Self { protocol, clients, directory, _temporary: temporary })
    }

    /// Returns the same clients with a new subdirectory, for the files of another listener.
    pub(crate) fn in_subdirectory(&self, name: &str) -> io::Result<Self> {
        let directory = self.directory.join(name);
        fs::create_dir_all(&directory)?;
        existing::check(&directory, self.protocol, self.users()).map_err(io::Error::other)?;
        if self.protocol.has_tls() {
            let certificate = fs::read(self.directory.join(CERTIFICATE_FILE))?;
            let copy = directory.join(CERTIFICATE_FILE);
            existing::check_ca_copy(&copy, &certificate).map_err(io::Error::other)?;
            fs::write(copy, certificate)?;
        }
        Ok(Self { protocol: self.protocol, clients: self.clients.clone(), directory, _temporary: None })
    }

    pub(crate) fn directory(&self) -> &Path {
        &self.directory
    }

    pub(super) fn users(&self) -> impl Iterator<Item = &str> {
        self.clients.iter().map(|client| &*client.user.name)
    }

    /// Writes each client's files, once the broker addresses are known. Returns each user's name
    /// and file name prefix.
    pub(crate) fn write(&self, bootstrap: &str) -> Result<Vec<(&str, PathBuf)>, CaError> {
        let stems = file_names::file_stems(self.users()).into_iter().map(|name| self.directory.join(name));
        let mut written = Vec::new();
        for (client, stem) in self.clients.iter().zip(stems) {
            ClientFiles { directory: &self.directory, stem: &stem }.write(client, bootstrap)?;
            written.push((client.user.name.as_str(), stem));
        }
        Ok(written)
    }
}

/// The files of one client.
struct ClientFiles<'a> {
    directory: &'a Path,
    stem: &'a Path,
}

impl ClientFiles<'_> {
    /// Returns the path of the client's file with this suffix.
    fn path(&self, suffix: &str) -> PathBuf {
        let mut path = self.stem.as_os_str().to_owned();
        path.push(suffix);
        path.into()
    }

    fn ca_certificate(&self) -> PathBuf {
        self.directory.join(CERTIFICATE_FILE)
    }

    fn trust_store(&self) -> PathBuf {
        self.directory.join(TRUST_STORE)
    }

    fn write(&self, client: &ClientSettings, bootstrap: &str) -> Result<(), CaError> {
        if let Some(tls) = &client.certificates {
            write(&self.path(".pem"), tls.certificate.as_bytes(), Readers::All)?;
            write(&self.path(".key"), tls.key.as_bytes(), Readers::Owner)?;
            let store = key_store(&tls.certificate, &tls.key, &tls.ca_certificate, STORE_PASSWORD)?;
            write(&self.path(".p12"), &store, Readers::Owner)?;
            write(&self.trust_store(), &trust_store(&tls.ca_certificate, STORE_PASSWORD)?, Readers::All)?;
        }
        for ConfigFile { suffix, render, .. } in CONFIG_FILES {
            write(&self.path(suffix), render(self, client, bootstrap).as_bytes(), Readers::Owner)?;
        }
        Ok(())
    }
}
