//! Builds shell commands that are safe to paste, whatever characters the topic and group names
//! contain.

use std::fmt::{Display, Write as _};

use crate::observed::Observed;

/// A builder for the command line of one of Kafka's tools.
#[derive(Debug, Clone)]
pub(crate) struct ToolCommand {
    text: String,
}

impl ToolCommand {
    /// Starts the command for a tool such as `kafka-topics`, with the options that connect it to
    /// the cluster.
    pub(crate) fn new(name: &str, cluster: &Observed) -> Self {
        Self { text: format!("{name}.sh") }.connect_to(cluster)
    }

    /// Starts the command for a tool that takes a subcommand before its options.
    pub(crate) fn with_subcommand(name: &str, subcommand: &str, cluster: &Observed) -> Self {
        Self { text: format!("{name}.sh {subcommand}") }.connect_to(cluster)
    }

    fn connect_to(self, cluster: &Observed) -> Self {
        let command = self.option("--bootstrap-server", &cluster.bootstrap);
        match &cluster.command_config {
            Some(file) => command.option("--command-config", file),
            None => command,
        }
    }

    /// Appends arguments without quoting them. They must not contain untrusted input.
    pub(crate) fn raw_args(mut self, raw_args: &str) -> Self {
        let _ = write!(self.text, " {raw_args}");
        self
    }

    /// Appends an option and its quoted value.
    pub(crate) fn option(mut self, option: &str, value: impl Display) -> Self {
        let _ = write!(self.text, " {option} {}", quote(&value.to_string()));
        self
    }

    pub(crate) fn text(self) -> String {
        self.text
    }
}

/// Quotes a shell argument. Control characters, which a terminal might interpret, are escaped with
/// the `$'…'` syntax of bash and zsh.
pub(crate) fn quote(word: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./:=,@%+".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        return word.to_owned();
    }
    if !word.chars().any(char::is_control) {
        return format!("'{}'", word.replace('\'', r"'\''"));
    }
    let mut quoted = "$'".to_owned();
    for c in word.chars() {
        match c {
            '\'' | '\\' => quoted.extend(['\\', c]),
            c if c.is_control() => {
                for byte in c.encode_utf8(&mut [0; 4]).bytes() {
                    let _ = write!(quoted, "\\x{byte:02x}");
                }
            }
            c => quoted.push(c),
        }
    }
    quoted + "'"
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[test]
    fn quoted_arguments_round_trip_through_bash() {
        let names =
            ["orders", "", "a b", "it's", "$(touch x)`id`", "a\nb\x1b[31m", "'\\\n", "ü\u{85}f", "*;&|"];
        for name in names {
            let command = format!("printf %s {}", quote(name));
            assert!(!command.contains(char::is_control), "{command:?}");
            let output = Command::new("bash").args(["-c", &command]).output().unwrap();
            assert_eq!(String::from_utf8(output.stdout).unwrap(), name, "{command}");
        }
    }
}
