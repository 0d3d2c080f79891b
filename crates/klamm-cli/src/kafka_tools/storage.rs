//! `kafka-storage` (`StorageTool`), and the data directory of the broker in a container.

use std::fs;
use std::hash::{BuildHasher as _, RandomState};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use clap::Parser;
use klamm_common::scram::ScramMechanism;
use klamm_import::compose::Container;
use klamm_server::User;

use crate::{output, serve};

/// The volume that both vendors' images declare.
const VOLUME: &str = "/var/lib/kafka/data";
/// Kafka's default for `log.dir`.
const FALLBACK: &str = "/tmp/kafka-logs";
/// The file in which the server keeps the cluster id.
const CLUSTER_ID: &str = "cluster.id";
/// The users that the next start creates, as a JSON array of names and passwords.
const BOOTSTRAP_USERS: &str = "bootstrap-users.json";

/// Prepare the broker's storage
#[derive(Parser)]
#[command(arg_required_else_help = false)]
pub(super) enum Arguments {
    /// Print a random UUID
    RandomUuid,
    /// Set the cluster id and the initial SCRAM users
    Format {
        /// Server properties file
        #[arg(long, short, value_name = "FILE")]
        config: PathBuf,
        /// Cluster id
        #[arg(long, short = 't', value_name = "ID", allow_hyphen_values = true)]
        cluster_id: String,
        /// Add a user, such as SCRAM-SHA-256=[name=alice,password=secret]; can be repeated
        #[arg(long, short = 'S', value_name = "CREDENTIAL")]
        add_scram: Vec<String>,
        /// Succeed if the storage is already formatted
        #[arg(long, short = 'g')]
        ignore_formatted: bool,
        /// Make this node the only voter, which it always is
        #[arg(long = "standalone", short = 's')]
        _standalone: bool,
    },
}

pub(super) fn run(arguments: Arguments) -> anyhow::Result<()> {
    let Arguments::Format { config, cluster_id, add_scram, ignore_formatted, .. } = arguments else {
        return output::line(&random_uuid());
    };
    ensure!(
        !cluster_id.trim().is_empty(),
        "the cluster id is empty; generate one with `kafka-storage random-uuid`"
    );
    let users = add_scram.iter().map(|text| scram_user(text)).collect::<anyhow::Result<Vec<_>>>()?;
    let storage = Storage::of(&serve::container::describe(&config)?);
    let dir = storage.dir.display();
    if storage.dir.join(CLUSTER_ID).exists() {
        ensure!(
            ignore_formatted,
            "Log directory {dir} is already formatted. Use --ignore-formatted to ignore this directory and format the others."
        );
        return output::line("All of the log directories are already formatted.");
    }
    if !users.is_empty() {
        storage.write(BOOTSTRAP_USERS, &serde_json::to_string(&users)?)?;
    }
    storage.open(Some(&cluster_id))?;
    output::line(&format!("Formatting metadata directory {dir}."))
}

/// Returns a UUID that does not look like an option, as `Uuid.randomUuid` does.
fn random_uuid() -> String {
    loop {
        let uuid = klamm_world::cluster_id(RandomState::new().hash_one(())).to_string();
        if !uuid.starts_with('-') {
            return uuid;
        }
    }
}

/// Returns the name and password in a value of `--add-scram` (`ScramParser`).
fn scram_user(text: &str) -> anyhow::Result<(String, String)> {
    const EXPECTED: &str = "invalid --add-scram: expected SCRAM-SHA-256=[name=NAME,password=PASSWORD]";
    let (mechanism, fields) = text.split_once('=').context(EXPECTED)?;
    ensure!(ScramMechanism::ALL.iter().any(|it| it.name() == mechanism.trim()), EXPECTED);
    let fields = fields.trim().strip_prefix('[').and_then(|it| it.strip_suffix(']')).context(EXPECTED)?;
    let (mut name, mut password) = (None, None);
    for field in fields.split(',') {
        let (key, value) = field.split_once('=').context(EXPECTED)?;
        let value = value.strip_prefix('"').and_then(|it| it.strip_suffix('"')).unwrap_or(value).to_owned();
        match key.trim() {
            "name" => name = Some(value),
            "password" => password = Some(value),
            _ => bail!("klamm supports only name and password in --add-scram; remove the other fields"),
        }
    }
    name.zip(password).context(EXPECTED)
}

/// The data directory. It is a subdirectory of Kafka's log directory, so that Kafka's files in a
/// reused volume stay intact.
pub(crate) struct Storage {
    dir: PathBuf,
}

impl Storage {
    pub(crate) fn of(container: &Container) -> Self {
        // Apache's image does not write to the volume by default, so it may be read-only.
        let default = || if tempfile::tempfile_in(VOLUME).is_ok() { VOLUME } else { FALLBACK };
        Self { dir: Path::new(container.log_dir.as_deref().unwrap_or_else(|| default())).join("klamm") }
    }

    /// Gives a new directory this cluster id, and returns the path.
    pub(crate) fn open(&self, cluster_id: Option<&str>) -> anyhow::Result<PathBuf> {
        fs::create_dir_all(&self.dir).with_context(|| self.write_error())?;
        match (cluster_id, fs::read_to_string(self.dir.join(CLUSTER_ID))) {
            (Some(id), Ok(stored)) if stored.trim() != id.trim() => output::warn(&format!(
                "the cluster id is {} instead of {id}, because {} is already formatted",
                stored.trim(),
                self.dir.display()
            )),
            (Some(id), Err(_)) => self.write(CLUSTER_ID, &format!("{id}\n"))?,
            _ => {}
        }
        Ok(self.dir.clone())
    }

    /// Returns the users of `kafka-storage format` that have not been created yet.
    pub(crate) fn bootstrap_users(&self) -> anyhow::Result<Vec<User>> {
        let file = self.dir.join(BOOTSTRAP_USERS);
        let users: anyhow::Result<Vec<(String, String)>> = match fs::read(&file) {
            Ok(json) => serde_json::from_slice(&json).map_err(Into::into),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
            Err(error) => Err(error.into()),
        };
        let users = users.with_context(|| format!("cannot read {}", file.display()))?;
        Ok(users.into_iter().map(|(name, password)| User { name, password }).collect())
    }

    /// Deletes the passwords, once the metadata log has the users' credentials.
    pub(crate) fn remove_bootstrap_users(&self) -> io::Result<()> {
        let file = self.dir.join(BOOTSTRAP_USERS);
        if file.exists() { fs::remove_file(file) } else { Ok(()) }
    }

    /// Writes a file that only its owner can read.
    fn write(&self, name: &str, text: &str) -> anyhow::Result<()> {
        let write = || -> io::Result<()> {
            fs::create_dir_all(&self.dir)?;
            let mut file = tempfile::NamedTempFile::new_in(&self.dir)?;
            file.write_all(text.as_bytes())?;
            file.persist(self.dir.join(name)).map(drop).map_err(|failure| failure.error)
        };
        write().with_context(|| self.write_error())
    }

    fn write_error(&self) -> String {
        format!(
            "cannot write to {}; mount a volume that the container's user can write to at {VOLUME} or at \
             KAFKA_LOG_DIRS, or set KLAMM_IN_MEMORY=true",
            self.dir.display()
        )
    }
}
