//! The command and the code that reproduce a failure.

use std::ffi::OsString;
use std::path::Path;

use klamm_explore::Plan;

use super::arguments::SEARCH_OPTIONS;

/// Returns the command that replays `plan`. `arguments` are those after `klamm explore`.
pub(super) fn command(plan: &Plan, arguments: impl IntoIterator<Item = OsString>) -> String {
    let mut words = vec![format!("klamm explore --replay {plan}")];
    let mut arguments = arguments.into_iter().map(|word| word.to_string_lossy().into_owned());
    while let Some(word) = arguments.next().filter(|word| word != "--") {
        let name = word.strip_prefix("--").and_then(|option| option.split('=').next());
        match SEARCH_OPTIONS.iter().find(|(option, _)| Some(*option) == name) {
            Some((_, true)) if !word.contains('=') => drop(arguments.next()),
            Some(_) => {}
            None => words.push(quote(&word)),
        }
    }
    words.push("--".to_owned());
    words.extend(arguments.map(|word| quote(&word)));
    words.join(" ")
}

/// Quotes a word for a POSIX shell, if necessary.
fn quote(word: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "@%+=:,./_-".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', r"'\''"))
}

/// Returns the statement that injects the faults of `plan` into a test's own cluster, in the
/// language that the command suggests.
pub(super) fn snippet(plan: &Plan, command: &[OsString]) -> Option<String> {
    command.iter().filter_map(|word| Path::new(word).file_stem()?.to_str()).find_map(
        |program| match program {
            "pytest" | "python" | "python3" | "tox" => Some(format!("klamm.replay_fault(\"{plan}\")")),
            "mvn" | "mvnw" | "gradle" | "gradlew" => Some(format!("klamm.replayFault(\"{plan}\");")),
            "go" | "gotestsum" => Some(format!("cluster.ReplayFault(\"{plan}\")")),
            "node" | "npm" | "npx" | "pnpm" | "yarn" | "jest" | "vitest" => {
                Some(format!("await cluster.replayFault(\"{plan}\");"))
            }
            "cargo" => Some(format!("cluster.replay_fault(\"{plan}\")?;")),
            _ => None,
        },
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn command_keeps_the_cluster_options_and_quotes_the_words() {
        let plan = "lose-response@EndTxn:shop:1".parse().unwrap();
        let words = ["--jobs", "2", "--json", "--depth=2", "--service", "echo 'a'", "--", "t", "--json", ""];
        assert_eq!(
            command(&plan, words.map(OsString::from)),
            r"klamm explore --replay lose-response@EndTxn:shop:1 --service 'echo '\''a'\''' -- t --json ''"
        );
    }
}
