//! The checksums of everything in a release.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use sha2::{Digest as _, Sha256};

/// The checksum file, in the format of `sha256sum --check`.
pub(super) const FILE: &str = "SHA256SUMS";

/// Writes the checksums of all files under `dist`.
pub(super) fn write(dist: &Path) -> anyhow::Result<()> {
    let mut files = Vec::new();
    list(dist, dist, &mut files)?;
    files.sort();
    Ok(fs::write(dist.join(FILE), of(dist, files)?)?)
}

/// Returns the lines of the checksum file for these files in `dist`.
pub(super) fn of(dist: &Path, files: impl IntoIterator<Item = String>) -> anyhow::Result<String> {
    let mut sums = String::new();
    for file in files {
        writeln!(sums, "{}  {file}", hex(&Sha256::digest(fs::read(dist.join(&file))?)))?;
    }
    Ok(sums)
}

pub(super) fn hex(digest: &[u8]) -> String {
    digest.iter().map(|byte| format!("{byte:02x}")).collect()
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
