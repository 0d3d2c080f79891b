//! Builds shell commands that are safe to paste, whatever characters the topic and group names
//! contain.

use std::fmt::{Display, Write as _};

use klamm_common::shell::quote;

use crate::doctor::observed::Observed;

/// A builder for the command line of one of Kafka's tools.
#[derive(Debug, Clone)]
pub(crate) struct ToolCommand {
    text: String,
}

impl ToolCommand {
    /// Starts the command for a tool such as `kafka-topics`, with the options that connect it to
    /// the cluster.
    pub(crate) fn new(name: &str, cluster: &Observed) -> Self {
        Self { text: format!("{name}.sh") }.connect_to(cluster)
    }

    /// Starts the command for a tool that takes a subcommand before its options.
    pub(crate) fn with_subcommand(name: &str, subcommand: &str, cluster: &Observed) -> Self {
        Self { text: format!("{name}.sh {subcommand}") }.connect_to(cluster)
    }

    fn connect_to(self, cluster: &Observed) -> Self {
        let command = self.option("--bootstrap-server", &cluster.bootstrap);
        match &cluster.command_config {
            Some(file) => command.option("--command-config", file),
            None => command,
        }
    }

    /// Appends arguments without quoting them. They must not contain untrusted input.
    pub(crate) fn raw_args(mut self, raw_args: &str) -> Self {
        let _ = write!(self.text, " {raw_args}");
        self
    }

    /// Appends an option and its quoted value.
    pub(crate) fn option(mut self, option: &str, value: impl Display) -> Self {
        let _ = write!(self.text, " {option} {}", quote(&value.to_string()));
        self
    }

    pub(crate) fn text(self) -> String {
        self.text
    }
}
