//! Records the finished parts of a release, so that an interrupted one can resume.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use sha2::{Digest as _, Sha256};

use super::checksums;

/// A file with a fingerprint of the inputs, followed by a line for each finished part.
pub(super) struct Progress {
    file: PathBuf,
    lines: Vec<String>,
    /// The checks that have failed in this run.
    failed: Vec<String>,
}

impl Progress {
    /// Starts a release, or resumes the one in `file` if it has the same fingerprint.
    pub(super) fn open(file: PathBuf, fingerprint: String, resume: bool) -> Result<Self> {
        let earlier = fs::read_to_string(&file).unwrap_or_default();
        let mut lines = Vec::from_iter(earlier.lines().map(str::to_owned));
        if !resume || lines.first() != Some(&fingerprint) {
            if resume {
                eprintln!("==> nothing to resume: no release has started with these sources and options");
            }
            fs::write(&file, &fingerprint)?;
            lines = vec![fingerprint];
        }
        Ok(Self { file, lines, failed: Vec::new() })
    }

    pub(super) fn is_done(&self, part: &str) -> bool {
        self.lines.iter().any(|line| line == part)
    }

    /// Runs a part, unless it has already passed.
    pub(super) fn run(&mut self, part: &str, work: impl FnOnce() -> Result<()>) -> Result<()> {
        if self.is_done(part) {
            eprintln!("==> {part}: finished in an earlier run");
            return Ok(());
        }
        let started_at = Instant::now();
        work().with_context(|| format!("{part} failed"))?;
        eprintln!("==> {part}: finished after {:.0?}", started_at.elapsed());
        self.lines.push(part.to_owned());
        Ok(fs::write(&self.file, self.lines.join("\n"))?)
    }

    /// Runs a part like [`Self::run`], but defers its failure to [`Self::finish`]. The checks are
    /// slow, so one failure must not hide the next.
    pub(super) fn check(&mut self, part: &str, work: impl FnOnce() -> Result<()>) {
        if let Err(error) = self.run(part, work) {
            eprintln!("==> {error:#}");
            self.failed.push(part.to_owned());
        }
    }

    /// Returns an error if any check has failed.
    pub(super) fn finish(&self) -> Result<()> {
        ensure!(
            self.failed.is_empty(),
            "failed: {}; with unchanged sources, --resume repeats only these",
            self.failed.join(", ")
        );
        Ok(())
    }
}

/// Returns a hash of the commit, the uncommitted changes to tracked files, and `options`.
pub(super) fn fingerprint(root: &Path, options: &str) -> Result<String> {
    let mut hash = Sha256::new_with_prefix(options);
    for arguments in [&["rev-parse", "HEAD"][..], &["diff", "--binary", "HEAD"]] {
        let output = Command::new("git").args(arguments).current_dir(root).output()?;
        ensure!(output.status.success(), "git failed: {}", String::from_utf8_lossy(&output.stderr));
        hash.update(output.stdout);
    }
    Ok(checksums::hex(&hash.finalize()))
}

#[cfg(test)]
mod tests {
    use anyhow::bail;

    use super::*;

    #[test]
    fn checks_continue_after_a_failure_and_all_failures_are_reported() {
        let directory = tempfile::tempdir().unwrap();
        let mut progress = Progress::open(directory.path().join("progress"), String::new(), false).unwrap();
        progress.check("binaries", || Ok(()));
        progress.finish().unwrap();
        progress.check("images", || bail!("no runtime"));
        progress.check("crates", || bail!("no license"));
        progress.check("guides", || Ok(()));
        assert!(progress.is_done("guides"));
        let error = progress.finish().unwrap_err().to_string();
        assert!(error.starts_with("failed: images, crates;"), "{error}");
    }

    #[test]
    fn only_the_passed_parts_of_the_same_inputs_are_resumed() {
        let directory = tempfile::tempdir().unwrap();
        let parts_run = |fingerprint: &str, resume| {
            let mut progress =
                Progress::open(directory.path().join("progress"), fingerprint.to_owned(), resume).unwrap();
            let mut started = Vec::new();
            let result = ["passes", "fails"].into_iter().try_for_each(|part| {
                progress.run(part, || {
                    started.push(part);
                    ensure!(part == "passes");
                    Ok(())
                })
            });
            assert!(result.is_err());
            started
        };
        assert_eq!(parts_run("a", true), ["passes", "fails"]);
        assert_eq!(parts_run("a", true), ["fails"]);
        assert_eq!(parts_run("a", false), ["passes", "fails"]);
        assert_eq!(parts_run("b", true), ["passes", "fails"]);
    }
}
