//! Derives safe file names from arbitrary user names.

/// File stems reserved for the files that all users share.
const RESERVED: [&str; 2] = ["ca", "truststore"];
/// Maximum stem length. Some file systems limit names to 255 bytes, including the suffix.
const MAX_LEN: usize = 64;

/// Returns a file stem for each user: the user name with unsafe characters replaced, made unique
/// even on case-insensitive file systems.
pub(super) fn file_stems<'a>(users: impl Iterator<Item = &'a str>) -> Vec<String> {
    let mut names: Vec<String> = Vec::new();
    for user in users {
        let safe = |c: char| if c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_') { c } else { '_' };
        let mut name: String = user.chars().take(MAX_LEN).map(safe).collect();
        if name.starts_with(['.', '-']) {
            name.insert(0, '_');
        }
        let is_free = |name: &str| {
            let is = |taken: &str| taken.eq_ignore_ascii_case(name);
            !RESERVED.into_iter().any(is) && !names.iter().any(|taken| is(taken))
        };
        let mut others = (2..).map(|n| format!("{name}-{n}"));
        let name = if is_free(&name) { Some(name.clone()) } else { others.find(|name| is_free(name)) };
        names.extend(name);
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_stems_are_safe_and_unique() {
        let names = |users: &[&str]| file_stems(users.iter().copied());
        assert_eq!(names(&["alice", "Alice", "bob.smith"]), ["alice", "Alice-2", "bob.smith"]);
        assert_eq!(
            names(&["ca", "../etc/passwd", "-x", "CA-2"]),
            ["ca-2", "_.._etc_passwd", "_-x", "CA-2-2"]
        );
        assert_eq!(names(&["jürgen", "j rgen", "j=rgen"]), ["j_rgen", "j_rgen-2", "j_rgen-3"]);
        assert_eq!(names(&[&"x".repeat(1000)])[0].len(), MAX_LEN);
    }
}
