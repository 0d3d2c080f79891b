//! Finds the names in a page's tables and code blocks, and the interface that each belongs to.

use super::declarations::Interface;

/// The interfaces of all five languages.
const LANGUAGES: [Interface; 6] = [
    Interface::Python,
    Interface::Java,
    Interface::JavaScript,
    Interface::Go,
    Interface::Rust,
    Interface::RustProcess,
];

/// The pages whose tables list the options of Kafka's tools.
const PAGES_ABOUT_KAFKA_TOOLS: [&str; 2] = ["docs/reference/compose.md", "docs/reference/container-image.md"];

/// What a page names.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Mention {
    /// A word that may be a name of this interface.
    Name { interface: Interface, name: String },
    /// A request of the control API, such as `GET /v1/topics`, or one of its fields.
    Route { route: String, field: Option<String> },
    /// A field of any request or response of the control API.
    ApiField(String),
}

/// A table's cell, with the texts that state what it is about.
struct Cell<'a> {
    text: &'a str,
    heading: &'a str,
    first_in_row: &'a str,
}

/// Returns everything that a page may name. The caller discards the words that the release did not
/// declare, such as variables.
pub(super) fn mentions(page: &str, text: &str) -> Vec<Mention> {
    let mut mentions = Vec::new();
    let text = text.replace("\\|", "");
    let mut headings = Vec::new();
    for line in text.lines() {
        let Some(row) = line.strip_prefix('|') else {
            headings.clear();
            continue;
        };
        let cells = Vec::from_iter(row.split('|').map(str::trim));
        if headings.is_empty() {
            headings = cells;
            continue;
        }
        for (text, heading) in cells.iter().zip(&headings) {
            add_cell(page, &Cell { text, heading, first_in_row: cells[0] }, &mut mentions);
        }
    }
    for block in text.split("```").skip(1).step_by(2) {
        let (language, code) = block.split_once('\n').unwrap_or_default();
        let is_for_process = language == "rust" && page.contains("klamm-process");
        let interfaces = languages(if is_for_process { page } else { language });
        for member in code.split(['.', ':']).skip(1) {
            add_name(&interfaces, member.split(|letter| !is_name_letter(letter)).next(), &mut mentions);
        }
    }
    mentions
}

fn add_cell(page: &str, cell: &Cell<'_>, mentions: &mut Vec<Mention>) {
    let labels = [cell.heading, cell.first_in_row.split('`').next().unwrap_or_default(), page];
    let stated = labels.into_iter().map(languages).find(|found| !found.is_empty());
    let is_about_fields = cell.heading.to_lowercase().contains("field");
    for span in spans(cell.text) {
        for flag in span.split([' ', '=']).filter(|word| word.starts_with("--")) {
            let interface = if flag.starts_with("--klamm-") {
                Interface::Python
            } else if PAGES_ABOUT_KAFKA_TOOLS.contains(&page) {
                Interface::ToolFlags
            } else {
                Interface::Flags
            };
            mentions.push(Mention::Name { interface, name: flag.to_owned() });
        }
        add_name(&[Interface::Keywords], span.split([' ', '=']).next(), mentions);
        if let Some(route) = route(span) {
            mentions.push(Mention::Route { route, field: None });
        } else if is_about_fields {
            let route = spans(cell.first_in_row).next().and_then(route);
            let field = span.trim_matches(['?', '=']).to_owned();
            mentions.push(match route {
                Some(route) => Mention::Route { route, field: Some(field) },
                None if page.ends_with("control-api.md") => Mention::ApiField(field),
                None => Mention::Name { interface: Interface::Json, name: field },
            });
        } else if let Some(interfaces) = &stated {
            words(span).for_each(|word| add_name(interfaces, Some(word), mentions));
        } else if span.contains('(') || matches!(cell.heading, "Filter" | "Action" | "Real condition") {
            // A method of every language is shown with Python's spelling.
            for word in words(span) {
                for spelling in spellings(word) {
                    add_name(&LANGUAGES, Some(&spelling), mentions);
                }
            }
        }
    }
}

fn add_name(interfaces: &[Interface], name: Option<&str>, mentions: &mut Vec<Mention>) {
    if let Some(name) = name {
        mentions
            .extend(interfaces.iter().map(|&interface| Mention::Name { interface, name: name.to_owned() }));
    }
}

/// Returns the interfaces of the languages that a heading, a path or a block's language names.
fn languages(label: &str) -> Vec<Interface> {
    if label.contains("klamm-process") {
        return vec![Interface::RustProcess];
    }
    let mut interfaces = Vec::new();
    for word in label.to_lowercase().split(|letter: char| !letter.is_alphanumeric()) {
        interfaces.push(match word {
            "python" | "pytest" => Interface::Python,
            "java" | "junit" | "quarkus" | "spring" => Interface::Java,
            "javascript" | "js" | "ts" => Interface::JavaScript,
            "go" => Interface::Go,
            "rust" => Interface::Rust,
            _ => continue,
        });
    }
    interfaces
}

fn spans(text: &str) -> impl Iterator<Item = &str> {
    text.split('`').skip(1).step_by(2)
}

fn is_name_letter(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

/// Returns the identifiers of a code span, without those in string literals.
fn words(span: &str) -> impl Iterator<Item = &str> {
    let code = span.split('"').step_by(2);
    code.flat_map(|part| part.split(|letter| !is_name_letter(letter))).filter(|word| !word.is_empty())
}

/// Returns `lose_ack`, `loseAck` and `LoseAck` for `lose_ack`.
fn spellings(name: &str) -> [String; 3] {
    let mut pascal = String::new();
    for part in name.split('_').filter(|part| !part.is_empty()) {
        pascal += &(part[..1].to_uppercase() + &part[1..]);
    }
    let camel = name[..1].to_owned() + pascal.get(1..).unwrap_or_default();
    [name.to_owned(), camel, pascal]
}

/// Returns the method and the path if a span is a request of the control API.
fn route(span: &str) -> Option<String> {
    let (method, target) = span.split_once(' ')?;
    let path = target.split(['?', ' ']).next()?;
    let is_request = matches!(method, "GET" | "POST" | "PUT" | "DELETE") && path.starts_with("/v1/");
    is_request.then(|| format!("{method} {path}"))
}

#[test]
fn cell_belongs_to_the_language_of_its_column_row_or_page() {
    let found = |page: &str, table: &str, interface: Interface, name: &str| {
        mentions(page, table).contains(&Mention::Name { interface, name: name.to_owned() })
    };
    let by_column = "| Task | Go | Java |\n|---|---|---|\n| Fail | `c.FailOver(\"t\")` | `end` |";
    assert!(
        found("a.md", by_column, Interface::Go, "FailOver")
            && found("a.md", by_column, Interface::Java, "end")
    );
    assert!(!found("a.md", by_column, Interface::Go, "end") && !found("a.md", by_column, Interface::Go, "t"));
    assert!(found("a.md", "| Language | Call |\n|---|---|\n| Python | `heal` |", Interface::Python, "heal"));
    assert!(found(
        "packages/java/README.md",
        "| Task | Code |\n|---|---|\n| A | `up` |",
        Interface::Java,
        "up"
    ));
    assert!(found("a.md", "| Test |\n|---|\n| `lose_ack(\"t\")` |", Interface::JavaScript, "loseAck"));
    assert!(found("a.md", "```python\nklamm.fail_over()\n```", Interface::Python, "fail_over"));
}
