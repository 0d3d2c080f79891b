//! Public names of the Python, JavaScript, Java and Go packages.
//!
//! Nothing is written to `packages/`. Downloads are cached in Cargo's directory for test data.

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::support::{BINARY, fixture, repository, succeed};

/// Returns whether a test must be skipped because a program is missing. Panics instead in CI.
fn skip(test: &str, programs: &[&str]) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_installed = |program: &str| std::env::split_paths(&path).any(|dir| dir.join(program).is_file());
    let Some(program) = programs.iter().find(|program| !is_installed(program)) else { return false };
    assert!(std::env::var_os("CI").is_none(), "{test}: `{program}` is not installed, but CI is set");
    // Unlike `eprintln!`, this bypasses the test harness's output capture.
    writeln!(std::io::stderr(), "SKIPPED: {test}: `{program}` is not installed").unwrap();
    true
}

/// Returns a cache directory, calling `fill` first unless it was already filled for this `key`.
fn cached(name: &str, key: &str, fill: impl FnOnce(&Path)) -> PathBuf {
    let dir = Path::new(env!("CARGO_TARGET_TMPDIR")).join("d5856683").join(name);
    fs::create_dir_all(&dir).unwrap();
    let lock = fs::File::create(dir.join("lock")).unwrap();
    lock.lock().unwrap();
    if fs::read_to_string(dir.join("key")).ok().as_deref() != Some(key) {
        fill(&dir);
        fs::write(dir.join("key"), key).unwrap();
    }
    dir
}

fn java_sources(dir: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path());
    let files = paths.flat_map(|path| if path.is_dir() { java_sources(&path) } else { vec![path] });
    files.filter(|path| path.extension().is_some_and(|extension| extension == "java")).collect()
}

#[test]
fn python_names_are_compatible() {
    if skip("python_names_are_compatible", &["python3"]) {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    let mut python = Command::new("python3");
    python.args(["-B", "-W", "error::DeprecationWarning"]);
    python.arg(fixture("check_names.py")).arg(fixture("python.txt")).current_dir(&dir);
    succeed(python.env("PYTHONPATH", repository("packages/python/src")).env("KLAMM", &*BINARY));
}

#[test]
fn javascript_names_are_compatible() {
    if skip("javascript_names_are_compatible", &["node", "npm"]) {
        return;
    }
    let package = repository("packages/javascript");
    let manifest = fs::read_to_string(package.join("package.json")).unwrap();
    let versions = &serde_json::from_str::<serde_json::Value>(&manifest).unwrap()["devDependencies"];
    let tools =
        ["typescript", "@types/node"].map(|name| format!("{name}@{}", versions[name].as_str().unwrap()));
    let cache = cached("javascript", &tools.join(" "), |dir| {
        let mut npm = Command::new("npm");
        npm.args(["install", "--ignore-scripts", "--no-audit", "--no-fund", "--prefix"]);
        succeed(npm.arg(dir).args(&tools));
    });

    // Build the package into the `node_modules` of a project below the cached tools.
    let project = tempfile::tempdir_in(&cache).unwrap();
    let installed = project.path().join("node_modules/klamm");
    let build = project.path().join("build");
    fs::create_dir_all(&build).unwrap();
    let sources = ["package.json", "tsconfig.json", "src"].map(|name| package.join(name));
    succeed(Command::new("cp").arg("-R").args(sources).arg(&build));
    let node = |dir: &Path| {
        let mut node = Command::new("node");
        node.current_dir(dir);
        node
    };
    let tsc = cache.join("node_modules/typescript/bin/tsc");
    succeed(node(&build).arg(&tsc));
    fs::create_dir_all(installed.parent().unwrap()).unwrap();
    fs::rename(&build, &installed).unwrap();

    fs::copy(fixture("javascript.txt"), project.path().join("names.mts")).unwrap();
    let options = "--strict --module nodenext --target es2022 --lib es2022,esnext.disposable --types node";
    succeed(node(project.path()).arg(&tsc).args(options.split(' ')).arg("names.mts"));
    succeed(node(project.path()).arg("names.mjs"));
}

#[test]
fn java_names_are_compatible() {
    if skip("java_names_are_compatible", &["java", "javac", "mvn"]) {
        return;
    }
    let package = repository("packages/java");
    let cache = cached("java", &fs::read_to_string(package.join("pom.xml")).unwrap(), |dir| {
        let mut maven = Command::new("mvn");
        maven.args(["-B", "-q", "dependency:build-classpath"]).current_dir(&package);
        succeed(maven.arg(format!("-Dmdep.outputFile={}", dir.join("classpath").display())));
    });
    let classes = tempfile::tempdir().unwrap();
    let jars = fs::read_to_string(cache.join("classpath")).unwrap();
    let classpath = format!("{}:{}", classes.path().display(), jars.trim());
    let mut javac = Command::new("javac");
    javac.args(["-proc:none", "-encoding", "UTF-8", "-cp", &classpath, "-d"]).arg(classes.path());
    succeed(javac.args(java_sources(&package.join("src/main/java"))).arg(fixture("CheckNames.java")));
    succeed(Command::new("java").args(["-cp", &classpath, "CheckNames"]).arg(fixture("java.txt")));
}

#[test]
fn go_names_are_compatible() {
    if skip("go_names_are_compatible", &["go"]) {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    fs::copy(fixture("go.txt"), dir.path().join("names.go")).unwrap();
    let go = |arguments: &[&str]| succeed(Command::new("go").args(arguments).current_dir(&dir));
    let replace = format!("-replace=klamm={}", repository("packages/go").display());
    go(&["mod", "init", "names"]);
    go(&["mod", "edit", "-require=klamm@v0.0.0", &replace]);
    go(&["build", "-mod=mod", "."]);
}
