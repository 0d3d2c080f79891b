//! `cargo xtask tidy`: repository conventions that the compiler does not enforce.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail};

use crate::{crate_groups, terminology};

/// The maximum width of a comment line, except for table rows.
const COMMENT: usize = 100;
/// Patterns banned from Rust files. Each is split in two so that this file passes the check.
const BANNED: &[(&str, &str, &str)] = &[
    ("to", "do!(", "finish it"),
    ("unimple", "mented!(", "finish it"),
    ("TO", "DO", "do it, or open an issue"),
    ("FIX", "ME", "fix it, or open an issue"),
    ("#[ig", "nore]", "give the `cargo xtask test` command that runs the test as the reason"),
    ("#[al", "low(", "use #[expect(…, reason = \"…\")]"),
    ("#![al", "low(", "use #![expect(…, reason = \"…\")]"),
];

/// The settings of a library that has no tests of that kind.
const NO_UNIT_TESTS: &str = "test = false";
const NO_DOC_TESTS: &str = "doctest = false";

/// The broker's layers, lowest first. Each may depend only on earlier ones.
const BROKER: &[&str] = &[
    "config",
    "storage",
    "controller_link",
    "quota",
    "services",
    "auth_helper",
    "sasl",
    "replication",
    "log_maintenance",
    "share",
    "telemetry",
    "coordinators",
    "components",
    "publisher",
    "handlers",
    "timer_priority",
    "broker",
    "introspection",
];

/// Runs all checks and reports every violation.
pub(crate) fn check(root: &Path) -> anyhow::Result<()> {
    let mut violations = Vec::new();
    let mut rust = Vec::new();
    let mut markdown = Vec::new();
    let mut clippy = Vec::new();
    let mut manifests = Vec::new();
    walk(root, &mut |path| match path.extension().and_then(|extension| extension.to_str()) {
        Some("rs") => rust.push(path.to_owned()),
        Some("md") => markdown.push(path.to_owned()),
        _ => match path.file_name().and_then(|name| name.to_str()) {
            Some("clippy.toml") => clippy.push(path.to_owned()),
            Some("Cargo.toml") => manifests.push(path.to_owned()),
            _ => {}
        },
    })?;
    if rust.is_empty() {
        bail!("{} contains no Rust files", root.display());
    }
    for path in &rust {
        let (name, text) = (relative(root, path), read(path)?);
        check_rust(&name, &text, &mut violations);
        terminology::check_source(&name, &text, &mut violations);
        if let Some(module_path) = name.strip_prefix("crates/kafka/klamm-broker/src/") {
            check_layer(&name, module_path, &text, &mut violations);
        }
    }
    for path in &markdown {
        let text = read(path)?;
        check_links(root, path, &text, &mut violations);
        check_not_empty(&relative(root, path), &text, &mut violations);
        terminology::check_markdown(&relative(root, path), &text, &mut violations);
    }
    check_clippy(root, &clippy, &mut violations)?;
    for path in manifests.iter().filter(|path| is_member(root, path)) {
        let text = read(path)?;
        if !text.contains("[lints]\nworkspace = true") {
            violations.push(format!(
                "{}: a workspace member must inherit the workspace lints",
                relative(root, path)
            ));
        }
        check_tests_are_built(root, path, &rust, &mut violations)?;
        crate_groups::check(root, &relative(root, path), &text, &mut violations);
    }
    if violations.is_empty() { Ok(()) } else { bail!("untidy:\n  {}", violations.join("\n  ")) }
}

/// Checks that a library has no tests of a kind that its manifest turns off to save build time.
fn check_tests_are_built(
    root: &Path,
    manifest: &Path,
    rust: &[PathBuf],
    violations: &mut Vec<String>,
) -> anyhow::Result<()> {
    let sources = manifest.with_file_name("src");
    let settings = read(manifest)?;
    let is_built_by_core_tests =
        read(&root.join("tests/core/Cargo.toml"))?.contains(&format!("{}/lib.rs", relative(root, &sources)));
    for path in rust.iter().filter(|path| path.starts_with(&sources)) {
        for setting in settings_that_hide_tests(&settings, &read(path)?) {
            if setting != NO_UNIT_TESTS || !is_built_by_core_tests {
                let name = relative(root, path);
                violations
                    .push(format!("{name}: its tests do not run; remove `{setting}` from its manifest"));
            }
        }
    }
    Ok(())
}

fn settings_that_hide_tests(manifest: &str, source: &str) -> Vec<&'static str> {
    let mut settings = Vec::new();
    for (setting, starts) in
        [(NO_UNIT_TESTS, ["#[test]", "#[tokio::test"]), (NO_DOC_TESTS, ["/// ```", "//! ```"])]
    {
        let is_set = manifest.lines().any(|line| line == setting);
        let is_test = |line: &str| starts.iter().any(|start| line.trim_start().starts_with(start));
        if is_set && source.lines().any(is_test) {
            settings.push(setting);
        }
    }
    settings
}

fn check_rust(name: &str, text: &str, violations: &mut Vec<String>) {
    if !text.trim_start().starts_with("//!") {
        violations.push(format!("{name}: a module must start with a `//!` comment"));
    }
    for (number, line) in text.lines().enumerate() {
        let is_row = line.contains("//! |") || line.contains("/// |");
        if line.trim_start().starts_with("//") && !is_row && line.chars().count() > COMMENT {
            violations.push(format!("{name}:{}: a comment has more than {COMMENT} columns", number + 1));
        }
        for (head, tail, instead) in BANNED {
            let banned = format!("{head}{tail}");
            if line.contains(&banned) {
                violations.push(format!("{name}:{}: `{banned}`: {instead}", number + 1));
            }
        }
    }
}

/// Checks that a broker module depends only on lower layers.
fn check_layer(name: &str, module_path: &str, text: &str, violations: &mut Vec<String>) {
    let part = module_path.split(['/', '.']).next().unwrap_or_default();
    if part == "lib" {
        return;
    }
    let Some(level) = BROKER.iter().position(|known| *known == part) else {
        violations.push(format!("{name}: add to `BROKER` ({}) the layer `{part}`", file!()));
        return;
    };
    for (number, line) in text.lines().enumerate() {
        let code = line.split("//").next().unwrap_or_default();
        for named in code.split("crate::").skip(1) {
            let other = named.split(|c: char| !c.is_alphanumeric() && c != '_').next().unwrap_or_default();
            if !BROKER[..=level].contains(&other) {
                violations.push(format!(
                    "{name}:{}: `{part}` depends on `{other}`, which is not a lower layer. Pass \
                     `{part}` what it needs as an argument, or return an action for `broker.rs` to \
                     dispatch",
                    number + 1
                ));
            }
        }
    }
}

fn check_not_empty(name: &str, text: &str, violations: &mut Vec<String>) {
    if text.lines().all(|line| line.trim().is_empty() || line.starts_with('#')) {
        violations.push(format!("{name}: the page has no text; write it, or delete it"));
    }
}

/// Checks that relative links point to existing files.
fn check_links(root: &Path, path: &Path, text: &str, violations: &mut Vec<String>) {
    for (number, line) in text.lines().enumerate() {
        for part in line.split("](").skip(1) {
            let target = part.split([')', '#', ' ']).next().unwrap_or_default();
            if target.is_empty() || target.contains("://") || target.starts_with("mailto:") {
                continue;
            }
            let directory = path.parent().unwrap_or(root);
            if !directory.join(target).exists() {
                let name = relative(root, path);
                violations.push(format!("{name}:{}: broken link to {target}", number + 1));
            }
        }
    }
}

/// Checks that each sans-IO crate has the same full `clippy.toml`, since a crate's file replaces
/// the root's.
fn check_clippy(root: &Path, paths: &[PathBuf], violations: &mut Vec<String>) -> anyhow::Result<()> {
    let crates: Vec<_> = paths.iter().filter(|path| path.starts_with(root.join("crates"))).collect();
    for name in crate::check::CORE {
        if !crates.iter().any(|path| path.ends_with(Path::new(name).join("clippy.toml"))) {
            violations.push(format!("{name} has no clippy.toml of its own"));
        }
    }
    let Some((first, others)) = crates.split_first() else { return Ok(()) };
    let expected = read(first)?;
    for path in others {
        if read(path)? != expected {
            violations.push(format!("{} differs from {}", relative(root, path), relative(root, first)));
        }
    }
    Ok(())
}

/// Returns whether a manifest belongs to a workspace member, as opposed to the root or a standalone
/// package.
fn is_member(root: &Path, path: &Path) -> bool {
    let name = relative(root, path);
    let depth = name.matches('/').count();
    (name.starts_with("crates/") && (2..=3).contains(&depth))
        || (depth == 1 && (name.starts_with("tests/") || name.starts_with("xtask/")))
}

/// Visits all repository files in order, skipping build output, dependencies and hidden files.
fn walk(directory: &Path, visit: &mut impl FnMut(&Path)) -> anyhow::Result<()> {
    let mut entries: Vec<_> = fs::read_dir(directory)
        .with_context(|| directory.display().to_string())?
        .collect::<Result<_, _>>()?;
    entries.sort_by_key(fs::DirEntry::path);
    for entry in entries {
        let name = entry.file_name();
        let name = name.to_string_lossy();
        let left_out =
            name.starts_with('.') || matches!(&*name, "target" | "node_modules" | "corpus" | "__pycache__");
        if left_out {
            continue;
        }
        if entry.file_type()?.is_dir() {
            walk(&entry.path(), visit)?;
        } else {
            visit(&entry.path());
        }
    }
    Ok(())
}

fn read(path: &Path) -> anyhow::Result<String> {
    fs::read_to_string(path).with_context(|| path.display().to_string())
}

fn relative(root: &Path, path: &Path) -> String {
    path.strip_prefix(root).unwrap_or(path).display().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detects_violations_in_rust_file() {
        let mut violations = Vec::new();
        check_rust("a.rs", &format!("fn a() {{ {}{}) }}", "to", "do!("), &mut violations);
        assert_eq!(violations.len(), 2, "{violations:?}");
        violations.clear();
        check_rust("a.rs", "//! What it is for.\n\nfn a() {}\n", &mut violations);
        assert_eq!(violations, [""; 0]);
    }

    #[test]
    fn detects_tests_that_a_manifest_turns_off() {
        let source = "/// ```\n/// #[test]\n/// ```\nfn a() {}";
        assert_eq!(settings_that_hide_tests("test = false\ndoctest = false", source), [NO_DOC_TESTS]);
        assert_eq!(settings_that_hide_tests("test = false", "  #[test]"), [NO_UNIT_TESTS]);
        assert_eq!(settings_that_hide_tests("doctest = false", "  #[test]"), [""; 0]);
    }

    #[test]
    fn detects_broker_layering_violation() {
        let mut violations = Vec::new();
        let text =
            "use crate::config::BrokerConfig;\n// crate::share\nuse crate::replication::Replication;\n";
        check_layer("storage/mod.rs", "storage/mod.rs", text, &mut violations);
        assert_eq!(violations.len(), 1, "{violations:?}");
        assert!(
            violations[0].starts_with("storage/mod.rs:3: `storage` depends on `replication`"),
            "{violations:?}"
        );
        violations.clear();
        check_layer("broker.rs", "broker.rs", text, &mut violations);
        assert_eq!(violations, [""; 0]);
        check_layer("new/mod.rs", "new/mod.rs", text, &mut violations);
        assert_eq!(violations.len(), 1, "a module missing from the layer list is reported");
    }

    #[test]
    fn detects_page_without_text() {
        let mut violations = Vec::new();
        for text in ["", "# Title\n\n", "# Title\n\nText.\n"] {
            check_not_empty("a.md", text, &mut violations);
        }
        assert_eq!(violations.len(), 2, "{violations:?}");
    }

    #[test]
    fn detects_broken_link() {
        let directory = tempfile::tempdir().unwrap();
        fs::write(directory.path().join("here.md"), "").unwrap();
        let page = directory.path().join("page.md");
        let mut violations = Vec::new();
        let text = "[a](here.md#part) [b](https://example.org/x) [c](gone.md)";
        check_links(directory.path(), &page, text, &mut violations);
        assert_eq!(violations, ["page.md:1: broken link to gone.md"]);
    }
}
