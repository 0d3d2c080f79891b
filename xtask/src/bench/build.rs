//! `cargo xtask bench --build`: the CPU time of the builds that a new user waits for.

use std::fs;
use std::net::{Ipv4Addr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::{Parser, ValueEnum};
use klamm_tests::process::{self, Running};
use klamm_tests::{TIMEOUT, wait_until, workspace};

use crate::cargo::{call, cargo};

const BUILD_TIMEOUT: Duration = Duration::from_hours(2);
/// The address of the first broker that the README's command starts.
const BROKER: (Ipv4Addr, u16) = (Ipv4Addr::LOCALHOST, 9092);
/// The number of edits whose median is reported.
const EDITS: usize = 5;

const KLAMM_TEST: &str = r#"
#[test]
fn topic_is_empty() -> klamm::TestResult {
    let cluster = klamm::Cluster::builder().topic("orders", 1, 3).start_blocking()?;
    assert_eq!(cluster.committed_records("orders", 0)?.len(), 0);
    Ok(())
}
"#;

const TESTCONTAINERS: &str =
    r#"testcontainers-modules = { version = "0.16", features = ["kafka", "blocking"] }"#;
const TESTCONTAINERS_TEST: &str = r#"
use testcontainers_modules::kafka::apache::{KAFKA_PORT, Kafka};
use testcontainers_modules::testcontainers::runners::SyncRunner;

#[test]
#[ignore = "needs Docker, so only its build is measured"]
fn broker_starts() {
    let kafka = Kafka::default().start().unwrap();
    assert!(kafka.get_host_port_ipv4(KAFKA_PORT).is_ok(), "orders");
}
"#;

/// Measure the CPU time of clean builds of a commit, without the downloads. Needs Linux.
#[derive(Parser)]
#[command(name = "cargo xtask bench --build", no_binary_name = true)]
pub(super) struct Arguments {
    /// The git revision to build.
    #[arg(long, default_value = "HEAD")]
    revision: String,
    /// The builds to measure (default: all).
    #[arg(long, value_enum, value_delimiter = ',')]
    only: Vec<Build>,
}

#[derive(Clone, Copy, ValueEnum)]
enum Build {
    /// The `cargo run` command of the revision's README until a client has produced, and then
    /// `cargo test`.
    FirstCommand,
    /// `cargo install`, into `target/installed/REVISION`.
    Install,
    /// A new project with one test, and klamm from a git URL.
    Dependency,
    /// The same with Testcontainers' Kafka module.
    Testcontainers,
}

struct Row {
    build: String,
    cpu_time: Duration,
}

#[expect(clippy::print_stdout, reason = "the table is this command's result")]
pub(super) fn run(Arguments { revision, only }: &Arguments) -> Result<()> {
    println!("| Build of {revision} | CPU time |\n|---|--:|");
    for build in if only.is_empty() { Build::value_variants() } else { only } {
        let directory = tempfile::tempdir()?;
        let source = clone(revision, directory.path())?;
        let rows = match build {
            Build::FirstCommand => vec![
                first_command(&source)?,
                second_command(&source, "Building `cargo test` after that", &["test", "--no-run"])?,
                second_command(&source, "Running `cargo test`", &["test"])?,
            ],
            Build::Install => vec![install(&source, revision)?],
            Build::Dependency => {
                let dependency = format!(r#"klamm = {{ git = "file://{}" }}"#, source.display());
                project(directory.path(), "klamm", &dependency, KLAMM_TEST)?
            }
            Build::Testcontainers => {
                project(directory.path(), "Testcontainers", TESTCONTAINERS, TESTCONTAINERS_TEST)?
            }
        };
        for Row { build, cpu_time } in rows {
            println!("| {build} | {:.1} s |", cpu_time.as_secs_f64());
        }
    }
    Ok(())
}

/// Checks out a revision in `directory`, and downloads its dependencies.
fn clone(revision: &str, directory: &Path) -> Result<PathBuf> {
    let source = directory.join("klamm");
    call(Command::new("git").args(["clone", "--quiet"]).arg(workspace::root()).arg(&source))?;
    call(Command::new("git").args(["reset", "--quiet", "--hard", revision, "--"]).current_dir(&source))
        .with_context(|| format!("`{revision}` is not a commit or tag of this clone"))?;
    call(&mut cargo_in(&source, &["fetch", "--quiet", "--locked"]))?;
    Ok(source)
}

/// Returns a Cargo command without the variables that would change the build or reuse another.
fn cargo_in(directory: &Path, arguments: &[&str]) -> Command {
    const PREFIXES: [&str; 5] =
        ["CARGO_PROFILE_", "CARGO_BUILD_", "CARGO_INCREMENTAL", "RUSTC_", "RUSTFLAGS"];
    let mut cargo = cargo();
    for (name, _) in std::env::vars_os() {
        if PREFIXES.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            cargo.env_remove(name);
        }
    }
    cargo.args(arguments).current_dir(directory).env("CARGO_TARGET_DIR", directory.join("target"));
    cargo
}

fn first_command(source: &Path) -> Result<Row> {
    let readme = fs::read_to_string(source.join("README.md"))?;
    let arguments = cargo_run_arguments(&readme).context("the README has no `cargo run` command")?;
    let is_listening = || TcpStream::connect(BROKER).is_ok();
    ensure!(!is_listening(), "port {} is in use; stop the broker that listens on it", BROKER.1);
    let cpu_time = measure(|| {
        let mut serve = Running::start("serve", cargo_in(source, &arguments), source)?;
        wait_until(BUILD_TIMEOUT, || (is_listening() || !matches!(serve.try_wait(), Ok(None))).then_some(()));
        ensure!(is_listening(), "klamm did not start\n{}", process::tail(&serve.stderr()));
        // `cargo run` has replaced itself with klamm.
        let klamm = fs::read_link(format!("/proc/{}/exe", serve.pid()))?;
        let mut produce = Command::new("sh");
        produce.args(["-c", r#"echo book | "$0" produce orders"#]).arg(klamm);
        process::run("produce", produce, source, TIMEOUT)?;
        serve.kill()
    })?;
    Ok(Row { build: format!("`cargo {}`, until a client has produced", arguments.join(" ")), cpu_time })
}

fn second_command(source: &Path, name: &str, arguments: &[&str]) -> Result<Row> {
    let test = cargo_in(source, arguments);
    let cpu_time = measure(|| process::run("test", test, source, BUILD_TIMEOUT).map(drop))?;
    Ok(Row { build: name.to_owned(), cpu_time })
}

fn cargo_run_arguments(readme: &str) -> Option<Vec<&str>> {
    let line = readme.lines().find(|line| line.starts_with("cargo run "))?;
    Some(line.split_whitespace().skip(1).take_while(|word| *word != "#").collect())
}

fn install(source: &Path, revision: &str) -> Result<Row> {
    let mut install = cargo_in(source, &["install", "--force", "--locked", "--path", "crates/klamm-cli"]);
    install.arg("--root").arg(workspace::root().join("target/installed").join(revision));
    let cpu_time = measure(|| process::run("install", install, source, BUILD_TIMEOUT).map(drop))?;
    Ok(Row { build: "`cargo install`".to_owned(), cpu_time })
}

/// Measures `cargo test` in a new project, and again after each edit of a string in its test.
fn project(directory: &Path, library: &str, dependency: &str, test: &str) -> Result<Vec<Row>> {
    let project = directory.join("shop");
    fs::create_dir_all(project.join("tests"))?;
    let manifest =
        format!("[package]\nname = \"shop\"\nedition = \"2024\"\n[dev-dependencies]\n{dependency}\n");
    fs::write(project.join("Cargo.toml"), manifest)?;
    let test_file = project.join("tests/orders.rs");
    fs::write(&test_file, test)?;
    call(&mut cargo_in(&project, &["fetch", "--quiet"]))?;

    let cargo_test =
        || process::run("test", cargo_in(&project, &["test"]), directory, BUILD_TIMEOUT).map(drop);
    let first = measure(cargo_test)?;
    let mut edits = Vec::new();
    for edit in 0..EDITS {
        fs::write(&test_file, test.replace("orders", &format!("orders-{edit}")))?;
        edits.push(measure(cargo_test)?);
    }
    edits.sort_unstable();
    Ok(vec![
        Row { build: format!("A new project's first `cargo test` with {library}"), cpu_time: first },
        Row { build: "The same after an edit of its test".to_owned(), cpu_time: edits[EDITS / 2] },
    ])
}

/// Returns the CPU time of the processes that `run` starts and waits for.
fn measure(run: impl FnOnce() -> Result<()>) -> Result<Duration> {
    let read = || {
        let stat = fs::read_to_string("/proc/self/stat").context("measuring CPU time needs Linux")?;
        children_cpu_time(&stat).with_context(|| format!("cannot parse /proc/self/stat: {stat}"))
    };
    let before = read()?;
    run()?;
    Ok(read()? - before)
}

/// Returns the sum of the fields `cutime` and `cstime`, which count hundredths of a second.
fn children_cpu_time(stat: &str) -> Option<Duration> {
    let (_, after_name) = stat.rsplit_once(')')?;
    let mut fields = after_name.split_whitespace().skip(13);
    let user: u64 = fields.next()?.parse().ok()?;
    let system: u64 = fields.next()?.parse().ok()?;
    Some(Duration::from_millis(10 * (user + system)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn first_command_comes_from_the_readme() {
        let readme = fs::read_to_string(workspace::root().join("README.md")).unwrap();
        assert_eq!(cargo_run_arguments(&readme).unwrap(), ["run", "--", "serve"]);
    }

    /// The default members have several binaries, so `cargo run` needs exactly one `default-run`.
    #[test]
    fn first_command_runs_klamm() {
        let mut command = cargo_in(&workspace::root(), &["metadata", "--no-deps", "--format-version=1"]);
        let metadata: serde_json::Value = serde_json::from_slice(&command.output().unwrap().stdout).unwrap();
        let default_members = metadata["workspace_default_members"].as_array().unwrap();
        let mut default_binaries = Vec::new();
        for package in metadata["packages"].as_array().unwrap() {
            if default_members.contains(&package["id"]) {
                default_binaries.extend(package["default_run"].as_str());
            }
        }
        assert_eq!(default_binaries, ["klamm"]);
    }

    #[test]
    fn cpu_time_counts_only_children() {
        let stat = "7 (a) b) S 1 7 7 0 -1 4194560 90 80 0 0 11 12 300 45 20 0 1 0";
        assert_eq!(children_cpu_time(stat), Some(Duration::from_millis(3_450)));
        assert_eq!(children_cpu_time("7 (a) S 1"), None);
    }
}
