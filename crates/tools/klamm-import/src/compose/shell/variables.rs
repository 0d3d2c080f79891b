//! Variables, arrays and the other state that a subshell copies.

use std::rc::Rc;

use klamm_sorted::SortedMap;

use super::frames::{Status, Tracked};
use super::syntax::{Assignment, Command, name_length};
use super::utilities::Options;
use super::{ITEM_COST, Shell, UNKNOWN};
use crate::compose::StringMap;

pub(super) const DECLARATIONS: [&str; 5] = ["declare", "export", "local", "readonly", "typeset"];

// The shell's own state is kept under names that no variable can have, so that it is tracked too.
pub(super) const ALLEXPORT: &str = "-allexport";
pub(super) const ERREXIT: &str = "-errexit";
pub(super) const NOGLOB: &str = "-noglob";
pub(super) const NOUNSET: &str = "-nounset";
pub(super) const NULLGLOB: &str = "-nullglob";
pub(super) const PIPEFAIL: &str = "-pipefail";
pub(super) const XTRACE: &str = "-xtrace";
/// Whether the shell was started as `sh`.
pub(super) const POSIX: &str = "-posix";
pub(super) const ERROR_TRAP: &str = "-trap ERR";
pub(super) const EXIT_TRAP: &str = "-trap EXIT";
pub(super) const DIRECTORY: &str = "-directory";
pub(super) const ARGUMENTS: &str = "@";

/// The variables that the shell, the container runtime or a Kafka image sets.
const INHERITED: &str = "BASH BASHOPTS BASH_VERSINFO BASH_VERSION EUID GROUPS HOME HOSTNAME HOSTTYPE JAVA_HOME \
    KAFKA_HOME KAFKA_VERSION LANG MACHTYPE OLDPWD OPTERR OPTIND OSTYPE PATH PPID PS4 SHELL SHLVL TERM UID USER";
/// The variables that the shell keeps changing, even after an assignment.
const DYNAMIC: [&str; 17] = [
    "!",
    "$",
    "-",
    "_",
    "BASHPID",
    "BASH_COMMAND",
    "BASH_LINENO",
    "BASH_SUBSHELL",
    "EPOCHREALTIME",
    "EPOCHSECONDS",
    "FUNCNAME",
    "LINENO",
    "PIPESTATUS",
    "RANDOM",
    "SECONDS",
    "SHELLOPTS",
    "SRANDOM",
];

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Shape {
    #[default]
    Scalar,
    /// An array without gaps.
    Indexed,
    Associative,
    Unknown,
}

/// The value of a variable. An unset one has no items.
#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct Value {
    pub(super) shape: Shape,
    pub(super) items: Vec<String>,
    /// The key of each item of an associative array.
    pub(super) keys: Vec<String>,
}

impl Value {
    pub(super) const fn new(shape: Shape, items: Vec<String>) -> Self {
        Self { shape, items, keys: Vec::new() }
    }

    pub(super) fn unknown() -> Self {
        Self::new(Shape::Unknown, vec![UNKNOWN.to_owned()])
    }
}

#[derive(Clone, Default, PartialEq)]
pub(super) struct Variable {
    value: Tracked<Rc<Value>>,
    is_exported: Tracked<bool>,
    is_readonly: bool,
    /// Whether the variable has ever been an array, which matters if its value is unknown.
    may_be_array: bool,
    /// Whether the variable has been assigned outside uncertain code, and not unset since.
    is_certainly_set: bool,
}

/// The name of a variable, and what it was before `local` or a temporary assignment.
pub(super) type Hidden = (String, Tracked<Variable>);

#[derive(Clone, Default)]
pub(super) struct Scope {
    variables: SortedMap<String, Variable>,
    pub(super) functions: SortedMap<String, Tracked<Rc<Command>>>,
    /// What `local` has hidden in the current function, if there is one.
    pub(super) locals: Option<Vec<Hidden>>,
}

/// An [`Assignment`] whose words have been expanded.
pub(super) struct Binding {
    name: String,
    appends: bool,
    is_array: bool,
    elements: Vec<(Option<String>, String)>,
}

impl Shell<'_, '_> {
    /// Replaces the scope with that of a new process.
    pub(super) fn reset_scope(&mut self, environment: StringMap, directory: &str) {
        self.scope = Scope::default();
        INHERITED.split_whitespace().for_each(|name| self.set(name, UNKNOWN));
        for (name, value) in environment {
            // The names of the shell's own state must not come from the environment.
            if !name.starts_with(['-', '@']) {
                self.set(&name, &value);
                self.export(&name, true);
            }
        }
        for (name, value) in [("IFS", " \t\n"), ("PWD", directory), (DIRECTORY, directory)] {
            self.set(name, value);
        }
    }

    /// Returns a copy of the scope.
    pub(super) fn copy_scope(&mut self) -> Scope {
        let Scope { variables, functions, locals } = &self.scope;
        let names =
            variables.keys().chain(functions.keys()).chain(locals.iter().flatten().map(|(name, _)| name));
        self.spend(names.map(|name| ITEM_COST + name.len()).sum());
        self.scope.clone()
    }

    /// Returns what an iteration of a loop must change if the loop is to end.
    pub(super) fn state(&mut self) -> (SortedMap<String, Variable>, usize) {
        (self.copy_scope().variables, self.streams.input.borrow().value.position)
    }

    /// Returns a number that grows when a variable, a file or the input becomes unknown.
    pub(super) fn count_unknown(&mut self) -> usize {
        self.spend(ITEM_COST * (self.scope.variables.len() + self.files.len()));
        let variables =
            self.scope.variables.values().filter(|variable| self.frames.known(&variable.value).is_none());
        let files = self.files.values().chain([&self.streams.input]);
        variables.count() + files.filter(|file| self.frames.known(&file.borrow()).is_none()).count()
    }

    pub(super) fn value(&self, name: &str) -> Rc<Value> {
        let value = match self.scope.variables.get(name) {
            _ if DYNAMIC.contains(&name) => None,
            Some(variable) => self.frames.known(&variable.value).cloned(),
            None => Some(Rc::default()),
        };
        value.unwrap_or_else(|| Rc::new(Value::unknown()))
    }

    /// Returns whether a variable is set only if uncertain code has run, or has not.
    pub(super) fn may_be_unset(&self, name: &str) -> bool {
        self.scope.variables.get(name).is_some_and(|variable| {
            !variable.is_certainly_set && self.frames.known(&variable.value).is_none()
        })
    }

    /// Returns the value of a scalar, unless it is unset.
    pub(super) fn get(&mut self, name: &str) -> Option<String> {
        let value = self.value(name).items.first()?.clone();
        self.spend(value.len());
        Some(value)
    }

    /// Returns whether an option is set, if that is known.
    pub(super) fn option(&self, name: &str) -> Option<bool> {
        let Some(variable) = self.scope.variables.get(name) else { return Some(false) };
        Some(self.frames.known(&variable.value)?.items.first().is_some_and(|item| !item.is_empty()))
    }

    pub(super) fn set_option(&mut self, name: &str, is_set: bool) {
        if self.option(name) != Some(is_set) {
            self.set(name, if is_set { "on" } else { "" });
        }
    }

    /// Sets a scalar, or the first item of an array.
    pub(super) fn set(&mut self, name: &str, text: &str) {
        let elements = vec![(None, text.to_owned())];
        self.bind(Binding { name: name.to_owned(), appends: false, is_array: false, elements });
    }

    pub(super) fn store(&mut self, name: &str, value: Value) {
        self.spend(ITEM_COST * 4 + name.len());
        let variable = self.scope.variables.entry(name.to_owned()).or_default();
        variable.is_certainly_set =
            !value.items.is_empty() && (variable.is_certainly_set || self.frames.current_doubt().is_none());
        variable.may_be_array |= matches!(value.shape, Shape::Indexed | Shape::Associative);
        variable.value = self.frames.track(Rc::new(value));
        if variable.is_readonly {
            self.unsupported(name, "the variable is read-only");
        }
        match self.option(ALLEXPORT) {
            Some(false) => {}
            _ if name_length(name) == 0 => {}
            Some(true) => self.export(name, true),
            None => _ = self.unsupported("set -a", "it depends on a condition that klamm cannot evaluate"),
        }
    }

    pub(super) fn export(&mut self, name: &str, is_exported: bool) {
        let flag = &mut self.scope.variables.entry(name.to_owned()).or_default().is_exported;
        if self.frames.known(flag) != Some(&is_exported) {
            *flag = self.frames.track(is_exported);
        }
    }

    /// Returns the variables that a program gets.
    pub(super) fn environment(&mut self) -> StringMap {
        let mut environment = StringMap::new();
        for (name, variable) in self.copy_scope().variables {
            let value = match (self.frames.known(&variable.is_exported), self.value(&name).shape) {
                (Some(false), _) | (_, Shape::Indexed | Shape::Associative) => None,
                (Some(true), _) => self.get(&name),
                (None, _) => Some(UNKNOWN.to_owned()),
            };
            environment.extend(value.map(|value| (name, value)));
        }
        environment
    }

    pub(super) fn hide(&mut self, name: &str) -> Hidden {
        (name.to_owned(), self.frames.track(self.scope.variables.get(name).cloned().unwrap_or_default()))
    }

    pub(super) fn restore(&mut self, hidden: Vec<Hidden>) {
        for (name, variable) in hidden.into_iter().rev() {
            match self.frames.known(&variable) {
                Some(_) => _ = self.scope.variables.insert(name, variable.value),
                None => self.store(&name, Value::unknown()),
            }
        }
    }

    pub(super) fn assign(&mut self, assignment: &Assignment) {
        let binding = self.expand_assignment(assignment);
        self.bind(binding);
    }

    pub(super) fn expand_assignment(&mut self, assignment: &Assignment) -> Binding {
        let mut elements = Vec::new();
        for (key, word) in &assignment.elements {
            if key.is_none() && assignment.is_array {
                elements
                    .extend(self.fields(std::slice::from_ref(word)).into_iter().map(|field| (None, field)));
            } else {
                elements.push((key.as_ref().map(|key| self.text(key)), self.text(word)));
            }
        }
        let Assignment { appends, is_array, .. } = *assignment;
        Binding { name: assignment.name.clone(), appends, is_array, elements }
    }

    fn bind(&mut self, binding: Binding) {
        let mut value = self.value(&binding.name);
        let mut indexes = Vec::new();
        for (key, _) in &binding.elements {
            let key = key.as_ref().filter(|_| value.shape != Shape::Associative);
            indexes.push(key.map(|key| self.evaluate(key)));
        }
        let variable = self.scope.variables.entry(binding.name.clone()).or_default();
        // Without another reference, the value changes in place, so that appending takes linear
        // time.
        variable.value = Tracked::default();
        variable.may_be_array |= binding.is_array || binding.elements.iter().any(|(key, _)| key.is_some());
        // A plain assignment to an array changes only its first item.
        let is_replaced = !binding.appends && (binding.is_array || !variable.may_be_array);
        if is_replaced {
            let shape = if value.shape == Shape::Associative { value.shape } else { Shape::Scalar };
            value = Rc::new(Value::new(shape, Vec::new()));
        }
        if Rc::strong_count(&value) > 1 {
            self.spend(value.items.iter().chain(&value.keys).map(|item| ITEM_COST + item.len()).sum());
        }
        let (mut value, name) = (Rc::unwrap_or_clone(value), binding.name.clone());
        if self.update(&mut value, binding, indexes).is_none() {
            value = Value::unknown();
        }
        self.store(&name, value);
    }

    /// Applies an assignment with the values of its subscripts. Returns `None` if the result is
    /// unknown.
    fn update(
        &mut self,
        value: &mut Value,
        binding: Binding,
        indexes: Vec<Option<Option<i64>>>,
    ) -> Option<()> {
        if value.shape == Shape::Scalar && (binding.is_array || indexes != [None]) {
            value.shape = Shape::Indexed;
        }
        for ((key, text), index) in binding.elements.into_iter().zip(indexes) {
            let at = match (value.shape, index) {
                (Shape::Unknown, _) => return None,
                (Shape::Associative, _) => {
                    let key = key.filter(|key| !key.is_empty() && !key.contains(UNKNOWN))?;
                    self.spend(value.keys.len() * (ITEM_COST + key.len())).then_some(())?;
                    value.keys.iter().position(|own| *own == key).unwrap_or_else(|| {
                        let at = value.keys.partition_point(|own| bucket(own) < bucket(&key));
                        value.keys.insert(at, key);
                        value.items.insert(at, String::new());
                        at
                    })
                }
                (_, Some(index)) if !binding.is_array => usize::try_from(index?).ok()?,
                // An unknown value can stand for any number of items.
                (_, None) if binding.is_array && !text.contains(UNKNOWN) => value.items.len(),
                _ if binding.is_array => return None,
                _ => 0,
            };
            if at == value.items.len() {
                value.items.push(String::new());
            }
            let item = value.items.get_mut(at)?;
            if binding.appends && !binding.is_array { *item += &text } else { *item = text }
        }
        Some(())
    }

    /// Runs one of the [`DECLARATIONS`]. Returns `None` if the arguments are not supported.
    pub(super) fn declare(
        &mut self,
        builtin: &str,
        arguments: &[&str],
        declared: Vec<Binding>,
    ) -> Option<Status> {
        let options = Options::parse(arguments, if builtin == "export" { "" } else { "aArx" }, "")?;
        let mut bindings = Vec::new();
        for word in &options.operands {
            let (name, value) = word.split_at(name_length(word));
            let value = if value.is_empty() { None } else { Some(value.strip_prefix('=')?) };
            let elements = Vec::from_iter(value.map(|value| (None, value.to_owned())));
            bindings.push(Binding { name: name.to_owned(), appends: false, is_array: false, elements });
        }
        bindings.extend(declared);
        if bindings.is_empty()
            || builtin == "local" && self.scope.locals.is_none()
            || bindings.iter().any(|binding| binding.name.is_empty())
        {
            return None;
        }
        for binding in bindings {
            let name = binding.name.clone();
            let hidden = self.hide(&name);
            self.spend(ITEM_COST * self.scope.locals.as_ref().map_or(0, Vec::len));
            if let Some(locals) =
                self.scope.locals.as_mut().filter(|_| !matches!(builtin, "export" | "readonly"))
                && locals.iter().all(|(own, before)| *own != name || self.frames.known(before).is_none())
            {
                // Until such a variable has a value, programs get that of the hidden one.
                let is_ambiguous = hidden.1.value.is_exported.value && binding.elements.is_empty();
                locals.push(hidden);
                (!is_ambiguous).then(|| self.store(&name, Value::default()))?;
            }
            let shape = if options.has('A') { Shape::Associative } else { Shape::Indexed };
            if (options.has('A') || options.has('a')) && self.value(&name).shape != shape {
                self.value(&name)
                    .items
                    .is_empty()
                    .then(|| self.store(&name, Value::new(shape, Vec::new())))?;
            }
            if binding.is_array || !binding.elements.is_empty() {
                self.bind(binding);
            }
            if builtin == "export" || options.has('x') {
                self.export(&name, true);
            }
            self.scope.variables.entry(name).or_default().is_readonly |=
                builtin == "readonly" || options.has('r');
        }
        Some(Status::SUCCESS)
    }
}

/// Returns the bucket of a key in the hash table of bash 5.1 and later, which decides the order of
/// an associative array. The hash function is FNV-1.
fn bucket(key: &str) -> u32 {
    key.bytes().fold(2_166_136_261_u32, |hash, byte| hash.wrapping_mul(16_777_619) ^ u32::from(byte)) % 1024
}
