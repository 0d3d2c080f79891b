//! klamm's engine for web pages, as WebAssembly.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};

use crate::workspace;

/// What it is compiled for.
pub const TARGET: &str = "wasm32-unknown-unknown";

/// Sees to it that the compiler has the target.
///
/// # Errors
/// When it has not, and cannot get it.
pub fn add_target() -> Result<()> {
    let sysroot = Command::new("rustc").args(["--print", "sysroot"]).output().context("rustc")?;
    let sysroot = String::from_utf8(sysroot.stdout)?;
    if Path::new(sysroot.trim()).join("lib/rustlib").join(TARGET).is_dir() {
        return Ok(());
    }
    let added = Command::new("rustup").args(["target", "add", TARGET]).status();
    ensure!(
        added.is_ok_and(|status| status.success()),
        "the compiler lacks the target {TARGET}, and `rustup target add {TARGET}` does not bring it"
    );
    Ok(())
}

/// For whom the engine is built: the name of its profile, and of its folder in `target`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Audience {
    profile: &'static str,
    folder: &'static str,
}

/// Those who download it: it is small.
pub const READERS: Audience = Audience { profile: "page", folder: "studio" };
/// Tests: it is there sooner.
pub const TESTS: Audience = Audience { profile: "page-test", folder: "studio-test" };

/// Builds the engine, and returns where it is: `klamm.wasm` in the audience's folder.
///
/// # Errors
/// When it does not compile.
pub fn build(audience: Audience) -> Result<PathBuf> {
    add_target()?;
    let root = workspace::root();
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    // Only here is it a module by itself. Elsewhere the crate is a library like any other.
    cargo.args(["rustc", "--locked", "--package", "klamm-wasm", "--lib", "--crate-type", "cdylib"]);
    cargo.args([
        "--target",
        TARGET,
        "--profile",
        audience.profile,
        "--message-format=json-render-diagnostics",
    ]);
    // Else the linker leaves room for larger numbers than there are: a fifteenth of the module.
    cargo.args(["--", "-C", "link-arg=--compress-relocations"]);
    let built = cargo.current_dir(&root).stderr(Stdio::inherit()).output().context("cargo")?;
    ensure!(built.status.success(), "klamm-wasm does not build for {TARGET}");
    let module = String::from_utf8(built.stdout)?.lines().rev().find_map(|line| {
        let message: serde_json::Value = serde_json::from_str(line).ok()?;
        let files = message["filenames"].as_array()?.iter().filter_map(|file| file.as_str());
        files.map(PathBuf::from).find(|file| file.extension().is_some_and(|extension| extension == "wasm"))
    });
    let module = module.context("cargo told of no module")?;
    let folder = root.join("target").join(audience.folder);
    std::fs::create_dir_all(&folder)?;
    let to = folder.join("klamm.wasm");
    replace(&to, &module)?;
    Ok(to)
}

/// Puts a copy of `file` in the place of `old`. Whoever reads that meanwhile has all of one of
/// them, and others may be doing the same.
fn replace(old: &Path, file: &Path) -> Result<()> {
    let next = tempfile::NamedTempFile::new_in(old.parent().context("a file without a folder")?)?;
    std::fs::copy(file, &next)?;
    Ok(next.into_temp_path().persist(old)?)
}

#[cfg(test)]
mod tests {
    #[test]
    fn tests_of_one_process_put_the_engine_in_its_place_at_once() {
        let folder = tempfile::tempdir().unwrap();
        let (old, file) = (folder.path().join("klamm.wasm"), folder.path().join("built"));
        std::fs::write(&file, "engine").unwrap();
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(|| (0..200).for_each(|_| super::replace(&old, &file).unwrap()));
            }
        });
        assert_eq!(std::fs::read_to_string(old).unwrap(), "engine");
    }
}
