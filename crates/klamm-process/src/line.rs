//! Builds lines of the scenario language.

use std::fmt::{Display, Write as _};
use std::time::Duration;

use crate::NodeId;

/// A keyword with its arguments and properties.
#[derive(Debug, Clone)]
pub(crate) struct Line(String);

impl Line {
    pub(crate) fn new(keyword: &str) -> Self {
        Self(keyword.to_owned())
    }

    /// Appends an argument. A string that is not a plain word must be [`quoted`].
    pub(crate) fn arg(mut self, value: &dyn Display) -> Self {
        // Writing to a `String` cannot fail.
        let _ = write!(self.0, " {value}");
        self
    }

    /// Appends a property.
    pub(crate) fn prop(mut self, name: &str, value: &dyn Display) -> Self {
        let _ = write!(self.0, " {name}={value}");
        self
    }

    /// Appends a property if it has a value.
    pub(crate) fn optional(self, name: &str, value: Option<impl Display>) -> Self {
        match value {
            Some(value) => self.prop(name, &value),
            None => self,
        }
    }

    /// Like [`Line::optional`], for a string.
    pub(crate) fn text_prop(self, name: &str, value: Option<&str>) -> Self {
        self.optional(name, value.map(quoted))
    }

    /// Appends a property with the value `#true` if it is set.
    pub(crate) fn flag(self, name: &str, is_set: bool) -> Self {
        self.optional(name, is_set.then_some("#true"))
    }

    pub(crate) fn text(&self) -> &str {
        &self.0
    }
}

/// Quotes and escapes a string.
pub(crate) fn quoted(text: &str) -> String {
    format!("{text:?}")
}

/// Formats a duration with its unit.
pub(crate) fn time(time: Duration) -> String {
    if time.subsec_nanos().is_multiple_of(1_000_000) {
        format!("{}ms", time.as_millis())
    } else {
        format!("{}ns", time.as_nanos())
    }
}

/// Formats a list of node ids.
pub(crate) fn nodes(ids: &[NodeId]) -> String {
    match ids {
        [] => "none".to_owned(),
        [one] => one.to_string(),
        _ => quoted(&ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strings_and_node_lists_are_quoted() {
        let line = Line::new("fault").arg(&"Produce").prop("topic", &quoted("a \"b\"")).prop("nth", &1);
        assert_eq!(line.text(), r#"fault Produce topic="a \"b\"" nth=1"#);
        assert_eq!(
            [nodes(&[]), nodes(&[NodeId(2)]), nodes(&[NodeId(1), NodeId(2)])],
            ["none", "2", "\"1,2\""]
        );
    }

    #[test]
    fn duration_uses_nanoseconds_only_when_needed() {
        assert_eq!(time(Duration::from_secs(10)), "10000ms");
        assert_eq!(time(Duration::from_micros(1_500)), "1500000ns");
    }
}
