//! Decides whether a reader's schema accepts the documents of a writer's schema.
//!
//! A schema is a conjunction of [`Term`]s, found by following `$ref` and `allOf`. Each of the
//! reader's terms must follow from one of the writer's. Like Confluent's registry, the comparison
//! goes keyword by keyword: it does not derive that `const: 1` implies `minimum: 0`.
//! `docs/reference/schema-compatibility.md` lists the rules.

mod arrays;
mod combinators;
mod objects;
mod scalars;

use std::rc::Rc;

use klamm_sorted::{SortedMap, SortedSet};

use super::graph::{Graph, NodeId, ROOT, Types};
use super::limits::{MAX_COMPARISON_DEPTH, MAX_COMPARISON_STEPS};
use crate::schema::Incompatibility;
use crate::schema::limits::MAX_INCOMPATIBILITIES;

pub(super) fn check(reader: &Graph, writer: &Graph) -> Vec<Incompatibility> {
    let mut comparison = Comparison {
        reader,
        writer,
        is_reversed: false,
        results: SortedMap::new(),
        accepted: Vec::new(),
        last_branch: SortedMap::new(),
        steps: 0,
        depth: 0,
    };
    match comparison.accepts(ROOT, ROOT) {
        Ok(violations) => {
            let describe = |violation: Rc<Violation>| Incompatibility {
                path: reader.path(violation.node),
                rule: violation.rule,
                message: violation.message.clone(),
            };
            violations.0.into_iter().map(describe).collect()
        }
        Err(TooComplex) => vec![Incompatibility {
            path: "#".to_owned(),
            rule: "TOO_COMPLEX",
            message: format!(
                "the comparison exceeds {MAX_COMPARISON_STEPS} steps or {MAX_COMPARISON_DEPTH} nested \
                 subschemas; simplify the schemas, or set the compatibility level to NONE"
            ),
        }],
    }
}

/// A comparison that was abandoned at a limit.
struct TooComplex;

type Outcome = Result<Violations, TooComplex>;

/// A broken rule at one of the reader's subschemas.
#[derive(PartialEq, Eq)]
struct Violation {
    node: NodeId,
    rule: &'static str,
    message: String,
}

/// Distinct violations, up to the number that is reported.
#[derive(Clone, Default)]
struct Violations(Vec<Rc<Violation>>);

impl Violations {
    fn one(node: NodeId, rule: &'static str, message: String) -> Self {
        Self(vec![Rc::new(Violation { node, rule, message })])
    }

    fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn add(&mut self, node: NodeId, rule: &'static str, message: String) {
        self.extend(Self::one(node, rule, message));
    }

    fn extend(&mut self, other: Self) {
        for violation in other.0 {
            if self.0.len() < MAX_INCOMPATIBILITIES && !self.0.contains(&violation) {
                self.0.push(violation);
            }
        }
    }
}

/// One group of a subschema's keywords.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Term {
    kind: Kind,
    node: NodeId,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    /// `type`, and the keywords for numbers, strings, objects and arrays.
    Structure,
    Enum,
    Const,
    AnyOf,
    OneOf,
    Not,
    Conditional,
}

/// The documents of one of the writer's subschemas that have one of `types`.
struct Written {
    node: NodeId,
    types: Types,
    terms: Rc<[Term]>,
}

impl Written {
    fn nodes(&self, kind: Kind) -> impl Iterator<Item = NodeId> {
        self.terms.iter().filter(move |term| term.kind == kind).map(|term| term.node)
    }
}

/// The arguments of [`Comparison::implies`], and whether the roles are reversed.
type Goal = (Term, NodeId, Types, bool);

struct Comparison<'a> {
    reader: &'a Graph,
    writer: &'a Graph,
    /// Whether `reader` and `writer` are swapped, as they are inside `not`.
    is_reversed: bool,
    /// A goal in progress counts as accepted, which ends the recursion of recursive schemas.
    results: SortedMap<Goal, Violations>,
    /// The accepted goals in order, since each may depend on a goal that was in progress.
    accepted: Vec<Goal>,
    /// The branch of each of the reader's unions that matched last.
    last_branch: SortedMap<(Term, bool), usize>,
    steps: usize,
    depth: usize,
}

impl Comparison<'_> {
    fn spend(&mut self, steps: usize) -> Result<(), TooComplex> {
        self.steps += steps;
        if self.steps > MAX_COMPARISON_STEPS { Err(TooComplex) } else { Ok(()) }
    }

    fn terms(&mut self, graph: &Graph, start: NodeId) -> Result<Vec<Term>, TooComplex> {
        let mut terms = Vec::new();
        for node in self.conjuncts(graph, start)? {
            let keywords = &graph[node];
            let kinds = [
                (Kind::Structure, keywords.types.is_some() || keywords.has_structure),
                (Kind::Enum, keywords.enumeration.is_some()),
                (Kind::Const, keywords.constant.is_some()),
                (Kind::AnyOf, !keywords.any_of.is_empty()),
                (Kind::OneOf, !keywords.one_of.is_empty()),
                (Kind::Not, keywords.not.is_some()),
                (Kind::Conditional, keywords.conditional.is_some()),
            ];
            terms
                .extend(kinds.into_iter().filter(|(_, is_set)| *is_set).map(|(kind, _)| Term { kind, node }));
        }
        Ok(terms)
    }

    /// Returns a subschema and those that it includes through `$ref` and `allOf`.
    fn conjuncts(&mut self, graph: &Graph, start: NodeId) -> Result<Vec<NodeId>, TooComplex> {
        let (mut nodes, mut seen, mut next) = (vec![start], SortedSet::new(), 0);
        while let Some(&node) = nodes.get(next) {
            self.spend(1 + graph[node].all_of.len())?;
            let included = graph[node].reference.iter().chain(&graph[node].all_of);
            nodes.extend(included.filter(|&&node| seen.insert(node)));
            next += 1;
        }
        Ok(nodes)
    }

    fn written(&mut self, node: NodeId, types: Types) -> Result<Written, TooComplex> {
        let terms = self.terms(self.writer, node)?;
        let declared = terms.iter().filter_map(|term| self.writer[term.node].types);
        Ok(Written { node, types: declared.fold(types, Types::intersection), terms: terms.into() })
    }

    /// Compares a subschema of the reader with one of the writer.
    fn accepts(&mut self, reader: NodeId, writer: NodeId) -> Outcome {
        let written = self.written(writer, Types::ALL)?;
        self.accepts_written(reader, &written)
    }

    fn accepts_written(&mut self, reader: NodeId, written: &Written) -> Outcome {
        let mut violations = Violations::default();
        for term in self.terms(self.reader, reader)? {
            violations.extend(self.implies(term, written)?);
        }
        Ok(violations)
    }

    /// Checks that the written documents satisfy one of the reader's terms.
    fn implies(&mut self, term: Term, written: &Written) -> Outcome {
        if written.types == Types::NONE {
            return Ok(Violations::default());
        }
        let goal = (term, written.node, written.types, self.is_reversed);
        if let Some(violations) = self.results.get(&goal).cloned() {
            self.spend(1 + violations.0.len())?;
            return Ok(violations);
        }
        self.spend(1 + written.terms.len() / 8)?;
        if self.depth == MAX_COMPARISON_DEPTH {
            return Err(TooComplex);
        }
        let first_dependent = self.accepted.len();
        self.accepted.push(goal);
        self.results.insert(goal, Violations::default());
        self.depth += 1;
        let violations = self.compare_term(term, written)?;
        self.depth -= 1;
        if !violations.is_empty() {
            self.spend(violations.0.len())?;
            for dependent in self.accepted.drain(first_dependent..) {
                self.results.remove(&dependent);
            }
            self.results.insert(goal, violations.clone());
        }
        Ok(violations)
    }

    /// Compares `type` and the keywords that apply to the written types.
    fn compare_structure(&mut self, reader: NodeId, writer: NodeId, types: Types) -> Outcome {
        let allowed = self.reader[reader].types.unwrap_or(Types::ALL);
        if !allowed.contains(types) {
            let message = format!("the writer allows {types}, but the reader accepts {allowed}");
            return Ok(Violations::one(reader, "TYPE_MISMATCH", message));
        }
        let mut violations = scalars::compare(reader, &self.reader[reader], &self.writer[writer], types);
        if types.contains(Types::OBJECT) {
            violations.extend(self.compare_objects(reader, writer)?);
        }
        if types.contains(Types::ARRAY) {
            violations.extend(self.compare_arrays(reader, writer)?);
        }
        Ok(violations)
    }

    /// Returns whether a subschema has no keyword that the comparison considers.
    fn is_open(&mut self, graph: &Graph, node: NodeId) -> Result<bool, TooComplex> {
        Ok(self.terms(graph, node)?.is_empty())
    }
}

fn is_false(graph: &Graph, node: NodeId) -> bool {
    graph[node].types == Some(Types::NONE)
}
