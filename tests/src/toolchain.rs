//! Detects working toolchains.
//!
//! Locally, a missing toolchain skips the tests that need it. With `CI=true` it fails them, so that
//! a misconfigured machine cannot pass. A program that is too old or incomplete counts as missing.

use std::env::consts::EXE_SUFFIX;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, Result, ensure};

use crate::workspace;

/// A command that prints a program's version, and fails if the program is unusable.
struct Probe {
    program: &'static str,
    arguments: &'static [&'static str],
    /// The oldest major and minor version that the tests and linters support.
    oldest: (u32, u32),
}

/// Debian's `python3` cannot create a virtual environment without the package `python3-venv`.
const PYTHON: Probe = Probe {
    program: "python3",
    arguments: &["-c", "import ensurepip, sys; print(sys.version)"],
    oldest: (3, 15),
};

/// The programs for which being on `PATH` is not enough. For example, macOS has stubs of `java` and
/// `javac`, and version managers leave shims for versions that are not installed.
const PROBES: [Probe; 8] = [
    PYTHON,
    Probe { program: "java", arguments: &["--version"], oldest: (25, 0) },
    Probe { program: "javac", arguments: &["--version"], oldest: (25, 0) },
    Probe { program: "mvn", arguments: &["--batch-mode", "--quiet", "--version"], oldest: (3, 10) },
    Probe { program: "node", arguments: &["--version"], oldest: (26, 0) },
    Probe { program: "npm", arguments: &["--version"], oldest: (9, 0) },
    // In a module, Go reports the newer toolchain that it switches to, if it may.
    Probe { program: "go", arguments: &["-C", "tests/clients/go", "version"], oldest: (1, 27) },
    Probe { program: "docker-compose", arguments: &["version", "--short"], oldest: (2, 0) },
];

impl Probe {
    fn run(&self, executable: &Path) -> Result<()> {
        let Self { program, arguments, oldest } = *self;
        let output = Command::new(executable).args(arguments).current_dir(workspace::root()).output();
        let output = output.with_context(|| format!("`{program}` cannot be started"))?;
        let stderr = String::from_utf8_lossy(&output.stderr);
        let error = stderr.trim().lines().last().unwrap_or("it printed no error");
        ensure!(output.status.success(), "`{program}` does not work: {error}");
        let (major, minor) = parse_version(&String::from_utf8_lossy(&output.stdout))
            .with_context(|| format!("`{program}` does not print its version"))?;
        ensure!(
            (major, minor) >= oldest,
            "`{program}` has version {major}.{minor}; install {}.{} or later",
            oldest.0,
            oldest.1
        );
        Ok(())
    }
}

/// Returns the major and minor number of the first version in a program's output.
fn parse_version(output: &str) -> Option<(u32, u32)> {
    // Debian's Maven resets the terminal's colors even in batch mode.
    let output = output.replace("\x1b[0m", "");
    output.split(|character: char| !character.is_ascii_digit() && character != '.').find_map(|version| {
        let mut numbers = version.split('.').map_while(|number| number.parse().ok());
        Some((numbers.next()?, numbers.next().unwrap_or(0)))
    })
}

/// Returns the full path of `program` on `PATH`.
pub fn find(program: &str) -> Option<PathBuf> {
    let (path, file) = (std::env::var_os("PATH")?, format!("{program}{EXE_SUFFIX}"));
    std::env::split_paths(&path).map(|dir| dir.join(&file)).find(|candidate| candidate.is_file())
}

/// Returns whether this run is a continuous-integration run (`CI=true`).
pub fn in_ci() -> bool {
    std::env::var("CI").is_ok_and(|value| value == "true" || value == "1")
}

/// Checks that programs are on `PATH` and work. `NAME.pc` stands for the headers of the C library
/// that pkg-config knows as NAME. A probe that has passed is not repeated in the same run.
///
/// # Errors
///
/// Fails for the first program that is missing, broken or too old.
pub fn require(programs: &[&str]) -> Result<()> {
    for &program in programs {
        if let Some(library) = program.strip_suffix(".pc") {
            let status = Command::new("pkg-config").args(["--exists", library]).status();
            ensure!(status.is_ok_and(|status| status.success()), "`{program}` is not installed");
            continue;
        }
        let executable = find(program).with_context(|| format!("`{program}` is not installed"))?;
        if let Some(probe) = PROBES.iter().find(|probe| probe.program == program) {
            workspace::once_per_run(&format!("probe-{program}"), || probe.run(&executable))?;
        }
    }
    Ok(())
}

/// Returns whether to skip a test because one of `programs` is missing, and logs that to stderr.
///
/// # Panics
///
/// Panics if a program is missing and `CI=true`.
pub fn skip(test: &str, programs: &[&str]) -> bool {
    let Err(error) = require(programs) else { return false };
    assert!(!in_ci(), "{test}: CI=true requires every toolchain, but {error:#}");
    report_skip(test, &format!("{error:#}"));
    true
}

/// Reports a skipped test on stderr, where `cargo xtask test` collects it for its summary.
pub fn report_skip(test: &str, reason: &str) {
    // Unlike `eprintln!`, this bypasses the test harness's output capture.
    let _ = std::io::stderr().write_all(format!("SKIPPED: {test}: {reason}\n").as_bytes());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn version_is_found_in_the_output_of_each_toolchain() {
        for (output, version) in [
            ("3.13.5 (main, Jun 25 2025, 18:55:22) [GCC 14.2.0]", (3, 13)),
            ("openjdk 25 2025-09-16", (25, 0)),
            ("javac 17.0.15", (17, 0)),
            ("\x1b[0m3.8.7\n\x1b[0m", (3, 8)),
            ("v20.19.2", (20, 19)),
            ("go version go1.26rc1 linux/amd64", (1, 26)),
        ] {
            assert_eq!(parse_version(output), Some(version), "{output}");
        }
    }

    #[test]
    fn broken_or_old_program_counts_as_missing() {
        let run = |arguments| Probe { arguments, ..PYTHON }.run(Path::new("sh"));
        run(&["-c", "echo 3.15.0"]).unwrap();
        let old = run(&["-c", "echo 3.9.6"]).unwrap_err();
        assert_eq!(old.to_string(), "`python3` has version 3.9; install 3.15 or later");
        let broken = run(&["-c", "echo No module named ensurepip >&2; exit 1"]).unwrap_err();
        assert_eq!(broken.to_string(), "`python3` does not work: No module named ensurepip");
    }

    #[test]
    fn go_probe_requires_the_version_of_the_client_programs() {
        let (major, minor) = PROBES.iter().find(|probe| probe.program == "go").unwrap().oldest;
        let module = std::fs::read_to_string(workspace::clients().join("go/go.mod")).unwrap();
        assert!(module.contains(&format!("\ngo {major}.{minor}.")), "{module}");
    }
}
