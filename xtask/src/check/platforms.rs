//! Type-checks the binary, `klamm-process` and `xtask` for the platforms other than Linux x86-64.

use anyhow::{Context as _, ensure};
use klamm_tests::{toolchain, workspace};

use crate::cargo::cargo;
use crate::release::{Platform, add_target};
use crate::skipped;

/// The released platforms on which the tests do not usually run. The architecture matters too,
/// because virtual time is compiled only for Linux x86-64.
const PLATFORMS: [Platform; 4] =
    [Platform::WINDOWS_X86_64, Platform::MACOS_AARCH64, Platform::MACOS_X86_64, Platform::LINUX_AARCH64];

/// Runs `cargo check` for the platforms. It needs no C compiler or linker for them.
pub(super) fn check() -> anyhow::Result<()> {
    let libraries = native_libraries()?;
    let mut check = cargo();
    check.args(["check", "--locked", "--quiet"]);
    check.args(["--package", "klamm-cli", "--package", "klamm-process", "--package", "xtask"]);
    for Platform { target, .. } in PLATFORMS {
        if let Err(error) = add_target(&workspace::root(), target) {
            ensure!(!toolchain::in_ci(), error);
            skipped::record(&format!("check for other platforms: {error:#}"));
            return Ok(());
        }
        check.args(["--target", target]);
        for library in &libraries {
            // Any setting for a library replaces the build script that compiles it.
            check.args(["--config", &format!("target.{target}.{library}.rustc-link-lib=[]")]);
        }
    }
    let status = check.status().context("cargo")?;
    ensure!(status.success(), "cargo check failed for Windows, macOS or Linux arm64");
    Ok(())
}

/// Returns the `links` names of the dependencies that compile C code.
fn native_libraries() -> anyhow::Result<Vec<String>> {
    let mut metadata = cargo();
    metadata.args(["metadata", "--locked", "--format-version=1", "--filter-platform", PLATFORMS[0].target]);
    let output = metadata.output().context("cargo metadata")?;
    let metadata: serde_json::Value = serde_json::from_slice(&output.stdout)
        .with_context(|| String::from_utf8_lossy(&output.stderr).into_owned())?;
    let packages = metadata["packages"].as_array().context("cargo metadata lists no packages")?;
    Ok(packages.iter().filter_map(|package| Some(package["links"].as_str()?.to_owned())).collect())
}
