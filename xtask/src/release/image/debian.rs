//! The pinned Debian packages that provide the image's shell and utilities (decision 0026).

use std::fs;
use std::io::Read as _;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, ensure};

use super::layer::{Layer, sha256};
use crate::release::call;

/// The checksums and file names of the packages, in the format of `sha256sum`.
const PINS: &str = "packages/image/kafka/debian-packages.sha256";
/// The directory of the downloaded packages.
const CACHE: &str = "target/release-tools/debian";

/// The programs to take from the packages, and their paths in the image.
const PROGRAMS: [(&str, &str); 3] =
    [("bin/bash", "usr/bin/bash"), ("bin/busybox", "usr/bin/busybox"), ("bin/nc.traditional", "usr/bin/nc")];
/// The prefixes of the libraries that these programs load.
const LIBRARIES: [&str; 4] = ["ld-linux-", "libc.so.", "libresolv.so.", "libtinfo.so."];

/// A pinned package.
struct Package {
    sha256: String,
    /// `NAME_VERSION_ARCHITECTURE.deb`, as apt names it.
    file: String,
}

impl Package {
    fn name(&self) -> &str {
        self.file.split('_').next().unwrap_or_default()
    }

    /// Returns the argument of `apt-get download`.
    fn selector(&self, architecture: &str) -> String {
        let version = self.file.split('_').nth(1).unwrap_or_default().replace("%3a", ":");
        format!("{}:{architecture}={version}", self.name())
    }

    fn verify(&self, path: &Path) -> anyhow::Result<()> {
        let actual = sha256(&fs::read(path)?);
        ensure!(
            actual == self.sha256,
            "{} has the checksum {actual}, but {PINS} expects {}; delete the file to download it again",
            path.display(),
            self.sha256
        );
        Ok(())
    }
}

/// Adds the programs, libraries, licenses and descriptions of the downloaded packages to a layer.
pub(super) fn install(root: &Path, architecture: &str, layer: &mut Layer) -> anyhow::Result<()> {
    for package in pins(&fs::read_to_string(root.join(PINS))?, architecture)? {
        let path = root.join(CACHE).join(&package.file);
        package.verify(&path)?;
        // Vulnerability scanners read these, and they name the source packages.
        layer.file(&format!("var/lib/dpkg/status.d/{}", package.name()), 0o644, dpkg_deb("--field", &path)?);
        let contents = dpkg_deb("--fsys-tarfile", &path)?;
        for entry in tar::Archive::new(&*contents).entries()? {
            let mut entry = entry?;
            let Some(to) = destination(entry.path()?.to_string_lossy().trim_start_matches("./")) else {
                continue;
            };
            if let Some(target) = entry.link_name()? {
                layer.link(&to, &target.to_string_lossy());
            } else if entry.header().entry_type().is_file() {
                let mut bytes = Vec::new();
                entry.read_to_end(&mut bytes)?;
                layer.file(&to, entry.header().mode()?, bytes);
            }
        }
    }
    Ok(())
}

fn pins(text: &str, architecture: &str) -> anyhow::Result<Vec<Package>> {
    let lines = text.lines().filter(|line| line.ends_with(&format!("_{architecture}.deb")));
    let packages = lines.filter_map(|line| line.split_once("  "));
    let packages: Vec<_> =
        packages.map(|(sha256, file)| Package { sha256: sha256.to_owned(), file: file.to_owned() }).collect();
    ensure!(!packages.is_empty(), "{PINS} has no packages for {architecture}");
    Ok(packages)
}

/// Returns where a file of a package belongs in the image, or `None` if it is not needed.
fn destination(path: &str) -> Option<String> {
    if let Some((_, to)) = PROGRAMS.iter().find(|(from, _)| *from == path) {
        return Some((*to).to_owned());
    }
    let name = path.rsplit('/').next()?;
    let is_needed = path.starts_with("lib") && LIBRARIES.iter().any(|prefix| name.starts_with(prefix))
        || path.starts_with("usr/share/doc/") && name == "copyright"
        || path.starts_with("usr/share/common-licenses/")
        || matches!(path, "etc/os-release" | "usr/lib/os-release");
    is_needed.then(|| path.to_owned())
}

/// Downloads the packages that are not in [`CACHE`] from the machine's apt sources. apt keeps its
/// lists in a temporary directory, so this needs no privileges and does not change the machine.
pub(super) fn download(root: &Path, architecture: &str) -> anyhow::Result<()> {
    let cache = &root.join(CACHE);
    let packages = pins(&fs::read_to_string(root.join(PINS))?, architecture)?;
    let missing: Vec<_> = packages.iter().filter(|package| !cache.join(&package.file).exists()).collect();
    if missing.is_empty() {
        return Ok(());
    }
    let state = tempfile::tempdir()?;
    fs::create_dir_all(state.path().join("lists/partial"))?;
    fs::create_dir_all(cache)?;
    let apt = || {
        let mut apt = Command::new("apt-get");
        let lists = state.path().join("lists");
        for option in [
            format!("Dir::State::Lists={}", lists.display()),
            format!("Dir::Cache={}", state.path().display()),
            format!("APT::Architectures::={architecture}"),
            "Acquire::Languages=none".to_owned(),
        ] {
            apt.arg("-o").arg(option);
        }
        apt.arg("-qq").current_dir(cache);
        apt
    };
    let selectors = missing.iter().map(|package| package.selector(architecture));
    call(apt().arg("update")).and_then(|()| call(apt().arg("download").args(selectors))).with_context(|| {
        let files: Vec<_> = missing.iter().map(|package| &*package.file).collect();
        format!(
            "cannot download {} with apt, which must have Debian 12's sources; copy the files from Debian's \
             snapshot archive to {}, or update {PINS} as packages/image/README.md describes",
            files.join(", "),
            cache.display()
        )
    })
}

fn dpkg_deb(action: &str, package: &Path) -> anyhow::Result<Vec<u8>> {
    let output = Command::new("dpkg-deb")
        .arg(action)
        .arg(package)
        .output()
        .context("cannot run dpkg-deb; install dpkg")?;
    ensure!(output.status.success(), "dpkg-deb: {}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(output.stdout)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_architectures_pin_the_same_versions() {
        let text = fs::read_to_string(klamm_tests::workspace::root().join(PINS)).unwrap();
        let selectors = |architecture| {
            pins(&text, architecture).unwrap().iter().map(|it| it.selector("any")).collect::<Vec<_>>()
        };
        assert_eq!(selectors("amd64"), selectors("arm64"));
        assert!(selectors("amd64").iter().any(|it| it.starts_with("busybox:any=1:")));
    }

    #[test]
    fn package_with_another_checksum_is_rejected() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let package = |contents: &[u8]| Package { sha256: sha256(contents), file: String::new() };
        package(b"").verify(file.path()).unwrap();
        let error = package(b"other").verify(file.path()).unwrap_err().to_string();
        assert!(error.contains("has the checksum e3b0c442"), "{error}");
    }
}
