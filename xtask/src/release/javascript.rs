//! The JavaScript package, and a package with the binary for each platform.

use std::process::Command;

use super::{Release, call};

/// Writes `klamm-VERSION.tgz` and `klamm-SYSTEM-MACHINE-VERSION.tgz`, as npm's registry takes them.
pub(super) fn pack(release: &Release) -> anyhow::Result<()> {
    let directory = release.root.join("packages/javascript");
    let run = |program: &str, arguments: &[&str]| {
        let mut command = Command::new(program);
        command.args(arguments).current_dir(&directory);
        command
    };
    if !directory.join("node_modules/typescript").exists() {
        call(&mut run("npm", &["ci", "--ignore-scripts", "--no-audit", "--no-fund"]))?;
    }
    let binaries = release.binaries.iter().map(|(it, binary)| format!("{}={}", it.npm, binary.display()));
    let repository = release.home.as_ref().map(|home| format!("--repository=git+{}.git", home.url()));
    call(run("node", &["pack.js"]).args(repository).arg(&release.dist).args(binaries))?;
    for package in release.files("tgz")? {
        call(run("npm", &["publish", "--dry-run", "--access=public"]).arg(package))?;
    }
    Ok(())
}
