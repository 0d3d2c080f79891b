//! The text of schema files and request bodies.

/// Decodes text, and converts its line endings to `\n`.
pub(crate) fn decode(bytes: &[u8]) -> Result<String, String> {
    let text = klamm_common::text::decode(bytes).map_err(|error| error.to_string())?;
    Ok(text.replace("\r\n", "\n").replace('\r', "\n"))
}
