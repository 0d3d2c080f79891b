//! The question that the author of a lesson has written in a note.

use serde_json::{Value, json};

use super::Report;

/// The starts of a question's line, in lower case.
const PREFIXES: [&str; 2] = ["predict:", "**predict:**"];

/// A question, and the rest of its note.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Question {
    before: String,
    text: String,
    choices: Vec<Choice>,
    /// The text after the choices, which describes the outcome.
    after: String,
}

#[derive(Debug, PartialEq, Eq)]
struct Choice {
    text: String,
    is_correct: bool,
    explanation: String,
}

/// Returns the rest of a line that starts a question.
fn strip_prefix(line: &str) -> Option<&str> {
    PREFIXES.iter().find_map(|prefix| {
        let (start, rest) = line.split_at_checked(prefix.len())?;
        start.eq_ignore_ascii_case(prefix).then_some(rest)
    })
}

fn list_item(line: &str) -> Option<&str> {
    line.strip_prefix("- ").or_else(|| line.strip_prefix("* "))
}

/// Continues a text with its next line.
fn append(text: &mut String, line: &str) {
    *text = format!("{text} {}", line.trim()).trim().to_owned();
}

impl Choice {
    fn parse(line: &str) -> Option<Self> {
        let (mark, text) = list_item(line)?.split_at_checked(3)?;
        let is_correct = mark.eq_ignore_ascii_case("[x]");
        let choice = Self { text: text.trim().to_owned(), is_correct, explanation: String::new() };
        (is_correct || mark == "[ ]").then_some(choice)
    }
}

impl Question {
    /// Returns the question of a note, if it has one, or what is invalid about it.
    pub(super) fn parse(note: &str) -> Result<Option<Self>, String> {
        let lines = Vec::from_iter(note.lines().map(str::trim));
        let has_choices = |lines: &[&str]| lines.iter().any(|line| Choice::parse(line).is_some());
        let Some(start) = lines.iter().position(|line| strip_prefix(line).is_some()) else {
            if has_choices(&lines) {
                return Err("It has choices, but no line that starts with `Predict:`.".to_owned());
            }
            return Ok(None);
        };
        if lines[start + 1..].iter().any(|line| strip_prefix(line).is_some()) {
            return Err("It has several `Predict:` lines. Give each question its own note.".to_owned());
        }

        let mut question = Self { before: lines[..start].join("\n").trim().to_owned(), ..Self::default() };
        for (index, line) in lines.iter().enumerate().skip(start) {
            if let Some(choice) = Choice::parse(line) {
                question.choices.push(choice);
            } else if list_item(line).is_some() {
                return Err(format!("The choice \"{line}\" must start with `- [ ]` or `- [x]`."));
            } else if let Some(latest) = question.choices.last_mut() {
                let starts_paragraph = !line.is_empty() && lines[index - 1].is_empty();
                if starts_paragraph && has_choices(&lines[index..]) {
                    return Err("Remove the empty line before an explanation.".to_owned());
                } else if starts_paragraph {
                    question.after = lines[index..].join("\n");
                    break;
                }
                append(&mut latest.explanation, line);
            } else {
                append(&mut question.text, strip_prefix(line).unwrap_or(line));
            }
        }
        question.problem().map_or(Ok(Some(question)), Err)
    }

    fn problem(&self) -> Option<String> {
        let correct = self.choices.iter().filter(|choice| choice.is_correct).count();
        Some(if self.text.is_empty() {
            "Write the question after `Predict:`.".to_owned()
        } else if self.choices.len() < 2 {
            "It needs at least two choices, each on a line that starts with `- [ ]` or `- [x]`.".to_owned()
        } else if correct != 1 {
            format!("It has {correct} correct choices. Mark exactly one with `- [x]`.")
        } else if self.choices.iter().any(|choice| choice.text.is_empty()) {
            "A choice is empty. Write its text after the brackets.".to_owned()
        } else {
            let unexplained = self.choices.iter().find(|choice| choice.explanation.is_empty())?;
            format!("The choice \"{}\" needs an explanation on the next line.", unexplained.text)
        })
    }

    pub(super) fn to_json(&self) -> Value {
        let choices = self.choices.iter().map(|Choice { text, is_correct, explanation }| {
            json!({ "text": text, "is_correct": is_correct, "explanation": explanation })
        });
        json!({ "before": self.before, "text": self.text, "choices": Vec::from_iter(choices), "after": self.after })
    }
}

impl Report {
    /// Describes each note with a question that a lesson cannot ask.
    pub fn invalid_questions(&self) -> Vec<String> {
        let mut problems = Vec::new();
        for (index, entry) in self.entries.iter().enumerate().filter(|(_, entry)| entry.is_note) {
            let problem = match Question::parse(&entry.text) {
                Err(problem) => problem,
                Ok(Some(_)) if index + 1 == self.entries.len() => {
                    "Nothing follows its question. Add the steps that show the answer.".to_owned()
                }
                Ok(_) => continue,
            };
            problems.push(format!("The note on line {}: {problem}", entry.line));
        }
        problems
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const QUESTION: &str =
        "Predict: Who\nleads?\n- [ ] Broker 1\n  It is\n  down.\n- [x] Broker 2\n  It is in the ISR.";

    #[test]
    fn question_divides_its_note_into_the_text_before_and_after_it() {
        let question = Question::parse(&format!("Broker 1 crashes.\n\n{QUESTION}\n\nBroker 2 leads."));
        let expected = json!({
            "before": "Broker 1 crashes.",
            "text": "Who leads?",
            "choices": [
                { "text": "Broker 1", "is_correct": false, "explanation": "It is down." },
                { "text": "Broker 2", "is_correct": true, "explanation": "It is in the ISR." },
            ],
            "after": "Broker 2 leads.",
        });
        assert_eq!(question.unwrap().unwrap().to_json(), expected);
    }

    #[test]
    fn empty_lines_between_the_choices_and_a_bold_prefix_are_allowed() {
        let other = QUESTION.replace("\n-", "\n\n-").replace("Predict:", "**predict:**");
        assert_eq!(Question::parse(&other), Question::parse(QUESTION));
    }

    #[test]
    fn invalid_question_has_an_error_that_states_what_to_change() {
        for (note, expected) in [
            (QUESTION.replace("[x]", "[ ]"), "0 correct choices"),
            (QUESTION.replace("[ ]", "[x]"), "2 correct choices"),
            (QUESTION.replace("[ ] ", ""), "\"- Broker 1\" must start with"),
            (QUESTION.replace("\n  It is in the ISR.", ""), "\"Broker 2\" needs an explanation"),
            (QUESTION.replace("Predict:", "Guess:"), "no line that starts with `Predict:`"),
            (QUESTION.replace("Broker 1\n", "Broker 1\n\n"), "Remove the empty line"),
            (QUESTION.replace(" Broker 1", ""), "A choice is empty"),
            (QUESTION.replace(" Who\nleads?", ""), "Write the question"),
            (format!("{QUESTION}\n\n{QUESTION}"), "several `Predict:` lines"),
            ("Predict: Who leads?".to_owned(), "at least two choices"),
        ] {
            let error = Question::parse(&note).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}
