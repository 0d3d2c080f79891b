//! Renames a scenario's topics or groups, wherever the grammar has one.

use klamm_sorted::{SortedMap, SortedSet};

use crate::line::{Line, Scenario, Value};
use crate::syntax::grammar::{self, Keyword, Kind, Scope};
use crate::syntax::validate::parse_partition;

const SEPARATORS: [char; 3] = [' ', ':', ','];

/// What a name denotes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Subject {
    Topic,
    Group,
}

impl Subject {
    pub(super) const fn noun(self) -> &'static str {
        match self {
            Self::Topic => "topic",
            Self::Group => "group",
        }
    }
}

/// The new name for each old one.
pub(super) type NewNames = SortedMap<String, String>;

/// Returns the names of all topics or groups.
pub(super) fn names(scenario: &Scenario, subject: Subject) -> SortedSet<String> {
    let mut renamer = Renamer { subject, new_names: &NewNames::new(), old_names: SortedSet::new() };
    renamer.block(&mut scenario.lines.clone(), Scope::Step);
    renamer.old_names
}

/// Renames topics or groups simultaneously.
pub(super) fn rename(scenario: &mut Scenario, subject: Subject, new_names: &NewNames) {
    Renamer { subject, new_names, old_names: SortedSet::new() }.block(&mut scenario.lines, Scope::Step);
    rename_in_searches(&mut scenario.lines, subject, new_names);
}

/// Parses the value of an option: the new name of the only topic or group, or `OLD=NEW,OLD=NEW` for
/// topics, whose names cannot contain these separators.
pub(super) fn parse(scenario: &Scenario, subject: Subject, text: &str) -> Result<NewNames, String> {
    let (noun, found) = (subject.noun(), Vec::from_iter(names(scenario, subject)));
    if subject == Subject::Group || !text.contains('=') {
        let remedy =
            if subject == Subject::Topic { "give OLD=NEW,OLD=NEW" } else { "edit a copy of the scenario" };
        return match &found[..] {
            [] => Err(format!("there is no {noun} to rename to {text}; remove that option")),
            [only] => Ok(NewNames::from([(only.clone(), text.to_owned())])),
            _ => Err(format!(
                "cannot rename the {noun} to {text}, because there are several: {}; {remedy}",
                found.join(", ")
            )),
        };
    }
    let mut new_names = NewNames::new();
    for pair in text.split(',') {
        let Some((old, new)) = pair.split_once('=').filter(|(_, new)| !new.is_empty()) else {
            return Err(format!("cannot rename {pair:?}; expected OLD=NEW"));
        };
        if !found.iter().any(|name| name == old) {
            return Err(format!("there is no {noun} {old} to rename; choose one of {}", found.join(", ")));
        }
        new_names.insert(old.to_owned(), new.to_owned());
    }
    Ok(new_names)
}

/// Renames partitions, and phrases such as `topic t`, in the texts that are searched in the trace.
fn rename_in_searches(lines: &mut [Line], subject: Subject, new_names: &NewNames) {
    for line in lines {
        rename_in_searches(&mut line.block, subject, new_names);
        if !matches!(&*line.keyword, "happened" | "happened-before" | "never") {
            continue;
        }
        for given in &mut line.args {
            let Value::Text(text) = &mut given.value else { continue };
            let (mut renamed, mut previous) = (String::new(), "");
            for part in text.split_inclusive(SEPARATORS) {
                let word = part.trim_end_matches(SEPARATORS);
                let old_name: Option<&str> = match parse_partition(word) {
                    _ if previous == subject.noun() && new_names.contains_key(word) => Some(word),
                    Some((topic, _)) if subject == Subject::Topic => Some(topic),
                    _ => None,
                };
                match old_name.and_then(|old| Some((old, new_names.get(old)?))) {
                    Some((old, new)) => renamed += &part.replacen(old, new, 1),
                    None => renamed += part,
                }
                previous = word;
            }
            *text = renamed;
        }
    }
}

struct Renamer<'a> {
    subject: Subject,
    new_names: &'a NewNames,
    old_names: SortedSet<String>,
}

impl Renamer<'_> {
    fn block(&mut self, lines: &mut [Line], scope: Scope) {
        for line in lines {
            let Some(keyword) = grammar::keyword(scope, &line.keyword) else { continue };
            for (at, given) in line.args.iter_mut().enumerate() {
                if let Some(arg) = keyword.args.get(at).or_else(|| keyword.args.last()) {
                    self.value(keyword, arg.name, arg.kind, &mut given.value);
                }
            }
            for (name, given) in &mut line.props {
                if let Some(prop) = keyword.prop(name) {
                    self.value(keyword, prop.name, prop.kind, &mut given.value);
                }
            }
            if let Some(inner) = keyword.block {
                self.block(&mut line.block, inner);
            }
        }
    }

    fn value(&mut self, keyword: &Keyword, field: &str, kind: Kind, value: &mut Value) {
        let Value::Text(text) = value else { return };
        let is_name = match self.subject {
            Subject::Group => field == "group",
            Subject::Topic => {
                matches!(field, "topic" | "consumes" | "produces")
                    || (field == "name" && keyword.name.ends_with("topic"))
            }
        };
        if is_name {
            *text = self.name(text);
        } else if self.subject == Subject::Topic && (kind == Kind::Partition || field == "assigned") {
            *text = Vec::from_iter(text.split(' ').map(|word| self.partition(word))).join(" ");
        }
    }

    fn partition(&mut self, text: &str) -> String {
        match parse_partition(text) {
            Some((topic, index)) => format!("{}-{index}", self.name(topic)),
            None => text.to_owned(),
        }
    }

    fn name(&mut self, old_name: &str) -> String {
        // An ACL can apply to all resources.
        if old_name == "*" || klamm_world::is_internal_topic(old_name) || old_name == "__cluster_metadata" {
            return old_name.to_owned();
        }
        self.old_names.insert(old_name.to_owned());
        self.new_names.get(old_name).map_or(old_name, String::as_str).to_owned()
    }
}
