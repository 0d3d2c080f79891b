//! Checks that all packages of a release have the same version.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, ensure};

/// Each non-Rust manifest, and the text that precedes its version.
const MANIFESTS: &[(&str, &str)] = &[
    ("package.json", "\n  \"version\": \""),
    ("packages/go/binary.go", "const Version = \""),
    ("packages/java/integrations/pom.xml", "\n  <version>"),
    ("packages/java/integrations/quarkus/pom.xml", "\n    <version>"),
    ("packages/java/integrations/spring-kafka/pom.xml", "\n    <version>"),
    ("packages/java/integrations/testcontainers/pom.xml", "\n    <version>"),
    ("packages/java/pom.xml", "\n  <version>"),
    ("packages/javascript/package.json", "\n  \"version\": \""),
    ("packages/python/pyproject.toml", "\nversion = \""),
];

/// Fails if a package's version differs from the binary's, since the package would reject the
/// binary or warn.
pub(super) fn check_versions(root: &Path, version: &str) -> anyhow::Result<()> {
    for (manifest, before) in MANIFESTS {
        let text = fs::read_to_string(root.join(manifest)).with_context(|| (*manifest).to_owned())?;
        let (_, after) =
            text.split_once(before).with_context(|| format!("no version found in {manifest}"))?;
        let its = after.split(['"', '<']).next().unwrap_or_default();
        ensure!(its == version, "{manifest} has version {its}, but klamm has version {version}");
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_package_has_the_version_of_the_binary() {
        let root = klamm_tests::workspace::root();
        check_versions(&root, env!("CARGO_PKG_VERSION")).unwrap();
        let error = check_versions(&root, "9.9.9").unwrap_err().to_string();
        assert!(error.ends_with("but klamm has version 9.9.9"), "{error}");
    }
}
