//! Checks that a binary can be loaded on its platform: its format, architecture and imports. For
//! macOS, this is the only check that a Linux host can do.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use anyhow::{Context as _, ensure};
use object::macho::{LC_CODE_SIGNATURE, LinkeditDataCommand, MH_TWOLEVEL};
use object::read::elf::{ElfFile64, ProgramHeader as _};
use object::read::macho::{LoadCommandVariant, MachHeader as _, MachOFile64};
use object::{Architecture, Endianness, Object as _};
use sha2::{Digest as _, Sha256};

use super::Platform;
use super::binary::OLDEST_MACOS;

/// The libraries that the binaries may import, because every installation of macOS or Windows 10
/// has them. A name that ends with `-` is a prefix.
const SYSTEM_LIBRARIES: &[&str] = &[
    "/usr/lib/libcharset.1.dylib",
    "/usr/lib/libiconv.2.dylib",
    "/usr/lib/libsystem.b.dylib",
    "advapi32.dll",
    "api-ms-win-",
    "bcrypt.dll",
    "bcryptprimitives.dll",
    "crypt32.dll",
    "kernel32.dll",
    "ncrypt.dll",
    "ntdll.dll",
    "secur32.dll",
    "shell32.dll",
    "userenv.dll",
    "ws2_32.dll",
];

pub(super) fn check(platform: Platform, binary: &Path) -> anyhow::Result<()> {
    let libraries = check_bytes(platform, &fs::read(binary)?)
        .with_context(|| format!("{} is not a valid binary for {platform}", binary.display()))?;
    eprintln!("==> {platform}: the format is valid; it imports {libraries:?}");
    Ok(())
}

/// Checks a binary, and returns the libraries that it imports.
fn check_bytes(platform: Platform, bytes: &[u8]) -> anyhow::Result<BTreeSet<String>> {
    let file = object::File::parse(bytes)?;
    let expected = if platform.arch == "aarch64" { Architecture::Aarch64 } else { Architecture::X86_64 };
    ensure!(file.architecture() == expected, "its architecture is {:?}", file.architecture());
    let mut libraries = match (platform.os, &file) {
        ("linux", object::File::Elf64(elf)) => return check_static(elf).map(|()| BTreeSet::new()),
        ("macos", object::File::MachO64(macho)) => check_macho(macho)?,
        ("windows", object::File::Pe64(_)) => BTreeSet::new(),
        _ => anyhow::bail!("its format is {:?}", file.format()),
    };
    for import in file.imports()? {
        let import = import?;
        ensure!(!import.library().is_empty(), "no library provides {:?}", import.name());
        libraries.insert(String::from_utf8_lossy(import.library()).to_lowercase());
    }
    for library in &libraries {
        let matches = |known: &&str| library == known || known.ends_with('-') && library.starts_with(known);
        ensure!(SYSTEM_LIBRARIES.iter().any(matches), "it needs {library}, which is not a system library");
    }
    Ok(libraries)
}

fn check_static(elf: &ElfFile64<'_>) -> anyhow::Result<()> {
    let mut headers = elf.elf_program_headers().iter();
    let is_dynamic = headers.any(|header| header.p_type(elf.endian()) == object::elf::PT_INTERP);
    ensure!(!is_dynamic, "it is linked dynamically");
    Ok(())
}

/// Checks the load commands, and returns the libraries that they load.
fn check_macho(file: &MachOFile64<'_>) -> anyhow::Result<BTreeSet<String>> {
    let endian = file.endian();
    ensure!(
        file.macho_header().flags(endian).contains(MH_TWOLEVEL),
        "its imports do not name their libraries"
    );
    let (mut libraries, mut oldest, mut is_signed) = (BTreeSet::new(), 0, false);
    for command in file.macho_load_commands()? {
        let command = command?;
        match command.variant()? {
            LoadCommandVariant::Dylib(library) => {
                let name = command.string(endian, library.dylib.name)?;
                libraries.insert(String::from_utf8_lossy(name).to_lowercase());
            }
            LoadCommandVariant::BuildVersion(version, _) => oldest = version.minos.get(endian).0,
            LoadCommandVariant::LinkeditData(signature) if command.cmd() == LC_CODE_SIGNATURE => {
                check_signature(file, signature)?;
                is_signed = true;
            }
            _ => {}
        }
    }
    let oldest = format!("{}.{}", oldest >> 16, oldest >> 8 & 0xff);
    ensure!(oldest == OLDEST_MACOS, "it requires macOS {oldest} instead of {OLDEST_MACOS}");
    let needs_signature = file.architecture() == Architecture::Aarch64;
    ensure!(is_signed || !needs_signature, "it has no code signature, which macOS requires on arm64");
    Ok(libraries)
}

/// Verifies the hash of each page in the signature's `CS_CodeDirectory`. macOS kills a process
/// whose pages do not match, for example because the binary was stripped after it was signed.
fn check_signature(file: &MachOFile64<'_>, command: &LinkeditDataCommand<Endianness>) -> anyhow::Result<()> {
    let (code, signature) = (file.data().split_at_checked(command.dataoff.get(file.endian()) as usize))
        .context("its code signature is missing")?;
    let field = |at: usize| {
        let bytes =
            signature.get(at..).and_then(<[u8]>::first_chunk).context("its signature is truncated")?;
        anyhow::Ok(u32::from_be_bytes(*bytes) as usize)
    };
    // The code directory is the first blob of the signature.
    let directory = field(16)?;
    ensure!(field(directory)? == 0xfade_0c02, "its signature has no code directory");
    let (hashes, page_size) = (directory + field(directory + 16)?, 1 << (field(directory + 36)? & 0xff));
    for (index, page) in code.chunks(page_size).enumerate() {
        let expected = signature.get(hashes + 32 * index..).and_then(|rest| rest.get(..32));
        ensure!(
            expected == Some(&Sha256::digest(page)[..]),
            "page {index} does not match its code signature"
        );
    }
    Ok(())
}

#[cfg(all(test, target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
mod tests {
    use super::*;

    #[test]
    fn dynamically_linked_or_foreign_binary_is_rejected() {
        let own = fs::read(std::env::current_exe().unwrap()).unwrap();
        let error = |platform| check_bytes(platform, &own).unwrap_err().to_string();
        assert_eq!(error(Platform::LINUX_X86_64), "it is linked dynamically");
        assert_eq!(error(Platform::LINUX_AARCH64), "its architecture is X86_64");
        assert_eq!(error(Platform::MACOS_X86_64), "its format is Elf");
    }
}
