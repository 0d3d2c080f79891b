//! Packages the standalone static binary as a tarball.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, ensure};

use super::{Release, call, cargo};

/// The first two flags link libc statically and avoid relocations at startup. The third repeats the
/// profile's `strip`, which Cargo drops for a package with profile overrides, leaving 4 MB of
/// symbols.
const FLAGS: &str = "-C target-feature=+crt-static -C relocation-model=static -C strip=symbols";

/// The maximum binary size, in bytes.
const MAX_SIZE: u64 = 25_000_000;

/// Builds the binary for the host platform.
pub(super) fn build(root: &Path) -> anyhow::Result<PathBuf> {
    let target = host()?;
    let mut build = cargo(root);
    build.args(["build", "--locked", "--profile", "dist", "--package", "klamm-cli", "--target", &target]);
    if target.contains("linux") {
        // With an explicit target, these flags do not apply to build scripts.
        build.env_remove("RUSTFLAGS").env_remove("CARGO_ENCODED_RUSTFLAGS");
        build.env(format!("CARGO_TARGET_{}_RUSTFLAGS", target.to_uppercase().replace('-', "_")), FLAGS);
    }
    call(&mut build)?;
    let program = root.join("target").join(&target).join("dist/klamm");
    let size = fs::metadata(&program)?.len();
    ensure!(size <= MAX_SIZE, "{} is {size} bytes, over the limit of {MAX_SIZE}", program.display());
    Ok(program)
}

/// Writes `klamm-VERSION-MACHINE.tar.gz`.
pub(super) fn pack(release: &Release) -> anyhow::Result<()> {
    let name = format!("klamm-{}-{}-{}", release.version, std::env::consts::ARCH, std::env::consts::OS);
    let directory = tempfile::tempdir()?;
    let inside = directory.path().join(&name);
    fs::create_dir(&inside)?;
    fs::copy(&release.binary, inside.join("klamm"))?;
    for file in ["LICENSE-MIT", "LICENSE-APACHE", "CHANGELOG.md"] {
        fs::copy(release.root.join(file), inside.join(file)).with_context(|| file.to_owned())?;
    }
    let archive = release.dist.join(format!("{name}.tar.gz"));
    // Make the archive reproducible.
    let mut tar = Command::new("tar");
    tar.args(["--sort=name", "--owner=0", "--group=0", "--numeric-owner", "--mtime=2000-01-01 00:00Z"]);
    tar.args(["--use-compress-program=gzip -9n", "--create", "--file"]).arg(archive);
    call(tar.arg("--directory").arg(directory.path()).arg(name))
}

/// Returns the host target triple.
fn host() -> anyhow::Result<String> {
    let output = Command::new("rustc").arg("-vV").output().context("rustc")?;
    let text = String::from_utf8(output.stdout)?;
    let host = text.lines().find_map(|line| line.strip_prefix("host: "));
    Ok(host.context("rustc -vV names no host")?.to_owned())
}
