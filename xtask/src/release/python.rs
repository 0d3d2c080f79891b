//! The Python package: a wheel that bundles the binary.

use std::process::Command;

use super::{Release, call};

/// Writes `klamm-VERSION-py3-none-PLATFORM.whl`.
pub(super) fn pack(release: &Release) -> anyhow::Result<()> {
    let tools = release.root.join("target/release-tools/python");
    let python = tools.join("bin/python");
    if !python.exists() {
        call(Command::new("python3").args(["-m", "venv"]).arg(&tools))?;
    }
    let run = |arguments: &[&str]| {
        let mut command = Command::new(&python);
        command.arg("-m").args(arguments).current_dir(release.root.join("packages/python"));
        command.env("KLAMM", &release.binary);
        command
    };
    call(&mut run(&["pip", "install", "--quiet", "--disable-pip-version-check", "build", "twine"]))?;
    call(run(&["build", "--wheel", "--outdir"]).arg(&release.dist))?;
    call(run(&["twine", "check", "--strict"]).args(release.files("whl")?))
}
