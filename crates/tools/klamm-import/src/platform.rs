//! Everything in this crate that depends on the operating system: file modes.
//!
//! On Windows, a directory inherits the permissions of its parent.

use std::path::Path;
use std::{fs, io};

#[cfg(unix)]
const OWNER_ONLY: u32 = 0o700;

/// Creates a directory that only its owner can enter.
pub(crate) fn create_private_dir(path: &Path) -> io::Result<()> {
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, OWNER_ONLY);
    builder.create(path)
}

/// Lets only its owner enter an existing directory.
#[cfg(unix)]
pub(crate) fn make_private(dir: &Path) -> io::Result<()> {
    fs::set_permissions(dir, std::os::unix::fs::PermissionsExt::from_mode(OWNER_ONLY))
}

#[cfg(not(unix))]
pub(crate) fn make_private(_: &Path) -> io::Result<()> {
    Ok(())
}
