//! The rules for objects: properties in open and closed content models, `required`, dependencies.

use super::super::abbreviate;
use super::super::graph::{ANY, Node, NodeId};
use super::combinators::Closest;
use super::{Comparison, Outcome, TooComplex, Violations, is_false};

impl Comparison<'_> {
    pub(super) fn compare_objects(&mut self, reader: NodeId, writer: NodeId) -> Outcome {
        let (expected, found) = (&self.reader[reader], &self.writer[writer]);
        let mut violations = Violations::default();
        for (name, &property) in &expected.properties {
            violations.extend(match found.properties.get(name) {
                Some(&written) => self.accepts(property, written)?,
                None => self.compare_added_property(name, property, found)?,
            });
        }
        self.spend(found.properties.len() / 8)?;
        for (name, &written) in &found.properties {
            if !expected.properties.contains_key(name) {
                violations.extend(self.compare_removed_property(name, reader, written)?);
            }
        }
        let additional = expected.additional_properties.unwrap_or(ANY);
        let reasons = self.accepts(additional, found.additional_properties.unwrap_or(ANY))?;
        if !reasons.is_empty() && is_false(self.reader, additional) {
            let message = "the writer allows additional properties, but the reader does not";
            violations.add(reader, "CONTENT_MODEL_CLOSED", message.to_owned());
        } else {
            violations.extend(reasons);
        }
        violations.extend(self.compare_required(reader, found)?);
        violations.extend(self.compare_dependencies(reader, found)?);
        Ok(violations)
    }

    /// Returns the subschemas that apply to a property that `properties` does not list.
    fn undeclared(&mut self, object: &Node, name: &str) -> Result<Vec<NodeId>, TooComplex> {
        self.spend(object.pattern_properties.len())?;
        let mut nodes: Vec<NodeId> = object.patterns_matching(name).collect();
        if nodes.is_empty() {
            nodes.push(object.additional_properties.unwrap_or(ANY));
        }
        Ok(nodes)
    }

    fn compare_added_property(&mut self, name: &str, property: NodeId, writer: &Node) -> Outcome {
        let mut closest = Closest::default();
        let mut is_open = true;
        for written in self.undeclared(writer, name)? {
            if closest.offer(self.accepts(property, written)?) {
                return Ok(closest.finish());
            }
            is_open &= self.is_open(self.writer, written)?;
        }
        let name = abbreviate(name);
        if is_open {
            let message = format!(
                "the writer allows any value for {name:?}, because its object is open; properties can be \
                 added only after a version with \"additionalProperties\": false"
            );
            return Ok(Violations::one(property, "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", message));
        }
        let message = format!(
            "the writer's additionalProperties or patternProperties allow values for {name:?} that the \
             reader rejects"
        );
        let mut violations = Violations::one(property, "PROPERTY_NOT_COVERED", message);
        violations.extend(closest.finish());
        Ok(violations)
    }

    fn compare_removed_property(&mut self, name: &str, reader: NodeId, written: NodeId) -> Outcome {
        let mut violations = Violations::default();
        for undeclared in self.undeclared(&self.reader[reader], name)? {
            let reasons = self.accepts(undeclared, written)?;
            if reasons.is_empty() {
                continue;
            }
            let name = abbreviate(name);
            if is_false(self.reader, undeclared) {
                let message =
                    format!("the writer has the property {name:?}, but the reader does not allow it");
                violations.add(reader, "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL", message);
            } else {
                let message = format!(
                    "the reader's additionalProperties or patternProperties reject values of the writer's \
                     property {name:?}"
                );
                violations.add(reader, "PROPERTY_NOT_COVERED", message);
                violations.extend(reasons);
            }
        }
        Ok(violations)
    }

    /// Reports the newly required properties that the reader declares without a default.
    fn compare_required(&mut self, reader: NodeId, writer: &Node) -> Outcome {
        let (graph, mut violations) = (self.reader, Violations::default());
        self.spend(graph[reader].required.len())?;
        for name in graph[reader].required.difference(&writer.required) {
            let Some(&property) = graph[reader].properties.get(name) else { continue };
            if !self.conjuncts(graph, property)?.into_iter().any(|node| graph[node].has_default) {
                let message = format!(
                    "the reader requires {:?}, but the writer does not; add a default or leave it optional",
                    abbreviate(name)
                );
                violations.add(property, "REQUIRED_PROPERTY_ADDED", message);
            }
        }
        Ok(violations)
    }

    fn compare_dependencies(&mut self, reader: NodeId, writer: &Node) -> Outcome {
        let (expected, mut violations) = (&self.reader[reader], Violations::default());
        for (name, required) in &expected.dependent_required {
            self.spend(1 + required.len())?;
            let written = writer.dependent_required.get(name);
            if let Some(missing) = required.iter().find(|it| !written.is_some_and(|all| all.contains(*it))) {
                let (name, missing) = (abbreviate(name), abbreviate(missing));
                let message =
                    format!("with {name:?}, the reader requires {missing:?}, but the writer does not");
                violations.add(reader, "DEPENDENCY_ADDED", message);
            }
        }
        for (name, &dependent) in &expected.dependent_schemas {
            if let Some(&written) = writer.dependent_schemas.get(name) {
                violations.extend(self.accepts(dependent, written)?);
            } else if !self.is_open(self.reader, dependent)? {
                let name = abbreviate(name);
                let message = format!("with {name:?}, the reader applies a schema, but the writer does not");
                violations.add(dependent, "DEPENDENCY_ADDED", message);
            }
        }
        Ok(violations)
    }
}
