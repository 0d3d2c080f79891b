//! The layout of the help: `-h` fits on one screen, and `--help` has all options in groups.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use clap::{Arg, Command};

/// A heading, with the ids of its options or the names of its commands.
pub(crate) struct Group {
    pub(crate) heading: &'static str,
    pub(crate) members: &'static [&'static str],
}

/// Methods for `#[command(...)]`. They override those of a flattened struct.
pub(crate) trait HelpLayout {
    /// Lists the options under headings, after those of earlier calls. An option that is in no
    /// group stays under `Options`.
    fn option_groups(self, groups: &[Group]) -> Self;

    /// Limits `-h` to the positional arguments and the options with these ids. It shows the first
    /// paragraph of their doc comments.
    fn main_options(self, ids: &[&str]) -> Self;

    /// Ends `-h` and `--help` with these command lines.
    fn examples(self, lines: &[&str]) -> Self;

    /// Lists the subcommands under headings, before the examples of an earlier call.
    fn command_groups(self, groups: &[Group]) -> Self;
}

impl HelpLayout for Command {
    // The headings appear in the order of their options. `mut_arg` would move each option to the
    // end too, but by shifting all others, which is a quarter of a start's instructions.
    fn option_groups(self, groups: &[Group]) -> Self {
        let mut options: Vec<Option<Arg>> = Vec::new();
        let mut positions: BTreeMap<String, usize> = BTreeMap::new();
        let command = self.mut_args(|option| {
            positions.insert(option.get_id().as_str().to_owned(), options.len());
            options.push(Some(option));
            Arg::default()
        });
        let mut grouped: Vec<Arg> = Vec::new();
        for group in groups {
            for id in group.members {
                let option = positions.get(*id).and_then(|position| options[*position].take());
                let option =
                    option.unwrap_or_else(|| panic!("no option has the id {id}, or two groups have it"));
                grouped.push(option.help_heading(group.heading));
            }
        }
        let mut ordered = options.into_iter().flatten().chain(grouped);
        command.mut_args(|placeholder| ordered.next().unwrap_or(placeholder))
    }

    fn main_options(self, ids: &[&str]) -> Self {
        for id in ids {
            debug_assert!(
                self.get_arguments().any(|option| option.get_id() == id),
                "no option has the id {id}"
            );
        }
        self.mut_args(|argument| {
            let is_main = argument.is_positional() || ids.contains(&argument.get_id().as_str());
            argument.hide_short_help(!is_main)
        })
    }

    fn examples(self, lines: &[&str]) -> Self {
        let mut text = heading(&self, "Examples");
        for line in lines {
            let _ = write!(text, "\n  {line}");
        }
        self.after_help(text)
    }

    // clap lists all subcommands under one heading, so this replaces its list.
    fn command_groups(self, groups: &[Group]) -> Self {
        let commands = command_list(&self, groups);
        let options = [
            format!("{}\n", heading(&self, "Options")),
            row(&self, "-h           ", "Print the main options of a command"),
            row(&self, "    --help   ", "Print all options of a command, as `klamm help COMMAND` does"),
            row(&self, "-V, --version", "Print the version"),
        ]
        .concat();
        let examples = self.get_after_help().map(|text| text.ansi().to_string()).unwrap_or_default();
        self.help_template("{about-with-newline}\n{usage-heading} {usage}{after-help}")
            .after_help(format!("{commands}{examples}"))
            .after_long_help(format!("{commands}{options}\n{examples}"))
    }
}

/// Formats the subcommands of the groups, each group followed by an empty line.
fn command_list(command: &Command, groups: &[Group]) -> String {
    let width = command.get_subcommands().map(|subcommand| subcommand.get_name().len()).max().unwrap_or(0);
    let mut list = String::new();
    for group in groups {
        let _ = writeln!(list, "{}", heading(command, group.heading));
        for name in group.members {
            // A build without the `http` feature has no `studio`.
            if let Some(about) = command.find_subcommand(name).and_then(Command::get_about) {
                list += &row(command, &format!("{name:width$}"), &about.ansi().to_string());
            }
        }
        list.push('\n');
    }
    list
}

/// Formats a heading in the style of clap's own.
fn heading(command: &Command, text: &str) -> String {
    let style = command.get_styles().get_header();
    format!("{style}{text}:{style:#}")
}

/// Formats a line with a command or an option, and its description.
fn row(command: &Command, name: &str, description: &str) -> String {
    let style = command.get_styles().get_literal();
    format!("  {style}{name}{style:#}  {description}\n")
}

#[cfg(test)]
mod tests {
    use clap::{CommandFactory as _, Parser as _};

    use super::*;
    use crate::Arguments;

    /// The size of one screen.
    const COLUMNS: usize = 100;
    const LINES: usize = 30;
    /// The maximum number of options under one heading.
    const GROUP_SIZE: usize = 12;

    /// Returns `klamm` and all of its subcommands.
    fn commands() -> Vec<Command> {
        let mut root = Arguments::command().term_width(COLUMNS);
        root.build();
        let (mut all, mut pending) = (Vec::new(), vec![root]);
        while let Some(command) = pending.pop() {
            pending.extend(subcommands(&command).cloned());
            all.push(command);
        }
        assert!(all.len() > 20);
        all
    }

    fn subcommands(command: &Command) -> impl Iterator<Item = &Command> {
        command.get_subcommands().filter(|command| command.get_name() != "help" && !command.is_hide_set())
    }

    fn name(command: &Command) -> String {
        command.get_bin_name().unwrap_or("klamm").to_owned()
    }

    #[test]
    fn short_help_fits_on_one_screen() {
        for mut command in commands() {
            let help = command.render_help().to_string();
            assert!(help.lines().count() <= LINES, "{} lines:\n{help}", help.lines().count());
            assert!(help.lines().all(|line| line.chars().count() <= COLUMNS), "{help}");
        }
    }

    #[test]
    fn every_command_has_examples_that_parse() {
        for mut command in commands() {
            for help in [command.render_help().to_string(), command.render_long_help().to_string()] {
                let (_, examples) = help.split_once("\nExamples:\n").unwrap_or_else(|| panic!("{help}"));
                for example in examples.lines() {
                    assert!(example.contains(&name(&command)), "{}: {example}", name(&command));
                    let words = shlex::split(example).unwrap().into_iter();
                    let words = words.skip_while(|word| word != "klamm").take_while(|word| word != "<");
                    if let Err(error) = Arguments::try_parse_from(words) {
                        panic!("{example}\n{error}");
                    }
                }
            }
        }
    }

    #[test]
    fn long_help_has_every_option_and_command() {
        for mut command in commands() {
            let help = command.render_long_help().to_string();
            let words: Vec<_> = help.split_whitespace().collect();
            let options = command.get_arguments().filter(|option| !option.is_hide_set());
            for long in options.filter_map(|option| option.get_long()) {
                assert!(words.contains(&format!("--{long}").as_str()), "--{long}:\n{help}");
            }
            for subcommand in subcommands(&command) {
                assert!(help.contains(&format!("\n  {} ", subcommand.get_name())), "{subcommand}:\n{help}");
            }
        }
    }

    #[test]
    fn long_lists_of_options_are_divided_into_groups() {
        for command in commands() {
            let options: Vec<_> = command.get_arguments().filter(|option| !option.is_hide_set()).collect();
            for heading in options.iter().map(|option| option.get_help_heading()) {
                let size = options.iter().filter(|option| option.get_help_heading() == heading).count();
                let heading = heading.unwrap_or("Options");
                assert!(
                    size <= GROUP_SIZE,
                    "{} has {size} options under {heading}; see `option_groups`",
                    name(&command)
                );
            }
        }
    }
}
