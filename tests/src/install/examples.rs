//! Runs the shell examples whose output the documentation shows. CONTRIBUTING.md describes how to
//! write one.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};

use super::page::{self, Docs, Failure};
use crate::process::Running;
use crate::{packages, workspace};

/// The paragraph between an `sh` block and lines of its output.
pub(super) const MARKER: &str = "Its output includes:";
/// The character that matches any text within a line.
const WILDCARD: char = '…';
/// The timeout for one example.
const DEADLINE: Duration = Duration::from_secs(60);

/// An action of a page's examples.
#[derive(Debug, PartialEq, Eq)]
enum Action {
    Save { file: String, code: String },
    Run { script: String, shown: String },
}

/// An action, and the line of its code block.
#[derive(Debug)]
struct Step {
    line: usize,
    action: Action,
}

/// Runs the marked examples of all guides and reference pages, with `binary` as `klamm`.
///
/// # Errors
///
/// Fails with each example that times out or does not print what its page shows.
pub fn documented_examples(binary: &Path) -> Result<()> {
    let docs = Docs::current();
    let mut has_examples = false;
    let mut failures = Vec::new();
    for page in docs.pages()? {
        let steps = steps(&docs, &page)?;
        has_examples |= !steps.is_empty();
        for Failure { place, message } in run_steps(&page, &steps, binary)? {
            failures.push(format!("{place}: {message}"));
        }
    }
    ensure!(has_examples, "no page contains `{MARKER}`");
    ensure!(failures.is_empty(), "{}", failures.join("\n\n"));
    Ok(())
}

/// Runs the marked examples of a release, and returns those that fail. Skips a page if today's
/// version starts with the same examples, because [`documented_examples`] runs them.
///
/// # Errors
///
/// Fails if a page is invalid, or Python's packages cannot be installed.
pub fn changed_examples(released: &Docs, binary: &Path) -> Result<Vec<Failure>> {
    let current = Docs::current();
    let mut failures = Vec::new();
    for page in released.pages()? {
        let old = steps(released, &page)?;
        let new = if current.has(&page) { steps(&current, &page)? } else { Vec::new() };
        if !starts_with(&new, &old) {
            failures.extend(run_steps(&page, &old, binary)?);
        }
    }
    Ok(failures)
}

fn starts_with(steps: &[Step], prefix: &[Step]) -> bool {
    steps.len() >= prefix.len() && steps.iter().zip(prefix).all(|(left, right)| left.action == right.action)
}

/// Returns the files and the marked examples of a page, up to its last example.
fn steps(docs: &Docs, page: &str) -> Result<Vec<Step>> {
    let text = docs.read(page)?;
    if !text.contains(MARKER) {
        return Ok(Vec::new());
    }
    let mut steps = linked_files(docs, &text).with_context(|| page.to_owned())?;
    let blocks = page::blocks(&text).with_context(|| page.to_owned())?;
    for (index, block) in blocks.iter().enumerate() {
        if let Some(file) = block.file() {
            steps.push(Step { line: block.line, action: Action::Save { file, code: block.code.clone() } });
        } else if block.introduction.contains(MARKER) {
            let Some(script) = blocks[..index].last().filter(|previous| previous.language == "sh") else {
                bail!("{page}:{}: `{MARKER}` must follow an `sh` block", block.line);
            };
            let action = Action::Run { script: script.code.clone(), shown: block.code.clone() };
            steps.push(Step { line: script.line, action });
        }
    }
    while steps.last().is_some_and(|step| matches!(step.action, Action::Save { .. })) {
        steps.pop();
    }
    Ok(steps)
}

/// Returns the files that a page takes from other guides, with the words ``Save [`FILE`](GUIDE)``.
fn linked_files(docs: &Docs, text: &str) -> Result<Vec<Step>> {
    let mut steps = Vec::new();
    for link in text.split("Save [`").skip(1) {
        let (file, target) = link.split_once("`](").context("a link to a file has no target")?;
        let guide = target.split([')', '#']).next().unwrap_or_default();
        let blocks = page::blocks(&docs.read(&format!("docs/guides/{guide}"))?)?;
        let block = blocks.into_iter().find(|block| block.file().as_deref() == Some(file));
        let block = block.with_context(|| format!("{guide} has no {file}"))?;
        steps.push(Step {
            line: block.line,
            action: Action::Save { file: file.to_owned(), code: block.code },
        });
    }
    Ok(steps)
}

/// Runs a page's steps in an empty directory, and returns the examples that fail.
fn run_steps(page: &str, steps: &[Step], binary: &Path) -> Result<Vec<Failure>> {
    let mut failures = Vec::new();
    if steps.is_empty() {
        return Ok(failures);
    }
    let python = packages::python()?;
    let directory = tempfile::tempdir()?;
    for Step { line, action } in steps {
        match action {
            Action::Save { file, code } => {
                let path = directory.path().join(file);
                fs::create_dir_all(path.parent().context("the file has no directory")?)?;
                fs::write(path, code)?;
            }
            Action::Run { script, shown } => {
                let output = run_script(script, directory.path(), binary, &python);
                if let Err(error) = output.and_then(|output| compare(shown, &output)) {
                    failures.push(Failure { place: format!("{page}:{line}"), message: format!("{error:#}") });
                }
            }
        }
    }
    Ok(failures)
}

fn compare(shown: &str, output: &str) -> Result<()> {
    match first_missing_line(shown, output) {
        Some(missing) => bail!("the page shows `{missing}`, but the output is\n{output}"),
        None => Ok(()),
    }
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
    fn released_page_is_skipped_only_if_todays_page_starts_with_its_examples() {
        let page = |scripts: &[&str], line: usize| {
            let run = |script: &&str| Action::Run { script: (*script).to_owned(), shown: String::new() };
            Vec::from_iter(scripts.iter().map(|script| Step { line, action: run(script) }))
        };
        let released = page(&["a", "b"], 1);
        assert!(starts_with(&page(&["a", "b", "c"], 2), &released));
        for scripts in [&["a"][..], &["a", "c"], &["c", "a", "b"]] {
            assert!(!starts_with(&page(scripts, 1), &released), "{scripts:?}");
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
