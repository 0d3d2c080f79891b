//! Checks whether one Avro schema can read the data of another, by the rules of the section
//! "Schema Resolution" of the specification. Logical types are ignored, as in Confluent's registry.
//!
//! Types can be recursive, so the check does not recurse. It builds a graph of the pairs of types
//! that must match, and then propagates failures towards the root.

use std::collections::VecDeque;
use std::mem::discriminant;
use std::ptr;

use indexmap::IndexMap;
use klamm_sorted::SortedMap;

use super::AvroSchema;
use super::types::{Body, Definition, Field, Primitive, Type};
use crate::schema::Incompatibility;
use crate::schema::data::quote;
use crate::schema::limits::{MAX_AVRO_COMPARISON_STEPS, MAX_DEPTH, MAX_INCOMPATIBILITIES};

pub(super) fn check(reader: &AvroSchema, writer: &AvroSchema) -> Vec<Incompatibility> {
    let mut graph = Graph { reader, writer, pairs: Vec::new(), indexes: SortedMap::new(), steps: 0 };
    graph.index(&reader.root, &writer.root);
    let mut next = 0;
    while next < graph.pairs.len() {
        graph.expand(next);
        next += 1;
        if graph.is_exhausted() {
            let message = format!("comparing the schemas takes more than {MAX_AVRO_COMPARISON_STEPS} steps");
            return vec![Incompatibility { path: graph.root_name(), rule: "SCHEMA_TOO_COMPLEX", message }];
        }
    }
    graph.report(&graph.failures())
}

/// A step from a type to a type within it.
#[derive(Clone, Copy)]
enum Step<'a> {
    Field(&'a str),
    Items,
    Values,
    Branch,
}

/// A broken rule. Its message is only formatted if it is reported.
enum Problem<'a> {
    Type,
    Name,
    FixedSize(u32, u32),
    Symbol(&'a str),
    Branch,
    NoDefault(&'a str),
    Ambiguous(&'a str),
}

/// A reader's type and the writer's type that it must read.
struct Pair<'a> {
    reader: &'a Type,
    writer: &'a Type,
    problems: Vec<Problem<'a>>,
    children: Vec<(Step<'a>, usize)>,
    /// Whether one compatible child is enough, as for the branches of a reader's union.
    is_choice: bool,
}

struct Graph<'a> {
    reader: &'a AvroSchema,
    writer: &'a AvroSchema,
    pairs: Vec<Pair<'a>>,
    /// The indexes in `pairs`, by the identities of the two types.
    indexes: SortedMap<(*const (), *const ()), usize>,
    steps: usize,
}

impl<'a> Graph<'a> {
    fn is_exhausted(&self) -> bool {
        self.steps > MAX_AVRO_COMPARISON_STEPS
    }

    /// Returns the index of a pair, and adds the pair if it is new.
    fn index(&mut self, reader: &'a Type, writer: &'a Type) -> usize {
        let identity = |schema: &AvroSchema, ty: &Type| match ty {
            Type::Named(name) => ptr::from_ref(&*schema.all[name]).cast::<()>(),
            other => ptr::from_ref(other).cast(),
        };
        let key = (identity(self.reader, reader), identity(self.writer, writer));
        self.steps += 1;
        *self.indexes.entry(key).or_insert_with(|| {
            self.pairs.push(Pair { reader, writer, problems: vec![], children: vec![], is_choice: false });
            self.pairs.len() - 1
        })
    }

    fn add_child(&mut self, parent: usize, step: Step<'a>, reader: &'a Type, writer: &'a Type) {
        let child = self.index(reader, writer);
        self.pairs[parent].children.push((step, child));
    }

    /// Finds the problems and the children of a pair.
    fn expand(&mut self, index: usize) {
        let Pair { reader, writer, .. } = self.pairs[index];
        match (reader, writer) {
            (_, Type::Union(branches)) => {
                for branch in branches.values() {
                    self.add_child(index, Step::Branch, reader, branch);
                }
            }
            (Type::Union(branches), _) => self.expand_choice(index, branches, writer),
            (Type::Array(reader, _), Type::Array(writer, _)) => {
                self.add_child(index, Step::Items, reader, writer)
            }
            (Type::Map(reader, _), Type::Map(writer, _)) => {
                self.add_child(index, Step::Values, reader, writer)
            }
            _ => match (self.mismatch(reader, writer), reader, writer) {
                (Some(problem), ..) => self.pairs[index].problems.push(problem),
                (None, Type::Named(reader), Type::Named(writer)) => {
                    self.expand_named(index, &self.reader.all[reader], &self.writer.all[writer]);
                }
                (None, ..) => {}
            },
        }
    }

    fn expand_choice(&mut self, index: usize, branches: &'a IndexMap<String, Type>, writer: &'a Type) {
        self.pairs[index].is_choice = true;
        // The branch with the same name comes first, because its problems are the ones reported.
        let same = branches.get(&writer.to_string());
        let others = branches.values().filter(|branch| !same.is_some_and(|same| ptr::eq(same, *branch)));
        for branch in same.into_iter().chain(others) {
            if self.mismatch(branch, writer).is_none() {
                self.add_child(index, Step::Branch, branch, writer);
            }
        }
        if self.pairs[index].children.is_empty() {
            self.pairs[index].problems.push(Problem::Branch);
        }
    }

    /// Compares the kinds and the names of two types that are not unions.
    fn mismatch(&mut self, reader: &Type, writer: &Type) -> Option<Problem<'a>> {
        self.steps += 1;
        let matches = match (reader, writer) {
            (Type::Primitive(reader, _), Type::Primitive(writer, _)) => can_promote(*writer, *reader),
            (Type::Named(reader), Type::Named(writer)) => {
                let (reader, writer) = (&self.reader.all[reader], &self.writer.all[writer]);
                let is_same_kind = discriminant(&reader.body) == discriminant(&writer.body);
                self.steps += reader.aliases.len();
                if is_same_kind
                    && reader.name.simple != writer.name.simple
                    && !reader.aliases.contains(&writer.name)
                {
                    return Some(Problem::Name);
                }
                is_same_kind
            }
            _ => discriminant(reader) == discriminant(writer),
        };
        (!matches).then_some(Problem::Type)
    }

    fn expand_named(&mut self, index: usize, reader: &'a Definition, writer: &'a Definition) {
        match (&reader.body, &writer.body) {
            (Body::Record { fields, .. }, Body::Record { fields: written, .. }) => {
                for (name, field) in fields {
                    self.expand_field(index, name, field, written);
                }
            }
            (Body::Enum { symbols, default: None }, Body::Enum { symbols: written, .. }) => {
                self.steps += written.len();
                let missing = written.difference(symbols).map(|symbol| Problem::Symbol(symbol));
                self.pairs[index].problems.extend(missing);
            }
            (&Body::Fixed { size }, &Body::Fixed { size: written }) if size != written => {
                self.pairs[index].problems.push(Problem::FixedSize(size, written));
            }
            _ => {}
        }
    }

    fn expand_field(
        &mut self,
        index: usize,
        name: &'a str,
        field: &'a Field,
        written: &'a IndexMap<String, Field>,
    ) {
        self.steps += 1 + field.aliases.len();
        let aliases = field.aliases.iter().map(String::as_str).filter(|alias| *alias != name);
        let mut matches = [name].into_iter().chain(aliases).filter_map(|name| written.get(name));
        match (matches.next(), matches.next()) {
            (Some(written), None) => self.add_child(index, Step::Field(name), &field.ty, &written.ty),
            (Some(_), Some(_)) => self.pairs[index].problems.push(Problem::Ambiguous(name)),
            (None, _) if field.default.is_none() => self.pairs[index].problems.push(Problem::NoDefault(name)),
            (None, _) => {}
        }
    }

    /// Returns for each pair whether it is incompatible.
    fn failures(&self) -> Vec<bool> {
        let mut parents = vec![Vec::new(); self.pairs.len()];
        for (parent, pair) in self.pairs.iter().enumerate() {
            pair.children.iter().for_each(|&(_, child)| parents[child].push(parent));
        }
        // The number of children that must still fail for the pair to fail.
        let mut remaining: Vec<usize> = self
            .pairs
            .iter()
            .map(
                |pair| {
                    if pair.is_choice { pair.children.len() } else { usize::from(pair.problems.is_empty()) }
                },
            )
            .collect();
        let mut pending: Vec<usize> = (0..remaining.len()).filter(|&index| remaining[index] == 0).collect();
        while let Some(index) = pending.pop() {
            for &parent in &parents[index] {
                if remaining[parent] == 1 {
                    pending.push(parent);
                }
                remaining[parent] = remaining[parent].saturating_sub(1);
            }
        }
        remaining.into_iter().map(|remaining| remaining == 0).collect()
    }

    /// Returns the problems that make the root fail, each with the shortest path to it.
    fn report(&self, failures: &[bool]) -> Vec<Incompatibility> {
        let mut found = Vec::new();
        let mut origins: Vec<Option<(usize, Step<'_>)>> = vec![None; self.pairs.len()];
        let mut pending: VecDeque<usize> = failures[0].then_some(0).into_iter().collect();
        // Further branches of a choice matter only if the first ones lead back to visited pairs.
        let mut alternatives = Vec::new();
        while let Some(index) =
            pending.pop_front().or_else(|| alternatives.pop().filter(|_| found.is_empty()))
        {
            let pair = &self.pairs[index];
            for problem in pair.problems.iter().take(MAX_INCOMPATIBILITIES - found.len()) {
                found.push(describe(pair, problem, self.path(index, &origins)));
            }
            for (position, &(step, child)) in pair.children.iter().enumerate() {
                if failures[child] && child != 0 && origins[child].is_none() {
                    origins[child] = Some((index, step));
                    match pair.is_choice && position > 0 {
                        true => alternatives.push(child),
                        false => pending.push_back(child),
                    }
                }
            }
        }
        found
    }

    fn root_name(&self) -> String {
        match &self.reader.root {
            Type::Named(name) => name.simple.to_string(),
            other => other.to_string(),
        }
    }

    fn path(&self, mut index: usize, origins: &[Option<(usize, Step<'_>)>]) -> String {
        let mut segments = Vec::new();
        while let Some((parent, step)) = origins[index] {
            if segments.len() == MAX_DEPTH {
                segments.push("..".to_owned());
                break;
            }
            segments.push(match (step, self.pairs[parent].reader, self.pairs[index].reader) {
                (Step::Field(name), ..) => format!(".{name}"),
                (Step::Items, ..) => "[]".to_owned(),
                (Step::Values, ..) => "{}".to_owned(),
                (Step::Branch, Type::Union(branches), Type::Named(name))
                    if !super::types::is_optional(branches) =>
                {
                    format!("<{}>", name.simple)
                }
                (Step::Branch, ..) => String::new(),
            });
            index = parent;
        }
        segments.push(self.root_name());
        segments.into_iter().rev().collect()
    }
}

fn can_promote(writer: Primitive, reader: Primitive) -> bool {
    use Primitive::{Bytes, Double, Float, Int, Long, String};
    writer == reader
        || matches!(
            (writer, reader),
            (Int, Long | Float | Double)
                | (Long, Float | Double)
                | (Float, Double)
                | (String, Bytes)
                | (Bytes, String)
        )
}

fn describe(pair: &Pair<'_>, problem: &Problem<'_>, mut path: String) -> Incompatibility {
    let Pair { reader, writer, .. } = pair;
    if let Problem::NoDefault(field) | Problem::Ambiguous(field) = problem {
        path = format!("{path}.{field}");
    }
    let (rule, message) = match problem {
        Problem::Type => {
            ("TYPE_MISMATCH", format!("the reader's type {reader} cannot read the writer's type {writer}"))
        }
        Problem::Name => (
            "NAME_MISMATCH",
            format!("the reader's type is named {reader}, and has no alias for the writer's {writer}"),
        ),
        Problem::FixedSize(size, written) => (
            "FIXED_SIZE_MISMATCH",
            format!("the reader's {reader} has {size} bytes, the writer's has {written}"),
        ),
        Problem::Symbol(symbol) => (
            "MISSING_ENUM_SYMBOLS",
            format!(
                "the reader's enum {reader} has neither the writer's symbol {} nor a default",
                quote(symbol)
            ),
        ),
        Problem::Branch => (
            "MISSING_UNION_BRANCH",
            format!("the reader's union has no branch for the writer's type {writer}"),
        ),
        Problem::NoDefault(field) => (
            "READER_FIELD_MISSING_DEFAULT_VALUE",
            format!("the reader's field {field} has no default, and the writer's record does not have it"),
        ),
        Problem::Ambiguous(field) => (
            "AMBIGUOUS_FIELD_ALIAS",
            format!(
                "the name and the aliases of the reader's field {field} match several fields of the writer"
            ),
        ),
    };
    Incompatibility { path, rule, message }
}
