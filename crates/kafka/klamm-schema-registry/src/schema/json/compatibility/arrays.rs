//! The rules for arrays: lists, tuples and `uniqueItems`.

use super::super::graph::{ANY, NodeId};
use super::{Comparison, Outcome, Violations, is_false};

impl Comparison<'_> {
    pub(super) fn compare_arrays(&mut self, reader: NodeId, writer: NodeId) -> Outcome {
        let (expected, found) = (&self.reader[reader], &self.writer[writer]);
        let (rest, written_rest) = (expected.items.unwrap_or(ANY), found.items.unwrap_or(ANY));
        let mut violations = Violations::default();
        if expected.unique_items && !found.unique_items {
            let message = "the reader requires unique items, but the writer does not";
            violations.add(reader, "UNIQUE_ITEMS_ADDED", message.to_owned());
        }
        if expected.prefix_items.is_empty()
            && !found.prefix_items.is_empty()
            && !self.is_open(self.reader, rest)?
        {
            let message = "the writer has a schema for each position, and the reader has one for all items";
            violations.add(reader, "TUPLE_CHANGED_TO_LIST", message.to_owned());
            return Ok(violations);
        }
        // The last round compares the items after both tuples.
        for index in 0..=expected.prefix_items.len().max(found.prefix_items.len()) {
            let (declared, written) = (expected.prefix_items.get(index), found.prefix_items.get(index));
            let (item, written_item) = (*declared.unwrap_or(&rest), *written.unwrap_or(&written_rest));
            let reasons = self.accepts(item, written_item)?;
            if reasons.is_empty() {
                continue;
            }
            if declared.is_none() && is_false(self.reader, item) {
                let message = format!("the writer allows an item at index {index}, but the reader does not");
                violations.add(reader, "TUPLE_SHORTENED", message);
                break;
            } else if declared.is_some() && written.is_none() && self.is_open(self.writer, written_item)? {
                let message =
                    format!("the writer allows any value at index {index}, because its tuple is open");
                violations.add(item, "ITEM_ADDED_TO_OPEN_TUPLE", message);
            } else {
                violations.extend(reasons);
            }
        }
        Ok(violations)
    }
}
