//! Runs lists, pipelines, loops, branches and simple commands.

use super::frames::{Doubt, Flow, Kind, Status};
use super::syntax::{Command, Link, Loop, Simple, Word};
use super::variables::{ERREXIT, ERROR_TRAP, PIPEFAIL, XTRACE};
use super::{Shell, UNKNOWN};

impl Shell<'_, '_> {
    pub(super) fn run(&mut self, command: &Command) -> Flow {
        let status = self.nested(|shell| shell.dispatch(command))?;
        self.status = status;
        // As in bash, `set -e` does not check other commands, only the commands in them.
        match command {
            Command::Simple(_) | Command::Pipeline(_) | Command::Subshell(_) | Command::Conditional(_) => {
                self.check(status)
            }
            _ => Ok(status),
        }
    }

    fn dispatch(&mut self, command: &Command) -> Flow {
        match command {
            Command::Simple(simple) => self.simple(simple),
            Command::List(commands) => {
                commands.iter().try_fold(Status::SUCCESS, |_, command| self.run(command))
            }
            Command::Chain(commands) => self.chain(commands),
            Command::Not(inner) => {
                Ok(self.condition(inner)?.is_success().map(|is_success| !is_success).into())
            }
            Command::Pipeline(commands) => self.pipeline(commands),
            Command::Background(inner) => {
                let job = |shell: &mut Self| shell.process(Kind::Job, |shell| shell.run(inner));
                let (sleeps, changes) = (self.sleeps, self.report.changes);
                self.with_streams(self.streams.with_input(String::new()), job)?;
                self.has_late_change |= self.sleeps > sleeps && self.report.changes > changes;
                Ok(Status::SUCCESS)
            }
            Command::Subshell(inner) => self.process(Kind::Subshell, |shell| shell.run(inner)),
            Command::Redirected(inner, redirects) => {
                let streams = self.open(redirects);
                self.with_streams(streams, |shell| shell.run(inner))
            }
            Command::If { condition, then, otherwise } => match self.handled(condition)?.is_success() {
                Some(is_true) => self.run(if is_true { then } else { otherwise }),
                None => Ok(self.branch(then).or(self.branch(otherwise))),
            },
            Command::While(clause) => self.frame(Kind::Loop, |shell| shell.while_loop(clause)),
            Command::For { name, words, body } => {
                let values = self.fields(words);
                self.frame(Kind::Loop, |shell| shell.for_loop(name, values, body))
            }
            Command::Case { word, branches } => self.case(word, branches),
            Command::Function(name, body) => {
                self.scope.functions.insert(name.clone(), self.frames.track(body.clone()));
                Ok(Status::SUCCESS)
            }
            Command::Conditional(inner) => {
                self.status_before_test = self.status;
                self.condition(inner)
            }
            Command::Test(operator, operands) => {
                self.status = self.status_before_test;
                Ok(self.extended_test(operator, operands))
            }
            Command::Arithmetic(word) => Ok(self.arithmetic(word).map(|value| value != 0).into()),
        }
    }

    /// Applies `set -e` and a trap for `ERR` to the status of a command.
    fn check(&mut self, status: Status) -> Flow {
        if self.is_condition || matches!(status, Status::SUCCESS | Status::Assumed | Status::Unreached) {
            return Ok(status);
        }
        match (status, self.option(ERREXIT), self.option(ERROR_TRAP)) {
            (_, Some(false), Some(false)) => {}
            (Status::Code(_), Some(true), Some(false)) => match self.frames.current_doubt() {
                None if self.has_failed => self.exit_and_name_rest(status),
                Some(Doubt::Failure) => {}
                _ => return Err(self.exit(status)),
            },
            (Status::Code(_), ..) => {
                _ = self.unsupported("trap … ERR", "klamm cannot tell what a failure causes")
            }
            _ => {
                self.assume_no_error();
                return Ok(Status::Assumed);
            }
        }
        Ok(status)
    }

    fn condition(&mut self, command: &Command) -> Flow {
        let outer = std::mem::replace(&mut self.is_condition, true);
        let flow = self.run(command);
        self.is_condition = outer;
        flow
    }

    /// Interprets a condition for whose failure the script has an alternative.
    fn handled(&mut self, command: &Command) -> Flow {
        let outer = std::mem::replace(&mut self.handles_failure, true);
        let flow = self.condition(command);
        self.handles_failure = outer;
        flow
    }

    /// Interprets a branch whose condition is not known.
    fn branch(&mut self, command: &Command) -> Status {
        let before = self.status;
        let status = self.maybe(Doubt::Condition, |shell| shell.run(command));
        self.status = before;
        status
    }

    fn chain(&mut self, commands: &[(Link, Command)]) -> Flow {
        let mut status = Status::SUCCESS;
        self.spend(commands.len());
        let last_alternative = commands.iter().rposition(|(link, _)| matches!(link, Link::Or)).unwrap_or(0);
        for (index, (link, command)) in commands.iter().enumerate() {
            let run = |shell: &mut Self| match index {
                _ if index < last_alternative => shell.handled(command),
                _ if index + 1 < commands.len() => shell.condition(command),
                _ => shell.run(command),
            };
            status = match (link, status) {
                (Link::And, Status::SUCCESS) | (Link::Or, Status::Code(1..)) => run(self)?,
                (Link::And, Status::Assumed) => run(self)?.or(Status::Assumed),
                (Link::And, Status::Code(_)) if self.has_failed => {
                    let scope = self.copy_scope();
                    self.maybe(Doubt::Failure, run);
                    self.scope = scope;
                    status
                }
                (_, Status::Code(_)) => status,
                (Link::And, _) => self.maybe(Doubt::Condition, run).or(Status::Unknown),
                (Link::Or, _) => self.maybe(Doubt::Condition, run).or(Status::SUCCESS),
            };
            self.status = status;
        }
        Ok(status)
    }

    fn pipeline(&mut self, commands: &[Command]) -> Flow {
        let (mut streams, mut statuses, before) = (self.streams.clone(), Vec::new(), self.status);
        for (index, command) in commands.iter().enumerate() {
            self.status = before;
            let run = |shell: &mut Self| shell.process(Kind::Subshell, |shell| shell.run(command));
            if index + 1 == commands.len() {
                statuses.push(self.with_streams(streams.clone(), run)?);
            } else {
                let (flow, output) = self.with_streams(streams, |shell| shell.capture(run));
                statuses.push(flow?);
                streams = self.streams.with_input(output);
            }
        }
        let last = statuses[statuses.len() - 1];
        let failure = statuses.into_iter().fold(Status::SUCCESS, |before, status| match (before, status) {
            (_, Status::SUCCESS) | (Status::Code(1..) | Status::Unknown, Status::Assumed) => before,
            _ => status,
        });
        Ok(match self.option(PIPEFAIL) {
            Some(true) => failure,
            Some(false) => last,
            None => last.or(failure),
        })
    }

    fn simple(&mut self, command: &Simple) -> Flow {
        self.substitution_status = Status::SUCCESS;
        if self.option(XTRACE) != Some(false) {
            self.print_error();
        }
        let words = self.fields(&command.words);
        let mut declared = Vec::new();
        for assignment in &command.declarations {
            declared.push(self.expand_assignment(assignment));
        }
        if words.is_empty() {
            command.assignments.iter().for_each(|assignment| self.assign(assignment));
            self.open(&command.redirects);
            return Ok(self.substitution_status);
        }
        let streams = self.open(&command.redirects);
        if words == ["exec"] && !streams.has_input_and_output_of(&self.streams) {
            let reason = "klamm does not redirect the rest of a script";
            return Ok(self.with_streams(streams, |shell| shell.unsupported("exec", reason)));
        }
        // Assignments in front of a command apply only to that command.
        let mut hidden = Vec::new();
        for assignment in &command.assignments {
            hidden.push(self.hide(&assignment.name));
            self.assign(assignment);
            self.export(&assignment.name, true);
        }
        let flow = self.with_streams(streams, |shell| shell.call(&words, declared));
        self.restore(hidden);
        flow
    }

    fn for_loop(&mut self, name: &str, values: Vec<String>, body: &Command) -> Flow {
        let mut status = Status::SUCCESS;
        for value in values {
            let iterate = |shell: &mut Self| {
                shell.set(name, &value);
                shell.frame(Kind::Iteration, |shell| shell.run(body))
            };
            // An unknown value can stand for any number of values.
            status = match value.contains(UNKNOWN) {
                true => status.or(self.any_number_of_times(Doubt::Condition, iterate)),
                false => iterate(self)?,
            };
        }
        Ok(status)
    }

    fn while_loop(&mut self, Loop { condition, body, step }: &Loop) -> Flow {
        let iterate = |shell: &mut Self| {
            let status = shell.frame(Kind::Iteration, |shell| shell.run(body))?;
            shell.arithmetic(step);
            Ok(status)
        };
        let (mut status, mut doubt, certainty) = (Status::SUCCESS, Doubt::Condition, self.frames.track(()));
        for count in 1_u32.. {
            // Comparing every iteration would take quadratic time.
            let before = (count > 1 && count.is_power_of_two()).then(|| self.state());
            match self.condition(condition)?.is_success() {
                Some(true) => status = iterate(self)?,
                Some(false) => return Ok(status),
                None => break,
            }
            if self.frames.track(()) != certainty {
                break;
            }
            if before.is_some_and(|before| before == self.state()) {
                doubt = Doubt::EndlessLoop;
                let job = self.block().frame;
                self.frames.doubt(job, doubt);
                break;
            }
        }
        let further = self.any_number_of_times(doubt, |shell| {
            shell.condition(condition)?;
            iterate(shell)
        });
        Ok(status.or(further))
    }

    fn case(&mut self, word: &Word, branches: &[(Vec<Word>, Command)]) -> Flow {
        let (value, mut possible) = (self.text(word), None::<Status>);
        for (patterns, body) in branches {
            let mut results = patterns.iter().map(|pattern| self.matches(&value, pattern));
            match (results.find(|result| *result != Some(false)), possible) {
                (None, _) => {}
                (Some(Some(_)), None) => return self.run(body),
                (Some(_), _) => possible = Some(self.branch(body).or(possible.unwrap_or(Status::SUCCESS))),
            }
        }
        Ok(possible.unwrap_or(Status::SUCCESS))
    }
}
