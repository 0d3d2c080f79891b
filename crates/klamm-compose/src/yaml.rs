//! Builds a YAML document from parser events, with anchors and merge keys, in bounded time and
//! memory. Scalars stay strings, because Compose passes them to containers as written.

use std::collections::BTreeMap;
use std::rc::Rc;

use granit_parser::{Event, Parser, ScalarStyle};

/// The maximum number of nodes and scalar bytes in a document, with its aliases expanded.
const MAX_EXPANDED_SIZE: usize = 2 << 20;
const MAX_DEPTH: usize = 64;

/// A YAML node. An alias shares the contents of its anchor.
#[derive(Clone)]
pub(crate) enum Yaml {
    Null,
    Scalar(Rc<str>),
    Sequence(Rc<[Self]>),
    Mapping(Rc<BTreeMap<Rc<str>, Self>>),
}

impl Yaml {
    /// Returns the value of a key, unless it is absent or null.
    pub(crate) fn get(&self, key: &str) -> Option<&Self> {
        let Self::Mapping(entries) = self else { return None };
        entries.get(key).filter(|value| !matches!(value, Self::Null))
    }

    pub(crate) fn as_str(&self) -> Option<&str> {
        let Self::Scalar(text) = self else { return None };
        Some(text)
    }

    /// Returns the items of a sequence. Any other node is a list of one item.
    pub(crate) fn items(&self) -> &[Self] {
        match self {
            Self::Sequence(items) => items,
            _ => std::slice::from_ref(self),
        }
    }
}

/// A sequence or mapping whose end has not been parsed yet.
struct OpenNode {
    anchor: usize,
    /// The expanded size of the document before this node.
    size_before: usize,
    /// For a mapping, keys and values in turn.
    children: Vec<Yaml>,
}

/// Parses the first document in `text`.
pub(crate) fn parse(text: &str) -> Result<Yaml, String> {
    let mut anchors: BTreeMap<usize, (Yaml, usize)> = BTreeMap::new();
    let mut open: Vec<OpenNode> = Vec::new();
    let mut size = 0;
    for event in Parser::new_from_str(text) {
        let (event, span) = event.map_err(|error| {
            let (line, column) = (error.marker().line(), error.marker().col() + 1);
            format!("line {line}, column {column}: invalid YAML: {}; correct the syntax", error.info())
        })?;
        let invalid = |reason: &str| format!("line {}: {reason}", span.start.line());
        let (node, anchor, size_before) = match event {
            Event::Scalar { value: text, style, anchor_id: anchor, .. } => {
                let is_null =
                    matches!(style, ScalarStyle::Plain { .. }) && matches!(&*text, "" | "~" | "null");
                let size_before = size;
                size += 1 + text.len();
                (if is_null { Yaml::Null } else { Yaml::Scalar(text.into()) }, anchor, size_before)
            }
            Event::Alias { anchor_id: anchor, .. } => {
                let (node, node_size) = anchors
                    .get(&anchor)
                    .ok_or_else(|| invalid("an alias is inside its own anchor; remove the alias"))?;
                size += node_size;
                (node.clone(), 0, size)
            }
            Event::SequenceStart { anchor_id: anchor, .. }
            | Event::MappingStart { anchor_id: anchor, .. } => {
                if open.len() == MAX_DEPTH {
                    return Err(invalid(&format!("nested more than {MAX_DEPTH} levels deep; flatten it")));
                }
                open.push(OpenNode { anchor, size_before: size, children: Vec::new() });
                size += 1;
                continue;
            }
            Event::SequenceEnd { .. } | Event::MappingEnd { .. } => {
                let Some(OpenNode { anchor, size_before, children }) = open.pop() else { continue };
                let node = match event {
                    Event::SequenceEnd { .. } => Yaml::Sequence(children.into()),
                    _ => mapping(&children).map_err(invalid)?,
                };
                (node, anchor, size_before)
            }
            Event::UnresolvedAlias { .. } => return Err(invalid("an alias has no anchor; define it first")),
            _ => continue,
        };
        if size > MAX_EXPANDED_SIZE {
            return Err(invalid("aliases expand the document to more than 2 MiB; use fewer nested aliases"));
        }
        if anchor != 0 {
            anchors.insert(anchor, (node.clone(), size - size_before));
        }
        match open.last_mut() {
            Some(parent) => parent.children.push(node),
            None => return Ok(node),
        }
    }
    Ok(Yaml::Null)
}

/// Builds a mapping. Its own keys override merged ones, and an earlier merge overrides a later one.
fn mapping(children: &[Yaml]) -> Result<Yaml, &'static str> {
    let mut entries = BTreeMap::new();
    for pair in children.chunks_exact(2) {
        match &pair[0] {
            Yaml::Scalar(key) if &**key == "<<" => {
                for source in pair[1].items() {
                    let Yaml::Mapping(source) = source else {
                        return Err(
                            "the merge key << before this line needs a mapping or a list of mappings",
                        );
                    };
                    for (key, value) in source.iter() {
                        entries.entry(key.clone()).or_insert_with(|| value.clone());
                    }
                }
            }
            Yaml::Scalar(key) => {
                entries.insert(key.clone(), pair[1].clone());
            }
            _ => return Err("a key before this line is not a string; quote it"),
        }
    }
    Ok(Yaml::Mapping(Rc::new(entries)))
}
