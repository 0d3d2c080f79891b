//! The Java package: jars with the binaries, sources and Javadoc, in a Maven repository.

use std::fs::{self, File};

use anyhow::Context as _;
use klamm_tests::java;
use sha1::{Digest as _, Sha1};
use zip::{ZipArchive, ZipWriter};

use super::{Platform, Release, call, checksums};

/// The artifact that contains the binaries.
const ARTIFACT: &str = "klamm-junit5";

/// Writes the Maven repository `maven/`. The main jar has the binaries of all platforms.
pub(super) fn pack(release: &Release) -> anyhow::Result<()> {
    let binaries = tempfile::tempdir()?;
    for (platform, binary) in &release.binaries {
        let directory = binaries.path().join(platform.to_string());
        fs::create_dir(&directory)?;
        fs::copy(binary, directory.join(platform.executable()))?;
    }
    let (mut maven, _alone) = java::package()?;
    maven.args(["--quiet", "--batch-mode", "-Prelease", "-DskipTests", "clean", "package"]);
    maven.arg("org.apache.maven.plugins:maven-deploy-plugin:3.1.4:deploy");
    maven.arg(format!("-Dklamm.binaries={}", binaries.path().display()));
    let repository = release.dist.join("maven");
    maven.arg(format!("-DaltDeploymentRepository=dist::file://{}", repository.display()));
    call(&mut maven)?;
    release.binaries.keys().try_for_each(|platform| pack_platform(release, *platform))
}

/// Copies the main jar without the binaries of other platforms. The platform is its classifier.
fn pack_platform(release: &Release, platform: Platform) -> anyhow::Result<()> {
    let version = release.version;
    let directory = release.dist.join("maven/klamm").join(ARTIFACT).join(version);
    let main = directory.join(format!("{ARTIFACT}-{version}.jar"));
    let mut main = ZipArchive::new(File::open(&main).with_context(|| main.display().to_string())?)?;
    let jar = directory.join(format!("{ARTIFACT}-{version}-{platform}.jar"));
    let mut copy = ZipWriter::new(File::create(&jar)?);
    let others = Platform::ALL.into_iter().filter(|other| *other != platform);
    let excluded: Vec<_> = others.map(|other| format!("klamm/{other}/")).collect();
    for index in 0..main.len() {
        let entry = main.by_index_raw(index)?;
        if !excluded.iter().any(|prefix| entry.name_raw().starts_with(prefix.as_bytes())) {
            copy.raw_copy_file(entry)?;
        }
    }
    copy.finish()?;
    // Maven warns about an artifact without a checksum.
    let digest = Sha1::digest(fs::read(&jar)?);
    Ok(fs::write(jar.with_added_extension("sha1"), checksums::hex(&digest))?)
}
