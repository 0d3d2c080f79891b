//! The cluster of one run. It has its own process, like the clusters that tests start through a
//! package, so that both kinds are explored through the run's directory.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::TryRecvError;

use anyhow::{Context as _, anyhow, bail};
use klamm_server::plan::run_dir;
use klamm_sorted::SortedMap;

use super::excerpt;
use super::wakeup::{Channel, Wakeup};
use crate::supervisor::{output, platform};

/// The environment variables for a command. Those without a value must be removed.
pub type Variables = SortedMap<String, Option<String>>;

/// A running cluster process. Dropping it finishes the recording and stops the process.
pub(super) struct ClusterProcess {
    child: Child,
    channel: Channel,
    pub(super) for_test: Variables,
    /// Those of each service.
    pub(super) for_services: Vec<Variables>,
    /// The brokers' ports.
    pub(super) ports: Vec<u16>,
    log: PathBuf,
}

impl ClusterProcess {
    /// Starts a run's cluster, on these ports if they are still free. Its changes and its exit
    /// notify `wakeup`.
    pub(super) fn start(dir: &Path, ports: Option<&[u16]>, wakeup: &Wakeup) -> anyhow::Result<Self> {
        if let Some(ports) = ports {
            fs::write(dir.join(run_dir::PORTS), Vec::from_iter(ports.iter().map(u16::to_string)).join(" "))?;
            let started = Self::spawn(dir, wakeup);
            fs::remove_file(dir.join(run_dir::PORTS))?;
            if started.is_ok() {
                return started;
            }
            // The next attempt must be the run's first cluster again.
            let _ = fs::remove_file(dir.join(run_dir::journal(0)));
        }
        Self::spawn(dir, wakeup)
    }

    /// Returns an error if the process has exited. The test is not to blame for what follows.
    pub(super) fn check(&mut self) -> anyhow::Result<()> {
        if self.channel.try_receive() != Err(TryRecvError::Disconnected) {
            return Ok(());
        }
        Err(self.unexpected_exit())
    }

    fn unexpected_exit(&mut self) -> anyhow::Error {
        self.channel.close_writer();
        let status = self.child.wait().map_or_else(|error| error.to_string(), |status| status.to_string());
        let last = excerpt::last_line(&fs::read_to_string(&self.log).unwrap_or_default());
        anyhow!(
            "klamm's own cluster process ended during a run ({status}), so the run has no result{}",
            last.map(|line| format!("; its last message was: {line}")).unwrap_or_default()
        )
    }

    /// Sends a line to the process, and returns the line with which it responds.
    pub(super) fn request(&mut self, line: &str) -> anyhow::Result<String> {
        let response = self.channel.send(line).ok().and_then(|()| self.channel.receive());
        response.ok_or_else(|| self.unexpected_exit())
    }

    /// Finishes the recording, and waits until the process has exited.
    pub(super) fn stop(&mut self) {
        self.channel.close_writer();
        let _ = self.child.wait();
    }

    /// Runs this program again with the same arguments and `--host-cluster`.
    fn spawn(dir: &Path, wakeup: &Wakeup) -> anyhow::Result<Self> {
        let log = dir.join("cluster.log");
        let program = std::env::current_exe()?;
        let mut command = Command::new(&program);
        platform::detach(&mut command);
        command.args(["explore", "--host-cluster"]).args(std::env::args_os().skip(2));
        command.env(run_dir::VARIABLE, dir).stdin(Stdio::piped()).stdout(Stdio::piped());
        command.stderr(File::create(&log)?);
        let mut child =
            command.spawn().with_context(|| format!("cannot start a cluster with {}", program.display()))?;
        let (stdout, stdin) =
            child.stdout.take().zip(child.stdin.take()).context("the cluster has no pipes")?;
        let mut cluster = Self {
            child,
            channel: Channel::new(stdout, stdin, wakeup),
            for_test: Variables::new(),
            for_services: Vec::new(),
            ports: Vec::new(),
            log: log.clone(),
        };
        let Some(line) = cluster.channel.receive() else {
            drop(cluster);
            let log = fs::read_to_string(log)?;
            let last = log.lines().next_back().unwrap_or("the cluster exited without a message");
            bail!("{}", last.trim_start_matches("klamm: "));
        };
        (cluster.for_test, cluster.for_services, cluster.ports) = serde_json::from_str(&line)?;
        Ok(cluster)
    }
}

impl Drop for ClusterProcess {
    fn drop(&mut self) {
        self.stop();
    }
}

/// Wakes the worker that has started this process.
pub fn announce_change() {
    // An error means that the worker is gone, and so stdin is closed too.
    let _ = output::line("");
}
