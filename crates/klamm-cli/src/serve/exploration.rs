//! The options of `klamm serve` as `klamm explore` uses them, for many clusters.

use klamm_server::SecurityProtocol;

use super::Arguments;
use crate::errors::UsageError;

impl Arguments {
    /// The ids of the options that `klamm explore` rejects.
    pub(crate) const NOT_EXPLORABLE: [&str; 11] = [
        "data_dir",
        "import",
        "import_frozen",
        "import_topics",
        "import_without_security",
        "record",
        "trace",
        "trace_file",
        "control",
        "exit_with_stdin",
        "fast",
    ];

    /// Rejects the options that apply to a single cluster.
    pub(crate) fn check_explorable(&self) -> Result<(), UsageError> {
        let given = [
            ("--data-dir", self.data_dir.is_some()),
            ("--import", !self.import.import.is_empty()),
            ("--record", self.record.is_some()),
            ("--trace", self.trace),
            ("--trace-file", self.trace_file.is_some()),
            ("--scenario-port", self.control.is_some()),
            ("--exit-with-stdin", self.exit_with_stdin),
        ];
        if self.fast {
            let message =
                "--fast cannot be used with klamm explore, because the waits expose bugs; remove it";
            return Err(UsageError(message.to_owned()));
        }
        if let Some(records) =
            self.records.iter().find(|record| record.path.exists() && !record.path.is_file())
        {
            let path = records.path.display();
            return Err(UsageError(format!(
                "--records: {path} must be a regular file, because each run reads it"
            )));
        }
        given.iter().find(|(_, is_given)| *is_given).map_or(Ok(()), |(option, _)| {
            Err(UsageError(format!(
                "{option} cannot be used with klamm explore, which starts and records a new cluster for \
                 each run; remove it"
            )))
        })
    }

    /// Returns whether two of these clusters may need the same port or directory.
    pub(crate) fn is_exclusive(&self) -> bool {
        #[cfg(feature = "http")]
        if self.http.as_deref().is_some_and(|address| address.rsplit(':').next() != Some("0")) {
            return true;
        }
        self.port.is_some_and(|port| port != 0)
            || self.controller_port.is_some_and(|port| port != 0)
            || self.schema_registry.schema_registry.is_some_and(|port| port != 0)
            || self.listener.iter().any(|listener| listener.port != 0)
            || self.config.iter().any(|pair| pair.contains("listeners"))
            || self.properties.is_some()
            || !self.compose.is_empty()
            || self.from_env
            || self.secure_dir.is_some()
    }

    /// Returns whether `--exit-with-parent` is given.
    pub(crate) const fn exits_with_parent(&self) -> bool {
        self.exit_with_parent
    }

    /// Adds the listeners that distinguish the connections of the services and the test. They get
    /// the protocol of `--secure`.
    pub(crate) fn add_listeners(&mut self, names: &[String]) -> Result<(), UsageError> {
        for name in names {
            self.listener.push(format!("{name}=127.0.0.1:0").parse().map_err(UsageError)?);
        }
        let has_properties = self.properties.is_some() || !self.compose.is_empty() || self.from_env;
        if names.is_empty() || has_properties || self.config.iter().any(|pair| pair.contains("listener")) {
            return Ok(());
        }
        self.secure =
            self.secure.or_else(|| (!self.user.is_empty()).then_some(SecurityProtocol::SaslPlaintext));
        if let Some(protocol) = self.secure {
            let mut map = format!("PLAINTEXT:PLAINTEXT,{protocol}:{protocol}");
            for name in names {
                map += &format!(",{name}:{protocol}");
            }
            self.config.push(format!("listener.security.protocol.map={map}"));
        }
        Ok(())
    }
}
