//! The string type in a build without `kafka-protocol`, which takes too long to compile for
//! `klamm-process`. It has a part of the API of that crate's type, so the feature only adds to it.

use std::fmt;
use std::ops::Deref;

/// An immutable string, such as a topic name or a group id. It dereferences to `str`.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct StrBytes(String);

impl StrBytes {
    /// Returns the string as a slice.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl Deref for StrBytes {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl From<String> for StrBytes {
    fn from(text: String) -> Self {
        Self(text)
    }
}

impl From<&'static str> for StrBytes {
    fn from(text: &'static str) -> Self {
        Self(text.to_owned())
    }
}

impl PartialEq<str> for StrBytes {
    fn eq(&self, other: &str) -> bool {
        self.0 == other
    }
}

impl fmt::Debug for StrBytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.0, f)
    }
}

impl fmt::Display for StrBytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.0, f)
    }
}
