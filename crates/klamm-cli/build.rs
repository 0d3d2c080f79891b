//! Links the binary at a fixed address on Linux, as the released binaries are.
//!
//! The loader otherwise applies 150,000 relocations at each start, and copies the pages that they
//! are in.

use std::env;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let target = |name: &str| env::var(format!("CARGO_CFG_TARGET_{name}")).unwrap_or_default();
    // The linker's options for a static binary already determine its addresses.
    let is_static = target("FEATURE").split(',').any(|feature| feature == "crt-static");
    if target("OS") == "linux" && target("ENV") == "gnu" && !is_static {
        println!("cargo::rustc-link-arg-bins=-no-pie");
    }
}
