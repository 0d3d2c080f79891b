//! pytest, through a plugin that is part of this binary, so that the test needs no klamm package.

use std::io;
use std::path::Path;
use std::process::Command;
use std::{env, fs};

use crate::{Job, TestResult};

use crate::supervisor::Exit;
use crate::supervisor::exploration::protocol;
use crate::supervisor::exploration::wakeup::{Channel, Wakeup};
use crate::supervisor::platform;

/// The name of the plugin's module.
pub(super) const MODULE: &str = "klamm_explore_runner";
const SOURCE: &str = include_str!("klamm_explore_runner.py");
/// The variable that makes the plugin read requests from stdin. It is `fork` or `once`.
const SERVE_VARIABLE: &str = "KLAMM_EXPLORE_SERVE";
/// The file that the plugin writes into a run's directory.
const TESTS: &str = "tests.jsonl";
/// The file that the plugin creates in a run's directory if it forks.
const FORKED: &str = "forked";

pub(super) fn install(root: &Path) -> io::Result<()> {
    fs::create_dir(root.join("python"))?;
    fs::write(root.join("python").join(MODULE).with_extension("py"), SOURCE)
}

/// Makes the plugin importable. If the job selects a test, sends it and returns the channel.
pub(super) fn configure(
    command: &mut Command,
    job: &Job<'_>,
    root: &Path,
    wakeup: &Wakeup,
) -> io::Result<Option<Channel>> {
    let inherited = env::var_os("PYTHONPATH").filter(|paths| !paths.is_empty());
    let paths = inherited.iter().flat_map(env::split_paths).chain([root.join("python")]);
    command.env("PYTHONPATH", env::join_paths(paths).map_err(io::Error::other)?);
    if job.test.is_none() {
        return Ok(None);
    }
    let mode = if job.may_fork { "fork" } else { "once" };
    let (reader, writer) = platform::connect_to_input(command.env(SERVE_VARIABLE, mode))?;
    let mut channel = Channel::new(reader, writer, wakeup);
    request(&mut channel, job).map(|()| Some(channel))
}

/// Makes a waiting process run a test.
pub(in crate::supervisor::exploration) fn request(channel: &mut Channel, job: &Job<'_>) -> io::Result<()> {
    channel.send(&protocol::request(job).to_string())
}

/// Returns how a requested test ended, if it has and the process is waiting again.
pub(in crate::supervisor::exploration) fn exit(channel: &Channel) -> Option<Exit> {
    let code: i32 = channel.try_receive().ok()?.parse().ok()?;
    Some(if code < 0 { Exit::Signal(-code) } else { Exit::Code(code) })
}

pub(super) fn read(dir: &Path, result: &mut TestResult) {
    let lines = fs::read_to_string(dir.join(TESTS)).unwrap_or_default();
    result.tests =
        lines.lines().filter_map(|line| protocol::test_case(&serde_json::from_str(line).ok()?)).collect();
    result.is_forked = dir.join(FORKED).exists();
}
