//! Lints the test programs written in other languages. `javac` checks the Java ones.

use std::process::Command;
use std::time::Duration;

use klamm_tests::{process, studio, toolchain, workspace};

use crate::packages::python;

#[test]
fn biome_finds_nothing() {
    if !toolchain::skip("the tests' scripts: lint", &studio::PROGRAMS) {
        studio::lint(&workspace::root().join("tests")).unwrap();
    }
}

#[test]
fn ruff_finds_nothing() {
    python::passes("lint-tests", "ruff", &["check", "--no-cache", "../../tests", "../../xtask"]);
}

#[test]
fn gofmt_and_vet_find_nothing() {
    if toolchain::skip("the tests' programs in Go: lint", &["go", "gofmt"]) {
        return;
    }
    for directory in ["tests/clients/go", "xtask/bench/peers/kfake"] {
        let run = |program: &str, arguments: &[&str]| {
            let mut command = Command::new(program);
            command.args(arguments).current_dir(workspace::root().join(directory));
            let logs = workspace::cache().join("logs");
            process::run(&format!("lint-{program}"), command, &logs, Duration::from_secs(420)).unwrap()
        };
        assert_eq!(run("gofmt", &["-l", "."]), "", "these files in {directory} need gofmt");
        run("go", &["vet", "./..."]);
    }
}
