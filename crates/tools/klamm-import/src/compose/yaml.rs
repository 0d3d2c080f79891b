//! Builds YAML documents from parser events, with anchors, merge keys and Compose's merge tags, in
//! bounded time and memory. Scalars become the strings that Compose passes to containers.

use std::rc::Rc;

use granit_parser::{Event, Parser, ScalarStyle, Tag};
use klamm_sorted::SortedMap;

/// The maximum number of nodes and scalar bytes in a document, with its aliases expanded.
const MAX_EXPANDED_SIZE: usize = 2 << 20;
const MAX_DEPTH: usize = 64;

/// A YAML node. An alias shares the contents of its anchor.
#[derive(Clone)]
pub(crate) enum Yaml {
    Null,
    Scalar(Rc<str>),
    Sequence(Rc<[Self]>),
    Mapping(Rc<SortedMap<Rc<str>, Self>>),
    /// A value with the tag `!override`, or null for `!reset`. It is not merged with earlier
    /// values.
    Replacement(Rc<Self>),
}

impl Yaml {
    /// Returns the value of a key, unless it is absent or null.
    pub(crate) fn get(&self, key: &str) -> Option<&Self> {
        let Self::Mapping(entries) = self else { return None };
        let value = match entries.get(key)? {
            Self::Replacement(value) => &**value,
            value => value,
        };
        Some(value).filter(|value| !matches!(value, Self::Null))
    }

    /// Returns whether the value of a key replaces that of earlier files.
    pub(crate) fn replaces(&self, key: &str) -> bool {
        matches!(self, Self::Mapping(entries) if matches!(entries.get(key), Some(Self::Replacement(_))))
    }

    /// Returns the keys of a mapping.
    pub(crate) fn keys(&self) -> impl Iterator<Item = &str> {
        let entries = if let Self::Mapping(entries) = self { Some(entries) } else { None };
        entries.into_iter().flat_map(|entries| entries.keys()).map(|key| &**key)
    }

    /// Returns the items of the list at a key.
    pub(crate) fn list(&self, key: &str) -> &[Self] {
        self.get(key).map_or(&[], Self::items)
    }

    fn with_tag(self, tag: &str) -> Self {
        match tag {
            "!override" => Self::Replacement(self.into()),
            "!reset" => Self::Replacement(Self::Null.into()),
            _ => self,
        }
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
    tag: String,
    /// The expanded size of the document before this node.
    size_before: usize,
    /// For a mapping, keys and values in turn.
    children: Vec<Yaml>,
}

/// Parses the documents in `text`.
pub(crate) fn parse(text: &str) -> Result<Vec<Yaml>, String> {
    let name = |tag: Option<&Tag>| tag.map(Tag::to_string).unwrap_or_default();
    let mut documents = Vec::new();
    let mut anchors: SortedMap<usize, (Yaml, usize)> = SortedMap::new();
    let mut open: Vec<OpenNode> = Vec::new();
    let mut size = 0;
    for event in Parser::new_from_str(text) {
        let (event, span) = event.map_err(|error| {
            let (line, column) = (error.marker().line(), error.marker().col() + 1);
            format!("line {line}, column {column}: invalid YAML: {}; correct the syntax", error.info())
        })?;
        let invalid = |reason: &str| format!("line {}: {reason}", span.start.line());
        let (node, anchor, size_before) = match event {
            Event::Scalar { value: text, style, anchor_id: anchor, tag, .. } => {
                let (tag, size_before) = (name(tag.as_deref()), size);
                size += 1 + text.len();
                let is_plain = matches!(style, ScalarStyle::Plain { .. }) && !tag.ends_with("str");
                let node = if is_plain { plain_scalar(&text) } else { Yaml::Scalar(text.into()) };
                (node.with_tag(&tag), anchor, size_before)
            }
            Event::Alias { anchor_id: anchor, .. } => {
                let (node, node_size) = anchors
                    .get(&anchor)
                    .ok_or_else(|| invalid("an alias is inside its own anchor; remove the alias"))?;
                size += node_size;
                (node.clone(), 0, size)
            }
            Event::SequenceStart { anchor_id: anchor, tag, .. }
            | Event::MappingStart { anchor_id: anchor, tag, .. } => {
                if open.len() == MAX_DEPTH {
                    return Err(invalid(&format!("nested more than {MAX_DEPTH} levels deep; flatten it")));
                }
                open.push(OpenNode {
                    anchor,
                    tag: name(tag.as_deref()),
                    size_before: size,
                    children: Vec::new(),
                });
                size += 1;
                continue;
            }
            Event::SequenceEnd { .. } | Event::MappingEnd { .. } => {
                let Some(OpenNode { anchor, tag, size_before, children }) = open.pop() else { continue };
                let node = match event {
                    Event::SequenceEnd { .. } => Yaml::Sequence(children.into()),
                    _ => mapping(&children).map_err(invalid)?,
                };
                (node.with_tag(&tag), anchor, size_before)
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
            None => documents.push(node),
        }
    }
    Ok(documents)
}

/// Resolves a scalar without quotes. Compose parses a number or a boolean, and formats it again.
fn plain_scalar(text: &str) -> Yaml {
    let resolved = match text {
        "" | "~" | "null" | "Null" | "NULL" => return Yaml::Null,
        "True" | "TRUE" | "False" | "FALSE" => Some(text.to_lowercase()),
        _ if text.starts_with(|c: char| c.is_ascii_digit() || "+-.".contains(c)) => {
            let digits = text.replace('_', "");
            integer(&digits).map(|value| value.to_string()).or_else(|| float(&digits))
        }
        _ => None,
    };
    Yaml::Scalar(resolved.as_deref().unwrap_or(text).into())
}

/// Parses an integer with Go's prefixes, in which a leading zero means octal.
fn integer(text: &str) -> Option<i128> {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text).to_ascii_lowercase();
    let mut prefixes = [("0x", 16), ("0b", 2), ("0o", 8), ("0", 8), ("", 10)].into_iter();
    let (digits, radix) =
        prefixes.find_map(|(prefix, radix)| Some((unsigned.strip_prefix(prefix)?, radix)))?;
    let value = i128::from(u64::from_str_radix(digits, radix).ok()?);
    Some(if text.starts_with('-') { -value } else { value })
}

/// Formats a finite number as Go's `%v` does.
fn float(text: &str) -> Option<String> {
    let value = text.parse::<f64>().ok().filter(|value| value.is_finite())?;
    let scientific = format!("{value:e}");
    let (mantissa, exponent) = scientific.split_once('e')?;
    Some(match exponent.parse::<i32>().ok()? {
        -4..6 => value.to_string(),
        exponent => format!("{mantissa}e{exponent:+03}"),
    })
}

/// Builds a mapping. Its own keys override merged ones, and an earlier merge overrides a later one.
fn mapping(children: &[Yaml]) -> Result<Yaml, &'static str> {
    let mut entries = SortedMap::new();
    for pair in children.as_chunks::<2>().0 {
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
