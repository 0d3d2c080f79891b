//! Embeds the WebAssembly engine, if `cargo xtask install` or `cargo xtask release` has built it.

use std::path::Path;
use std::{env, fs, io};

#[expect(clippy::disallowed_methods, reason = "a build script is not part of the core")]
fn main() {
    if env::var_os("CARGO_FEATURE_PAGE").is_none() {
        println!("cargo::rerun-if-changed=build.rs");
        return;
    }
    // A release identifies its engine, so that Cargo keeps the binaries if the engine is the same.
    println!("cargo::rerun-if-env-changed=ENGINE_SHA256");
    let is_release = env::var_os("ENGINE_SHA256").is_some();
    if !is_release {
        // Watch the directory, because the file may be missing. Cargo treats a missing file as
        // changed, and would rebuild everything that depends on this crate each time.
        println!("cargo::rerun-if-changed=.");
    }
    let engine = match fs::read("engine.html.gz") {
        Err(error) if error.kind() == io::ErrorKind::NotFound && !is_release => Vec::new(),
        read => read.expect("engine.html.gz is readable"),
    };
    let out = env::var_os("OUT_DIR").expect("cargo sets OUT_DIR");
    fs::write(Path::new(&out).join("engine"), engine).expect("OUT_DIR is writable");
}
