//! The checksums of everything in a release.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, ensure};

/// The checksum file, in the format of `sha256sum --check`.
pub(super) const FILE: &str = "SHA256SUMS";

/// Writes the checksums of all files under `dist`.
pub(super) fn write(dist: &Path) -> anyhow::Result<()> {
    let mut files = Vec::new();
    list(dist, dist, &mut files)?;
    files.sort();
    let output = Command::new("sha256sum").args(&files).current_dir(dist).output().context("sha256sum")?;
    ensure!(output.status.success(), "sha256sum: {}", String::from_utf8_lossy(&output.stderr).trim());
    fs::write(dist.join(FILE), output.stdout)?;
    Ok(())
}

fn list(dist: &Path, directory: &Path, files: &mut Vec<String>) -> anyhow::Result<()> {
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        if path.is_dir() {
            list(dist, &path, files)?;
        } else if path.file_name().is_some_and(|name| name != FILE) {
            files.push(path.strip_prefix(dist)?.display().to_string());
        }
    }
    Ok(())
}
