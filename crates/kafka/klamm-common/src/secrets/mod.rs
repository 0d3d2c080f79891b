//! Recognizes passwords, tokens and keys, and removes them.
//!
//! A *masked* secret keeps its length, so that a message keeps its size. A *redacted* one is
//! replaced with [`REDACTED`], for people to read.

mod names;
mod patterns;
mod redactor;

pub use names::is_secret_config;
pub use redactor::{REDACTED, Redactor};

/// The replacement for each byte of a masked secret.
pub const MASK: u8 = b'*';

/// Masks a whole value.
pub fn mask(value: &str) -> String {
    char::from(MASK).to_string().repeat(value.len())
}

/// Masks the secrets within a value, such as the password of a URL.
pub fn mask_within(value: &str) -> String {
    let mut masked = value.to_owned();
    for range in patterns::find(value, patterns::Context::Script) {
        masked.replace_range(range.clone(), &mask(&value[range]));
    }
    masked
}

/// Returns whether a value that is not empty has been masked.
pub fn is_masked(value: &[u8]) -> bool {
    !value.is_empty() && value.iter().all(|byte| *byte == MASK)
}
