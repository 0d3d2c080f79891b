//! Embeds the web UI in the binary, if it was built beforehand with `cargo xtask studio --keep`.

use std::path::Path;
use std::{env, fs};

fn main() {
    // Watch the directory, because the file may be missing. Cargo treats a missing file as changed,
    // and would rebuild everything that depends on this crate each time.
    println!("cargo::rerun-if-changed=.");
    let page = fs::read("page.html.gz").unwrap_or_default();
    let out = env::var_os("OUT_DIR").expect("cargo sets OUT_DIR");
    fs::write(Path::new(&out).join("page"), page).expect("OUT_DIR is writable");
}
