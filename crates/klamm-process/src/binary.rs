//! Locates the klamm binary and checks its version.

use std::env;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Once;

use crate::platform::is_executable;
use crate::{Error, ErrorKind};

/// The version of this crate, which the binary's version should match.
const VERSION: &str = env!("CARGO_PKG_VERSION");

const INSTALL_HINT: &str = "build it with `cargo build` in a checkout of klamm, then add target/debug to the PATH, \
     or set the environment variable KLAMM to the binary's path";

/// Returns the binary that `KLAMM` names, or else `klamm` on the `PATH`.
pub(crate) fn find() -> Result<PathBuf, Error> {
    find_in(env::var_os("KLAMM"), env::var_os("PATH"))
}

fn find_in(named: Option<OsString>, path: Option<OsString>) -> Result<PathBuf, Error> {
    let named = named.filter(|name| !name.is_empty());
    let name = named.as_deref().unwrap_or_else(|| OsStr::new("klamm"));
    let found = if Path::new(name).components().count() > 1 {
        executable(PathBuf::from(name))
    } else {
        let mut dirs = path.iter().flat_map(env::split_paths);
        dirs.find_map(|dir| executable(dir.join(name)))
    };
    found.ok_or_else(|| {
        Error::new(
            ErrorKind::StartFailed,
            match &named {
                Some(named) => format!(
                    "the environment variable KLAMM is set to {}, which is not an executable file; \
                 {INSTALL_HINT}",
                    named.display()
                ),
                None => format!("klamm was not found on the PATH; {INSTALL_HINT}"),
            },
        )
    })
}

/// Returns the file if it is executable. On Windows, its name may lack `.exe`.
fn executable(file: PathBuf) -> Option<PathBuf> {
    [file.with_added_extension(env::consts::EXE_EXTENSION), file].into_iter().find(|it| is_executable(it))
}

/// Prints a warning, once per process, if the binary's version differs from this crate's.
pub(crate) fn warn_on_version_mismatch(program: &str) {
    static ONCE: Once = Once::new();
    if let Some(warning) = warning(program) {
        ONCE.call_once(|| eprintln!("warning: {warning}"));
    }
}

/// Adds the version warning to a startup error if the binary's version differs, because that may be
/// the cause.
pub(crate) fn add_version_hint(program: &Path, error: Error) -> Error {
    let output = Command::new(program).arg("--version").output();
    let output =
        output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default();
    match output.trim().strip_prefix("klamm ").and_then(warning) {
        Some(warning) => Error::new(ErrorKind::StartFailed, format!("{error}\n{warning}")),
        None => error,
    }
}

fn warning(program: &str) -> Option<String> {
    (program != VERSION).then(|| {
        format!(
            "the klamm binary has version {program}, but the klamm-process crate has version \
             {VERSION}, so features that only one of them supports will fail. Use version {program} of \
             the crate, or set the environment variable KLAMM to a binary of version {VERSION}"
        )
    })
}

#[cfg(all(test, unix))]
mod tests {
    use std::fs;
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn klamm_variable_takes_precedence_over_path() {
        let dir = env::temp_dir().join(format!("klamm-process-{}", std::process::id()));
        fs::create_dir_all(&dir).unwrap();
        for name in ["klamm", "named"] {
            fs::write(dir.join(name), "#!/bin/sh\n").unwrap();
            fs::set_permissions(dir.join(name), fs::Permissions::from_mode(0o700)).unwrap();
        }
        let path = Some(dir.clone().into_os_string());
        let found = |named: Option<OsString>| find_in(named, path.clone()).unwrap();
        assert_eq!(found(None), dir.join("klamm"));
        assert_eq!(found(Some(OsString::new())), dir.join("klamm"));
        assert_eq!(found(Some("named".into())), dir.join("named"));
        assert_eq!(found(Some(dir.join("named").into())), dir.join("named"));
        fs::remove_dir_all(&dir).unwrap();
    }

    #[test]
    fn missing_binary_error_includes_install_hint() {
        for (named, expected) in [
            (None, "klamm was not found on the PATH; build it with `cargo build`"),
            (
                Some("/nowhere/klamm".into()),
                "KLAMM is set to /nowhere/klamm, which is not an executable file; build it",
            ),
        ] {
            let error = find_in(named, Some("/nowhere".into())).unwrap_err();
            assert_eq!(error.kind(), crate::ErrorKind::StartFailed);
            assert!(error.to_string().contains(expected), "{error}");
        }
    }

    #[test]
    fn version_mismatch_produces_warning() {
        assert_eq!(warning(VERSION), None);
        assert!(warning("9.8.7").is_some_and(|text| text.contains("Use version 9.8.7 of the crate")));
    }
}
