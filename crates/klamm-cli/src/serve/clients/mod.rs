//! Generates the configuration files and certificates for the clients of a secured cluster.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use klamm_server::{Client, SecurityProtocol, ServerSettings};
use klamm_tls::authority::{AuthorityError, CERTIFICATE_FILE, Readers, key_store, trust_store, write};
use tempfile::TempDir;

use crate::errors::Mistake;

mod go;
mod java;
mod json;
mod kcat;
mod names;

/// The password of the clients' keystores and truststore. It is not a secret: it is written to the
/// same directory.
const STORE_PASSWORD: &str = "changeit";
/// The file name of the truststore for Java clients.
const TRUST_STORE: &str = "truststore.p12";

/// The clients of a secured cluster, and the directory for their files. A temporary directory is
/// deleted on drop.
pub(super) struct Secured {
    pub(super) protocol: SecurityProtocol,
    clients: Vec<Client>,
    folder: PathBuf,
    _temporary: Option<TempDir>,
}

impl Secured {
    /// Enables `protocol` in `settings`. The directory is `given`, or else inside the data
    /// directory, or else temporary.
    pub(super) fn prepare(
        settings: &mut ServerSettings,
        protocol: SecurityProtocol,
        given: Option<PathBuf>,
    ) -> Result<Self, Mistake> {
        // The server properties may define users or other ways to authenticate.
        let says_who = settings.config.keys().any(|key| key.contains("sasl."));
        if protocol.has_login() && settings.users.is_empty() && !says_who {
            return Err(Mistake(format!(
                "{protocol} requires at least one user: add one, such as --user alice:secret"
            )));
        }
        let kept = given.or_else(|| settings.data_dir.as_ref().map(|dir| dir.join("secure")));
        let wrong = |path: &Path, error| Mistake(format!("cannot use {}: {error}", path.display()));
        let (folder, temporary) = match kept {
            Some(path) => (path, None),
            None => {
                let new = tempfile::Builder::new().prefix("klamm-").tempdir();
                let new = new.map_err(|error| wrong(&std::env::temp_dir(), error))?;
                (new.path().to_owned(), Some(new))
            }
        };
        fs::create_dir_all(&folder).map_err(|error| match error.kind() {
            io::ErrorKind::AlreadyExists => {
                Mistake(format!("{} is a file, not a directory", folder.display()))
            }
            _ => wrong(&folder, error),
        })?;
        // Clients have their own working directories, so they need absolute paths.
        let folder = folder.canonicalize().map_err(|error| wrong(&folder, error))?;
        let clients = settings.secure(protocol, Some(&folder)).map_err(|error| Mistake(error.to_string()))?;
        Ok(Self { protocol, clients, folder, _temporary: temporary })
    }

    pub(super) fn folder(&self) -> &Path {
        &self.folder
    }

    pub(super) fn users(&self) -> impl Iterator<Item = &str> {
        self.clients.iter().map(|client| &*client.user.name)
    }

    /// Writes each client's files, once the broker addresses are known. Returns each user's name
    /// and file name prefix.
    pub(super) fn write(&self, bootstrap: &str) -> Result<Vec<(&str, PathBuf)>, AuthorityError> {
        let stems = names::of_files(self.users()).into_iter().map(|name| self.folder.join(name));
        let mut written = Vec::new();
        for (client, stem) in self.clients.iter().zip(stems) {
            Files { folder: &self.folder, stem: &stem }.write(client, bootstrap)?;
            written.push((client.user.name.as_str(), stem));
        }
        Ok(written)
    }
}

/// The files of one client.
struct Files<'a> {
    folder: &'a Path,
    stem: &'a Path,
}

impl Files<'_> {
    /// Returns the path of the client's file with this suffix.
    fn path(&self, ending: &str) -> PathBuf {
        let mut path = self.stem.as_os_str().to_owned();
        path.push(ending);
        path.into()
    }

    fn authority(&self) -> PathBuf {
        self.folder.join(CERTIFICATE_FILE)
    }

    fn trust_store(&self) -> PathBuf {
        self.folder.join(TRUST_STORE)
    }

    fn write(&self, client: &Client, bootstrap: &str) -> Result<(), AuthorityError> {
        if let Some(tls) = &client.certificates {
            write(&self.path(".pem"), tls.certificate.as_bytes(), Readers::Everybody)?;
            write(&self.path(".key"), tls.key.as_bytes(), Readers::Owner)?;
            let store = key_store(&tls.certificate, &tls.key, &tls.authority, STORE_PASSWORD)?;
            write(&self.path(".p12"), &store, Readers::Owner)?;
            write(&self.trust_store(), &trust_store(&tls.authority, STORE_PASSWORD)?, Readers::Everybody)?;
        }
        for (ending, text) in [
            (".properties", java::properties(self, client, bootstrap)),
            ("-librdkafka.json", json::librdkafka(client, bootstrap)),
            ("-kcat.conf", kcat::settings(self, client, bootstrap)),
            ("-kafka-python.json", json::kafka_python(self, client, bootstrap)),
            ("-kafkajs.json", json::kafkajs(client, bootstrap)),
            ("-franz.go", go::franz(client, bootstrap)),
            ("-sarama.go", go::sarama(client, bootstrap)),
        ] {
            write(&self.path(ending), text.as_bytes(), Readers::Owner)?;
        }
        Ok(())
    }
}
