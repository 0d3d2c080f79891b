//! Installs and runs the third-party client programs in `tests/clients`, and checks their results.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};

use crate::{java, process, toolchain, workspace};

/// The timeout for one program. The program times out slightly earlier by itself, with a better
/// message.
pub const DEADLINE: Duration = Duration::from_secs(440);

/// The environment variable for a program's own timeout in seconds (default 200), and the value
/// used here.
const TIMEOUT_VARIABLE: (&str, &str) = ("KLAMM_CLIENT_DEADLINE", "400");

/// The timeout for installing one language's packages, which may compile librdkafka while other
/// tests run.
const INSTALL: Duration = Duration::from_secs(900);

/// The arguments of pip for an installation. Compiling every module would take most of its time,
/// and Python compiles those that it imports.
pub const PIP_INSTALL: [&str; 4] = ["install", "--quiet", "--disable-pip-version-check", "--no-compile"];

/// A client program.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Client {
    /// The name used by `--only` and in the program's last output line.
    pub name: &'static str,
    language: Language,
    /// The main class, script or binary.
    program: &'static str,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Language {
    Go,
    Java,
    Kcat,
    Node,
    Python,
    Rust,
}

impl Language {
    /// Returns the cache subdirectory for this language's packages.
    fn home(self) -> &'static str {
        match self {
            Self::Go => "go",
            Self::Java => "java",
            Self::Node => "node",
            // kcat's program is a Python script.
            Self::Kcat | Self::Python => "python",
            Self::Rust => "rust",
        }
    }
}

/// All client programs.
pub const CLIENTS: [Client; 11] = [
    Client { name: "kcat", language: Language::Kcat, program: "kcat.py" },
    Client { name: "confluent-kafka", language: Language::Python, program: "confluent.py" },
    Client { name: "kafka-python", language: Language::Python, program: "kafka_python.py" },
    Client { name: "aiokafka", language: Language::Python, program: "aiokafka_program.py" },
    Client { name: "java", language: Language::Java, program: "JavaClient" },
    Client { name: "kafka-tools", language: Language::Java, program: "KafkaTools" },
    Client { name: "franz-go", language: Language::Go, program: "franz" },
    Client { name: "sarama", language: Language::Go, program: "sarama" },
    Client { name: "kafkajs", language: Language::Node, program: "kafkajs.js" },
    Client { name: "platformatic", language: Language::Node, program: "platformatic.js" },
    Client { name: "rdkafka", language: Language::Rust, program: "rdkafka" },
];

/// Finds a client program by name.
///
/// # Errors
///
/// Fails if the name is unknown. The error lists the valid names.
pub fn find(name: &str) -> Result<Client> {
    let names = || CLIENTS.map(|client| client.name).join(", ");
    let found = CLIENTS.into_iter().find(|client| client.name == name);
    found.with_context(|| format!("unknown client program `{name}`; expected one of: {}", names()))
}

impl Client {
    /// Returns the required programs and libraries, in the format of [`toolchain::require`].
    pub fn toolchain(self) -> &'static [&'static str] {
        match self.language {
            Language::Go => &["go"],
            Language::Java => &java::PROGRAMS,
            Language::Kcat => &["kcat", "python3"],
            Language::Node => &["node", "npm"],
            Language::Python => &["python3"],
            Language::Rust => &["cargo", "cc", "make", "openssl.pc"],
        }
    }

    /// Installs and builds the program's dependencies. The result is cached.
    ///
    /// # Errors
    ///
    /// Fails if a toolchain is missing or an installation fails.
    pub fn prepare(self) -> Result<()> {
        toolchain::require(self.toolchain())?;
        workspace::once_per_run(self.language.home(), || match self.language {
            Language::Go => go(),
            Language::Java => java::compile(),
            Language::Kcat | Language::Python => python(),
            Language::Node => node(),
            Language::Rust => rust(),
        })
        .with_context(|| format!("cannot prepare {}", self.name))
    }

    /// Returns the command that runs the program against `bootstrap` (`host:port,…`).
    ///
    /// # Errors
    ///
    /// Fails if Kafka's class path cannot be resolved.
    pub fn command(self, bootstrap: &str) -> Result<Command> {
        command(self.language, self.program, bootstrap)
    }

    /// Prepares and runs the program, and returns its final `OK` line.
    ///
    /// # Errors
    ///
    /// Fails if preparation fails, or the program times out or does not print `OK`. The error
    /// includes the output's tail.
    pub fn run(self, bootstrap: &str) -> Result<String> {
        self.run_with(bootstrap, &[])
    }

    /// Like [`Client::run`], with environment variables. `KLAMM_CLIENT_KEEP=1` keeps topics and
    /// groups.
    ///
    /// # Errors
    ///
    /// See [`Client::run`].
    pub fn run_with(self, bootstrap: &str, environment: &[(&str, &str)]) -> Result<String> {
        self.prepare()?;
        let started = Instant::now();
        let logs = workspace::cache().join("logs");
        let name = format!("{}-{}", self.name, unique());
        let mut command = self.command(bootstrap)?;
        command.envs(environment.iter().copied());
        let finished = process::Running::start(&name, command, &logs)?.finish(DEADLINE)?;
        check_result(self.name, &finished, started.elapsed())
    }
}

/// Prepares an extra program, and returns the command that runs it with one argument.
///
/// # Errors
///
/// See [`Client::prepare`].
pub fn extra_command(client_name: &str, program: &'static str, argument: &str) -> Result<Command> {
    let client = find(client_name)?;
    client.prepare()?;
    command(client.language, program, argument)
}

/// Prepares and starts an extra program, such as `JavaFailover`, that shares the toolchain of one
/// of [`CLIENTS`].
///
/// # Errors
///
/// See [`Client::prepare`].
pub fn start_extra(client_name: &str, program: &'static str, arguments: &[&str]) -> Result<process::Running> {
    start_extra_with(client_name, program, arguments, &[])
}

/// Starts an extra program with environment variables. `KLAMM_CLIENT_DEADLINE` sets its timeout in
/// seconds.
///
/// # Errors
///
/// See [`Client::prepare`].
pub fn start_extra_with(
    client_name: &str,
    program: &'static str,
    arguments: &[&str],
    environment: &[(&str, &str)],
) -> Result<process::Running> {
    let (first, rest) = arguments.split_first().context("a program needs at least the bootstrap address")?;
    let mut command = extra_command(client_name, program, first)?;
    command.args(rest).envs(environment.iter().copied());
    process::Running::start(&format!("{program}-{}", unique()), command, &workspace::cache().join("logs"))
}

/// Returns the final `OK` line of a finished program.
///
/// # Errors
///
/// Fails if the program failed or its last line is not `OK`. The error includes the output's tail.
pub fn check_result(name: &str, finished: &process::Finished, elapsed: Duration) -> Result<String> {
    let line = finished.stdout.lines().last().unwrap_or_default().to_owned();
    if finished.status.success() && (line == "OK" || line.starts_with("OK ")) {
        return Ok(line);
    }
    bail!(
        "{name} failed with {} after {elapsed:.1?}: {line}\n{}\n{}",
        finished.status,
        process::tail(&finished.stdout),
        process::tail(&finished.stderr)
    );
}

fn command(language: Language, program: &str, bootstrap: &str) -> Result<Command> {
    let cache = workspace::cache();
    let mut command = match language {
        Language::Go => Command::new(cache.join("go").join(program)),
        Language::Java => {
            let mut java = java::command()?;
            java.arg(program);
            java
        }
        Language::Node => {
            let home = cache.join("node");
            let mut node = Command::new("node");
            node.arg("--no-warnings").arg(home.join(program));
            node
        }
        Language::Kcat | Language::Python => {
            let mut python = Command::new(cache.join("python/bin/python"));
            python.arg(workspace::clients().join("python").join(program));
            python
        }
        Language::Rust => Command::new(cache.join("rust/debug").join(program)),
    };
    command.arg(bootstrap);
    if std::env::var_os(TIMEOUT_VARIABLE.0).is_none() {
        command.env(TIMEOUT_VARIABLE.0, TIMEOUT_VARIABLE.1);
    }
    Ok(command)
}

/// Returns a unique suffix for log file names.
pub(crate) fn unique() -> String {
    static COUNT: std::sync::atomic::AtomicU32 = std::sync::atomic::AtomicU32::new(0);
    let count = COUNT.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
    format!("{}-{count}", std::process::id())
}

/// Runs `install` unless `sources` are unchanged since the last run.
///
/// # Errors
///
/// Fails if a source cannot be read or `install` fails.
pub fn once(stamp: &Path, sources: &[PathBuf], install: impl FnOnce() -> Result<()>) -> Result<()> {
    let mut wanted = String::new();
    for source in sources {
        let text = std::fs::read_to_string(source).with_context(|| format!("{}", source.display()))?;
        wanted.push_str(&text);
    }
    if std::fs::read_to_string(stamp).is_ok_and(|had| had == wanted) {
        return Ok(());
    }
    install()?;
    Ok(std::fs::write(stamp, wanted)?)
}

fn run(name: &str, command: Command) -> Result<()> {
    process::run(name, command, &workspace::cache().join("logs"), INSTALL).map(drop)
}

/// Creates a virtual environment with the pinned packages.
fn python() -> Result<()> {
    let (home, requirements) =
        (workspace::cache().join("python"), workspace::clients().join("python/requirements.txt"));
    once(&workspace::cache().join("python.stamp"), std::slice::from_ref(&requirements), || {
        let mut venv = Command::new("python3");
        venv.args(["-m", "venv", "--clear"]).arg(&home);
        run("venv", venv)?;
        let mut pip = Command::new(home.join("bin/pip"));
        pip.args(PIP_INSTALL).arg("--requirement").arg(&requirements);
        run("pip", pip)
    })
}

/// Builds the Go programs. Go's build cache makes repeated builds fast.
fn go() -> Result<()> {
    let home = workspace::cache().join("go");
    std::fs::create_dir_all(&home)?;
    let mut build = Command::new("go");
    build.args(["build", "-o"]).arg(&home).args([
        "./franz",
        "./franz-billing",
        "./franz-everyday",
        "./franz-serializers",
        "./franz-slow-consumers",
        "./franz-token",
        "./franz-transactions",
        "./franz-typical",
        "./sarama",
        "./sarama-everyday",
    ]);
    build.current_dir(workspace::clients().join("go"));
    run("go", build)
}

fn node() -> Result<()> {
    npm(&workspace::clients().join("node"), &workspace::cache().join("node"))
}

/// Copies the scripts in `sources` to `home` and installs their packages there, since Node resolves
/// packages relative to the script.
pub(crate) fn npm(sources: &Path, home: &Path) -> Result<()> {
    std::fs::create_dir_all(home)?;
    for entry in std::fs::read_dir(sources)? {
        let path = entry?.path();
        if let Some(name) = path.file_name().filter(|_| path.is_file()) {
            std::fs::copy(&path, home.join(name))?;
        }
    }
    let pinned = ["package.json", "package-lock.json"].map(|name| sources.join(name));
    once(&home.with_extension("stamp"), &pinned, || {
        let mut npm = Command::new("npm");
        npm.args(["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"]).current_dir(home);
        run("npm", npm)
    })
}

/// Builds the Rust client, a separate Cargo project that keeps librdkafka out of the workspace.
fn rust() -> Result<()> {
    let mut build = workspace::cargo();
    build.args(["build", "--quiet", "--locked", "--target-dir"]).arg(workspace::cache().join("rust"));
    build.current_dir(workspace::clients().join("rust"));
    // librdkafka compiles faster without optimization.
    build.envs([("CFLAGS", "-O0"), ("CXXFLAGS", "-O0")]);
    run("cargo", build)
}
