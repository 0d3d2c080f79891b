//! Splits a command into words as Compose does, which is not quite what a shell would do.

/// The arguments that a container or a hook runs.
#[derive(Default, Clone)]
pub(crate) struct Command {
    pub(crate) words: Vec<String>,
    /// The end of the text, from a shell operator on. Compose drops it without a warning.
    pub(crate) ignored: String,
}

impl Command {
    /// Parses a command that is given as one string.
    pub(crate) fn parse(text: &str) -> Result<Self, &'static str> {
        let (mut command, mut word) = (Self::default(), None::<String>);
        // The character that closes the open quotation or substitution.
        let mut closer = None;
        let mut characters = text.char_indices();
        while let Some((at, character)) = characters.next() {
            let kept = match (character, closer) {
                ('\\', open) if open != Some('\'') => {
                    match characters.next().ok_or("it ends with a backslash")?.1 {
                        'n' => Some('\n'),
                        't' => Some('\t'),
                        escaped => Some(escaped),
                    }
                }
                (_, Some(end)) => {
                    closer = closer.filter(|_| character != end);
                    (character != end || matches!(end, '`' | ')')).then_some(character)
                }
                (' ' | '\t' | '\r' | '\n', None) => {
                    command.words.extend(word.take());
                    continue;
                }
                ('"' | '\'' | '`', None) => {
                    closer = Some(character);
                    (character == '`').then_some(character)
                }
                ('(', None) if word.as_ref().is_some_and(|word| word.ends_with('$')) => {
                    closer = Some(')');
                    Some(character)
                }
                (';' | '&' | '|' | '<' | '>', None) => {
                    word.take_if(|word| {
                        character == '>' && word.starts_with(|first: char| first.is_ascii_digit())
                    });
                    text[at..].trim().clone_into(&mut command.ignored);
                    break;
                }
                _ => Some(character),
            };
            word.get_or_insert_default().extend(kept);
        }
        command.words.extend(word);
        closer.map_or(Ok(command), |_| Err("a quotation is not closed; correct it, or use a list of words"))
    }

    /// Converts the `test` of a health check, which is a script if it `is_string`.
    pub(crate) fn health_check(test: Vec<String>, is_string: bool) -> Self {
        let shell = |script: &[String]| vec!["sh".to_owned(), "-c".to_owned(), script.join(" ")];
        let words = match test.split_first() {
            _ if is_string => shell(&test),
            Some((kind, script)) if kind == "CMD-SHELL" => shell(script),
            Some((kind, words)) if kind == "CMD" => words.to_vec(),
            _ => Vec::new(),
        };
        Self { words, ignored: String::new() }
    }
}
