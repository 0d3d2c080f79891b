//! The commands with which a compose file sets up its cluster: init containers, hooks and health
//! checks.

use std::path::{Path, PathBuf};

use klamm_common::Difference;

use crate::compose::StringMap;
use crate::compose::command::Command;
use crate::compose::files::{Mount, Source};
use crate::compose::image::{Image, split_name};
use crate::compose::service::Service;
use crate::compose::shell::{self, Report};

/// A function that runs one of Kafka's tools. It gets the tool's name and arguments, without those
/// for the connection, and the standard input. It returns the standard output or an error.
pub type Tools<'a> = dyn FnMut(&[String], &str) -> Result<String, ToolError> + Send + 'a;

/// The failure of one of Kafka's tools, with its message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ToolError {
    /// `kafka-topics` found no topic with the given name. Scripts use this as a test.
    MissingTopic(String),
    /// The cluster is already in the requested state, such as with a topic that exists.
    Redundant(String),
    /// The cluster has rejected the change, as Kafka would.
    Rejected(String),
    /// Any other failure, which Kafka's own tool may not have.
    Other(String),
}

/// The result of a script.
pub struct Outcome {
    /// A warning for each command that failed or was not applied.
    pub warnings: Vec<String>,
    /// The first change of the cluster that was not applied, under the name of the service.
    pub difference: Option<Difference>,
}

/// The place of a script in its service.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Command,
    Hook,
    HealthCheck,
}

/// A command of a service that changes the cluster, or may do so. It has no `Debug`, because it can
/// contain passwords.
#[derive(Clone)]
pub struct Script {
    service: String,
    kind: Kind,
    image: Option<Image>,
    pub(crate) command: Command,
    pub(crate) variables: StringMap,
    pub(crate) mounts: Vec<Mount>,
    /// The mounted directories that other services can write to.
    shared_directories: Vec<PathBuf>,
    pub(crate) working_dir: String,
    /// Whether the image's `sh` is known to be bash.
    pub(crate) has_bash_as_sh: bool,
}

impl Script {
    pub(crate) fn new(name: &str, service: &Service, kind: Kind, command: Command) -> Self {
        let (owner, _, tag) = split_name(&service.image);
        Self {
            service: name.to_owned(),
            kind,
            image: Image::from_name(&service.image),
            command,
            variables: service.environment(),
            mounts: service.mounts.clone(),
            shared_directories: service.shared_directories.clone(),
            working_dir: service.working_dir.clone(),
            // Confluent's images are based on Red Hat's since version 6.
            has_bash_as_sh: owner == "confluentinc" && !tag.starts_with(['3', '4', '5']),
        }
    }

    /// Interprets the script, without starting any program.
    pub fn run(&self, tools: &mut Tools<'_>) -> Outcome {
        let place = match self.kind {
            Kind::Command => "service",
            Kind::Hook => "post_start of service",
            Kind::HealthCheck => "health check of service",
        };
        let Report { mut problems, lost_change, .. } = shell::run(self, Some(tools));
        // A health check mostly consists of commands that have no effect.
        problems.retain(|problem| self.kind != Kind::HealthCheck || !problem.is_other_program);
        let describe = |message: &str| format!("{place} {}: {message}", self.service);
        Outcome {
            warnings: problems.iter().map(|problem| describe(&problem.message)).collect(),
            difference: lost_change
                .map(|message| Difference { name: self.service.clone(), message: describe(&message) }),
        }
    }

    /// Returns whether a path of this machine is in a mounted directory that has the same files
    /// under Docker. Docker creates a missing directory, and other services may fill a shared one.
    pub(crate) fn lists_completely(&self, path: &Path) -> bool {
        let has_path = |mount: &Mount| matches!(&mount.source, Source::Path(source) if path.starts_with(source) && source.is_dir());
        self.mounts.iter().any(has_path)
            && !self.shared_directories.iter().any(|shared| path.starts_with(shared))
    }

    /// Returns whether `/tmp/NAME` is missing at first. An image has no files there, but a
    /// subdirectory may be a volume, and hooks run after the command has started.
    pub(crate) fn has_empty_tmp(&self, name: &str) -> bool {
        self.kind == Kind::Command && !name.contains('/')
    }

    /// Returns whether the image may have one of Kafka's tools under this name. Confluent's names
    /// have no `.sh`, and Bitnami's do.
    pub(crate) fn may_have_tool(&self, path: &str) -> bool {
        self.image != if path.ends_with(".sh") { Some(Image::Confluent) } else { Some(Image::Bitnami) }
    }

    /// Interprets the script without a cluster.
    pub(crate) fn dry_run(&self) -> Report {
        shell::run(self, None)
    }
}
