//! Runs the shell examples whose output the documentation shows. CONTRIBUTING.md describes how to
//! write one.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};

use super::page;
use crate::process::Running;
use crate::{packages, workspace};

/// The paragraph between an `sh` block and lines of its output.
pub(super) const MARKER: &str = "Its output includes:";
/// The character that matches any text within a line.
const WILDCARD: char = '…';
/// The timeout for one example.
const DEADLINE: Duration = Duration::from_secs(60);

/// Runs the marked examples of all guides and reference pages, with `binary` as `klamm`.
///
/// # Errors
///
/// Fails with each page's first example that times out or does not print what the page shows.
pub fn documented_examples(binary: &Path) -> Result<()> {
    let python = packages::python()?;
    let mut has_examples = false;
    let mut failures = Vec::new();
    for folder in ["docs/guides", "docs/reference"] {
        for entry in fs::read_dir(workspace::root().join(folder))? {
            let path = entry?.path();
            let text = fs::read_to_string(&path)?;
            if !text.contains(MARKER) {
                continue;
            }
            has_examples = true;
            if let Err(error) = run_page(&text, binary, &python) {
                failures.push(format!("{}: {error:#}", path.display()));
            }
        }
    }
    ensure!(has_examples, "no page contains `{MARKER}`");
    ensure!(failures.is_empty(), "{}", failures.join("\n\n"));
    Ok(())
}

/// Saves a page's files in an empty directory, and runs its marked examples there, in order.
fn run_page(text: &str, binary: &Path, python: &Path) -> Result<()> {
    let directory = tempfile::tempdir()?;
    save_linked_files(text, directory.path())?;
    let blocks = page::blocks(text)?;
    for (index, block) in blocks.iter().enumerate() {
        if let Some(file) = block.file() {
            let path = directory.path().join(file);
            fs::create_dir_all(path.parent().context("the file has no directory")?)?;
            fs::write(path, &block.code)?;
        } else if block.introduction.contains(MARKER) {
            let line = block.line;
            let Some(script) = blocks[..index].last().filter(|previous| previous.language == "sh") else {
                bail!("line {line}: `{MARKER}` must follow an `sh` block");
            };
            let output = run_script(&script.code, directory.path(), binary, python)
                .with_context(|| format!("line {}", script.line))?;
            if let Some(missing) = first_missing_line(&block.code, &output) {
                bail!("line {line}: the page shows `{missing}`, but the output is\n{output}");
            }
        }
    }
    Ok(())
}

/// Saves the files that a page takes from other guides, with the words ``Save [`FILE`](GUIDE)``.
fn save_linked_files(text: &str, directory: &Path) -> Result<()> {
    for link in text.split("Save [`").skip(1) {
        let (file, target) = link.split_once("`](").context("a link to a file has no target")?;
        let guide = target.split([')', '#']).next().unwrap_or_default();
        let blocks = page::blocks(&page::read(&format!("docs/guides/{guide}"))?)?;
        let block = blocks.iter().find(|block| block.file().as_deref() == Some(file));
        fs::write(directory.join(file), &block.with_context(|| format!("{guide} has no {file}"))?.code)?;
    }
    Ok(())
}

/// Returns a script's stdout and stderr. Its exit code is ignored, because many examples show a
/// failure.
fn run_script(script: &str, directory: &Path, binary: &Path, python: &Path) -> Result<String> {
    let binaries = binary.parent().context("the binary has no directory")?;
    let inherited = std::env::var_os("PATH").unwrap_or_default();
    let mut path = vec![binaries.to_owned(), python.join("bin")];
    path.extend(std::env::split_paths(&inherited));

    let mut bash = Command::new("bash");
    bash.arg("-c").arg(format!("exec 2>&1\n{script}")).current_dir(directory);
    bash.env("PATH", std::env::join_paths(path)?).env("KLAMM", binary);
    // The pages show the output on a developer's machine.
    bash.env_remove("CI").env_remove("KLAMM_REPORT");
    let running = Running::start("documented-example", bash, &workspace::cache().join("logs"))?;
    Ok(running.finish(DEADLINE)?.stdout)
}

/// Returns the first line of `shown` that `output` lacks, or has in a different order.
pub(super) fn first_missing_line<'a>(shown: &'a str, output: &str) -> Option<&'a str> {
    let mut remaining = output.lines();
    for pattern in shown.lines().map(str::trim) {
        let is_gap = pattern.trim_matches(WILDCARD).is_empty();
        if !is_gap && !remaining.any(|line| line_matches(pattern, line.trim())) {
            return Some(pattern);
        }
    }
    None
}

fn line_matches(pattern: &str, line: &str) -> bool {
    let Some((prefix, after_wildcard)) = pattern.split_once(WILDCARD) else {
        return pattern == line;
    };
    let Some(rest) = line.strip_prefix(prefix) else {
        return false;
    };
    (0..=rest.len()).any(|start| rest.is_char_boundary(start) && line_matches(after_wildcard, &rest[start..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    const OUTPUT: &str = "started\n  ✓ offset 10 on broker 2\nPASSED\n";

    #[test]
    fn page_may_omit_lines_and_parts_of_lines() {
        for shown in [OUTPUT, "started\nPASSED", "started\n…\n\nPASSED…", "… offset … on broker 2"] {
            assert_eq!(first_missing_line(shown, OUTPUT), None, "{shown}");
        }
    }

    #[test]
    fn changed_or_reordered_line_is_reported() {
        for shown in ["FAILED", "✓ offset 1", "… offset 1", "offset …"] {
            assert_eq!(first_missing_line(shown, OUTPUT), Some(shown));
        }
        assert_eq!(first_missing_line("PASSED\nstarted", OUTPUT), Some("started"));
    }
}
