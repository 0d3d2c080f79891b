//! The command that reproduces a failure.

use std::ffi::OsString;

use klamm_common::shell::quote;
use klamm_explore::Language;
use klamm_explore::supervisor::exploration::program;
use klamm_server::plan::Plan;

use super::arguments::SEARCH_OPTIONS;

/// Returns the command that replays `plan` in a test. `arguments` are those after `klamm explore`.
pub(super) fn command(
    plan: &Plan,
    test: Option<&str>,
    as_configured: bool,
    arguments: impl IntoIterator<Item = OsString>,
) -> String {
    let mut words = vec![format!("klamm explore --replay {plan}")];
    words.extend(test.map(|id| format!("--test {}", quote(id))));
    words.extend(as_configured.then(|| "--as-configured".to_owned()));
    let mut arguments = arguments.into_iter().map(|word| word.to_string_lossy().into_owned());
    while let Some(word) = arguments.next().filter(|word| word != "--") {
        let name = word.strip_prefix("--").and_then(|option| option.split('=').next());
        match SEARCH_OPTIONS.iter().find(|(option, _)| Some(*option) == name) {
            Some((_, true)) if !word.contains('=') => drop(arguments.next()),
            Some(_) => {}
            None => words.push(quote(&word)),
        }
    }
    let command = Vec::from_iter(arguments.map(|word| quote(&word)));
    words.extend((!command.is_empty()).then(|| "--".to_owned()).into_iter().chain(command));
    words.join(" ")
}

/// Returns the language that a command suggests.
pub(super) fn language(command: &[OsString]) -> Option<Language> {
    command.iter().find_map(|word| match program(word) {
        "pytest" | "tox" => Some(Language::Python),
        "mvn" | "mvnw" | "gradle" | "gradlew" => Some(Language::Java),
        "go" | "gotestsum" => Some(Language::Go),
        "node" | "npm" | "npx" | "pnpm" | "yarn" | "jest" | "vitest" => Some(Language::JavaScript),
        "cargo" => Some(Language::Rust),
        name => name.starts_with("python").then_some(Language::Python),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn command_keeps_the_cluster_options_and_quotes_the_words() {
        let plan = "lose-response@EndTxn:shop:1".parse().unwrap();
        let words = ["--jobs", "2", "--json", "--depth=2", "--service", "echo 'a'", "--", "t", "--json", ""];
        assert_eq!(
            command(&plan, Some("a b"), false, words.map(OsString::from)),
            r"klamm explore --replay lose-response@EndTxn:shop:1 --test 'a b' --service 'echo '\''a'\''' -- t --json ''"
        );
        assert!(command(&plan, Some("it's\ntwo\u{1}"), false, []).ends_with(r"--test $'it\'s\ntwo\001'"));
    }
}
