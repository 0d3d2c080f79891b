//! The container images: a build context for the minimal one, and an OCI archive of the one that
//! replaces Kafka's.

mod debian;
mod kafka;
mod layer;
mod oci;
mod testcontainers;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, ensure};
use klamm_tests::toolchain;

use super::{Platform, Release, call, format, tools};

/// The platforms that have images, and their architectures as OCI and Debian name them.
pub(super) const PLATFORMS: [(Platform, &str); 2] =
    [(Platform::LINUX_X86_64, "amd64"), (Platform::LINUX_AARCH64, "arm64")];

/// Fails if a binary could not start in an image, which has no system libraries for it.
pub(super) fn check_binaries(release: &Release) -> anyhow::Result<()> {
    selected(release).try_for_each(|(platform, _, binary)| format::check(platform, binary))
}

/// Writes `image/`, from which a container tool builds the minimal image. It has the host's
/// binary, if the release has one.
pub(super) fn pack(release: &Release) -> anyhow::Result<()> {
    let preferred = selected(release).min_by_key(|(platform, ..)| !platform.is_host());
    let Some((.., binary)) = preferred else { return Ok(()) };
    let to = release.dist.join("image");
    fs::create_dir(&to)?;
    fs::copy(release.root.join("packages/image/Dockerfile"), to.join("Dockerfile"))?;
    fs::copy(binary, to.join("klamm"))?;
    Ok(())
}

/// Writes `klamm-kafka-VERSION-ARCH.oci.tar` for each Linux platform. Unless `is_required`, a host
/// that cannot download Debian's packages still builds the rest of the release.
pub(super) fn pack_kafka(release: &Release, is_required: bool) -> anyhow::Result<()> {
    for (_, architecture, binary) in selected(release) {
        let archive = archive(release, architecture);
        match debian::download(&release.root, architecture) {
            Ok(()) => fs::write(archive, build(release, architecture, binary)?)?,
            Err(error) if is_required => return Err(error),
            Err(error) => eprintln!("==> {}: NOT BUILT: {error:#}", archive.display()),
        }
    }
    Ok(())
}

/// Checks that each archive is reproducible, and runs the tests in `tests/image` on it. They start
/// their own Docker engine, which runs only the image of the host's architecture.
pub(super) fn check(release: &Release) -> anyhow::Result<()> {
    let directory = release.root.join("tests/image");
    let requirements = fs::read_to_string(directory.join("requirements.txt"))?;
    for (platform, architecture, binary) in selected(release) {
        let emulator = format!("qemu-{}", platform.arch);
        require("skopeo", "Debian's skopeo")?;
        if platform.is_host() { require_docker() } else { require(&emulator, "Debian's qemu-user") }?;
        let archive = archive(release, architecture);
        ensure!(
            fs::read(&archive)? == build(release, architecture, binary)?,
            "{} is not reproducible",
            archive.display()
        );
        let mut pytest =
            Command::new(tools::python(&release.root, "image", &requirements.lines().collect::<Vec<_>>())?);
        pytest.args(["-m", "pytest", "-p", "no:cacheprovider", "--verbose"]);
        if platform.is_host() {
            pytest.env("KLAMM_MODULES", testcontainers::build(&release.root)?);
        } else {
            eprintln!("==> {}: NOT RUN under Docker, which needs a {platform} host", archive.display());
            pytest.arg("test_archive.py").env("KLAMM_EMULATOR", &emulator);
        }
        call(pytest.current_dir(&directory).env("KLAMM_IMAGE", archive))?;
    }
    Ok(())
}

/// Fails unless the tests can start a Docker engine and its clients.
fn require_docker() -> anyhow::Result<()> {
    ensure!(
        Command::new("id").arg("-u").output()?.stdout.trim_ascii() == b"0",
        "cannot test the images, because only root can start their Docker engine; run the check as root"
    );
    require("dockerd", "Debian's docker.io")?;
    require("docker", "Debian's docker.io")?;
    require("docker-compose", "the standalone Docker Compose 2 or later")?;
    require("ip", "Debian's iproute2")?;
    require("openssl", "Debian's openssl")?;
    toolchain::require(&testcontainers::TOOLCHAINS).context("cannot test the images with Testcontainers")
}

fn require(program: &str, package: &str) -> anyhow::Result<()> {
    toolchain::require(&[program]).with_context(|| format!("cannot test the images; install {package}"))
}

/// Returns the platform, the architecture and the binary of each image in the release.
fn selected(release: &Release) -> impl Iterator<Item = (Platform, &'static str, &Path)> {
    PLATFORMS
        .into_iter()
        .filter_map(|(platform, architecture)| Some((platform, architecture, release.binary(platform)?)))
}

fn build(release: &Release, architecture: &str, binary: &Path) -> anyhow::Result<Vec<u8>> {
    kafka::image(&release.root, binary, architecture, release.version)?.to_archive()
}

fn archive(release: &Release, architecture: &str) -> PathBuf {
    release.dist.join(format!("{}-{}-{architecture}.oci.tar", kafka::NAME, release.version))
}
