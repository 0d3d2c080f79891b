//! Resolves Apache Kafka's class path with Maven, and compiles and runs Java programs on it.

use std::fs::File;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};

use crate::clients::once;
use crate::{process, workspace};

/// The programs required on `PATH`.
pub const PROGRAMS: [&str; 3] = ["java", "javac", "mvn"];

/// Returns an `mvn` command for `packages/java`, and a lock on its shared build directory.
///
/// # Errors
///
/// Fails if the lock cannot be acquired.
pub fn package() -> Result<(Command, File)> {
    let lock = workspace::lock("package-java")?;
    let mut maven = Command::new("mvn");
    maven.current_dir(workspace::root().join("packages/java"));
    Ok((maven, lock))
}

/// Returns the class path of `tests/clients/java/pom.xml`: Kafka's client, tools and broker.
///
/// It is cached in `tests/clients/.cache/java` until the POM changes.
///
/// # Errors
///
/// Fails if Maven is missing or resolution fails.
pub fn classpath() -> Result<String> {
    resolve("pom.xml", "classpath", None)
}

/// Returns the class path for another Kafka release, such as `3.9.1`.
///
/// # Errors
///
/// See [`classpath`].
pub fn classpath_of(release: &str) -> Result<String> {
    resolve("pom.xml", &format!("classpath-{release}"), Some(release))
}

/// Resolves the class path of a POM in `tests/clients/java`, cached in the file `name`.
fn resolve(pom: &str, name: &str, release: Option<&str>) -> Result<String> {
    let _lock = workspace::lock(name)?;
    let pom = workspace::clients().join("java").join(pom);
    let cache = workspace::cache().join("java");
    let (resolved, resolved_for) = (cache.join(name), cache.join(format!("{name}.pom.xml")));
    let wanted = std::fs::read_to_string(&pom).with_context(|| format!("cannot read {}", pom.display()))?;
    if std::fs::read_to_string(&resolved_for).is_ok_and(|had| had == wanted)
        && let Ok(path) = std::fs::read_to_string(&resolved)
        && path.split(':').all(|jar| std::path::Path::new(jar).is_file())
    {
        return Ok(path);
    }
    std::fs::create_dir_all(&cache)?;
    let mut maven = Command::new("mvn");
    maven.args(["-q", "-B", "-f"]).arg(&pom).arg("dependency:build-classpath");
    maven.arg(format!("-Dmdep.outputFile={}", resolved.display()));
    maven.args(release.map(|release| format!("-Dkafka.version={release}")));
    process::run("maven", maven, &workspace::cache().join("logs"), Duration::from_secs(300))?;
    let path = std::fs::read_to_string(&resolved).context("Maven wrote no class path")?.trim().to_owned();
    std::fs::write(&resolved, &path)?;
    std::fs::write(&resolved_for, wanted)?;
    Ok(path)
}

/// A `java` command with Kafka's class path, quiet logging, and a compiler tuned for short runs;
/// add the main class.
///
/// # Errors
/// As [`classpath`].
pub fn command() -> Result<Command> {
    Ok(command_on(&format!("{}:{}", classes().display(), classpath()?)))
}

/// As [`command`], for Kafka's MirrorMaker; add the file with its settings.
///
/// # Errors
/// As [`classpath`].
pub fn mirror_maker() -> Result<Command> {
    let mut java = command_on(&resolve("mirror.pom.xml", "classpath-mirror", None)?);
    java.arg("org.apache.kafka.connect.mirror.MirrorMaker");
    Ok(java)
}

fn command_on(classpath: &str) -> Command {
    let mut java = Command::new("java");
    java.args(["-Xshare:auto", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m"]);
    // Kafka's codecs are native libraries, and it unmaps its indexes with `sun.misc.Unsafe`.
    java.args(["--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"]);
    java.arg("-Dorg.slf4j.simpleLogger.defaultLogLevel=warn");
    java.args(["-cp", classpath]);
    java
}

/// Returns the output directory of [`compile`].
fn classes() -> PathBuf {
    workspace::cache().join("java/classes")
}

/// Compiles `tests/clients/java/*.java`, unless unchanged.
///
/// # Errors
///
/// Fails if javac is missing or compilation fails.
pub fn compile() -> Result<()> {
    let directory = workspace::clients().join("java");
    let mut sources: Vec<PathBuf> = std::fs::read_dir(&directory)?
        .filter_map(|entry| Some(entry.ok()?.path()))
        .filter(|path| path.extension().is_some_and(|extension| extension == "java"))
        .collect();
    sources.sort();
    std::fs::create_dir_all(classes())?;
    let mut javac = Command::new("javac");
    javac
        .args(["-J-XX:TieredStopAtLevel=1", "-Xlint:all,-processing,-classfile", "-Werror", "-cp"])
        .arg(classpath()?)
        .arg("-d")
        .arg(classes())
        .args(&sources);
    once(&workspace::cache().join("java.stamp"), &sources, || {
        process::run("javac", javac, &workspace::cache().join("logs"), Duration::from_secs(120)).map(drop)
    })
}
