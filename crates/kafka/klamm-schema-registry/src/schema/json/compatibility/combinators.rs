//! The rules that choose among alternatives: `allOf`, `anyOf`, `oneOf`, `not` and `if`.

use std::mem;
use std::rc::Rc;

use super::super::graph::{ANY, Graph, NodeId, Types};
use super::{Comparison, Kind, Outcome, Term, Violations, Written, scalars};

fn branches(graph: &Graph, union: Term) -> &[NodeId] {
    if union.kind == Kind::AnyOf { &graph[union.node].any_of } else { &graph[union.node].one_of }
}

fn is_union(term: &Term) -> bool {
    matches!(term.kind, Kind::AnyOf | Kind::OneOf)
}

/// The violations of the alternative that came closest to being accepted.
#[derive(Default)]
pub(super) struct Closest(Option<Violations>);

impl Closest {
    /// Records the result of an alternative, and returns whether it was accepted.
    pub(super) fn offer(&mut self, violations: Violations) -> bool {
        let distance = |violations: &Violations| {
            let has = |rule| violations.0.iter().any(|violation| violation.rule == rule);
            let is_other_type = violations.0.len() == 1 && has("TYPE_MISMATCH");
            (has("CONST_CHANGED"), is_other_type, violations.0.len())
        };
        let is_accepted = violations.is_empty();
        if self.0.as_ref().is_none_or(|closest| distance(&violations) < distance(closest)) {
            self.0 = Some(violations);
        }
        is_accepted
    }

    pub(super) fn finish(self) -> Violations {
        self.0.unwrap_or_default()
    }
}

impl Comparison<'_> {
    pub(super) fn compare_term(&mut self, term: Term, written: &Written) -> Outcome {
        let mut closest = Closest::default();
        // The writer's union satisfies the term if each of its branches does.
        for &union in written.terms.iter().filter(|term| is_union(term)) {
            if closest.offer(self.compare_each_branch(term, union, written.types)?) {
                return Ok(closest.finish());
            }
        }
        if is_union(&term) {
            let violations = self.compare_union(term, written)?;
            if violations.is_empty() || closest.0.is_none() {
                return Ok(violations);
            }
            return Ok(closest.finish());
        }
        let mut candidates: Vec<NodeId> = written.nodes(term.kind).collect();
        if candidates.is_empty() && (closest.0.is_none() || written.types != Types::ALL) {
            candidates.push(ANY);
        }
        for writer in candidates {
            let violations = match term.kind {
                Kind::Enum | Kind::Const => {
                    let (expected, found) = (&self.reader[term.node], &self.writer[writer]);
                    self.spend(found.enumeration.as_ref().map_or(0, |values| values.len() / 8))?;
                    scalars::compare_values(term, expected, found)
                }
                Kind::Not => self.compare_not(term.node, writer)?,
                Kind::Conditional => self.compare_conditional(term.node, writer)?,
                _ => self.compare_structure(term.node, writer, written.types)?,
            };
            if closest.offer(violations) {
                break;
            }
        }
        Ok(closest.finish())
    }

    fn compare_each_branch(&mut self, term: Term, union: Term, types: Types) -> Outcome {
        let branches = branches(self.writer, union);
        if term.kind == Kind::OneOf && union.kind == Kind::AnyOf && branches.len() > 1 {
            let message = "the writer's anyOf became oneOf, which rejects values that match two branches";
            return Ok(Violations::one(term.node, "CHANGED_TO_ONE_OF", message.to_owned()));
        }
        let mut violations = Violations::default();
        for &branch in branches {
            let written = self.written(branch, types)?;
            violations.extend(self.implies(term, &written)?);
            // One failure is enough for any other term, and a large union would repeat it.
            if !violations.is_empty() && !is_union(&term) {
                break;
            }
        }
        Ok(violations)
    }

    /// Looks for a branch of the reader's union that accepts the written documents.
    fn compare_union(&mut self, union: Term, written: &Written) -> Outcome {
        let branches = branches(self.reader, union);
        // Most changes keep the order of the branches, so this avoids comparing all pairs.
        let start = self.last_branch.get(&(union, self.is_reversed)).copied().unwrap_or(0);
        let mut closest = Closest::default();
        for index in (start..branches.len()).chain(0..start) {
            if closest.offer(self.accepts_written(branches[index], written)?) {
                self.last_branch.insert((union, self.is_reversed), index);
                return Ok(closest.finish());
            }
        }
        let is_type_list = written.types != Types::ALL && written.types.split().count() > 1;
        if is_type_list && union.kind == Kind::OneOf {
            let message = format!("the writer's list of types ({}) became oneOf; use anyOf", written.types);
            return Ok(Violations::one(union.node, "CHANGED_TO_ONE_OF", message));
        }
        if is_type_list {
            let mut violations = Violations::default();
            for (_, types) in written.types.split() {
                let part = Written { node: written.node, types, terms: Rc::clone(&written.terms) };
                violations.extend(self.implies(union, &part)?);
            }
            return Ok(violations);
        }
        let keyword = if union.kind == Kind::AnyOf { "anyOf" } else { "oneOf" };
        let path = self.writer.path(written.node);
        self.spend(path.len() / 64)?;
        let message = format!("no branch of {keyword} accepts the writer's {path} ({})", written.types);
        let mut violations = Violations::one(union.node, "NO_MATCHING_BRANCH", message);
        // The reasons of the closest branch help, unless it describes different documents.
        let reasons = closest.finish();
        let is_unrelated = reasons.0.iter().any(|reason| {
            reason.rule == "CONST_CHANGED"
                || reason.rule == "TYPE_MISMATCH" && branches.contains(&reason.node)
        });
        if !is_unrelated {
            violations.extend(reasons);
        }
        Ok(violations)
    }

    fn compare_not(&mut self, reader: NodeId, writer: NodeId) -> Outcome {
        let message = match (self.reader[reader].not, self.writer[writer].not) {
            (Some(excluded), Some(unwritten)) if self.is_within(excluded, unwritten)? => {
                return Ok(Violations::default());
            }
            (_, Some(_)) => "the reader's \"not\" excludes values that the writer's does not",
            (_, None) => "the reader excludes values with \"not\", and the writer does not",
        };
        Ok(Violations::one(reader, "NOT_EXTENDED", message.to_owned()))
    }

    fn compare_conditional(&mut self, reader: NodeId, writer: NodeId) -> Outcome {
        let [condition, then, otherwise] = self.reader[reader].conditional.unwrap_or([ANY; 3]);
        let message = match self.writer[writer].conditional {
            Some([written_condition, written_then, written_otherwise]) => {
                if self.accepts(condition, written_condition)?.is_empty()
                    && self.is_within(condition, written_condition)?
                {
                    let mut violations = self.accepts(then, written_then)?;
                    violations.extend(self.accepts(otherwise, written_otherwise)?);
                    return Ok(violations);
                }
                "the reader's \"if\" differs from the writer's"
            }
            None => "the reader has \"if\", and the writer does not",
        };
        if self.is_open(self.reader, then)? && self.is_open(self.reader, otherwise)? {
            return Ok(Violations::default());
        }
        Ok(Violations::one(reader, "CONDITION_CHANGED", message.to_owned()))
    }

    /// Returns whether the writer's subschema accepts everything that the reader's does.
    fn is_within(&mut self, reader: NodeId, writer: NodeId) -> Result<bool, super::TooComplex> {
        self.reverse();
        let outcome = self.accepts(writer, reader);
        self.reverse();
        Ok(outcome?.is_empty())
    }

    fn reverse(&mut self) {
        mem::swap(&mut self.reader, &mut self.writer);
        self.is_reversed = !self.is_reversed;
    }
}
