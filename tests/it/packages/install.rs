//! Installs the release artifacts into empty projects outside the checkout, and follows the
//! quickstarts there.
//!
//! The release is built from the binary that the other tests use. Methods that rebuild klamm, such
//! as `cargo install --git` and the Rust quickstart, are tested by `cargo xtask release --check`.
//! So is Gradle, which no other test needs.

use std::net::TcpListener;
use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use klamm_tests::install::Guide;
use klamm_tests::{install, java, process, serve, toolchain, workspace};

/// The timeout for building a release. It includes the wait for the other slow tests that lock the
/// Java package, which can take over ten minutes.
const DEADLINE: Duration = Duration::from_mins(20);

/// The tools needed to build and install a release.
const TOOLS: [&str; 8] = ["git", "go", "java", "javac", "mvn", "node", "npm", "python3"];

/// The home of the release. A module proxy escapes its capital letter.
const HOME: &str = "git.example/Acme/klamm";

fn write_release(dist: &Path) -> Result<()> {
    let mut cargo = workspace::cargo();
    cargo.args(["run", "--quiet", "--package", "xtask", "--", "release", "--skip-kafka-image"]);
    cargo.args(["--home", HOME]).arg("--binary").arg(serve::binary()?);
    cargo.arg("--to").arg(dist);
    process::run("release", cargo, &workspace::cache().join("logs"), DEADLINE).map(drop)
}

#[test]
#[ignore = "slow: installs packages into an empty project"]
fn packages_install_from_a_release() {
    if !toolchain::skip("the release", &TOOLS) {
        let dist = workspace::root().join("target/install/dist");
        write_release(&dist).unwrap();
        install::go_library(&dist, &format!("{HOME}/packages/go")).unwrap();
        install::maven(&dist).unwrap();
        install::npm_tarballs(&dist).unwrap();
        install::pip_wheel(&dist).unwrap();
    }
}

#[test]
#[ignore = "slow: installs packages into an empty project"]
fn python_package_installs_from_git() {
    if !toolchain::skip("the Python package", &["git", "python3"]) {
        install::pip_git(Some(&serve::binary().unwrap())).unwrap();
    }
}

#[test]
#[ignore = "slow: installs packages into an empty project"]
fn javascript_package_installs_from_git() {
    if !toolchain::skip("the JavaScript package", &["git", "node", "npm"]) {
        install::npm_git(&serve::binary().unwrap()).unwrap();
    }
}

/// Follows a guide, with the binary that the other tests use instead of a release build.
fn follow(guide: Guide) -> Result<()> {
    guide.follow(Some(&serve::binary()?))
}

#[test]
fn command_line_quickstart_runs_as_written() {
    if !toolchain::in_ci() && TcpListener::bind("127.0.0.1:9092").is_err() {
        return toolchain::report_skip("the command-line quickstart", "port 9092 is in use");
    }
    follow(Guide::COMMAND_LINE).unwrap();
}

#[test]
#[ignore = "slow: installs packages into an empty project"]
fn python_quickstart_runs_as_written() {
    if !toolchain::skip("the Python quickstart", &["python3"]) {
        follow(Guide::PYTHON).unwrap();
    }
}

#[test]
#[ignore = "slow: installs packages into an empty project"]
fn javascript_quickstart_runs_as_written() {
    if !toolchain::skip("the JavaScript quickstart", &["git", "node", "npm"]) {
        follow(Guide::JAVASCRIPT).unwrap();
    }
}

#[test]
#[ignore = "slow: installs packages into an empty project"]
fn java_quickstart_runs_as_written() {
    if !toolchain::skip("the Java quickstart", &java::PROGRAMS) {
        follow(Guide::JAVA).unwrap();
    }
}

#[test]
#[ignore = "slow: installs packages into an empty project"]
fn quarkus_guide_runs_as_written() {
    if !toolchain::skip("the Quarkus guide", &java::PROGRAMS) {
        follow(Guide::QUARKUS).unwrap();
    }
}

#[test]
#[ignore = "slow: installs packages into an empty project"]
fn go_quickstart_runs_as_written() {
    if !toolchain::skip("the Go quickstart", &["go"]) {
        follow(Guide::GO).unwrap();
    }
}
