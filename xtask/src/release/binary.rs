//! Cross-compiles the `klamm` binary.

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::ensure;
use flate2::Compression;
use flate2::write::GzEncoder;
use sha2::{Digest as _, Sha256};

use super::{Platform, call, checksums, tools};

/// Links libc statically and avoids relocations at startup.
const LINUX_FLAGS: &str = "-C target-feature=+crt-static -C relocation-model=static ";
/// Repeats the profile's `strip`, which Cargo drops for a package with profile overrides, leaving
/// 4 MB of symbols.
const FLAGS: &str = "-C strip=symbols";
/// The oldest version of macOS that the binaries run on.
pub(super) const OLDEST_MACOS: &str = "11.0";

/// The maximum size of a compressed binary, in bytes. Every CI job without a cache downloads one
/// with its package, and this takes two seconds at 100 Mbit/s.
const MAX_DOWNLOAD_SIZE: usize = 25_000_000;

/// Builds the binaries with the engine in `engine`. One call of Cargo builds them all, because the
/// link-time optimization of each takes minutes on a single core.
pub(super) fn build(root: &Path, platforms: &[Platform], engine: &Path) -> anyhow::Result<()> {
    let python = tools::zig(root)?;
    let mut build = Command::new(python.with_file_name("cargo-zigbuild"));
    build
        .args(["zigbuild", "--locked", "--profile", "dist", "--keep-going", "--package", "klamm-cli"])
        .current_dir(root);
    build.env("CARGO_ZIGBUILD_PYTHON_PATH", &python).env("CARGO_TARGET_DIR", root.join("target"));
    build.env("ENGINE_SHA256", checksums::hex(&Sha256::digest(fs::read(engine)?)));
    build.env_remove("CARGO_ENCODED_RUSTFLAGS").env_remove("RUSTFLAGS");
    for platform in platforms {
        tools::add_target(root, platform.target)?;
        build.args(["--target", platform.target]);
        let target = platform.target.replace('-', "_");
        // With an explicit target, these flags do not apply to build scripts.
        let flags = [if platform.os == "linux" { LINUX_FLAGS } else { "" }, FLAGS].concat();
        build.env(format!("CARGO_TARGET_{}_RUSTFLAGS", target.to_uppercase()), flags);
        // Zig rejects `__DATE__`, which mimalloc uses, in optimized builds.
        build.env(format!("CFLAGS_{target}"), "-Wno-date-time");
    }
    call(build.env("MACOSX_DEPLOYMENT_TARGET", OLDEST_MACOS))
}

/// Returns the file that [`build`] writes for a platform.
pub(super) fn path(root: &Path, platform: Platform) -> PathBuf {
    root.join("target").join(platform.target).join("dist").join(platform.executable())
}

pub(super) fn check_size(binary: &Path) -> anyhow::Result<()> {
    let mut compressed = GzEncoder::new(Vec::new(), Compression::default());
    compressed.write_all(&fs::read(binary)?)?;
    let size = compressed.finish()?.len();
    ensure!(
        size <= MAX_DOWNLOAD_SIZE,
        "{} is {size} bytes when compressed, over the limit of {MAX_DOWNLOAD_SIZE}",
        binary.display()
    );
    Ok(())
}
