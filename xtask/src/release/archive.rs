//! Packages each binary as a reproducible archive: a zip file for Windows, otherwise a tarball.

use std::fs::{self, File};
use std::io::Write as _;
use std::path::Path;

use anyhow::Context as _;
use flate2::Compression;
use flate2::write::GzEncoder;
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::{Platform, Release};

/// The modification time of the files in a tarball: 2000-01-01.
const MODIFIED: u64 = 946_684_800;

/// A file in an archive.
struct Entry {
    path: String,
    mode: u32,
    contents: Vec<u8>,
}

/// Returns the name of a platform's archive. The Go module downloads it by this name.
pub(super) fn file_name(release: &Release, platform: Platform) -> String {
    let extension = if platform.os == "windows" { "zip" } else { "tar.gz" };
    format!("{}.{extension}", directory(release, platform))
}

/// Returns the directory in a platform's archive.
fn directory(release: &Release, platform: Platform) -> String {
    format!("klamm-{}-{}-{}", release.version, platform.arch, platform.os)
}

/// Writes `klamm-VERSION-ARCH-OS.tar.gz` or `.zip` for each platform.
pub(super) fn pack(release: &Release) -> anyhow::Result<()> {
    for (platform, binary) in &release.binaries {
        let name = directory(release, *platform);
        let read = |file: &str, mode, from: &Path| {
            let contents = fs::read(from).with_context(|| from.display().to_string())?;
            anyhow::Ok(Entry { path: format!("{name}/{file}"), mode, contents })
        };
        let mut entries = vec![read(platform.executable(), 0o755, binary)?];
        for file in ["CHANGELOG.md", "LICENSE-APACHE", "LICENSE-MIT"] {
            entries.push(read(file, 0o644, &release.root.join(file))?);
        }
        let archive = release.dist.join(file_name(release, *platform));
        match platform.os {
            "windows" => write_zip(&archive, &entries)?,
            _ => write_tarball(&archive, &entries)?,
        }
    }
    Ok(())
}

fn write_tarball(to: &Path, entries: &[Entry]) -> anyhow::Result<()> {
    let mut tar = tar::Builder::new(GzEncoder::new(File::create(to)?, Compression::default()));
    for entry in entries {
        let mut header = tar::Header::new_ustar();
        header.set_size(entry.contents.len() as u64);
        header.set_mode(entry.mode);
        header.set_mtime(MODIFIED);
        header.set_uid(0);
        header.set_gid(0);
        tar.append_data(&mut header, &entry.path, &*entry.contents)?;
    }
    tar.into_inner()?.finish()?;
    Ok(())
}

fn write_zip(to: &Path, entries: &[Entry]) -> anyhow::Result<()> {
    let mut zip = ZipWriter::new(File::create(to)?);
    for entry in entries {
        zip.start_file(&entry.path, SimpleFileOptions::default().unix_permissions(entry.mode))?;
        zip.write_all(&entry.contents)?;
    }
    zip.finish()?;
    Ok(())
}
