//! Runs the Java quickstart's project with the Maven repository of a release.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use super::Guide;
use super::dist_project::DistProject;
use super::page::{self, Docs, Instruction};
use crate::{toolchain, workspace};

/// Runs the quickstart's test with Gradle.
///
/// # Errors
///
/// Fails if Gradle is not installed, or the build or the test fails.
pub fn gradle(dist: &Path) -> Result<()> {
    toolchain::require(&["gradle"]).context("this check needs Gradle 9.1 or later")?;
    let mut project = quickstart("gradle")?;
    project.set("GRADLE_USER_HOME", workspace::root().join("target/install/gradle"));
    let repository = format!("maven(\"file://{}/maven\")", dist.display());
    edit(&project, "build.gradle.kts", "mavenLocal()", &repository)?;
    project.run("gradle", &["--no-daemon", "test"])?;
    let results = fs::read_to_string(project.path("build/test-results/test/TEST-OrdersTest.xml"))?;
    ensure!(results.contains(r#"tests="1" skipped="0" failures="0""#), "unexpected test results: {results}");
    Ok(())
}

/// Runs the quickstart's test with Maven, without and with a classifier. Checks that Maven
/// downloads only this platform's binary.
///
/// # Errors
///
/// Fails if the build or the test fails.
pub fn maven(dist: &Path) -> Result<()> {
    let _alone = workspace::lock("maven-dist")?;
    // Only the other dependencies may come from an earlier run.
    let local = workspace::root().join("target/install/maven-dist");
    if local.join("klamm").exists() {
        fs::remove_dir_all(local.join("klamm"))?;
    }
    let project = quickstart("maven")?;
    let url = format!("file://{}/maven", dist.display());
    let repository =
        format!("<repositories><repository><id>dist</id><url>{url}</url></repository></repositories>");
    edit(&project, "pom.xml", "</project>", &format!("{repository}</project>"))?;
    let test = || {
        let output =
            project.run("mvn", &["-B", &format!("-Dmaven.repo.local={}", local.display()), "test"])?;
        ensure!(output.contains("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0"), "the test did not run");
        Ok(())
    };
    test()?;

    let platform = format!("{}-{}", std::env::consts::OS, std::env::consts::ARCH);
    let artifact = "<artifactId>klamm-junit5</artifactId>";
    edit(&project, "pom.xml", artifact, &format!("{artifact}<classifier>{platform}</classifier>"))?;
    test()?;

    for entry in fs::read_dir(local.join("klamm/klamm-binary").join(env!("CARGO_PKG_VERSION")))? {
        let file = entry?.file_name().display().to_string();
        ensure!(!file.contains(".jar") || file.contains(&platform), "Maven has also downloaded {file}");
    }
    Ok(())
}

/// Returns a project with the files of the quickstart.
fn quickstart(name: &'static str) -> Result<DistProject> {
    let project = DistProject::new(name)?;
    for instruction in page::instructions(&Docs::current().read(Guide::JAVA.page)?)? {
        if let Instruction::Save { file, code } = instruction {
            project.save(&file, &code)?;
        }
    }
    Ok(project)
}

fn edit(project: &DistProject, file: &str, old: &str, new: &str) -> Result<()> {
    let text =
        fs::read_to_string(project.path(file)).with_context(|| format!("the quickstart lacks {file}"))?;
    ensure!(text.contains(old), "the quickstart's {file} lacks `{old}`");
    project.save(file, &text.replace(old, new))
}
