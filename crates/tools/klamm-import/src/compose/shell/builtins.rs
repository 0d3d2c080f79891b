//! The shell's own commands.

use super::frames::{Doubt, Flow, Jump, Kind, PROCESSES, Status};
use super::io::Entry;
use super::programs::{is_tool, program_name};
use super::syntax::{Command, name_length};
use super::utilities::Options;
use super::variables::{
    ALLEXPORT, ARGUMENTS, Binding, DECLARATIONS, DIRECTORY, ERREXIT, ERROR_TRAP, EXIT_TRAP, NOGLOB, NOUNSET,
    NULLGLOB, PIPEFAIL, Shape, Value, XTRACE,
};
use super::{ITEM_COST, Shell, UNKNOWN};

/// The builtins and keywords of bash that can change the shell's state, apart from the
/// declarations.
const BUILTINS: &str = ". : [ alias bg bind break builtin caller cd command compgen continue coproc disown enable eval \
    exec exit fc fg getopts hash let logout mapfile popd pushd pwd read readarray return select set shift shopt source \
    suspend time trap unalias unset wait";
/// The letters of the options of `set`, and the variables in which they are kept.
const OPTIONS: [(char, &str); 8] = [
    ('a', ALLEXPORT),
    ('e', ERREXIT),
    ('E', "-errtrace"),
    ('f', NOGLOB),
    ('m', "-monitor"),
    ('u', NOUNSET),
    ('x', XTRACE),
    ('o', PIPEFAIL),
];

impl Shell<'_, '_> {
    /// Runs a function, a builtin or a program. `words` is not empty.
    pub(super) fn call(&mut self, words: &[String], declared: Vec<Binding>) -> Flow {
        let (name, arguments) = (&*words[0], Vec::from_iter(words[1..].iter().map(String::as_str)));
        let flow = if let Some(function) = self.scope.functions.get(name) {
            self.frames.known(function).cloned().map(|body| self.call_function(&body, &words[1..]))
        } else if DECLARATIONS.contains(&name) {
            self.declare(name, &arguments, declared).map(Ok)
        } else if name == "printf" && arguments.first() == Some(&"-v") || program_name(name).contains(UNKNOWN)
        {
            None
        } else if BUILTINS.split_whitespace().any(|builtin| builtin == name) {
            self.builtin(name, &arguments, &words[1..])
        } else {
            Some(self.execute(words))
        };
        flow.unwrap_or_else(|| Ok(self.unsupported(&words.join(" "), "klamm cannot interpret this command")))
    }

    fn call_function(&mut self, body: &Command, arguments: &[String]) -> Flow {
        let outer = self.scope.locals.replace(Vec::new());
        let flow = self.frame(Kind::Function, |shell| {
            let hidden = shell.hide(ARGUMENTS);
            shell.store(ARGUMENTS, Value::new(Shape::Indexed, arguments.to_vec()));
            let flow = shell.run(body);
            let locals = shell.scope.locals.take();
            shell.restore(locals.into_iter().flatten().chain([hidden]).collect());
            flow
        });
        self.scope.locals = outer;
        flow
    }

    /// Runs a builtin. Returns `None` if it, or this use of it, is not supported.
    fn builtin(&mut self, name: &str, arguments: &[&str], words: &[String]) -> Option<Flow> {
        match (name, arguments) {
            (":", _) => {}
            ("[", [operands @ .., "]"]) => return Some(Ok(self.test(operands))),
            ("exit" | "return" | "break" | "continue", [] | [_]) => {
                return self.jump(name, arguments.first()).map(Err);
            }
            ("cd", [path])
                if !path.starts_with('-')
                    && matches!(self.find(path), Entry::Directory(_) | Entry::Unknown) =>
            {
                let directory = self.absolute(path);
                self.assume_directory(&directory);
                self.set(DIRECTORY, &directory);
                self.set("PWD", &directory);
            }
            ("pwd", []) => {
                let directory = self.get(DIRECTORY)?;
                self.print(&(directory + "\n"));
            }
            ("command", ["-v", name]) if is_tool(name) => return Some(Ok(self.look_up_tool(name))),
            ("command", ["-v", _]) => return Some(Ok(self.unknown_result(&arguments.join(" ")))),
            ("eval", _) if !arguments.concat().contains(UNKNOWN) => {
                return Some(self.interpret(&arguments.join(" ")));
            }
            ("source" | ".", [path]) => return Some(self.source(path)),
            // The only redirections that get here are those of standard error and of connections.
            ("exec", []) => {}
            ("exec", [first, ..]) if !first.starts_with('-') => {
                self.set(EXIT_TRAP, "");
                return Some(self.execute(words).and_then(|status| Err(self.exit(status))));
            }
            ("read", _) => return self.read(arguments).map(Ok),
            ("set", [_, ..]) => {
                let count = self.set_options(arguments)?;
                if count < words.len() {
                    let start = count + usize::from(words[count] == "--");
                    self.store(ARGUMENTS, Value::new(Shape::Indexed, words[start..].to_vec()));
                }
            }
            ("shift", [] | [_]) => {
                let (count, old) =
                    (arguments.first().unwrap_or(&"1").parse::<usize>().ok()?, self.value(ARGUMENTS));
                self.spend(old.items.iter().map(|item| ITEM_COST + item.len()).sum());
                let is_known = !old.items.iter().take(count).any(|item| item.contains(UNKNOWN));
                match old.items.get(count..) {
                    _ if !is_known => self.store(ARGUMENTS, Value::unknown()),
                    Some(rest) => self.store(ARGUMENTS, Value::new(Shape::Indexed, rest.to_vec())),
                    None => return Some(Ok(Status::Code(1))),
                }
                return Some(Ok(if is_known { Status::SUCCESS } else { Status::Unknown }));
            }
            ("shopt", [flag @ ("-s" | "-u"), "nullglob"]) => self.set_option(NULLGLOB, *flag == "-s"),
            ("trap", [action, signals @ ..]) if !signals.is_empty() && !action.starts_with("--") => {
                for signal in signals {
                    match *signal {
                        "EXIT" | "0" => self.set(EXIT_TRAP, if *action == "-" { "" } else { action }),
                        "ERR" => self.set_option(ERROR_TRAP, *action != "-"),
                        // No signal arrives while the cluster starts.
                        _ if ["HUP", "INT", "QUIT", "TERM", "1", "2", "3", "15"]
                            .contains(&signal.trim_start_matches("SIG")) => {}
                        _ => return None,
                    }
                }
            }
            ("unset", names)
                if names.iter().all(|name| is_name(name) && !self.scope.functions.contains_key(*name)) =>
            {
                for name in names {
                    self.store(name, Value::default());
                    self.export(name, false);
                }
            }
            ("wait", _) if self.has_endless_job => {
                let job = self.block().frame;
                self.frames.doubt(job, Doubt::EndlessLoop);
            }
            ("wait", []) => self.has_late_change = false,
            ("wait", _) => return Some(Ok(self.unknown_result("wait"))),
            _ => return None,
        }
        Some(Ok(Status::SUCCESS))
    }

    fn jump(&self, name: &str, argument: Option<&&str>) -> Option<Jump> {
        if matches!(name, "break" | "continue") {
            let kind = if name == "break" { Kind::Loop } else { Kind::Iteration };
            let count = argument.map_or(Some(1), |count| count.parse::<usize>().ok())?;
            let frames = self
                .frames
                .outwards()
                .take_while(|(_, kind)| *kind != Kind::Function && !PROCESSES.contains(kind));
            let (frame, _) = frames.filter(|(_, own)| *own == kind).nth(count.checked_sub(1)?)?;
            return Some(Jump { frame, status: Status::SUCCESS });
        }
        let status = match argument {
            None => self.status,
            Some(code) if code.contains(UNKNOWN) => Status::Unknown,
            Some(code) => Status::Code(code.parse().ok()?),
        };
        let (exit, function) = (self.exit(status), self.frames.innermost(&[Kind::Function]));
        match name {
            "exit" => Some(exit),
            _ => (function > self.frames.innermost(&[Kind::Shell]))
                .then_some(Jump { frame: function.max(exit.frame), status }),
        }
    }

    /// Applies the options of `set` at the start of `words`, and returns the number of their words.
    pub(super) fn set_options(&mut self, words: &[&str]) -> Option<usize> {
        let mut rest = words;
        while let Some(word) =
            rest.first().filter(|word| word.starts_with(['-', '+', '\0']) && **word != "--")
        {
            rest = &rest[1..];
            for letter in Some(&word[1..]).filter(|letters| !letters.is_empty())?.chars() {
                let name = if letter == 'o' { Some(*rest.split_off_first()?) } else { None };
                let is_meant =
                    |(own, option): &&(char, &str)| name.map_or(*own == letter, |name| option[1..] == *name);
                self.set_option(OPTIONS.iter().find(is_meant)?.1, word.starts_with('-'));
            }
        }
        Some(words.len() - rest.len())
    }

    /// Reads a line of the input into variables, or with `-a` into an array.
    fn read(&mut self, arguments: &[&str]) -> Option<Status> {
        let options = Options::parse(arguments, "r", "a")?;
        let (array, names) = (options.value('a'), &options.operands);
        if array.is_some() != names.is_empty() || !names.iter().chain(&array).all(|name| is_name(name)) {
            return None;
        }
        let (line, separators) = (self.read_input(true), self.separators());
        if line.contains('\\') && !options.has('r') || separators.contains(UNKNOWN) {
            return None;
        }
        if line.contains(UNKNOWN) || !self.spend(if array.is_some() { ITEM_COST } else { 1 } * line.len()) {
            for name in names.iter().chain(&array) {
                self.store(name, Value::unknown());
            }
            return Some(self.unknown_test("read").into());
        }
        let is_separator = |character: char| separators.contains(character);
        let is_space = |character: char| character.is_ascii_whitespace() && is_separator(character);
        let (mut rest, mut fields) = (line.trim_end_matches('\n').trim_matches(is_space), Vec::new());
        while !rest.is_empty() {
            let (field, after) = rest.split_at(rest.find(is_separator).unwrap_or(rest.len()));
            let after = after.trim_start_matches(is_space);
            let after = after.strip_prefix(is_separator).unwrap_or(after).trim_start_matches(is_space);
            // The last variable gets all further fields.
            if fields.len() + 1 == names.len() && !after.is_empty() {
                fields.push(rest.to_owned());
                break;
            }
            fields.push(field.to_owned());
            rest = after;
        }
        for (index, name) in names.iter().enumerate() {
            self.set(name, fields.get(index).map_or("", String::as_str));
        }
        if let Some(name) = array {
            self.store(name, Value::new(Shape::Indexed, fields));
        }
        Some(Some(line.ends_with('\n')).into())
    }
}

fn is_name(word: &str) -> bool {
    !word.is_empty() && name_length(word) == word.len()
}
