//! The git repository that hosts a release.

/// A repository without its scheme, such as `github.com/acme/klamm`.
#[derive(Debug, Clone)]
pub(super) struct Home(String);

impl Home {
    /// Parses a repository, which must be valid as the start of a Go module's path.
    pub(super) fn parse(text: &str) -> Result<Self, String> {
        let is_element = |element: &str| {
            let is_allowed = |character: char| character.is_ascii_alphanumeric() || "._-".contains(character);
            element.starts_with(|first: char| first.is_ascii_alphanumeric())
                && !element.ends_with('.')
                && element.chars().all(is_allowed)
        };
        let is_host = |host: &str| host.contains('.') && !host.contains('_') && host == host.to_lowercase();
        if text.split('/').all(is_element) && text.split_once('/').is_some_and(|(host, _)| is_host(host)) {
            return Ok(Self(text.to_owned()));
        }
        Err("expected a lowercase host name with a dot, followed by the repository's path, such as \
             github.com/acme/klamm; omit the scheme and the port"
            .to_owned())
    }

    /// Returns the repository's web address.
    pub(super) fn url(&self) -> String {
        // The suffix shows Go where the repository's path ends, on a host that it does not know.
        format!("https://{}", self.0.trim_end_matches(".git"))
    }

    /// Returns the path of the Go module. Go looks for its versions in the tags `packages/go/v*`.
    pub(super) fn go_module(&self) -> String {
        format!("{}/packages/go", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn git_suffix_is_only_in_the_module_path() {
        let home = Home::parse("git.acme.example/Tools/kafka/klamm.git").unwrap();
        assert_eq!(home.url(), "https://git.acme.example/Tools/kafka/klamm");
        assert_eq!(home.go_module(), "git.acme.example/Tools/kafka/klamm.git/packages/go");
    }

    #[test]
    fn home_that_go_would_reject_is_an_error() {
        for text in [
            "klamm",
            "acme/klamm",
            "github.com",
            "GitHub.com/acme/klamm",
            "https://github.com/acme/klamm",
            "git@github.com:acme/klamm",
            "git.acme.example:8443/klamm",
            "github.com/acme/klamm/",
            "github.com/../klamm",
        ] {
            assert!(Home::parse(text).unwrap_err().contains("such as github.com/acme/klamm"), "{text}");
        }
    }
}
