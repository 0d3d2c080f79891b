//! An upper bound on the work of validating a value, which boon does not limit.
//!
//! Forty definitions that each apply the next one twice would take 2^40 steps, and a long chain of
//! references would overflow the stack. This walk visits every pair of a subschema and a value that
//! a validator could visit, and stops at the limits.

use serde_json::Value;

use super::graph::{Graph, NodeId, ROOT, Types};
use super::limits::{MAX_VALIDATION_DEPTH, VALIDATION_STEPS, VALIDATION_STEPS_PER_VALUE};
use crate::schema::DataError;
use crate::schema::limits::MAX_VALUES;

pub(super) fn check(graph: &Graph, value: &Value) -> Result<(), DataError> {
    let values = count_values(value);
    if values > MAX_VALUES {
        return Err(DataError::new(format!("the document has {values} values; the limit is {MAX_VALUES}")));
    }
    let limit = VALIDATION_STEPS + VALIDATION_STEPS_PER_VALUE * values;
    Walk { graph, limit, steps: 0 }.visit(ROOT, value, 1)
}

fn count_values(value: &Value) -> usize {
    let (mut pending, mut count) = (vec![value], 0);
    while let Some(value) = pending.pop() {
        count += 1;
        pending.extend(value.as_array().into_iter().flatten());
        pending.extend(value.as_object().into_iter().flat_map(|members| members.values()));
    }
    count
}

struct Walk<'a> {
    graph: &'a Graph,
    limit: usize,
    steps: usize,
}

impl Walk<'_> {
    fn spend(&mut self, steps: usize) -> Result<(), DataError> {
        self.steps += steps;
        if self.steps > self.limit {
            return Err(DataError::new(format!(
                "validating the document would take more than {} steps; simplify the schema's allOf, anyOf \
                 and oneOf",
                self.limit
            )));
        }
        Ok(())
    }

    fn visit(&mut self, id: NodeId, value: &Value, depth: usize) -> Result<(), DataError> {
        if depth > MAX_VALIDATION_DEPTH {
            return Err(DataError::new(format!(
                "validating the document would follow more than {MAX_VALIDATION_DEPTH} nested subschemas"
            )));
        }
        let node = &self.graph[id];
        self.spend(1)?;
        if node.types.is_some_and(|types| !types.overlaps(Types::of(value))) {
            return Ok(());
        }
        for child in node.in_place() {
            self.visit(child, value, depth + 1)?;
        }
        match value {
            Value::Object(members) => {
                self.spend(members.len() * (1 + node.pattern_properties.len()) / 16)?;
                for (name, member) in members {
                    let mut children: Vec<_> = node.patterns_matching(name).collect();
                    children.extend(node.properties.get(name));
                    if children.is_empty() {
                        children.extend(node.additional_properties.or(node.unevaluated_properties));
                    }
                    for child in children {
                        self.visit(child, member, depth + 1)?;
                    }
                    if let Some(child) = node.property_names {
                        self.visit(child, &Value::from(name.as_str()), depth + 1)?;
                    }
                }
            }
            Value::Array(items) => {
                self.spend(items.len() / 16)?;
                for (index, item) in items.iter().enumerate() {
                    let child =
                        node.prefix_items.get(index).copied().or(node.items).or(node.unevaluated_items);
                    for child in child.into_iter().chain(node.contains) {
                        self.visit(child, item, depth + 1)?;
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }
}
