//! The value of `--service`, `--dependency` and `--ready`.

use std::convert::Infallible;
use std::str::FromStr;

use klamm_server::plan::is_process_name;

/// A shell command, which may follow `NAME: ` as in a Procfile.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NamedCommand {
    /// The name, or an empty string.
    pub name: String,
    pub script: String,
}

impl FromStr for NamedCommand {
    type Err = Infallible;

    fn from_str(text: &str) -> Result<Self, Infallible> {
        let (name, script) =
            text.split_once(": ").filter(|(name, _)| is_process_name(name)).unwrap_or(("", text));
        Ok(Self { name: name.to_owned(), script: script.to_owned() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_word_before_a_colon_and_a_space_is_a_name() {
        let name = |text: &str| text.parse::<NamedCommand>().unwrap().name;
        assert_eq!(name("order-api: ./api --title 'a: b'"), "order-api");
        for unnamed in ["PORT=1 ./api", "echo a: b", r"C:\api.exe", "./a: b", ": b"] {
            assert_eq!(name(unnamed), "", "{unnamed}");
        }
    }
}
