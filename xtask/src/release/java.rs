//! The Java package in a Maven repository: `klamm-junit5` has the classes, and depends on
//! `klamm-binary`, which has a jar for each platform.

use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use klamm_tests::java;
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::{Platform, Release, call};

/// A jar of an artifact, and its classifier.
type Attachment = (String, PathBuf);

/// Writes the Maven repository `maven/`.
pub(super) fn pack(release: &Release) -> anyhow::Result<()> {
    let staging = tempfile::tempdir()?;
    pack_binaries(release, staging.path())?;
    pack_classes(release, staging.path())
}

fn pack_binaries(release: &Release, staging: &Path) -> anyhow::Result<()> {
    let mut jars = Vec::new();
    for (platform, binary) in &release.binaries {
        let path = staging.join(format!("{platform}.jar"));
        let mut jar = ZipWriter::new(File::create(&path)?);
        for (name, file) in [
            (format!("klamm/{platform}/{}", platform.executable()), binary.clone()),
            ("META-INF/LICENSE-APACHE".to_owned(), release.root.join("LICENSE-APACHE")),
            ("META-INF/LICENSE-MIT".to_owned(), release.root.join("LICENSE-MIT")),
        ] {
            jar.start_file(name, SimpleFileOptions::default())?;
            jar.write_all(&fs::read(file)?)?;
        }
        jar.finish()?;
        jars.push((platform.to_string(), path));
    }
    let pom = staging.join("klamm-binary.pom");
    fs::write(&pom, include_str!("klamm-binary.pom").replace("VERSION", release.version))?;
    call(java::package()?.0.args(deploy_arguments(release, &pom, &pom, &jars)))
}

fn pack_classes(release: &Release, staging: &Path) -> anyhow::Result<()> {
    let package = release.root.join("packages/java");
    let pom = staging.join("klamm-junit5.pom");
    fs::write(&pom, with_binaries(&fs::read_to_string(package.join("pom.xml"))?, release)?)?;
    let built = |suffix: &str| package.join(format!("target/klamm-junit5-{}{suffix}.jar", release.version));
    let mut jars = ["sources", "javadoc"].map(|kind| (kind.to_owned(), built(&format!("-{kind}")))).to_vec();
    // Up to 0.6.0, a build selects one binary with a classifier of this artifact.
    jars.extend(release.binaries.keys().map(|platform| (platform.to_string(), built(""))));
    let (mut maven, _alone) = java::package()?;
    maven.args(["-Prelease", "-DskipTests", "clean", "package"]);
    call(maven.args(deploy_arguments(release, &pom, &built(""), &jars)))
}

/// Returns Maven's arguments for adding an artifact to `maven/`.
fn deploy_arguments(release: &Release, pom: &Path, file: &Path, jars: &[Attachment]) -> Vec<String> {
    let list = |item: fn(&Attachment) -> String| Vec::from_iter(jars.iter().map(item)).join(",");
    vec![
        "--quiet".to_owned(),
        "--batch-mode".to_owned(),
        "org.apache.maven.plugins:maven-deploy-plugin:3.2.0:deploy-file".to_owned(),
        format!("-Durl=file://{}", release.dist.join("maven").display()),
        format!("-DpomFile={}", pom.display()),
        format!("-Dfile={}", file.display()),
        format!("-Dclassifiers={}", list(|(classifier, _)| classifier.clone())),
        format!("-Dfiles={}", list(|(_, jar)| jar.display().to_string())),
        format!("-Dtypes={}", list(|_| "jar".to_owned())),
    ]
}

/// Replaces the profiles of the build by those that select the binary. Maven activates its
/// platform's profile. Gradle ignores such conditions, and takes the default profile instead.
fn with_binaries(pom: &str, release: &Release) -> anyhow::Result<String> {
    let (start, _) =
        pom.split_once("  <profiles>").context("packages/java/pom.xml must end with profiles")?;
    let platforms = Vec::from_iter(release.binaries.keys().copied());
    let mut profiles = profile("all-platforms", "<activeByDefault>true</activeByDefault>", &platforms);
    for platform in platforms {
        let system = match platform.os {
            "linux" => "<name>linux</name>",
            "macos" => "<family>mac</family>",
            _ => "<family>windows</family>",
        };
        // Java's name for x86-64 depends on the operating system.
        let arch = if platform.arch == "x86_64" && platform.os != "macos" { "amd64" } else { platform.arch };
        let activation = format!("<os>{system}<arch>{arch}</arch></os>");
        profiles += &profile(&platform.to_string(), &activation, &[platform]);
    }
    Ok(format!("{start}  <profiles>\n{profiles}  </profiles>\n</project>\n"))
}

fn profile(id: &str, activation: &str, platforms: &[Platform]) -> String {
    let dependency = |platform| {
        format!(
            "
        <dependency>
          <groupId>klamm</groupId>
          <artifactId>klamm-binary</artifactId>
          <version>${{project.version}}</version>
          <classifier>{platform}</classifier>
          <scope>runtime</scope>
        </dependency>"
        )
    };
    let dependencies: String = platforms.iter().map(dependency).collect();
    format!(
        "    <profile>
      <id>{id}</id>
      <activation>{activation}</activation>
      <dependencies>{dependencies}
      </dependencies>
    </profile>
"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_platform_activates_its_binary_and_the_default_has_all() {
        let release = Release::without_binaries(Path::new("dist"), &Platform::ALL);
        let pom = fs::read_to_string(release.root.join("packages/java/pom.xml")).unwrap();
        let pom = with_binaries(&pom, &release).unwrap();
        let binaries = |activation: &str| {
            let profile = pom.split("<profile>").find(|profile| profile.contains(activation)).unwrap();
            Vec::from_iter(profile.split("<classifier>").skip(1).map(|rest| rest.split('<').next().unwrap()))
        };
        assert_eq!(binaries("<name>linux</name><arch>amd64</arch>"), ["linux-x86_64"]);
        assert_eq!(binaries("<name>linux</name><arch>aarch64</arch>"), ["linux-aarch64"]);
        assert_eq!(binaries("<family>mac</family><arch>x86_64</arch>"), ["macos-x86_64"]);
        assert_eq!(binaries("<family>mac</family><arch>aarch64</arch>"), ["macos-aarch64"]);
        assert_eq!(binaries("<family>windows</family><arch>amd64</arch>"), ["windows-x86_64"]);
        assert_eq!(binaries("<activeByDefault>true").len(), Platform::ALL.len());
        // Gradle would prefer a profile that the absence of a property activates.
        assert!(!pom.contains("<property>"));
    }
}
