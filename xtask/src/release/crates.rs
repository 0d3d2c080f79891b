//! Packages the crates for a registry.

use std::fs;

use anyhow::Context as _;

use super::{Release, call, cargo};

/// Writes `crates/NAME-VERSION.crate` for everything that is to be published.
pub(super) fn pack(release: &Release) -> anyhow::Result<()> {
    let names = published(release)?;
    let mut package = cargo(&release.root);
    package.args(["package", "--quiet", "--locked", "--no-verify", "--allow-dirty"]);
    call(package.args(names.iter().flat_map(|name| ["--package", name])))?;
    let to = release.dist.join("crates");
    fs::create_dir(&to)?;
    for name in names {
        let file = format!("{name}-{}.crate", release.version);
        let packed = release.root.join("target/package").join(&file);
        fs::copy(&packed, to.join(&file)).with_context(|| packed.display().to_string())?;
    }
    Ok(())
}

/// Builds each packaged crate and runs the registry's checks, with `cargo publish --dry-run`.
pub(super) fn verify(release: &Release) -> anyhow::Result<()> {
    call(cargo(&release.root).args(["publish", "--workspace", "--locked", "--dry-run"]))
}

/// Lists the packages without `publish = false`.
pub(super) fn published(release: &Release) -> anyhow::Result<Vec<String>> {
    let metadata =
        cargo(&release.root).args(["metadata", "--locked", "--no-deps", "--format-version=1"]).output()?;
    let metadata: serde_json::Value = serde_json::from_slice(&metadata.stdout)
        .with_context(|| String::from_utf8_lossy(&metadata.stderr).into_owned())?;
    let packages = metadata["packages"].as_array().context("cargo metadata names no packages")?;
    let published = packages.iter().filter(|package| package["publish"].is_null());
    Ok(published.filter_map(|package| Some(package["name"].as_str()?.to_owned())).collect())
}
