//! Builds the programs in `tests/image/modules`, which start an image with Testcontainers.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::release::call;

/// The programs that [`build`] needs.
pub(super) const TOOLCHAINS: [&str; 6] = ["go", "java", "javac", "mvn", "node", "npm"];

/// Downloads the modules for Go, Java and Node.js, and returns the directory of the programs. The
/// tests cannot download anything, because they run in a network namespace.
pub(super) fn build(root: &Path) -> anyhow::Result<PathBuf> {
    let (sources, to) = (root.join("tests/image/modules"), root.join("target/release-tools/modules"));
    if to.exists() {
        fs::remove_dir_all(&to)?;
    }
    go(&sources.join("go"), &to.join("go"))?;
    java(&sources.join("java"), &to.join("java"))?;
    node(&sources.join("node"), &to.join("node"))?;
    Ok(to)
}

fn go(sources: &Path, to: &Path) -> anyhow::Result<()> {
    // `cargo xtask check` omits this, because it needs the module's dependencies.
    call(Command::new("go").arg("vet").current_dir(sources))?;
    call(
        Command::new("go").args(["build", "-buildvcs=false", "-o"]).arg(to.join("main")).current_dir(sources),
    )
}

fn java(sources: &Path, to: &Path) -> anyhow::Result<()> {
    let jars = to.join("dependency");
    let mut maven = Command::new("mvn");
    maven.args(["--quiet", "--batch-mode", "dependency:copy-dependencies"]);
    call(maven.arg(format!("-DoutputDirectory={}", jars.display())).current_dir(sources))?;
    let mut javac = Command::new("javac");
    // The jars refer to annotations that are not among their dependencies.
    javac.args(["-Xlint:all,-classfile", "-Werror", "--class-path"]).arg(jars.join("*"));
    call(javac.arg("-d").arg(to.join("classes")).arg(sources.join("Main.java")))
}

fn node(sources: &Path, to: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(to)?;
    for file in ["main.js", "package.json", "package-lock.json"] {
        fs::copy(sources.join(file), to.join(file))?;
    }
    let install =
        ["ci", "--prefer-offline", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
    call(Command::new("npm").args(install).current_dir(to))
}
