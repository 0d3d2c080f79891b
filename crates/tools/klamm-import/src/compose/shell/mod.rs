//! An interpreter for the shell scripts of containers. It starts no program and writes no file:
//! Kafka's tools are called through a function, and any other program is reported.
//!
//! It supports a subset of bash by allow lists, and has three ways to leave it:
//!
//! - A value that it cannot know contains [`UNKNOWN`].
//! - Code that may or may not run is interpreted in an uncertain frame. See [`frames`].
//! - Anything else is passed to [`Shell::unsupported`], which makes the rest uncertain.
//!
//! A change of the cluster that is uncertain, or has an unknown part, is reported instead of
//! applied.

mod arithmetic;
mod builtins;
mod changes;
mod conditions;
mod control;
mod frames;
mod io;
mod patterns;
mod processes;
mod programs;
mod report;
mod syntax;
mod utilities;
mod variables;
mod words;

use std::rc::Rc;

use klamm_sorted::{SortedMap, SortedSet};
use regex::Regex;

pub(crate) use self::changes::changes_cluster;
use self::frames::{Doubt, Flow, Frames, Kind, Status};
pub(crate) use self::io::OLD_CONTENTS;
use self::io::{File, Streams};
pub(crate) use self::report::{Launch, Report, Start};
use self::variables::Scope;
use crate::compose::script::{Script, Tools};

/// The part of a value that is not known. A shell's strings cannot contain this character.
pub(crate) const UNKNOWN: &str = "\0";

/// The work that a script may do. A byte that it creates or scans costs 1, so this limits both its
/// time and its memory. Unlike a timeout, it gives the same result on every machine.
const BUDGET: usize = 128 << 20;
const ITEM_COST: usize = 32;
const COMMAND_COST: usize = 256;
const LOOKUP_COST: usize = 1 << 10;
const PATTERN_COST: usize = 32 << 10;
const TOOL_COST: usize = 32 << 10;
/// The maximum depth of commands, including functions, substitutions and further scripts.
const MAX_DEPTH: usize = 200;
const STACK_BYTES: usize = 64 << 20;

struct Shell<'a, 'tools> {
    script: &'a Script,
    /// `None` in a dry run.
    tools: Option<&'a mut Tools<'tools>>,
    scope: Scope,
    frames: Frames,
    streams: Streams,
    /// The files that the script has written, by their paths in the container.
    files: SortedMap<String, File>,
    /// The value of `$?`.
    status: Status,
    /// The status of the last command substitution, which becomes that of an assignment.
    substitution_status: Status,
    /// The value of `$?` at the start of the current `[[ … ]]`.
    status_before_test: Status,
    /// Whether the status decides something, so that a failure does not end the script.
    is_condition: bool,
    /// Whether a change of the cluster has failed.
    has_failed: bool,
    /// Whether `if` or `||` handles a failure of the current command.
    handles_failure: bool,
    /// The warning for the first change whose rejection the script has handled.
    handled_rejection: Option<String>,
    /// Whether a background job never ends.
    has_endless_job: bool,
    /// Whether a background job that sleeps has changed the cluster, and no `wait` has followed.
    has_late_change: bool,
    /// The number of calls of `sleep`.
    sleeps: usize,
    /// The directories of `mkdir`.
    directories: SortedSet<String>,
    /// The last command whose status is not known, as it appears in a warning.
    last_unknown: String,
    /// The patterns that were compiled last.
    patterns: Vec<Rc<Regex>>,
    depth: usize,
    /// What is left of [`BUDGET`].
    budget: usize,
    report: Report,
}

/// Interprets a script.
pub(crate) fn run(script: &Script, tools: Option<&mut Tools<'_>>) -> Report {
    if script.command.words.is_empty() {
        return Report::default();
    }
    let interpret = move || {
        let mut shell = Shell {
            script,
            tools,
            scope: Scope::default(),
            frames: Frames::default(),
            streams: Streams::default(),
            files: SortedMap::new(),
            status: Status::SUCCESS,
            substitution_status: Status::SUCCESS,
            status_before_test: Status::SUCCESS,
            is_condition: false,
            has_failed: false,
            handles_failure: false,
            handled_rejection: None,
            has_endless_job: false,
            has_late_change: false,
            sleeps: 0,
            directories: SortedSet::new(),
            last_unknown: String::new(),
            patterns: Vec::new(),
            depth: 0,
            budget: BUDGET,
            report: Report::default(),
        };
        let _ = shell.frame(Kind::Job, Shell::run_container_command);
        shell.report
    };
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, interpret);
        thread
            .expect("a thread can be started")
            .join()
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

impl Shell<'_, '_> {
    fn run_container_command(&mut self) -> Flow {
        let Script { command, variables, working_dir, .. } = self.script;
        if !command.ignored.is_empty() {
            self.skip(&command.ignored, "Compose drops the text from a shell operator on; use sh -c");
        }
        // The words after the script are only its positional parameters.
        if let [shell, option, script, rest @ ..] = &command.words[..]
            && shell.ends_with("sh")
            && option == "-c"
            && !rest.is_empty()
            && !script.contains('$')
        {
            self.skip(&rest.join(" "), "sh -c runs only its first argument; put the script in one list item");
        }
        // Without `working_dir`, the image decides.
        self.reset_scope(variables.clone(), if working_dir.is_empty() { "/" } else { working_dir });
        let flow = self.execute(&command.words);
        if self.report.launch.start.is_none() {
            self.report.launch.written = self.written();
        }
        flow
    }

    /// Subtracts from the budget, and returns whether it was sufficient.
    fn spend(&mut self, cost: usize) -> bool {
        if cost >= self.budget {
            self.abort("it exceeds the limit for time and memory");
        }
        self.budget = self.budget.saturating_sub(cost);
        self.budget > 0
    }

    /// Ends the whole script.
    fn abort(&mut self, reason: &str) {
        if std::mem::take(&mut self.budget) > 0 {
            self.report_abort(reason);
            self.frames.doubt(0, Doubt::Unsupported);
        }
    }

    /// Runs an action that can recurse.
    fn nested(&mut self, action: impl FnOnce(&mut Self) -> Flow) -> Flow {
        if self.depth == MAX_DEPTH {
            self.abort("its calls are nested too deeply");
        }
        if !self.spend(COMMAND_COST) {
            return Err(frames::Jump { frame: 0, status: Status::Unknown });
        }
        self.depth += 1;
        let flow = action(self);
        self.depth -= 1;
        flow
    }
}
