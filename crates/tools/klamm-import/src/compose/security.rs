//! Decides whether a part of a broker's command that klamm cannot follow may configure security.

use std::sync::LazyLock;

use regex::Regex;

use crate::compose::StringMap;
use crate::compose::shell::{OLD_CONTENTS, UNKNOWN};

/// The words of Kafka's security settings, in properties and in variables.
static WORDS: LazyLock<Regex> = LazyLock::new(|| {
    let words =
        "acl|allow.everyone|authorizer|jaas|principal|sasl|security.(?:inter|protocol)|ssl|super.users";
    Regex::new(&format!("(?i)(?:^|[^a-z])(?:{words})")).expect("the expression is valid")
});

/// Returns whether text has a word of a security setting.
pub(crate) fn is_mentioned(text: &str) -> bool {
    WORDS.is_match(text)
}

/// Returns whether a file may be a broker's configuration.
fn is_configuration(path: &str) -> bool {
    path.contains(".properties") && !path.contains("log4j")
}

/// Returns whether a file belongs to the scripts with which an image starts Kafka.
pub(crate) fn is_image_script(path: &str) -> bool {
    ["/etc/confluent/docker/", "/etc/kafka/docker/", "/opt/bitnami/scripts/"]
        .iter()
        .any(|start| path.starts_with(start))
        && !path.ends_with(".properties")
}

/// Returns whether a program may put text that klamm cannot see into the broker's files. The edits
/// of `sed` are among its arguments.
pub(crate) fn may_configure(words: &[String]) -> bool {
    let shows_edits = words[0].ends_with("sed") && !words.iter().any(|word| word.contains(UNKNOWN));
    !shows_edits && words[1..].iter().any(|word| is_configuration(word) || is_image_script(word))
}

/// Returns whether a file that the command has written, and that klamm does not apply, may
/// configure security.
pub(crate) fn may_be_in_file(path: &str, text: &str) -> bool {
    let mut lines = text.trim_start_matches(OLD_CONTENTS).lines();
    let has_unseen_line = lines.any(|line| line.starts_with(UNKNOWN));
    is_mentioned(text) || has_unseen_line && (is_configuration(path) || is_image_script(path))
}

/// Returns whether a variable whose value is not known may configure security. `all` has the values
/// of the other variables.
pub(crate) fn may_be_in_variable(name: &str, value: &str, all: &StringMap) -> bool {
    let has_listeners = all.contains_key("KAFKA_LISTENERS") || all.contains_key("KAFKA_CFG_LISTENERS");
    if name.ends_with("_ADVERTISED_LISTENERS") && has_listeners {
        return false;
    }
    // The listeners select the security protocols, and the options of the JVM name the JAAS file.
    let selects_security = name.ends_with("_LISTENERS") || name == "KAFKA_OPTS";
    let may_be_secured = value.starts_with(UNKNOWN) || all.values().any(|value| is_mentioned(value));
    is_mentioned(name) || is_mentioned(value) || selects_security && may_be_secured
}
