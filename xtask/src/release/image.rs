//! The container build context: the `Containerfile` and the binary.

use std::fs;

use super::{Platform, Release};

/// Writes `image/`, from which a container tool builds the image.
pub(super) fn pack(release: &Release) -> anyhow::Result<()> {
    let linux = [Platform::LINUX_X86_64, Platform::LINUX_AARCH64];
    let Some(binary) = linux.into_iter().find_map(|platform| release.binary(platform)) else { return Ok(()) };
    let to = release.dist.join("image");
    fs::create_dir(&to)?;
    fs::copy(release.root.join("packages/image/Containerfile"), to.join("Containerfile"))?;
    fs::copy(binary, to.join("klamm"))?;
    Ok(())
}
