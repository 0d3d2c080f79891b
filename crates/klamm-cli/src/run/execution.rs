//! One execution of a command: starts a cluster, and runs the command.

use std::ffi::OsString;
use std::io;
use std::path::Path;
use std::time::Duration;

use klamm_explore::supervisor::{Environment, Exit};

use super::environment::environment_of;
use crate::errors::UsageError;
use crate::platform::{self, Supervisor};
use crate::secrets::redact_command;
use crate::serve::{self, Banner, Cluster, Defaults};

/// A command that needs a cluster.
pub(crate) struct Job {
    program: OsString,
    arguments: Vec<OsString>,
    /// The additional environment variables that receive the bootstrap servers.
    exports: Vec<String>,
}

/// The result of starting a job's cluster.
pub(crate) enum Start {
    Ready(Box<Execution>),
    /// A signal arrived first.
    Interrupted(Exit),
}

/// A cluster that is ready for a job's command.
pub(crate) struct Execution {
    pub(super) cluster: Cluster,
    pub(super) environment: Environment,
    supervisor: Supervisor,
    runtime: tokio::runtime::Runtime,
}

impl Job {
    /// Creates a job from a program and its arguments.
    pub(crate) fn new(command: Vec<OsString>, exports: Vec<String>) -> Result<Self, UsageError> {
        let mut words = command.into_iter();
        let program = words.next().filter(|program| !program.is_empty()).ok_or_else(|| {
            UsageError("the command is empty; add one after --, as in: klamm run -- pytest".to_owned())
        })?;
        Ok(Self { program, arguments: words.collect(), exports })
    }

    /// Returns the program's name without its directory.
    pub(crate) fn name(&self) -> String {
        Path::new(&self.program).file_name().unwrap_or(&self.program).display().to_string()
    }

    /// Returns the command as a line for a shell, without its secrets.
    pub(super) fn script(&self) -> String {
        let words = redact_command([&self.program].into_iter().chain(&self.arguments).cloned());
        Vec::from_iter(words.iter().map(|word| klamm_common::shell::quote(word))).join(" ")
    }

    /// Runs the command with this process's standard streams.
    pub(crate) fn execute_without_cluster(&self) -> io::Result<Exit> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let mut command = platform::command(&self.program);
        command.args(&self.arguments);
        runtime
            .block_on(async { Supervisor::install()?.run(command, std::future::pending(), None, drop).await })
    }

    /// Starts a cluster for the command, and calls `announce`.
    ///
    /// # Errors
    ///
    /// Returns an error if the cluster does not start.
    pub(crate) fn start(
        &self,
        mut options: serve::Arguments,
        keep_recording: bool,
        announce: impl FnOnce(&Banner<'_>, &[String]) -> anyhow::Result<()>,
    ) -> anyhow::Result<Start> {
        if options.exit_with_stdin {
            let problem = "--exit-with-stdin cannot be used with a command, which reads standard input";
            return Err(UsageError(format!("{problem}; use --exit-with-parent")).into());
        }
        // This interprets scripts. Without a handler, a signal ends the process meanwhile.
        options.read_container_config()?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let _entered = runtime.enter();
        let mut supervisor = Supervisor::install()?;
        let defaults = Defaults { port: 0, keep_recording };
        let started = Cluster::start(&runtime, options, defaults, |banner, warnings| {
            announce(banner, warnings)?;
            environment_of(banner, &self.exports)
        })?;
        let Some((cluster, environment)) = started else {
            return Ok(Start::Interrupted(runtime.block_on(supervisor.interruption())));
        };
        Ok(Start::Ready(Box::new(Execution { cluster, environment, supervisor, runtime })))
    }
}

impl Execution {
    /// Runs the command with this process's standard streams. It gets SIGTERM when `cancelled`
    /// completes. A service gets SIGKILL after `service_shutdown`, and none of its descendants
    /// survives. `on_start` gets its process id.
    pub(crate) fn run(
        &mut self,
        job: &Job,
        cancelled: impl Future<Output = ()>,
        service_shutdown: Option<Duration>,
        on_start: impl FnOnce(u32),
    ) -> io::Result<Exit> {
        let mut command = platform::command(&job.program);
        self.environment.apply(command.args(&job.arguments));
        let cancelled = async {
            tokio::select! {
                () = cancelled => {}
                () = self.cluster.shutdown.parent_exited() => {}
            }
        };
        self.runtime.block_on(self.supervisor.run(command, cancelled, service_shutdown, on_start))
    }
}
