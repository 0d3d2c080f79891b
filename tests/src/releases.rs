//! klamm's releases, and their files in the git history.

use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use tempfile::TempDir;

use crate::workspace;

/// A release of klamm.
#[derive(Debug, Clone, Copy)]
pub struct Release {
    /// The heading of its section in the changelog.
    pub name: &'static str,
    pub commit: &'static str,
}

/// The last release.
pub const LAST: Release = ALL[ALL.len() - 1];

/// All releases, from the oldest.
pub const ALL: &[Release] = &[
    Release { name: "77211cb", commit: "77211cb" },
    Release { name: "d5856683", commit: "d5856683" },
    Release { name: "e4c3aaea", commit: "e4c3aaea" },
    Release { name: "0.2.0", commit: "2462f021" },
    Release { name: "0.3.0", commit: "a6879925" },
    Release { name: "0.4.0", commit: "89630e4e" },
    Release { name: "0.5.0", commit: "084698b3" },
    Release { name: "0.6.0", commit: "883e5e8a" },
];

impl Release {
    /// Copies these paths of the release's commit into a temporary directory.
    ///
    /// # Errors
    ///
    /// Fails if the clone lacks the commit, or the commit lacks a path.
    pub fn export(&self, paths: &[&str]) -> Result<TempDir> {
        let directory = tempfile::tempdir()?;
        let archive = tempfile::NamedTempFile::new()?;
        let mut git = Command::new("git");
        git.args(["archive", "--format=tar", "--output"]).arg(archive.path()).arg(self.commit).args(paths);
        let output = git.current_dir(workspace::root()).output().context("cannot run git")?;
        ensure!(
            output.status.success(),
            "cannot read the commit {} of release {}: {}; if this clone is shallow, run `git fetch --unshallow`",
            self.commit,
            self.name,
            String::from_utf8_lossy(&output.stderr).trim()
        );
        let status = Command::new("tar").arg("-xf").arg(archive.path()).current_dir(&directory).status()?;
        ensure!(status.success(), "cannot unpack the commit {}: tar ended with {status}", self.commit);
        Ok(directory)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_commit_is_an_error() {
        let error = Release { name: "9.9.9", commit: "0123456789ab" }.export(&["docs"]).unwrap_err();
        assert!(error.to_string().contains("git fetch --unshallow"), "{error}");
    }
}
