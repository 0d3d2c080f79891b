//! The container build context: the `Containerfile` and the binary.

use std::fs;

use super::Release;

/// Writes `image/`, from which a container tool builds the image.
pub(super) fn pack(release: &Release) -> anyhow::Result<()> {
    let to = release.dist.join("image");
    fs::create_dir(&to)?;
    fs::copy(release.root.join("packages/image/Containerfile"), to.join("Containerfile"))?;
    fs::copy(&release.binary, to.join("klamm"))?;
    Ok(())
}
