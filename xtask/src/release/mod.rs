//! `cargo xtask release`: builds all release artifacts into `dist/`.
//!
//! Each artifact is built with its ecosystem's tools and must pass its registry's checks. Nothing
//! is published.

mod archive;
mod binary;
mod checksums;
mod crates;
mod emulation;
mod format;
mod go;
mod home;
mod image;
mod java;
mod java_integrations;
mod javascript;
mod platform;
mod progress;
#[cfg(test)]
#[cfg(target_os = "linux")]
mod publish_tests;
mod python;
mod tools;
mod versions;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, bail};
use klamm_tests::install::{self, Guide, Installation};
use klamm_tests::workspace;

use self::home::Home;
use self::progress::Progress;
use crate::studio::EmbeddedEngine;

pub(crate) use platform::Platform;
pub(crate) use tools::add_target;

/// Arguments of `cargo xtask release`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// The git repository that hosts the release, such as github.com/acme/klamm; the Go module
    /// is named after it, and is not built without it
    #[arg(long, value_name = "HOST/PATH", value_parser = Home::parse)]
    home: Option<Home>,
    /// Build only for these platforms: host, linux-x86_64, linux-aarch64, macos-x86_64,
    /// macos-aarch64 or windows-x86_64 [default: all]
    #[arg(long, value_name = "NAME", value_delimiter = ',', value_parser = Platform::parse)]
    platform: Vec<Platform>,
    /// Package this klamm binary instead of building one; it is for the host, or for --platform
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
    /// Output directory; its contents are deleted
    #[arg(long, value_name = "DIR", default_value = "dist")]
    to: PathBuf,
    /// Do not build the klamm-kafka image, which needs Debian's packages
    #[arg(long, conflicts_with = "images_only")]
    skip_kafka_image: bool,
    /// Build only the container images, and with --check test only those
    #[arg(long)]
    images_only: bool,
    /// Also test the release, or run only these parts of the check
    #[arg(long, value_name = "PART", num_args = 0..=1, value_delimiter = ',', default_missing_value = "all")]
    check: Vec<Check>,
    /// Skip the parts that earlier runs have finished, if the sources and options are unchanged
    #[arg(long, conflicts_with = "binary")]
    resume: bool,
}

impl Arguments {
    fn checks(&self, part: Check) -> bool {
        self.check.contains(&part) || self.check.contains(&Check::All)
    }
}

/// A part of the tests that `--check` runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Check {
    /// Check each binary's format and imports, and test it natively, under qemu-user or under Wine
    Platforms,
    /// Run `cargo xtask test --slow`
    SlowTests,
    /// Run the container images
    Images,
    /// Verify each packaged crate
    Crates,
    /// Install the packages in empty projects, from the output directory alone
    Installations,
    /// Install with Cargo and pip from the sources, which compiles klamm
    SourceBuilds,
    /// Follow the README and the quickstarts as written
    Guides,
    /// Test the replication fast path on 1,000 seeds
    FastPath,
    /// All parts, which take several hours on two cores
    All,
}

/// The inputs shared by all packaging steps.
#[derive(Debug)]
struct Release {
    /// The repository.
    root: PathBuf,
    /// The output directory.
    dist: PathBuf,
    /// The `klamm` binary of each selected platform.
    binaries: BTreeMap<Platform, PathBuf>,
    /// The version of all artifacts.
    version: &'static str,
    /// The repository that hosts the release.
    home: Option<Home>,
}

impl Release {
    /// Returns a release of version 1.0.0, whose binaries do not exist.
    #[cfg(test)]
    fn without_binaries(dist: &Path, platforms: &[Platform]) -> Self {
        let binaries = platforms.iter().map(|platform| (*platform, PathBuf::new())).collect();
        Self { root: workspace::root(), dist: dist.into(), binaries, version: "1.0.0", home: None }
    }

    /// Returns a platform's binary, or `None` if the platform is not selected.
    fn binary(&self, platform: Platform) -> Option<&Path> {
        self.binaries.get(&platform).map(PathBuf::as_path)
    }

    /// Lists the artifacts with this extension.
    fn files(&self, suffix: &str) -> anyhow::Result<Vec<PathBuf>> {
        let files = fs::read_dir(&self.dist)?.map(|entry| Ok(entry?.path()));
        let files: Vec<PathBuf> = files.collect::<anyhow::Result<_>>()?;
        Ok(files.into_iter().filter(|path| path.extension().is_some_and(|it| it == suffix)).collect())
    }
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    let root = workspace::root();
    let version = env!("CARGO_PKG_VERSION");
    versions::check_versions(&root, version)?;
    let dist = std::path::absolute(&arguments.to)?;
    let has_image = |platform: &Platform| image::PLATFORMS.iter().any(|(it, _)| it == platform);
    if arguments.images_only && !arguments.platform.iter().all(has_image) {
        bail!("container images exist only for Linux; pass --platform linux-x86_64 or linux-aarch64");
    }
    if arguments.skip_kafka_image && arguments.checks(Check::Images) {
        bail!("--skip-kafka-image leaves no image to check; select other parts with --check PART,PART");
    }
    // The slow tests package a binary while a release is being checked.
    let state =
        root.join("target/release-state").join(if arguments.binary.is_some() { "prebuilt" } else { "built" });
    fs::create_dir_all(&state)?;
    let Arguments { home, platform, skip_kafka_image, images_only, .. } = arguments;
    let options = format!("{:?}", (&dist, home, platform, skip_kafka_image, images_only));
    let fingerprint = match progress::fingerprint(&root, &options) {
        Err(error) if arguments.resume => return Err(error.context("--resume needs a git checkout")),
        fingerprint => fingerprint.unwrap_or_default(),
    };
    let mut progress =
        Progress::open(state.join("progress.txt"), fingerprint, arguments.resume && dist.is_dir())?;
    let release = Release { binaries: binaries(&root, arguments)?, root, dist, version, home: home.clone() };
    progress.run("the build", || build(&release, arguments))?;
    eprintln!("==> wrote {}", release.dist.display());
    if arguments.check.is_empty() { Ok(()) } else { check(&release, arguments, &mut progress) }
}

/// Writes the output directory. After an interruption, Cargo reuses what it has compiled.
fn build(release: &Release, arguments: &Arguments) -> anyhow::Result<()> {
    empty(&release.dist)?;
    if arguments.binary.is_some() {
        return pack(release, arguments);
    }
    // The binaries, the source distribution and the crates get the engine, but the tests do not.
    let engine = EmbeddedEngine::build()?;
    binary::build(&release.root, &Vec::from_iter(release.binaries.keys().copied()), engine.path())?;
    pack(release, arguments)
}

fn pack(release: &Release, arguments: &Arguments) -> anyhow::Result<()> {
    match image::check_binaries(release) {
        Ok(()) => image::pack(release)?,
        Err(error) if arguments.skip_kafka_image => eprintln!("==> image/: NOT BUILT: {error:#}"),
        Err(error) => {
            bail!("{error:#}; an image needs a static binary, so omit --binary or pass --skip-kafka-image")
        }
    }
    if !arguments.skip_kafka_image {
        image::pack_kafka(release, arguments.images_only || arguments.checks(Check::Images))?;
    }
    if !arguments.images_only {
        archive::pack(release)?;
        match &release.home {
            Some(home) => go::pack(release, home)?,
            None => eprintln!("==> go/: NOT BUILT: the module needs a path; pass --home"),
        }
        python::pack(release)?;
        javascript::pack(release)?;
        java::pack(release)?;
        java_integrations::pack(release)?;
        crates::pack(release)?;
    }
    checksums::write(&release.dist)
}

fn check(release: &Release, arguments: &Arguments, progress: &mut Progress) -> anyhow::Result<()> {
    if arguments.images_only {
        return image::check(release);
    }
    if arguments.checks(Check::Platforms) {
        for (platform, binary) in &release.binaries {
            progress.check(&format!("the check of {platform}"), || {
                format::check(*platform, binary)?;
                emulation::test(release, *platform, binary)?;
                if arguments.binary.is_none() { binary::check_size(binary) } else { Ok(()) }
            });
        }
    }
    // A fix restarts every check, so the one that covers the most code comes first.
    if arguments.checks(Check::SlowTests) {
        progress.check("the slow tests", crate::test::run_slow);
    }
    if arguments.checks(Check::Images) {
        progress.check("the check of the images", || image::check(release));
    }
    if arguments.checks(Check::Crates) {
        progress.check("the check of the crates", || crates::verify(release));
    }
    if arguments.checks(Check::Installations) {
        let go_module = release.home.as_ref().map(Home::go_module);
        let run = |(name, install): Installation<'_>| progress.check(name, install);
        install::from_dist(&release.dist, go_module.as_deref(), run);
    }
    if arguments.checks(Check::SourceBuilds) {
        install::from_source(&release.dist, |(name, install)| progress.check(name, install));
    }
    if arguments.checks(Check::Guides) {
        for guide in Guide::ALL {
            progress.check(guide.page, || guide.follow(None));
        }
    }
    if arguments.checks(Check::FastPath) {
        progress.check("the replication fast path", || test_fast_path(&release.root));
    }
    progress.finish()
}

/// Returns the path of each selected platform's binary.
fn binaries(root: &Path, arguments: &Arguments) -> anyhow::Result<BTreeMap<Platform, PathBuf>> {
    if let Some(binary) = &arguments.binary {
        let platform = match arguments.platform[..] {
            [] => Platform::parse("host").map_err(anyhow::Error::msg)?,
            [platform] => platform,
            _ => bail!("--binary is the binary of one platform; pass at most one --platform"),
        };
        return Ok([(platform, binary.canonicalize().with_context(|| binary.display().to_string())?)].into());
    }
    let with_images = image::PLATFORMS.map(|(platform, _)| platform);
    let default = if arguments.images_only { &with_images[..] } else { &Platform::ALL };
    let platforms = if arguments.platform.is_empty() { default } else { &arguments.platform };
    Ok(platforms.iter().map(|platform| (*platform, binary::path(root, *platform))).collect())
}

/// Runs the equivalence test of the replication fast path on more seeds than CI has time for.
fn test_fast_path(root: &Path) -> anyhow::Result<()> {
    let test =
        ["test", "--locked", "--package", "klamm-core-tests", "--test", "world", "replication_fast_path::"];
    call(cargo(root).args(test).env("KLAMM_TEST_SEEDS", "1..1000"))
}

/// Recreates the output directory. Deletes it only if it is empty or contains a previous release.
fn empty(dist: &Path) -> anyhow::Result<()> {
    let is_other =
        dist.is_dir() && !dist.join(checksums::FILE).exists() && fs::read_dir(dist)?.next().is_some();
    if is_other {
        bail!(
            "{} contains files that are not from a release; choose another directory with --to",
            dist.display()
        );
    }
    if dist.exists() {
        fs::remove_dir_all(dist)?;
    }
    fs::create_dir_all(dist)?;
    // Mark the directory now, so that the next run can delete it if this one fails.
    fs::write(dist.join(checksums::FILE), "")?;
    Ok(())
}

/// Runs a command, and includes it in the error if it fails.
fn call(command: &mut Command) -> anyhow::Result<()> {
    let line = format!("{command:?}");
    eprintln!("==> {line}");
    let status = command.status().with_context(|| line.clone())?;
    if status.success() { Ok(()) } else { bail!("{line} failed with {status}") }
}

/// Returns a command for the current `cargo` in the workspace, with the target directory forced to
/// `target`.
fn cargo(root: &Path) -> Command {
    let mut command = workspace::cargo();
    command.env("CARGO_TARGET_DIR", root.join("target"));
    command
}

#[cfg(all(test, target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
mod tests {
    use clap::{Args as _, FromArgMatches as _};

    use super::*;

    #[test]
    fn check_selects_the_given_parts_or_all() {
        let checks = |options: &[&str]| {
            let matches = Arguments::augment_args(clap::Command::new("release").no_binary_name(true))
                .get_matches_from(options);
            let arguments = Arguments::from_arg_matches(&matches).unwrap();
            [Check::Platforms, Check::Crates, Check::Guides].map(|part| arguments.checks(part))
        };
        assert_eq!(checks(&[]), [false; 3]);
        assert_eq!(checks(&["--check", "--resume"]), [true; 3]);
        assert_eq!(checks(&["--check", "crates,guides"]), [false, true, true]);
    }

    #[test]
    fn image_of_a_dynamically_linked_binary_is_not_written() {
        let dist = tempfile::tempdir().unwrap();
        let matches = Arguments::augment_args(clap::Command::new("release"))
            .get_matches_from(["release", "--images-only"]);
        let binaries = [(Platform::LINUX_X86_64, std::env::current_exe().unwrap())].into();
        let release = Release { binaries, ..Release::without_binaries(dist.path(), &[]) };
        let error = pack(&release, &Arguments::from_arg_matches(&matches).unwrap()).unwrap_err();
        assert!(error.to_string().contains("it is linked dynamically"), "{error}");
        assert_eq!(dist.path().read_dir().unwrap().count(), 0);
    }
}
