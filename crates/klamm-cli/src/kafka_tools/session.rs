//! The cluster, the input and the output of one call of a tool.

use std::io::Read;
use std::path::Path;

use klamm_net::client::blocking::InProcess;

use super::admin;
use crate::client::Cluster;
use crate::output;

/// The place where a tool runs.
pub(super) enum Session<'a> {
    /// In its own process, which connects to the cluster that its options name.
    Process,
    /// In the process of the cluster.
    InProcess { brokers: &'a InProcess, input: &'a str, output: &'a mut String },
}

impl<'a> Session<'a> {
    /// Connects with a client properties file, and with properties that override it.
    pub(super) fn connect(
        &self,
        servers: &str,
        config: Option<&Path>,
        properties: &[(String, String)],
    ) -> anyhow::Result<Cluster> {
        match self {
            Self::Process => admin::connect(servers, config, properties),
            Self::InProcess { brokers, .. } => Cluster::in_process((*brokers).clone()),
        }
    }

    /// Returns the client properties file to read. The paths in the script of a compose file are
    /// not those of this machine.
    pub(super) fn config_file<'p>(&self, given: Option<&'p Path>) -> Option<&'p Path> {
        given.filter(|_| matches!(self, Self::Process))
    }

    pub(super) fn input(&self) -> Box<dyn Read + 'a> {
        match *self {
            Self::Process => Box::new(std::io::stdin()),
            Self::InProcess { input, .. } => Box::new(input.as_bytes()),
        }
    }

    /// Prints one line.
    pub(super) fn line(&mut self, text: &str) -> anyhow::Result<()> {
        match self {
            Self::Process => output::line(text)?,
            Self::InProcess { output, .. } => output.extend([text, "\n"]),
        }
        Ok(())
    }
}
