//! The JavaScript package, and its platform-specific binary package.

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
    let binary = format!("{}={}", machine(), release.binary.display());
    call(run("node", &["pack.js"]).arg(&release.dist).arg(binary))?;
    for package in release.files("tgz")? {
        call(run("npm", &["publish", "--dry-run", "--access=public"]).arg(package))?;
    }
    Ok(())
}

/// Returns Node's name for the host platform.
fn machine() -> String {
    let system = if cfg!(target_os = "macos") { "darwin" } else { std::env::consts::OS };
    let arch = match std::env::consts::ARCH {
        "x86_64" => "x64",
        "aarch64" => "arm64",
        other => other,
    };
    format!("{system}-{arch}")
}
