//! The benchmark targets: klamm and other implementations, each in separate processes.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use klamm_tests::kafka::{ApacheKafka, KafkaSettings};

use crate::cpu_time::CpuTime;
use crate::memory;

/// A Kafka protocol implementation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, clap::ValueEnum)]
pub(crate) enum Target {
    /// klamm, memory disk.
    Klamm,
    /// klamm, memory disk, with `--fast`.
    KlammFast,
    /// klamm, memory disk, with one replica of every log.
    KlammOneCopy,
    /// klamm, memory disk, with the recording that test clusters keep for findings and reports.
    KlammRecording,
    /// klamm, memory disk, with the Schema Registry.
    KlammRegistry,
    /// klamm, file disk.
    KlammFile,
    /// Apache Kafka, three brokers in combined mode.
    Kafka,
    /// franz-go's kfake.
    Kfake,
    /// librdkafka's mock cluster.
    Mock,
}

/// The settings that give the internal topics one replica.
const ONE_COPY: [&str; 3] = [
    "offsets.topic.replication.factor=1",
    "transaction.state.log.replication.factor=1",
    "transaction.state.log.min.isr=1",
];

/// A topic that the load will use.
#[derive(Clone, Copy)]
pub(crate) struct Topic {
    pub name: &'static str,
    pub partitions: i32,
    pub replication: i16,
}

impl Target {
    pub(crate) const ALL: [Self; 5] = [Self::Klamm, Self::KlammFile, Self::Kafka, Self::Kfake, Self::Mock];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Klamm => "klamm",
            Self::KlammFast => "klamm --fast",
            Self::KlammOneCopy => "klamm, one copy",
            Self::KlammRecording => "klamm, recording",
            Self::KlammRegistry => "klamm, Schema Registry",
            Self::KlammFile => "klamm, files",
            Self::Kafka => "Apache Kafka",
            Self::Kfake => "kfake",
            Self::Mock => "librdkafka mock",
        }
    }

    /// Returns whether the target supports CreateTopics. The mock's topics are created at startup.
    pub(crate) const fn creates_topics(self) -> bool {
        !matches!(self, Self::Mock)
    }

    /// Returns the replication factor to use instead of the requested one.
    pub(crate) const fn replicas(self, requested: i16) -> i16 {
        if matches!(self, Self::KlammOneCopy) { 1 } else { requested }
    }

    /// Starts the target and waits for its bootstrap address.
    pub(crate) fn start(self, peers: &Peers, topics: &[Topic]) -> Result<Running> {
        let directory = tempfile::Builder::new().prefix("klamm-bench-").tempdir()?;
        let guard = match self {
            Self::Klamm
            | Self::KlammFast
            | Self::KlammOneCopy
            | Self::KlammRecording
            | Self::KlammRegistry
            | Self::KlammFile => {
                let mut command = Command::new(&peers.klamm);
                command.args(["serve", "--json", "--port", "0"]);
                match self {
                    Self::KlammFile => command.arg("--data-dir").arg(directory.path().join("data")),
                    Self::KlammOneCopy => {
                        command.args(ONE_COPY.iter().flat_map(|setting| ["--config", setting]))
                    }
                    Self::KlammFast => command.arg("--fast"),
                    Self::KlammRecording => command.args(["--report", "--http", "0"]),
                    Self::KlammRegistry => command.args(["--schema-registry", "0"]),
                    _ => &mut command,
                };
                Guard::Process(command.spawn_listening(|line| {
                    let line: serde_json::Value = serde_json::from_str(line)?;
                    Ok((
                        line["bootstrap"]
                            .as_str()
                            .context("no bootstrap address in klamm's output")?
                            .to_owned(),
                        None,
                    ))
                })?)
            }
            Self::Kafka => Guard::Kafka(ApacheKafka::start(&KafkaSettings {
                brokers: 3,
                heap_mb: 1024,
                jvm: [
                    "-server",
                    "-XX:+UseG1GC",
                    "-XX:MaxGCPauseMillis=20",
                    "-XX:InitiatingHeapOccupancyPercent=35",
                ]
                .map(str::to_owned)
                .into(),
                properties: BTreeMap::from(
                    [("num.io.threads", "4"), ("num.network.threads", "2"), ("queued.max.requests", "500")]
                        .map(|(k, v)| (k.to_owned(), v.to_owned())),
                ),
                ..KafkaSettings::default()
            })?),
            Self::Kfake => {
                let path = peers.kfake.as_ref().context("kfake needs the Go toolchain")?;
                Guard::Process(Command::new(path).spawn_listening(peer_line)?)
            }
            Self::Mock => {
                let python = peers.python.as_ref().context("the mock needs Python with confluent-kafka")?;
                let mut command = Command::new(python);
                command.arg(peers.sources.join("mock/mock.py"));
                command.args(topics.iter().map(|t| format!("{}:{}:{}", t.name, t.partitions, t.replication)));
                Guard::Process(command.spawn_listening(peer_line)?)
            }
        };
        Ok(Running { guard, _directory: directory })
    }
}

/// Parses a peer's output line: its addresses and its library's startup time in seconds.
fn peer_line(line: &str) -> Result<(String, Option<Duration>)> {
    let (bootstrap, seconds) = line.split_once(' ').context("no time in the peer's line")?;
    Ok((bootstrap.to_owned(), Some(Duration::from_secs_f64(seconds.parse()?))))
}

/// The paths of the target programs.
pub(crate) struct Peers {
    pub klamm: PathBuf,
    pub sources: PathBuf,
    pub kfake: Option<PathBuf>,
    pub python: Option<PathBuf>,
}

impl Peers {
    /// Builds the peer programs into `cache`. Skips and reports a peer whose toolchain is missing.
    pub(crate) fn build(sources: PathBuf, cache: &Path, wanted: &[Target]) -> Result<Self> {
        let klamm = std::env::current_exe()?.with_file_name("klamm");
        let wants_klamm = wanted.iter().any(|t| !matches!(t, Target::Kafka | Target::Kfake | Target::Mock));
        ensure!(klamm.is_file() || !wants_klamm, "{} is not built: use `cargo xtask bench`", klamm.display());
        std::fs::create_dir_all(cache)?;
        let kfake = cache.join("kfake");
        let kfake = wanted.contains(&Target::Kfake).then(|| {
            let mut go = Command::new("go");
            go.args(["build", "-o"]).arg(&kfake).arg(".").current_dir(sources.join("kfake"));
            run(go).map(|_| kfake)
        });
        let python = wanted.contains(&Target::Mock).then(|| {
            let venv = cache.join("mock-venv");
            let python = venv.join("bin/python");
            if !python.is_file() {
                let mut create = Command::new("python3");
                create.args(["-m", "venv"]).arg(&venv);
                run(create)?;
            }
            let mut pip = Command::new(&python);
            pip.args(["-m", "pip", "install", "-q", "--disable-pip-version-check", "-r"]);
            pip.arg(sources.join("mock/requirements.txt"));
            run(pip).map(|_| python)
        });
        Ok(Self {
            klamm,
            sources,
            kfake: available("kfake", kfake),
            python: available("librdkafka mock", python),
        })
    }
}

fn available(name: &str, built: Option<Result<PathBuf>>) -> Option<PathBuf> {
    match built? {
        Ok(path) => Some(path),
        Err(error) => {
            eprintln!("skipping {name}: {error:#}");
            None
        }
    }
}

/// Runs a command, and returns its trimmed output.
pub(crate) fn run(mut command: Command) -> Result<String> {
    let output = command.output().with_context(|| format!("cannot run {command:?}"))?;
    ensure!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// A target that listens; stops when dropped.
pub(crate) struct Running {
    guard: Guard,
    _directory: tempfile::TempDir,
}

enum Guard {
    Process(Process),
    Kafka(ApacheKafka),
}

struct Process {
    child: Child,
    bootstrap: String,
    own_start: Option<Duration>,
}

impl Running {
    pub(crate) fn bootstrap(&self) -> &str {
        match &self.guard {
            Guard::Process(process) => &process.bootstrap,
            Guard::Kafka(kafka) => kafka.bootstrap(),
        }
    }

    /// Returns the startup time of a peer's library, excluding process startup.
    pub(crate) const fn own_start(&self) -> Option<Duration> {
        match &self.guard {
            Guard::Process(process) => process.own_start,
            Guard::Kafka(_) => None,
        }
    }

    /// Resident memory of all its processes, in KiB.
    pub(crate) fn resident_kib(&self) -> Result<u64> {
        self.pids().into_iter().map(memory::resident_kib).sum()
    }

    /// Returns the private memory of all the target's processes, in KiB.
    pub(crate) fn private_kib(&self) -> Result<u64> {
        self.pids().into_iter().map(memory::private_kib).sum()
    }

    /// Returns the CPU time of all the target's processes so far.
    pub(crate) fn cpu_time(&self) -> Result<CpuTime> {
        self.pids().into_iter().map(CpuTime::by_process).sum()
    }

    fn pids(&self) -> Vec<u32> {
        match &self.guard {
            Guard::Process(process) => vec![process.child.id()],
            Guard::Kafka(kafka) => kafka.pids(),
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // The process also exits when its stdin closes, but may be slow to do so.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

trait SpawnListening {
    fn spawn_listening(
        &mut self,
        read: impl FnOnce(&str) -> Result<(String, Option<Duration>)>,
    ) -> Result<Process>;
}

impl SpawnListening for Command {
    /// Starts a program that prints its address on the first line of stdout.
    fn spawn_listening(
        &mut self,
        read: impl FnOnce(&str) -> Result<(String, Option<Duration>)>,
    ) -> Result<Process> {
        let mut child = self.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
        let stdout = child.stdout.take().context("no stdout")?;
        let mut process = Process { child, bootstrap: String::new(), own_start: None };
        let mut line = String::new();
        BufReader::new(stdout).read_line(&mut line)?;
        if line.trim().is_empty() {
            bail!("{self:?} exited without printing its address");
        }
        (process.bootstrap, process.own_start) = read(line.trim())?;
        Ok(process)
    }
}
