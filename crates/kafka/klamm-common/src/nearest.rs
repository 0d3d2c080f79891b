//! Spelling suggestions.

use crate::config::edit_distance;

/// Names longer than this many bytes are not compared, because that takes quadratic time.
const MAX_NAME_LEN: usize = 250;
/// Maximum number of known names that are compared.
const MAX_CANDIDATES: usize = 1_000;

/// Returns the known name with the smallest edit distance, if that distance is small enough.
pub fn nearest<'a>(name: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let max_distance = (name.chars().count() / 3).max(2);
    known
        .into_iter()
        .take(MAX_CANDIDATES)
        .filter(|known| name.len().max(known.len()) <= MAX_NAME_LEN)
        .map(|known| (edit_distance(name, known), known))
        .min()
        .filter(|(distance, known)| *distance <= max_distance && *distance < known.chars().count())
        .map(|(_, known)| known)
}

/// Says that a topic or another `kind` of resource does not exist, and suggests the nearest name.
pub fn describe_unknown_name<'a>(kind: &str, name: &str, known: impl IntoIterator<Item = &'a str>) -> String {
    let suggestion = nearest(name, known).map(|nearest| format!("; did you mean `{nearest}`?"));
    format!("{kind} `{name}` does not exist{}", suggestion.unwrap_or_default())
}
