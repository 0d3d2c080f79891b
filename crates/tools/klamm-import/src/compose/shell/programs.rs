//! Handles the programs in an image: Kafka's tools, the start of a node, and all others.

use klamm_sorted::DynSort as _;

use super::frames::{Doubt, Flow, Status};
use super::report::quote;
use super::{ITEM_COST, Launch, Shell, Start, TOOL_COST, UNKNOWN};
use crate::compose::redpanda;
use crate::compose::script::ToolError;

/// The tools that run against the cluster.
const TOOLS: [&str; 5] =
    ["kafka-acls", "kafka-configs", "kafka-console-producer", "kafka-consumer-groups", "kafka-topics"];
/// Their options for the connection, each of which has a value, and their shortest abbreviations.
const CONNECTION_OPTIONS: [(&str, &str); 8] = [
    ("authorizer-properties", "authorizer-"),
    ("bootstrap-controller", "boot"),
    ("bootstrap-server", "boot"),
    ("broker-list", "broker-l"),
    ("command-config", "command-c"),
    ("producer.config", "producer."),
    ("zk-tls-config-file", "zk"),
    ("zookeeper", "zoo"),
];
/// The programs that check or wait until something is ready, which it always is.
const WAITS: &str = "cub kafka-broker-api-versions kafka-cluster kafka-metadata-quorum nc ub wait-for wait-for-it \
    wait-for-port zookeeper-server-start";
/// The programs that succeed, read no input, and affect neither the cluster nor its configuration.
const SUCCEEDS: &str = "chmod chown configure date ensure env hostname nproc ulimit umask uname whoami";
/// The programs that only read and print, if [`Shell::utility`] does not support their arguments.
const ONLY_PRINTS: &str = "awk base64 basename cat cut dirname egrep expr fgrep grep head id jq ls netstat ping printenv \
    printf ps sed seq sort ss tail tr type uniq wc which";
/// The ends of the paths of the images' start scripts.
const START_SCRIPTS: [&str; 5] =
    ["docker/launch", "docker/run", "kafka/run.sh", "start-kafka.sh", "kafka-server-start"];

/// Returns the name of a program, without its directory and `.sh`.
pub(super) fn program_name(path: &str) -> &str {
    let name = path.rsplit('/').next().unwrap_or(path);
    name.strip_suffix(".sh").unwrap_or(name)
}

pub(super) fn is_among(names: &str, name: &str) -> bool {
    names.split_whitespace().any(|own| own == name)
}

pub(super) fn is_tool(path: &str) -> bool {
    TOOLS.contains(&program_name(path))
}

pub(super) fn is_wait(name: &str) -> bool {
    is_among(WAITS, name)
}

/// Returns whether an argument may make one of [`ONLY_PRINTS`] write a file or run a command.
fn may_write(name: &str, argument: &str) -> bool {
    match name {
        "awk" => argument.contains(['>', '|']) || argument.contains("system") || argument.starts_with("-f"),
        "sed" => argument.starts_with('-') && argument.contains(['f', 'i']) || argument.contains("w "),
        "sort" => argument.starts_with('-') && argument.contains('o'),
        "uniq" => !argument.starts_with('-'),
        _ => false,
    }
}

pub(super) fn starts_kafka(path: &str) -> bool {
    path == "/run.sh"
        || START_SCRIPTS.iter().any(|script| path.ends_with(script) || program_name(path) == *script)
}

impl Shell<'_, '_> {
    /// Runs a command that is neither a function, a builtin nor a mounted script.
    pub(super) fn run_program(&mut self, words: &[String]) -> Flow {
        let (name, arguments) =
            (program_name(&words[0]), Vec::from_iter(words[1..].iter().map(String::as_str)));
        if let Some(status) = self.utility(name, &arguments) {
            return Ok(status);
        }
        let start = match (name, &arguments[..]) {
            _ if is_tool(name) => {
                if !self.script.may_have_tool(&words[0]) && self.tools.is_some() {
                    let other =
                        if words[0].ends_with(".sh") { name.to_owned() } else { format!("{name}.sh") };
                    self.warn(format!(
                        "assuming that {} means {other}, which is its name in the image",
                        quote(&words[0])
                    ));
                }
                return Ok(self.run_tool(words));
            }
            ("sleep", ["infinity" | "inf"]) | ("tail", ["-f" | "-F", _]) => return Err(self.block()),
            ("sleep", [_, ..]) => {
                self.sleeps += 1;
                return Ok(Status::SUCCESS);
            }
            ("kafka-server-start", ["-daemon", file, rest @ ..] | [file, rest @ ..]) => Start::Server {
                file: self.absolute(file),
                arguments: words[words.len() - rest.len()..].to_vec(),
            },
            _ if starts_kafka(&words[0]) => Start::Image,
            ("rpk", ["redpanda", "start", ..] | ["start", ..]) => Start::Redpanda(words.to_vec()),
            ("rpk", ["topic", "create", ..]) if let Some(calls) = redpanda::create_topics(&words[3..]) => {
                let statuses = Vec::from_iter(calls.iter().map(|call| self.run_tool(call)));
                self.print(UNKNOWN);
                return Ok(statuses
                    .into_iter()
                    .find(|status| *status != Status::SUCCESS)
                    .unwrap_or(Status::SUCCESS));
            }
            ("kafka-storage", ["format", ..]) => return Ok(self.add_scram_users(&arguments)),
            ("rpk", ["cluster", "health" | "info", ..] | ["topic", "list", ..])
            | ("kafka-storage", ["random-uuid"]) => {
                self.print(UNKNOWN);
                return Ok(Status::SUCCESS);
            }
            _ if is_among(SUCCEEDS, name) && (name != "env" || arguments.is_empty()) => {
                self.print(UNKNOWN);
                return Ok(Status::SUCCESS);
            }
            _ if is_among(ONLY_PRINTS, name) && !arguments.iter().any(|word| may_write(name, word)) => {
                self.forget_input();
                return Ok(self.unknown_result(&words.join(" ")));
            }
            _ if words[0].ends_with(".sh") && !name.starts_with("kafka-") => {
                return Ok(self.skip_program(words, "the script is not mounted from this machine"));
            }
            _ => return Ok(self.skip_program(words, &format!("klamm does not run {}", name.escape_debug()))),
        };
        self.launch(start, &words.join(" "));
        if arguments.first() == Some(&"-daemon") { Ok(Status::SUCCESS) } else { Err(self.block()) }
    }

    /// Runs `command -v` or `which` for one of Kafka's tools.
    pub(super) fn look_up_tool(&mut self, name: &str) -> Status {
        let is_found = self.script.may_have_tool(name);
        if is_found {
            self.print(&format!("{UNKNOWN}/{name}\n"));
        }
        Some(is_found).into()
    }

    /// Records the start of a node. Several branches may start one, if they agree.
    fn launch(&mut self, start: Start, command: &str) {
        let launch =
            Launch { start: Some(start), variables: Some(self.environment()), written: self.written() };
        if self.frames.current_doubt() == Some(Doubt::Unsupported) {
            self.report.hides_security.clone_from(&self.report.last_unsupported);
        }
        if self.report.launch.start.is_none() {
            self.report.launch = launch;
        } else if self.report.launch != launch {
            self.report.hides_security = Some(format!("it has several ways to run {}", quote(command)));
        }
    }

    fn run_tool(&mut self, words: &[String]) -> Status {
        let mut call = vec![program_name(&words[0]).to_owned()];
        let mut arguments = words[1..].iter();
        while let Some(word) = arguments.next() {
            let option = word.trim_start_matches('-').split('=').next().unwrap_or_default();
            let is_meant =
                |(full, shortest): &(&str, &str)| full.starts_with(option) && option.starts_with(shortest);
            if !word.starts_with('-') || !CONNECTION_OPTIONS.iter().any(is_meant) {
                call.push(word.clone());
            } else if !word.contains('=') {
                arguments.next();
            }
        }
        let command = call.join(" ");
        let has = |option: &str| {
            call.iter().any(|word| word.starts_with('-') && word.trim_start_matches('-') == option)
        };
        if has("help") || has("version") {
            return self.unknown_result(&command);
        }
        let is_change = !has("list") && !has("describe");
        let input = if call[0] == "kafka-console-producer" { self.read_input(false) } else { String::new() };
        self.report.calls_tools = true;
        self.report.changes += usize::from(is_change);
        if is_change && self.has_late_change {
            self.warn("assuming that a background job ends before the next command; add `wait`".to_owned());
        }
        self.print_error();
        self.spend(TOOL_COST + ITEM_COST * input.matches('\n').count());
        let obstacle = match self.frames.current_doubt().filter(|_| is_change) {
            Some(Doubt::Unsupported) => Some("it follows a command that klamm cannot interpret"),
            Some(Doubt::Failure) => Some("an earlier command failed"),
            Some(Doubt::EndlessLoop) => Some("it is in or after a loop or a wait that does not end"),
            _ if command.contains(UNKNOWN) => Some("a part of it is not known"),
            _ if input.contains(UNKNOWN) => Some("its input is not known"),
            Some(Doubt::Condition) => Some("it depends on a condition that klamm cannot evaluate"),
            None => None,
        };
        let result = match (obstacle, &mut self.tools) {
            (None, Some(tools)) => tools(&call, &input),
            _ if !is_change => return self.unknown_result(&command),
            _ => {
                obstacle.inspect(|reason| self.skip_change(&call, reason));
                self.print(UNKNOWN);
                return Status::Assumed;
            }
        };
        match result {
            Ok(output) => {
                self.print(&output);
                return Status::SUCCESS;
            }
            Err(error) if is_change => {
                self.fail(&command, error, has("delete"));
                self.print(UNKNOWN);
            }
            Err(ToolError::MissingTopic(error)) => {
                self.print(&format!("Error while executing topic command : {error}\n"))
            }
            // Kafka's own tool may support the query.
            Err(_) => return self.unknown_result(&command),
        }
        Status::Code(1)
    }

    /// Creates the users of `kafka-storage format --add-scram 'MECHANISM=[name=…,password=…]'`.
    fn add_scram_users(&mut self, words: &[&str]) -> Status {
        let values = words.iter().enumerate().filter_map(|(at, word)| match *word {
            "--add-scram" | "-S" => words.get(at + 1).copied(),
            _ => word.strip_prefix("--add-scram="),
        });
        for value in values {
            let (mechanism, fields) = value.split_once("=[").unwrap_or((value, ""));
            let mut fields =
                Vec::from_iter(fields.trim_end_matches(']').split(',').map(|field| field.replace('"', "")));
            fields.dyn_sort();
            let name =
                fields.iter().find_map(|field| field.strip_prefix("name=")).unwrap_or_default().to_owned();
            fields.retain(|field| !field.starts_with("name="));
            let config = format!("{mechanism}=[{}]", fields.join(","));
            self.run_tool(
                &["kafka-configs", "--alter", "--user", &name, "--add-config", &config].map(str::to_owned),
            );
        }
        self.print(UNKNOWN);
        Status::SUCCESS
    }
}
