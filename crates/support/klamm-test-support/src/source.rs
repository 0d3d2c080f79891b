//! Reads lines of a test's source code.

use std::panic::Location;
use std::{env, fs};

/// Returns a line of a file that the compiler named, or `None` if the file cannot be found.
pub fn source_code(file: &str, line: u32) -> Option<String> {
    // Paths are relative to the workspace, and a test runs in the directory of its package.
    let dir = env::var_os("CARGO_MANIFEST_DIR").map_or_else(env::current_dir, |dir| Ok(dir.into())).ok()?;
    let text = dir.ancestors().find_map(|dir| fs::read_to_string(dir.join(file)).ok())?;
    text.lines().nth(usize::try_from(line.checked_sub(1)?).ok()?).map(str::to_owned)
}

/// The text between a panic's message and its location.
const LOCATION_LABEL: &str = "\nat ";

/// Returns a test's failure message, from which [`panic_location`] can read the location again.
pub(crate) fn with_location(text: &str, location: &Location<'_>) -> String {
    format!("{text}{LOCATION_LABEL}{location}")
}

/// Returns the file and the line in a test's failure message.
pub fn panic_location(message: &str) -> Option<(&str, u32)> {
    let (file_and_line, _column) = message.rsplit_once(LOCATION_LABEL)?.1.rsplit_once(':')?;
    let (file, line) = file_and_line.rsplit_once(':')?;
    Some((file, line.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_line_of_a_panic() {
        let message = format!("one\nat two\nat {}:{}:9", file!(), line!());
        let (file, line) = panic_location(&message).unwrap();
        assert!(source_code(file, line).unwrap().trim().starts_with("let message = format!"));
        assert_eq!(panic_location("no location"), None);
    }
}
