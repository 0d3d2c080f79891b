//! The Python package: a wheel with the binary for each platform, and a source distribution.

use std::process::Command;

use super::{Release, call, tools};

/// Writes `klamm-VERSION-py3-none-PLATFORM.whl` and `klamm-VERSION.tar.gz`.
pub(super) fn pack(release: &Release) -> anyhow::Result<()> {
    let python = tools::python(&release.root, "python", &["build", "hatchling", "twine"])?;
    let run = |arguments: &[&str]| {
        let mut command = Command::new(&python);
        command.arg("-m").args(arguments).current_dir(release.root.join("packages/python"));
        command
    };
    let build = |kind| run(&["build", "--no-isolation", kind, "--outdir", &release.dist.to_string_lossy()]);
    for binary in release.binaries.values() {
        // The build hook derives the wheel's platform tag from the binary.
        call(build("--wheel").env("KLAMM", binary))?;
    }
    call(&mut build("--sdist"))?;
    let sdist = release.dist.join(format!("klamm-{}.tar.gz", release.version));
    call(run(&["twine", "check", "--strict"]).args(release.files("whl")?).arg(sdist))
}
