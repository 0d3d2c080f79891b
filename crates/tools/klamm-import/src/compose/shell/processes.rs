//! Starts subshells, further shells and scripts, and the programs that run another command.

use super::frames::{Flow, Kind, Status};
use super::io::Entry;
use super::programs::{is_tool, is_wait, program_name};
use super::report::quote;
use super::syntax::{Command, Parser};
use super::variables::{ARGUMENTS, DIRECTORY, EXIT_TRAP, POSIX, Shape, Value};
use super::{ITEM_COST, Shell, UNKNOWN};
use crate::compose::files;

const SHELLS: [&str; 4] = ["ash", "bash", "dash", "sh"];
/// The directories in which a mounted script is found by its name.
const PATH: [&str; 3] = ["/usr/local/bin", "/usr/bin", "/bin"];

impl Shell<'_, '_> {
    /// Runs an action in a copy of the scope, followed by its trap for `EXIT`.
    pub(super) fn process(&mut self, kind: Kind, action: impl FnOnce(&mut Self) -> Flow) -> Flow {
        let outer = self.copy_scope();
        self.set_option(EXIT_TRAP, false);
        let flow = self.frame(kind, action).and_then(|status| match self.get(EXIT_TRAP) {
            Some(trap) if !trap.is_empty() => self.frame(kind, |shell| {
                shell.status = status;
                shell.interpret(&trap).map(|_| status)
            }),
            _ => Ok(status),
        });
        self.scope = outer;
        flow
    }

    /// Parses and runs a script in the current scope.
    pub(super) fn interpret(&mut self, text: &str) -> Flow {
        if text.contains(UNKNOWN) || !self.spend(16 * text.len()) {
            return Ok(self.unsupported(text, "a part of it is not known"));
        }
        let (mut parser, mut status) = (Parser::new(text, 0), Status::SUCCESS);
        while !parser.rest.is_empty() {
            let start = parser.rest;
            let Some(line) = parser.line() else {
                let number = 1 + text[..text.len() - parser.rest.len()].matches('\n').count();
                return Ok(
                    self.unsupported(start, &format!("line {number} has invalid or unsupported syntax"))
                );
            };
            self.spend(4 * ITEM_COST * parser.size);
            if parser.needs_bash {
                self.assume_bash();
            }
            if !matches!(&line, Command::List(commands) if commands.is_empty()) {
                status = self.run(&line)?;
            }
        }
        Ok(status)
    }

    /// Returns the text of a script, which a name without a slash refers to in `PATH`.
    pub(super) fn read_script(&mut self, name: &str) -> Option<String> {
        let mut paths = PATH.map(|directory| format!("{directory}/{name}")).to_vec();
        if name.contains('/') {
            paths = vec![name.to_owned()];
        }
        let bytes = paths.iter().find_map(|path| self.read_bytes(path))?;
        let decoded =
            files::decode(&bytes).map_err(|reason| self.warn(format!("cannot read {name}: {reason}")));
        let Ok(text) = decoded else { return Some(UNKNOWN.to_owned()) };
        if text.as_bytes() != bytes {
            self.warn(format!("{name} was converted to UTF-8 with LF line endings and without a byte order mark, which a container does not do; save it that way"));
        }
        Some(text)
    }

    /// Returns the text of the file that `source` or a shell gets as its argument.
    fn read_argument(&mut self, name: &str) -> Option<String> {
        let is_local = !name.contains('/') && matches!(self.find(name), Entry::File(_));
        self.read_script(&if is_local { format!("./{name}") } else { name.to_owned() })
    }

    pub(super) fn source(&mut self, path: &str) -> Flow {
        match self.read_argument(path) {
            Some(text) => {
                let hidden = self.hide("BASH_SOURCE");
                self.set("BASH_SOURCE", path);
                let flow = self.frame(Kind::Function, |shell| shell.interpret(&text));
                self.restore(vec![hidden]);
                flow
            }
            // This file of Apache's and Confluent's images sets no variable of Kafka.
            None if path.ends_with("/docker/bash-config") => Ok(Status::SUCCESS),
            None => {
                Ok(self.unsupported(&format!("source {path}"), "the file is not mounted from this machine"))
            }
        }
    }

    /// Runs a command that is neither a function nor a builtin.
    pub(super) fn execute(&mut self, words: &[String]) -> Flow {
        self.nested(|shell| {
            shell.spend(ITEM_COST * words.len());
            let Some((first, rest)) = words.split_first() else { return Ok(Status::SUCCESS) };
            let name = program_name(first);
            // These are builtins too, which no script replaces.
            let is_builtin = matches!(&**first, "echo" | "false" | "printf" | "test" | "true");
            let script = if is_builtin { None } else { shell.read_script(first) };
            match (name, script, rest.first().map_or("", String::as_str)) {
                (_, text, _) if only_waits(words, text.as_deref().unwrap_or_default()) => {
                    shell.print(UNKNOWN);
                    shell.execute(rest.splitn(2, |word| word == "--").nth(1).unwrap_or_default())
                }
                (_, Some(text), _) => shell.run_script(&text, words),
                _ if SHELLS.contains(&name) => shell.start_shell(words),
                ("nohup" | "entrypoint" | "__cacert_entrypoint", ..) if !rest.is_empty() => {
                    shell.execute(rest)
                }
                ("timeout", _, duration) if rest.len() > 1 && duration.starts_with(char::is_numeric) => {
                    let (has_endless_job, sleeps) = (shell.has_endless_job, shell.sleeps);
                    let flow = shell.frame(Kind::Job, |shell| shell.execute(&rest[1..]));
                    shell.has_endless_job = has_endless_job;
                    if shell.sleeps > sleeps {
                        shell.warn(format!("assuming that {} ends in time", quote(&words.join(" "))));
                    }
                    flow
                }
                _ => shell.run_program(words),
            }
        })
    }

    /// Runs a script with the interpreter in its first line.
    fn run_script(&mut self, text: &str, words: &[String]) -> Flow {
        let line = text.strip_prefix("#!").and_then(|text| text.lines().next()).unwrap_or("bash");
        let interpreter = line.split_whitespace().skip_while(|word| program_name(word) == "env");
        let command = Vec::from_iter(interpreter.map(str::to_owned).chain(words.iter().cloned()));
        match command.len() > words.len() && SHELLS.contains(&program_name(&command[0])) && text != UNKNOWN {
            true => self.start_shell(&command),
            false => Ok(self.skip_program(words, "it is not a shell script")),
        }
    }

    /// Runs `sh -c SCRIPT`, `sh FILE`, or a shell that reads its standard input.
    fn start_shell(&mut self, words: &[String]) -> Flow {
        let (mut options, mut rest, mut is_inline) = (Vec::new(), &words[1..], false);
        while let Some(word) = rest.first().filter(|word| word.starts_with('-')) {
            let count = if word.ends_with('o') { rest.len().min(2) } else { 1 };
            is_inline |= !word.starts_with("--") && word.contains('c');
            if !matches!(&**word, "--" | "--login") && word.replace(['c', 'l'], "") != "-" {
                options
                    .extend([word.replace(['c', 'l'], "")].into_iter().chain(rest[1..count].iter().cloned()));
            }
            rest = &rest[count..];
        }
        let (script, arguments) = match rest {
            [script, arguments @ ..] if is_inline => (script.clone(), arguments),
            [file, ..] => match self.read_argument(file).filter(|text| !only_waits(rest, text)) {
                Some(text) => (text, rest),
                // The image's scripts include Kafka's tools.
                None => return self.execute(rest),
            },
            [] => (self.read_input(false), rest),
        };
        let is_condition = std::mem::take(&mut self.is_condition);
        let flow = self.process(Kind::Shell, |shell| {
            let (environment, directory) = (shell.environment(), shell.get(DIRECTORY).unwrap_or_default());
            shell.reset_scope(environment, &directory);
            shell.status = Status::SUCCESS;
            shell.set_option(POSIX, program_name(&words[0]) != "bash");
            shell.set("0", arguments.first().unwrap_or(&words[0]));
            shell.store(
                "BASH_SOURCE",
                Value::new(Shape::Indexed, Vec::from_iter(arguments.first().filter(|_| !is_inline).cloned())),
            );
            shell.store(
                ARGUMENTS,
                Value::new(Shape::Indexed, arguments.get(1..).unwrap_or_default().to_vec()),
            );
            if shell.set_options(&Vec::from_iter(options.iter().map(String::as_str))) != Some(options.len()) {
                shell.unsupported(&words[..=options.len()].join(" "), "klamm does not support these options");
            }
            let flow = shell.interpret(&script);
            let is_error = flow.as_ref().is_err_and(|jump| jump.status.is_success() == Some(false));
            if is_error && !is_condition && shell.tools.is_some() && shell.frames.current_doubt().is_none() {
                shell
                    .warn("the script exits with an error, so any later commands are not applied".to_owned());
                // The script has not recovered from the rejection.
                shell.report.lost_change =
                    shell.report.lost_change.take().or_else(|| shell.handled_rejection.take());
            }
            flow
        });
        self.is_condition = is_condition;
        flow
    }
}

/// Returns whether a command only waits, and then runs the words after `--`. `text` is its script,
/// if that is mounted.
fn only_waits(words: &[String], text: &str) -> bool {
    let mut options = words[1..].iter().take_while(|word| *word != "--");
    is_wait(program_name(&words[0]))
        && !text.contains("kafka-")
        && !options.any(|word| is_tool(word) || word.ends_with(".sh"))
}
