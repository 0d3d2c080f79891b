//! Tests the container image without a container runtime, by copying its files into a chroot.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};

use super::step;
use crate::process::{self, Running};
use crate::{TIMEOUT, toolchain, wait_until, workspace};

/// Starts the image's binary in an empty chroot and uses the cluster from outside.
///
/// # Errors
///
/// Fails if the `Containerfile` has an unsupported instruction or the cluster is unusable.
pub fn image(dist: &Path) -> Result<()> {
    let is_root = Command::new("id").arg("-u").output()?.stdout.trim_ascii() == b"0";
    if !is_root {
        crate::toolchain::report_skip("the container image", "chroot requires root");
        return Ok(());
    }
    // The command runs with an empty environment, so resolve it on `PATH` first.
    let chroot = toolchain::find("chroot").context("chroot is not on the PATH")?;
    let context = dist.join("image");
    let root = tempfile::tempdir()?;
    let recipe =
        Recipe::interpret(&fs::read_to_string(context.join("Containerfile"))?, &context, root.path())?;
    open_to_all(root.path())?;
    let mut command = Command::new(chroot);
    command.arg(format!("--userspec={}", recipe.user)).arg(root.path()).args(&recipe.program);
    // The default ports may be in use.
    command.args(["--port", "0", "--json"]).env_clear();
    let mut served = Running::start("image", command, &workspace::cache().join("logs"))?;
    let line = wait_until(TIMEOUT, || {
        let output = served.stdout();
        let ended = !matches!(served.try_wait(), Ok(None));
        (ended || output.contains('\n')).then_some(output)
    });
    let line = line.unwrap_or_default();
    let Ok(ready) = serde_json::from_str::<serde_json::Value>(&line) else {
        bail!("unexpected output from the image's binary: {line:?}\n{}", process::tail(&served.stderr()));
    };
    let bootstrap = ready["bootstrap"].as_str().context("no bootstrap address")?;
    ensure!(bootstrap.starts_with("localhost:"), "unexpected advertised address {bootstrap}");
    // Outside the chroot, the same binary resolves `localhost`.
    let klamm = context.join("klamm").display().to_string();
    step(&context, &klamm, &["topics", "--bootstrap-server", bootstrap, "create", "orders:3:3"])?;
    let listed = step(&context, &klamm, &["topics", "--bootstrap-server", bootstrap])?;
    ensure!(listed.contains("orders"), "the topics are {listed}");
    let ended = served.terminate(Duration::from_secs(20))?;
    ensure!(ended.is_some_and(|status| status.success()), "exited with {ended:?} on SIGTERM");
    Ok(())
}

/// The user and command that a `Containerfile` specifies.
#[derive(Debug, Default)]
struct Recipe {
    user: String,
    program: Vec<String>,
}

impl Recipe {
    /// Interprets a `Containerfile`, copying its files into `root`.
    fn interpret(text: &str, context: &Path, root: &Path) -> Result<Self> {
        let mut recipe = Self::default();
        for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
            match line.split_once(' ').unwrap_or_default() {
                ("FROM", "scratch") | ("EXPOSE", _) => {}
                ("COPY", files) => {
                    let (from, to) =
                        files.split_once(" /").context("COPY requires a file and an absolute path")?;
                    fs::copy(context.join(from), root.join(to)).with_context(|| line.to_owned())?;
                }
                ("USER", user) => user.clone_into(&mut recipe.user),
                ("ENTRYPOINT" | "CMD", words) => {
                    recipe.program.extend(serde_json::from_str::<Vec<String>>(words)?);
                }
                _ => bail!("unsupported Containerfile instruction `{line}`"),
            }
        }
        Ok(recipe)
    }
}

/// Makes the temporary directory accessible to the image's user.
#[cfg(unix)]
fn open_to_all(root: &Path) -> Result<()> {
    use std::os::unix::fs::PermissionsExt as _;
    Ok(fs::set_permissions(root, fs::Permissions::from_mode(0o755))?)
}

#[cfg(windows)]
fn open_to_all(_root: &Path) -> Result<()> {
    bail!("Windows cannot run the image's files; run this check on Linux")
}
