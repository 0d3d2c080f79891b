//! Rejects nonstandard words in source code and Markdown prose, for `cargo xtask tidy`.
//!
//! Code spans are exempt, because released names contain some of these words.

/// The rejected words, each with its replacement.
const TERMS: &[(&[&str], &str)] = &[
    (&["anew"], "again, reset"),
    (&["asker", "askers", "somebody", "whoever"], "the client, the caller, the principal"),
    (&["chronicle", "chronicles"], "history, timeline"),
    (&["door", "doors"], "listener, handler, inbox"),
    (&["errand", "errands"], "task, request"),
    (&["mend", "mends", "mended", "mending"], "fix, repair, heal"),
    (&["patience"], "timeout"),
    (&["refuses"], "rejects"),
    (&["rehearsal", "rehearsals"], "dry run"),
    (&["theatre", "theatres"], "backend"),
    (&["upkeep"], "maintenance"),
];

/// The files that list old words.
const EXEMPT: [&str; 2] =
    ["crates/scenario/klamm-scenario/src/syntax/former_line.rs", "xtask/src/terminology.rs"];

/// Checks the identifiers, comments and literals of a source file.
pub(crate) fn check_source(name: &str, text: &str, violations: &mut Vec<String>) {
    for (index, line) in text.lines().enumerate() {
        check_line(name, index, line, violations);
    }
}

/// Checks a Markdown file, except for code blocks and HTML comment lines.
pub(crate) fn check_markdown(name: &str, text: &str, violations: &mut Vec<String>) {
    let mut in_code = false;
    for (index, line) in text.lines().enumerate() {
        let line = line.trim_start();
        in_code ^= line.starts_with("```");
        if !in_code && !line.starts_with("<!--") {
            check_line(name, index, line, violations);
        }
    }
}

fn check_line(name: &str, index: usize, line: &str, violations: &mut Vec<String>) {
    if EXEMPT.iter().any(|exempt| name.starts_with(exempt)) {
        return;
    }
    // Every second part is a code span.
    for word in line.split('`').step_by(2).flat_map(words) {
        let is_word = |form: &&str| form.eq_ignore_ascii_case(word);
        if let Some((_, instead)) = TERMS.iter().find(|(forms, _)| forms.iter().any(is_word)) {
            violations
                .push(format!("{name}:{}: replace `{word}` with a standard term: {instead}", index + 1));
        }
    }
}

/// Splits prose, `snake_case` and `CamelCase` into words.
fn words(text: &str) -> impl Iterator<Item = &str> {
    let same_word = |a: &u8, b: &u8| {
        a.is_ascii_alphabetic()
            && b.is_ascii_alphabetic()
            && !(a.is_ascii_lowercase() && b.is_ascii_uppercase())
    };
    text.as_bytes().chunk_by(same_word).filter_map(|word| std::str::from_utf8(word).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the line number and word of each violation.
    fn found(check: fn(&str, &str, &mut Vec<String>), name: &str, text: &str) -> Vec<String> {
        let mut violations = Vec::new();
        check(name, text, &mut violations);
        let short = |violation: &String| {
            format!("{} {}", violation.split(':').nth(1).unwrap(), violation.split('`').nth(1).unwrap())
        };
        violations.iter().map(short).collect()
    }

    #[test]
    fn rejects_words_in_identifiers_and_comments() {
        let text =
            "struct FrontDoor;\nconst MAX_PATIENCE: u8 = 1;\n// A 5\" log, made anew.\nfn amend_indoors() {}";
        assert_eq!(found(check_source, "a.rs", text), ["1 Door", "2 PATIENCE", "3 anew"]);
        assert_eq!(found(check_source, "xtask/src/terminology.rs", text), [""; 0]);
    }

    #[test]
    fn checks_literals_but_not_code_spans() {
        let text = r##"/// Was `door`.
            fn a<'a>() { b('"', '\'', "a \" door
            // door", r#"a " door\"#); mend() }"##;
        assert_eq!(found(check_source, "a.rs", text), ["2 door", "3 door", "3 door", "3 mend"]);
    }

    #[test]
    fn checks_only_prose_in_markdown() {
        let text = "`door`\n```\ndoor\n```\n| Whoever |\n<!-- anew -->";
        assert_eq!(found(check_markdown, "a.md", text), ["5 Whoever"]);
    }
}
