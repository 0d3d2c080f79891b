//! The container images: a build context for the minimal one, and an OCI archive of the one that
//! replaces Kafka's.

mod debian;
mod kafka;
mod layer;
mod oci;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::ensure;
use klamm_tests::toolchain;

use super::{Platform, Release, call, format, tools};

/// The platforms that have images, and their architectures as OCI and Debian name them.
pub(super) const PLATFORMS: [(Platform, &str); 2] =
    [(Platform::LINUX_X86_64, "amd64"), (Platform::LINUX_AARCH64, "arm64")];

/// Fails if a binary could not start in an image, which has no system libraries for it.
pub(super) fn check_binaries(release: &Release) -> anyhow::Result<()> {
    selected(release).try_for_each(|(platform, _, binary)| format::check(platform, binary))
}

/// Writes `image/`, from which a container tool builds the minimal image.
pub(super) fn pack(release: &Release) -> anyhow::Result<()> {
    let Some((.., binary)) = selected(release).next() else { return Ok(()) };
    let to = release.dist.join("image");
    fs::create_dir(&to)?;
    fs::copy(release.root.join("packages/image/Containerfile"), to.join("Containerfile"))?;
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

/// Checks that each archive is reproducible, and runs the tests in `tests/image` on it. Containers
/// run only on the host's architecture.
pub(super) fn check(release: &Release) -> anyhow::Result<()> {
    let directory = release.root.join("tests/image");
    let requirements = fs::read_to_string(directory.join("requirements.txt"))?;
    for (platform, architecture, binary) in selected(release) {
        let archive = archive(release, architecture);
        ensure!(
            fs::read(&archive)? == build(release, architecture, binary)?,
            "{} is not reproducible",
            archive.display()
        );
        if Command::new("id").arg("-u").output()?.stdout.trim_ascii() != b"0" {
            eprintln!("==> {}: NOT RUN, because unpacking and running it requires root", archive.display());
            continue;
        }
        let emulator = format!("qemu-{}", platform.arch);
        let runtime = if platform.is_host() { "runc" } else { &emulator };
        ensure!(
            toolchain::require(&["skopeo", "umoci", "openssl", runtime]).is_ok(),
            "testing the image requires skopeo, umoci, openssl and {runtime}; install Debian's packages"
        );
        let mut pytest =
            Command::new(tools::python(&release.root, "image", &requirements.lines().collect::<Vec<_>>())?);
        pytest.args(["-m", "pytest", "-p", "no:cacheprovider", "--verbose"]);
        if !platform.is_host() {
            pytest.arg("test_archive.py").env("KLAMM_EMULATOR", &emulator);
        }
        call(pytest.current_dir(&directory).env("KLAMM_IMAGE", archive))?;
    }
    Ok(())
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
