//! Subject names, which can be qualified with a context: `:.test:orders`.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::error::{Code, Error};

/// The maximum length of a subject's name with its context, in bytes.
pub const MAX_SUBJECT_BYTES: usize = 1024;

pub(crate) const DEFAULT_CONTEXT: &str = ".";
/// The context whose configuration and mode apply to all other contexts.
const GLOBAL_CONTEXT: &str = ".__GLOBAL";

/// A subject in the form that the API returns: the default context is omitted.
///
/// A subject with an empty name stands for its whole context in configurations and modes.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Subject(String);

impl Subject {
    /// Parses `text`, which is in `context` unless it is qualified.
    pub(crate) fn parse(text: &str, context: &str) -> Self {
        match split(text) {
            Some((context, name)) => Self::new(context, name),
            None => Self::new(context, text),
        }
    }

    pub(crate) fn new(context: &str, name: &str) -> Self {
        if context == DEFAULT_CONTEXT && split(name).is_none() {
            Self(name.to_owned())
        } else {
            Self(format!(":{context}:{name}"))
        }
    }

    /// Returns the context's name, which starts with a dot.
    pub(crate) fn context(&self) -> &str {
        split(&self.0).map_or(DEFAULT_CONTEXT, |(context, _)| context)
    }

    pub(crate) fn name(&self) -> &str {
        split(&self.0).map_or(&self.0, |(_, name)| name)
    }

    pub(crate) fn is_context(&self) -> bool {
        self.name().is_empty()
    }

    /// Returns the scopes whose settings apply to this subject, the most specific one first.
    pub(crate) fn scopes(&self) -> Vec<Self> {
        let global = Self::new(GLOBAL_CONTEXT, "");
        if *self == global {
            return vec![global];
        }
        vec![self.clone(), Self::new(self.context(), ""), Self::default(), global]
    }

    /// Returns whether `subject` is this one, or is in the context that this one stands for.
    pub(crate) fn contains(&self, subject: &Self) -> bool {
        self == subject
            || (self.is_context() && [subject.context(), GLOBAL_CONTEXT].contains(&self.context()))
    }

    /// Checks that settings can be stored under this name.
    pub(crate) fn check_scope(&self) -> Result<(), Error> {
        let reason = if self.0.len() > MAX_SUBJECT_BYTES {
            let length = self.0.len();
            let message = format!("The subject has {length} bytes; the limit is {MAX_SUBJECT_BYTES}");
            return Err(Code::InvalidSubject.error(message));
        } else if self.0.chars().any(char::is_control) {
            "it contains a control character"
        } else if ["__GLOBAL", "__EMPTY"].contains(&self.name()) {
            "the name is reserved"
        } else {
            return Ok(());
        };
        Err(self.invalid(reason))
    }

    /// Checks that schemas can be registered under this name.
    pub(crate) fn check(&self) -> Result<(), Error> {
        self.check_scope()?;
        if self.is_context() {
            Err(self.invalid("the name is empty"))
        } else if self.context() == GLOBAL_CONTEXT {
            Err(self.invalid("the context is reserved"))
        } else {
            Ok(())
        }
    }

    fn invalid(&self, reason: &str) -> Error {
        let subject = self.0.escape_debug();
        Code::InvalidSubject.error(format!("The specified subject '{subject}' is not valid: {reason}"))
    }

    pub(crate) fn not_found(&self) -> Error {
        Code::SubjectNotFound.error(format!("Subject '{self}' not found."))
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Returns the name of the context in a path such as `/contexts/.test`. The dot is optional.
pub(crate) fn context_name(segment: &str) -> String {
    let name = segment.trim_matches(':');
    format!(".{}", name.strip_prefix('.').unwrap_or(name))
}

/// Splits a qualified subject into its context and its name.
fn split(text: &str) -> Option<(&str, &str)> {
    let rest = text.strip_prefix(':').filter(|rest| rest.starts_with('.'))?;
    Some(rest.split_once(':').unwrap_or((rest, "")))
}
