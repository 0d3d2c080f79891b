//! Checks that no crate depends on a crate of a later group.

use std::path::Path;

/// The directories in `crates/`, in the order in which data flows.
const GROUPS: [&str; 6] = ["kafka", "cluster", "diagnosis", "scenario", "tools", "support"];
/// The crates that are directly in `crates/`. They come after all groups.
const ENTRY_POINTS: [&str; 3] = ["klamm", "klamm-cli", "klamm-process"];

/// Checks the manifest whose path from the root is `name`.
pub(crate) fn check(root: &Path, name: &str, manifest: &str, violations: &mut Vec<String>) {
    let Some(path) = name.strip_prefix("crates/") else { return };
    let directory = path.split('/').next().unwrap_or_default();
    if ENTRY_POINTS.contains(&directory) {
        return;
    }
    let Some(level) = GROUPS.iter().position(|group| *group == directory) else {
        violations.push(format!("{name}: move the crate to one of the groups {}", GROUPS.join(", ")));
        return;
    };
    for dependency in own_dependencies(manifest) {
        let has_it = |group: &&str| root.join("crates").join(group).join(dependency).is_dir();
        if !GROUPS[..=level].iter().any(has_it) {
            violations.push(format!(
                "{name}: `{dependency}` is neither in `{directory}` nor in an earlier group; let the caller \
                 pass in what this crate needs from it"
            ));
        }
    }
}

/// Returns the dependencies on klamm's crates, apart from those of the tests.
fn own_dependencies(manifest: &str) -> Vec<&str> {
    let (mut names, mut is_dependency) = (Vec::new(), false);
    for line in manifest.lines() {
        if line.starts_with('[') {
            is_dependency = line.ends_with("dependencies]") && !line.ends_with("dev-dependencies]");
        } else if is_dependency && line.starts_with("klamm") {
            names.extend(line.split(['.', ' ']).next());
        }
    }
    names
}

#[cfg(test)]
mod tests {
    use klamm_tests::workspace;

    use super::*;

    fn violations(name: &str, manifest: &str) -> Vec<String> {
        let mut violations = Vec::new();
        check(&workspace::root(), name, manifest, &mut violations);
        violations
    }

    #[test]
    fn dependency_on_a_later_group_is_reported() {
        let manifest = "[dependencies]\nklamm-log.workspace = true\nklamm-diagnosis = { workspace = true }\n\
                        [dev-dependencies]\nklamm-http.workspace = true\n";
        let [violation] = &violations("crates/cluster/klamm-world/Cargo.toml", manifest)[..] else {
            panic!()
        };
        assert!(violation.contains("`klamm-diagnosis` is neither in `cluster`"), "{violation}");
        assert_eq!(violations("crates/diagnosis/klamm-diagnosis/Cargo.toml", manifest), [""; 0]);
        assert_eq!(violations("crates/klamm/Cargo.toml", manifest), [""; 0]);
    }

    #[test]
    fn crate_outside_the_groups_is_reported() {
        assert_eq!(violations("crates/klamm-new/Cargo.toml", "").len(), 1);
    }
}
