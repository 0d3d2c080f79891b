//! Makes the linker place the functions that a running cluster calls (`functions.txt`) next to each
//! other.
//!
//! The kernel maps code in 64 KiB chunks, and the CPU translates addresses by page. A few thousand
//! small functions scattered over 12 MB would make most of the binary resident, and each request
//! would touch more pages.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs};

const LIST: &str = "functions.txt";
/// The profiles used for releases and benchmarks. Ordering adds a minute of link time, which is too
/// slow for the other profiles.
const PROFILES: [&str; 2] = ["dist", "measured"];

fn main() {
    println!("cargo::rerun-if-changed={LIST}");
    println!("cargo::rerun-if-changed=build.rs");
    let out_dir = PathBuf::from(env::var_os("OUT_DIR").expect("cargo sets OUT_DIR"));
    let is_linux = env::var("CARGO_CFG_TARGET_OS").is_ok_and(|system| system == "linux");
    if is_linux && PROFILES.iter().any(|name| is_profile(&out_dir, name)) && has_default_linker() {
        let list = fs::read_to_string(LIST).expect("functions.txt is next to build.rs");
        let script = out_dir.join("functions.ld");
        fs::write(&script, linker_script(&list)).expect("OUT_DIR is writable");
        println!("cargo::rustc-link-arg-bin=klamm=-T{}", script.display());
    }
}

/// Returns whether the build uses `profile`. Cargo reports only the built-in profile that it
/// inherits from, so this checks the path `target/PROFILE/build/PACKAGE/out`.
fn is_profile(out_dir: &Path, profile: &str) -> bool {
    out_dir.ancestors().nth(3).is_some_and(|out_dir| out_dir.ends_with(profile))
}

/// Returns whether the default linker is used. GNU ld and LLD understand the script, but a custom
/// linker such as mold may not.
fn has_default_linker() -> bool {
    let flags = env::var("CARGO_ENCODED_RUSTFLAGS").unwrap_or_default();
    env::var_os("RUSTC_LINKER").is_none() && !["link", "ld="].iter().any(|word| flags.contains(word))
}

/// Generates the linker script.
///
/// Each function has its own section, named after its symbol. Symbols end in a hash that changes
/// with the compiler version. In that case the exact names in the first half of the script match
/// nothing, and the wildcards in the second half match all instantiations of each function.
/// `INSERT` adds the script to the linker's default one.
fn linker_script(list: &str) -> String {
    let mut script = String::from("SECTIONS {\n  .text.klamm : {\n");
    let mut add = |name: &str| {
        writeln!(script, "    *(.text.{name} .text.unlikely.{name})")
            .expect("writing to a String cannot fail");
    };
    let names: Vec<&str> = list.lines().filter(|line| !line.starts_with('#') && !line.is_empty()).collect();
    names.iter().for_each(|name| add(name));
    let mut seen = BTreeSet::new();
    for (stem, _) in names.iter().filter_map(|name| name.rsplit_once("17h")) {
        if seen.insert(stem) {
            add(&format!("{stem}17h*"));
        }
    }
    script.push_str("  }\n} INSERT BEFORE .text;\n");
    script
}
