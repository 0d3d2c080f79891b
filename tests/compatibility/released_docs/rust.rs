//! Type-checks a release's Rust snippets and doc tests against the current `klamm` crate.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, ensure};
use klamm_tests::install::{Failure, blocks};

/// The file that has every snippet of the guides and the reference, each in a function.
const SNIPPETS: &str = "tests/src/install/snippets.rs";
/// The crates whose doc tests are checked.
pub(super) const CRATES: [&str; 2] = ["crates/klamm/src", "crates/klamm-process/src"];

/// A crate that consists of a release's code, and the origin of each of its lines.
#[derive(Default)]
struct Source {
    text: String,
    places: Vec<String>,
}

impl Source {
    fn push(&mut self, line: &str, place: String) {
        self.text.extend([line, "\n"]);
        self.places.push(place);
    }

    /// Adds the snippets, without the test that compares them with the pages.
    fn add_snippets(&mut self, release: &Path) -> Result<()> {
        let mut is_in_test = false;
        for (line, number) in fs::read_to_string(release.join(SNIPPETS))?.lines().zip(1..) {
            is_in_test |= line == "#[test]";
            // Without their attributes, the other tests are checked like any function.
            let is_attribute = matches!(line.trim(), "#[test]" | "#[tokio::test]");
            if !is_in_test && !is_attribute && !line.starts_with("use super::") {
                self.push(line, format!("{SNIPPETS}:{number}"));
            }
            is_in_test &= line != "}";
        }
        Ok(())
    }

    /// Adds each doc test of a file as a function, as rustdoc does.
    fn add_doc_tests(&mut self, name: &str, source: &str) -> Result<()> {
        let mut comments = String::new();
        for line in source.lines().map(str::trim_start) {
            let comment = line.strip_prefix("///").or_else(|| line.strip_prefix("//!")).unwrap_or_default();
            comments.extend([comment.trim_start(), "\n"]);
        }
        for block in blocks(&comments).with_context(|| name.to_owned())? {
            if !matches!(block.language.as_str(), "" | "rust" | "no_run" | "should_panic") {
                continue;
            }
            let place = format!("{name}:{}", block.line);
            let function = format!("fn doc_test_{}() -> impl Sized {{", self.places.len());
            self.push(&function, place.clone());
            for line in block.code.lines().filter(|line| *line != "#") {
                let line = line.strip_prefix("# ").unwrap_or(line);
                if !line.starts_with("#[tokio::") && line != "#[test]" {
                    self.push(line, place.clone());
                }
            }
            self.push("}", place);
        }
        Ok(())
    }

    /// Returns the compiler's errors.
    fn check(&self) -> Result<Vec<Failure>> {
        let directory = tempfile::tempdir()?;
        fs::write(directory.path().join("lib.rs"), &self.text)?;
        let outputs = output_directories()?;
        let mut rustc = Command::new("rustc");
        // The repository's directory selects the toolchain.
        rustc.arg(directory.path().join("lib.rs")).arg("--out-dir").arg(directory.path());
        rustc.args(["--edition=2024", "--crate-type=lib", "--emit=metadata", "--cap-lints=allow"]);
        rustc.arg("--error-format=short");
        rustc.args(outputs.iter().map(|output| format!("-Ldependency={}", output.display())));
        for name in ["klamm", "klamm_process", "tokio"] {
            rustc.arg(format!("--extern={name}={}", newest_library(&outputs, name)?.display()));
        }
        let output = rustc.output().context("cannot run rustc")?;
        let stderr = String::from_utf8_lossy(&output.stderr);
        let prefix = format!("{}:", directory.path().join("lib.rs").display());
        let mut failures = Vec::new();
        for error in stderr.lines().filter_map(|line| line.strip_prefix(&prefix)) {
            let (line, rest) = error.split_once(':').context("the error has no line")?;
            let (_, message) = rest.split_once(": ").context("the error has no column")?;
            let place = self.places[line.parse::<usize>()? - 1].clone();
            failures.push(Failure { place, message: message.to_owned() });
        }
        ensure!(output.status.success() || !failures.is_empty(), "rustc failed:\n{stderr}");
        Ok(failures)
    }
}

/// Returns every `build/PACKAGE/HASH/out` of Cargo's build directory. This test is in one of them.
fn output_directories() -> Result<Vec<PathBuf>> {
    let executable = std::env::current_exe()?;
    let build = executable.ancestors().nth(4).context("the test binary is not in a build directory")?;
    let mut outputs = Vec::new();
    for package in fs::read_dir(build)? {
        for unit in fs::read_dir(package?.path())? {
            outputs.push(unit?.path().join("out"));
        }
    }
    outputs.retain(|output| output.is_dir());
    Ok(outputs)
}

/// Returns the latest build of a crate. Cargo has built it for this test, or found it up to date.
fn newest_library(outputs: &[PathBuf], name: &str) -> Result<PathBuf> {
    let mut builds = Vec::new();
    for output in outputs {
        for entry in fs::read_dir(output)? {
            let entry = entry?;
            let file = entry.file_name().to_string_lossy().into_owned();
            if file.starts_with(&format!("lib{name}-")) && file.ends_with(".rlib") {
                builds.push((entry.metadata()?.modified()?, entry.path()));
            }
        }
    }
    let (_, path) = builds.into_iter().max().with_context(|| format!("the crate {name} is not built"))?;
    Ok(path)
}

/// Returns the files below a directory.
pub(super) fn source_files(directory: &Path) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(directory)? {
        let path = entry?.path();
        files.extend(if path.is_dir() { source_files(&path)? } else { vec![path] });
    }
    Ok(files)
}

/// Returns the snippets and doc tests of a release that do not compile.
pub(super) fn compile(release: &Path) -> Result<Vec<Failure>> {
    let mut source = Source::default();
    source.add_snippets(release)?;
    for directory in CRATES {
        for path in source_files(&release.join(directory))? {
            let name = path.strip_prefix(release)?.display().to_string();
            source.add_doc_tests(&name, &fs::read_to_string(&path)?)?;
        }
    }
    source.check()
}

#[test]
fn doc_test_with_an_unknown_method_is_reported() {
    let mut source = Source::default();
    let text = "/// ```\n/// # use klamm::Cluster;\n/// Cluster::builder().brokers(1);\n/// ```\nfn a() {}\n\
                /// ```no_run\n/// klamm::Cluster::builder().no_such_method();\n/// ```\nfn b() {}";
    source.add_doc_tests("a.rs", text).unwrap();
    let failures = source.check().unwrap();
    assert_eq!(Vec::from_iter(failures.iter().map(|failure| failure.place.as_str())), ["a.rs:6"]);
}
