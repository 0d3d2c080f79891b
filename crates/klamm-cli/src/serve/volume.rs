//! Keeps the data of `klamm serve --compose` between starts, as the file's volume would.

use std::path::Path;

use super::Arguments;
use super::compose::ContainerConfig;
use crate::errors::UsageError;
use crate::platform;

/// The variable that has the effect of `--in-memory`.
pub(super) const IN_MEMORY: &str = "KLAMM_IN_MEMORY";

impl Arguments {
    /// Selects a data directory in klamm's state directory, if the compose files have a broker's
    /// logs on a volume. Returns a note on where the data is.
    pub(super) fn use_volume(&mut self) -> Result<Option<String>, UsageError> {
        // Every language package starts the cluster of a test with `--exit-with-parent`.
        if self.compose.is_empty() || self.data_dir.is_some() || self.exit_with_parent {
            return Ok(None);
        }
        self.read_container_config()?;
        if self.is_in_memory()? {
            return Ok(None);
        }
        let Some(volume) = self.container.as_ref().and_then(ContainerConfig::log_volume) else {
            return Ok(None);
        };
        let name = &volume.name;
        let needs_memory = [("--max-memory", self.max_memory.is_some()), ("--record", self.record.is_some())];
        if let Some((option, _)) = needs_memory.into_iter().find(|(_, is_given)| *is_given) {
            return Ok(Some(format!(
                "the data of volume {name} is neither read nor kept, because {option} needs an empty cluster in memory"
            )));
        }
        let dir = platform::create_state_dir(&Path::new("compose").join(&volume.key)).map_err(|error| {
            UsageError(format!(
                "cannot create a directory for the data of volume {name}: {error}; pass --data-dir DIR or --in-memory"
            ))
        })?;
        let note = format!(
            "the data of volume {name} is kept in {}\n  A data directory rules out a reset and added brokers, and after \
             its first start also findings and reports.\n  To start empty, stop klamm and delete the directory. To \
             start in memory, pass --in-memory.",
            dir.display()
        );
        self.data_dir = Some(dir);
        Ok(Some(note))
    }

    /// Returns whether `--in-memory` or its variable is set.
    pub(super) fn is_in_memory(&self) -> Result<bool, UsageError> {
        match &*std::env::var_os(IN_MEMORY).unwrap_or_default().to_string_lossy() {
            "true" | "1" => Ok(true),
            "" | "false" | "0" => Ok(self.in_memory),
            other => Err(UsageError(format!("{IN_MEMORY}={other}: expected true or false"))),
        }
    }
}
