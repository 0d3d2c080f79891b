//! Reports what a script has done, and the commands that are not applied.

use super::changes::{self, changes_cluster};
use super::frames::{Doubt, PROCESSES, Status};
use super::io::Entry;
use super::programs::{program_name, starts_kafka};
use super::variables::POSIX;
use super::{Shell, UNKNOWN};
use crate::compose::{StringMap, ToolError, security};

const MAX_PROBLEMS: usize = 100;
/// The maximum number of characters of a command in a warning.
const QUOTED_CHARS: usize = 200;
const ALTERNATIVE: &str = "use --topic or --records instead";

#[derive(Default)]
pub(crate) struct Report {
    pub(crate) problems: Vec<Problem>,
    pub(crate) launch: Launch,
    pub(crate) calls_tools: bool,
    /// The number of commands that change the cluster, or may do so.
    pub(crate) changes: usize,
    /// The warning for the first change of the cluster that was not applied.
    pub(crate) lost_change: Option<String>,
    /// Whether a program in front of the node's start was not run.
    pub(crate) skips_preparation: bool,
    /// The reason why the node may have a security setting that klamm cannot see.
    pub(crate) hides_security: Option<String>,
    /// The warning for the last command that made the rest of its process uncertain.
    pub(crate) last_unsupported: Option<String>,
    pub(crate) mentions_start: bool,
}

/// A command that failed or was not applied, or an assumption.
pub(crate) struct Problem {
    /// The warning, which contains no passwords.
    pub(crate) message: String,
    /// Whether this is only a program that is not run, and that shows no sign of changing the
    /// cluster.
    pub(crate) is_other_program: bool,
}

/// The start of a node, and the container's state at that time.
#[derive(Default, PartialEq)]
pub(crate) struct Launch {
    pub(crate) start: Option<Start>,
    pub(crate) variables: Option<StringMap>,
    /// The contents of the files that the script has written, by their paths in the container.
    pub(crate) written: StringMap,
}

/// A command that starts a node.
#[derive(PartialEq)]
pub(crate) enum Start {
    /// The image's own script, which reads the variables.
    Image,
    /// `kafka-server-start`, with the arguments after the properties file.
    Server {
        file: String,
        arguments: Vec<String>,
    },
    Redpanda(Vec<String>),
}

impl Shell<'_, '_> {
    pub(super) fn warn(&mut self, message: String) {
        self.add_problem(message, false);
    }

    /// Reports a change of the cluster that is not applied.
    fn lose_change(&mut self, message: String) {
        self.report.lost_change.get_or_insert_with(|| message.clone());
        self.warn(message);
    }

    fn add_problem(&mut self, message: String, is_other_program: bool) {
        let problems = &mut self.report.problems;
        if problems.len() == MAX_PROBLEMS {
            let message = format!("only the first {MAX_PROBLEMS} warnings are shown");
            problems.push(Problem { message, is_other_program: false });
        } else if problems.len() < MAX_PROBLEMS
            && self.budget > 0
            && problems.iter().all(|own| own.message != message)
        {
            problems.push(Problem { message, is_other_program });
        }
    }

    /// Reports text that is not interpreted, and returns the warning.
    pub(super) fn skip(&mut self, text: &str, reason: &str) -> String {
        let changes_cluster = changes_cluster(text);
        self.spend(8 * text.len());
        self.report.changes += usize::from(changes_cluster);
        self.report.mentions_start |= changes::words(text).into_iter().any(starts_kafka);
        let message = format!("not applied, because {reason}: {}", quote(text));
        if changes_cluster {
            self.lose_change(format!("{message}; {ALTERNATIVE}"));
        } else {
            self.add_problem(message.clone(), true);
        }
        self.report.skips_preparation |= self.report.launch.start.is_none();
        if self.report.launch.start.is_none() && security::is_mentioned(text) {
            self.report.hides_security.get_or_insert_with(|| message.clone());
        }
        message
    }

    /// Reports a command that can change the shell's state, which makes the rest of its process
    /// uncertain.
    pub(super) fn unsupported(&mut self, text: &str, reason: &str) -> Status {
        self.report.last_unsupported = Some(self.skip(text, reason));
        self.frames.doubt(self.frames.innermost(&PROCESSES), Doubt::Unsupported);
        self.unknown_result(text)
    }

    /// Reports a program that is not run. It may use its input, and any file among its arguments.
    pub(super) fn skip_program(&mut self, words: &[String], reason: &str) -> Status {
        let command = words.join(" ");
        let message = self.skip(&command, reason);
        let mut is_risky = security::may_configure(words)
            || starts_with_unseen_options(words)
            || security::is_mentioned(&self.forget_input());
        for script in words.iter().filter(|word| word.ends_with(".sh")) {
            if self.read_bytes(script).is_some_and(|bytes| changes_cluster(&String::from_utf8_lossy(&bytes)))
            {
                self.report.changes += 1;
                self.lose_change(format!("the Kafka commands in {} are {message}", quote(script)));
            }
        }
        for (index, word) in words.iter().enumerate() {
            let entry = self.find(word);
            if self.report.launch.start.is_none() {
                is_risky |= matches!(entry, Entry::Directory(_)) && word.contains('/')
                    || self
                        .read_bytes(word)
                        .is_some_and(|bytes| security::is_mentioned(&String::from_utf8_lossy(&bytes)));
            }
            if index > 0
                && (matches!(entry, Entry::File(_)) || matches!(entry, Entry::Missing) && word.contains('/'))
            {
                self.forget_file(word);
            }
        }
        if is_risky && self.report.launch.start.is_none() {
            self.report.hides_security.get_or_insert(message);
        }
        // If no start is seen, this program may have started the node with these variables.
        if self.report.launch.start.is_none() {
            self.report.launch.variables = Some(self.environment());
        }
        self.unknown_result(&command);
        Status::Assumed
    }

    /// Reports a call of a tool that is not applied.
    pub(super) fn skip_change(&mut self, call: &[String], reason: &str) {
        let value = |option: &str| {
            call.iter().skip_while(|word| *word != option).nth(1).filter(|value| !value.contains(UNKNOWN))
        };
        let topic =
            value("--topic").filter(|topic| !topic.is_empty()).map_or("NAME", String::as_str).escape_debug();
        let hint = match &*call[0] {
            "kafka-console-producer" => format!("; use --records {topic}=FILE instead"),
            "kafka-topics" if call.iter().any(|word| word == "--create") => {
                format!(
                    "; use --topic {topic}{} instead",
                    value("--partitions").map_or_else(String::new, |count| format!(":{count}"))
                )
            }
            _ => String::new(),
        };
        self.lose_change(format!("not applied, because {reason}: {}{hint}", quote(&call.join(" "))));
    }

    pub(super) fn report_abort(&mut self, reason: &str) {
        let message = format!("the rest of the script is not applied, because {reason}");
        let warning = format!("{message}; {ALTERNATIVE}");
        self.report.lost_change.get_or_insert_with(|| warning.clone());
        self.report.problems.push(Problem { message: warning, is_other_program: false });
        self.report.last_unsupported = Some(message);
    }

    /// Reports that a change of the cluster has failed.
    pub(super) fn fail(&mut self, command: &str, error: ToolError, is_deletion: bool) {
        self.has_failed = true;
        let message = |reason: String| format!("{} failed: {reason}", quote(command));
        match error {
            ToolError::Redundant(reason) => self.warn(message(reason)),
            ToolError::MissingTopic(reason) if is_deletion => self.warn(message(reason)),
            ToolError::MissingTopic(reason) | ToolError::Rejected(reason) if self.handles_failure => {
                let message = message(reason);
                self.handled_rejection.get_or_insert_with(|| message.clone());
                self.warn(message);
            }
            ToolError::MissingTopic(reason) | ToolError::Rejected(reason) | ToolError::Other(reason) => {
                self.lose_change(message(reason));
            }
        }
    }

    /// Notes a condition whose result is not known.
    pub(super) fn unknown_test<T>(&mut self, command: &str) -> Option<T> {
        self.last_unknown = quote(command);
        None
    }

    /// Notes a command whose output and status are not known.
    pub(super) fn unknown_result(&mut self, command: &str) -> Status {
        self.print(UNKNOWN);
        self.print_error();
        self.unknown_test(command).into()
    }

    /// Reports that the script continues where it might exit with an error.
    pub(super) fn assume_no_error(&mut self) {
        if self.frames.current_doubt() <= Some(Doubt::Condition) {
            self.warn(format!(
                "assuming that the script does not fail because of {}, whose result is not known",
                self.last_unknown
            ));
        }
    }

    /// Reports the use of an extension of bash in a shell that may not have it.
    pub(super) fn assume_bash(&mut self) {
        if self.option(POSIX) == Some(true) && !self.script.has_bash_as_sh {
            self.warn(
                "assuming that sh is bash, whose extensions the script uses; run it with bash".to_owned(),
            );
        }
    }
}

/// Returns whether a program starts Kafka with variables or a properties file that are not seen.
fn starts_with_unseen_options(words: &[String]) -> bool {
    let has_unknown = words.iter().any(|word| word.starts_with(UNKNOWN) && !word.contains('/'));
    words.iter().any(|word| program_name(word) == "kafka-server-start" || starts_kafka(word) && has_unknown)
}

/// Formats a command for a warning: on one line, shortened, and without what may be a secret.
pub(super) fn quote(command: &str) -> String {
    let shell_command = ["-c".to_owned(), command.to_owned()];
    let command = &klamm_common::secrets::Redactor::new().command(&shell_command)[1];
    let mut hides_next = false;
    let words =
        command.split([' ', '\t', '\n']).filter(|word| !word.is_empty()).take(QUOTED_CHARS).map(|word| {
            let is_secret =
                ["password", "secret", "token"].iter().any(|part| word.to_lowercase().contains(part))
                    || word.contains("://") && word.contains('@');
            let is_option = word.starts_with('-') && !word.contains('=');
            let is_hidden =
                std::mem::replace(&mut hides_next, is_option && (is_secret || matches!(word, "-u" | "-p")));
            if is_hidden || is_secret && !is_option && !word.starts_with('/') { "***" } else { word }
        });
    let text = Vec::from_iter(words)
        .join(" ")
        .replace(UNKNOWN, "…")
        .replace('\r', "\\r")
        .replace('\u{feff}', "\\u{feff}");
    match text.char_indices().nth(QUOTED_CHARS) {
        Some((end, _)) => format!("`{}…`", &text[..end]),
        None => format!("`{text}`"),
    }
}
