//! File names for reports.

use std::sync::{Mutex, MutexGuard, PoisonError};

/// The maximum name length in bytes. File systems allow 255, including the extension.
const MAX_NAME_LEN: usize = 200;

/// The names in use by this process's live clusters.
static TAKEN: Mutex<Vec<String>> = Mutex::new(Vec::new());

fn taken() -> MutexGuard<'static, Vec<String>> {
    // The list stays consistent even if a thread panics while holding the lock.
    TAKEN.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A file name that is unique among this process's live clusters.
#[derive(Debug)]
pub(super) struct Name(String);

impl Name {
    /// Reserves a name based on the test's name. If the test has several clusters, all but the
    /// first get a numeric suffix.
    pub(super) fn reserve(test: &str) -> Self {
        let name = sanitize(test);
        let mut taken = taken();
        let (mut free, mut number) = (name.clone(), 1_u32);
        while taken.contains(&free) {
            number += 1;
            free = format!("{name}-{number}");
        }
        taken.push(free.clone());
        Self(free)
    }

    pub(super) fn as_str(&self) -> &str {
        &self.0
    }
}

impl Drop for Name {
    fn drop(&mut self) {
        taken().retain(|name| *name != self.0);
    }
}

/// Converts a test's name to one that all file systems and CI artifact stores accept:
/// `orders::survive` becomes `orders-survive`.
fn sanitize(test: &str) -> String {
    let is_word = |character: char| character.is_alphanumeric() || character == '_';
    let words: Vec<_> = test.split(|character| !is_word(character)).filter(|word| !word.is_empty()).collect();
    let name = words.join("-");
    // Truncate at the front, because the end of the name identifies the test.
    let from = (name.len().saturating_sub(MAX_NAME_LEN)..).find(|at| name.is_char_boundary(*at)).unwrap_or(0);
    if name.is_empty() { "cluster".to_owned() } else { name[from..].to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn test_names_are_sanitized_for_file_systems() {
        for (test, file) in [
            ("orders::survive::case_1", "orders-survive-case_1"),
            ("../../etc/passwd", "etc-passwd"),
            ("src/lib.rs - Cluster (line 7)", "src-lib-rs-Cluster-line-7"),
            ("größe", "größe"),
            ("::", "cluster"),
        ] {
            assert_eq!(sanitize(test), file);
        }
        let long = sanitize(&"ö".repeat(1_000));
        assert!(long.len() <= MAX_NAME_LEN && long.ends_with("ö"), "{long}");
    }

    #[test]
    fn each_cluster_of_a_test_gets_a_unique_name() {
        let [first, second] = [Name::reserve("a::test"), Name::reserve("a::test")];
        assert_eq!((first.as_str(), second.as_str()), ("a-test", "a-test-2"));
        drop(first);
        assert_eq!(Name::reserve("a::test").as_str(), "a-test");
    }
}
