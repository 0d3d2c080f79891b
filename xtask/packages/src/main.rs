//! `cargo xtask codegen packages`: generates the step and fault methods of each language package,
//! with their doc comments, from the scenario grammar.
//!
//! This is a separate crate so that `xtask` builds without klamm, some of whose code it generates.

mod go;
mod java;
mod python;
mod rust;
mod shared;
mod typescript;

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

/// Returns the path and the contents of every generated file.
fn files() -> impl Iterator<Item = (PathBuf, String)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let files = [go::files(), java::files(), python::files(), rust::files(), typescript::files()];
    files.into_iter().flatten().map(move |(path, text)| (root.join(path), text))
}

fn main() -> Result<()> {
    for (path, text) in files() {
        // Rewriting an unchanged file would trigger a rebuild.
        if !is_up_to_date(&path, &text) {
            fs::write(&path, text).with_context(|| format!("cannot write {}", path.display()))?;
        }
    }
    Ok(())
}

fn is_up_to_date(path: &Path, text: &str) -> bool {
    fs::read_to_string(path).is_ok_and(|current| current == text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_files_are_up_to_date() {
        let stale: Vec<_> =
            files().filter(|(path, text)| !is_up_to_date(path, text)).map(|(path, _)| path).collect();
        assert!(stale.is_empty(), "{stale:#?} are out of date; run `cargo xtask codegen packages`");
    }
}
