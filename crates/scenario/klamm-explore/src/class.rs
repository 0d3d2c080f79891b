//! The classes of failures, and the values of `--allow`.

use std::fmt;
use std::str::FromStr;

use crate::runner::Error;

/// What went wrong in a run, from the most serious.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Class {
    /// Records were lost, skipped or dropped.
    Lost,
    /// The application hung, or did not recover.
    Stuck,
    /// A record arrived with other values, or was not expected at all.
    Changed,
    /// Records were written or delivered twice, or out of order.
    Duplicate,
    /// An error reached the caller, or nothing else explains the failure.
    Error,
}

impl Class {
    /// All classes, from the most serious.
    pub const ALL: [Self; 5] = [Self::Lost, Self::Stuck, Self::Changed, Self::Duplicate, Self::Error];

    /// Returns whether only the user can accept a failure of this class.
    pub(crate) const fn is_severe(self) -> bool {
        matches!(self, Self::Lost | Self::Stuck | Self::Changed)
    }

    /// Returns the name in options, baseline files and JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Lost => "lost",
            Self::Stuck => "stuck",
            Self::Changed => "changed",
            Self::Duplicate => "duplicate",
            Self::Error => "error",
        }
    }
}

impl fmt::Display for Class {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Class {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        Self::ALL.into_iter().find(|class| class.name() == text).ok_or_else(|| {
            Error::new(format!(
                "unknown class {text:?}; the classes are {}",
                Self::ALL.map(Self::name).join(", ")
            ))
        })
    }
}

/// A kind of failure that the user accepts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Allowance {
    Class(Class),
    /// The failures of a test that also fails if the cluster only pauses.
    ShortWait,
}

impl FromStr for Allowance {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        if text == "short-wait" {
            return Ok(Self::ShortWait);
        }
        match text.parse() {
            Ok(class) => Ok(Self::Class(class)),
            Err(error) => Err(Error::new(format!("{error}, and short-wait can be allowed too"))),
        }
    }
}
