//! The options that start a cluster from Kafka's log directories.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use klamm_import::logs::{self, Import};
use klamm_server::ServerSettings;

use crate::errors::UsageError;

const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

#[derive(clap::Args)]
#[group(skip)]
pub(super) struct ImportOptions {
    /// Start from a copy of Kafka's log directories in or below DIR; can be repeated
    ///
    /// DIR can also be the directory of one partition. klamm never writes to it. The copy is kept
    /// in memory, or in an empty --data-dir.
    #[arg(long, value_name = "DIR", num_args = 1..)]
    #[arg(conflicts_with_all = ["broker_ids", "first_broker_id", "compose", "from_env", "scenario", "record", "control"])]
    pub(super) import: Vec<PathBuf>,
    /// Keep the imported state from changing by itself, until the step `heal`
    ///
    /// Fenced brokers stay down, replicas outside the ISR do not fetch, and nothing expires.
    #[arg(long, requires = "import")]
    import_frozen: bool,
    /// Import only these topics, and the internal ones with the commits and transactions
    #[arg(long, value_name = "TOPIC,…", value_delimiter = ',', requires = "import")]
    import_topics: Vec<String>,
    /// Drop the imported ACLs, credentials and security settings
    #[arg(long, requires = "import")]
    import_without_security: bool,
}

impl ImportOptions {
    /// Lists the directories. Returns `None` if there are none.
    pub(super) fn scan(&self, data_dir: Option<&Path>) -> Result<Option<Import>, UsageError> {
        if self.import.is_empty() {
            return Ok(None);
        }
        let options = logs::ImportOptions {
            dirs: self.import.clone(),
            topics: self.import_topics.iter().map(|topic| topic.trim().to_owned()).collect(),
            drops_security: self.import_without_security,
            is_frozen: self.import_frozen,
        };
        Import::scan(options, data_dir).map(Some).map_err(|error| UsageError(format!("--import: {error:#}")))
    }
}

/// Copies the logs, and prints the progress if that takes long. Returns the warnings.
pub(super) fn load(import: Import, settings: &mut ServerSettings) -> Result<Vec<String>, UsageError> {
    let total: u64 = import.bytes();
    let (mut copied, mut last_report) = (0, Instant::now());
    let mut on_copied = |bytes: u64| {
        copied += bytes;
        if last_report.elapsed() >= PROGRESS_INTERVAL {
            eprintln!("klamm: imported {} of {} MiB", copied >> 20, total >> 20);
            last_report = Instant::now();
        }
    };
    let notes =
        import.load(settings, &mut on_copied).map_err(|error| UsageError(format!("--import: {error:#}")))?;
    Ok(notes.lines().iter().map(|note| format!("--import: {note}")).collect())
}
