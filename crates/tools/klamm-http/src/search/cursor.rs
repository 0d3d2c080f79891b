//! A position in every partition of a topic.

use std::fmt;

use crate::error::ApiError;

/// One offset per partition. Its text form joins them with dots, and omits zeros.
#[derive(Debug, Clone, Default)]
pub(crate) struct Cursor(Vec<i64>);

impl Cursor {
    /// Parses the text form. `field` names it in the error message.
    pub(crate) fn parse(field: &str, text: &str) -> Result<Self, ApiError> {
        let offset = |part: &str| if part.is_empty() { Ok(0) } else { part.parse() };
        text.split('.').map(offset).collect::<Result<_, _>>().map(Self).map_err(|_| {
            ApiError::invalid(format!("{field} is invalid; pass the value from an earlier search unchanged"))
        })
    }

    pub(super) fn get(&self, partition: i32) -> i64 {
        self.0.get(partition as usize).copied().unwrap_or(0)
    }

    pub(super) fn set(&mut self, partition: i32, offset: i64) {
        let index = partition as usize;
        self.0.resize(self.0.len().max(index + 1), 0);
        self.0[index] = offset;
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, offset) in self.0.iter().enumerate() {
            match (index, offset) {
                (0, _) => write!(f, "{offset}")?,
                (_, 0) => f.write_str(".")?,
                _ => write!(f, ".{offset}")?,
            }
        }
        Ok(())
    }
}
