//! Finds and reads the schema files of a directory.

use std::fs;
use std::path::{Path, PathBuf};

use klamm_sorted::{DynSort as _, SortedSet};
use regex::RegexSet;
use serde_json::Value;

use crate::encoding::decode;
use crate::error::{Code, Error};
use crate::schema::limits::MAX_SCHEMA_BYTES;
use crate::schema::{SchemaType, without_comments};

pub(super) struct File {
    /// The location, for messages.
    pub(super) location: PathBuf,
    /// The path within the directory, with `/` as the separator.
    pub(super) path: String,
    pub(super) kind: SchemaType,
    pub(super) text: String,
    /// The text as JSON, or null if it is Protobuf or invalid.
    pub(super) json: Value,
}

impl File {
    /// Returns whether this is a schema, and not JSON data such as an example or `package.json`.
    pub(super) fn is_schema(&self) -> bool {
        const TYPES: [&str; 7] = ["array", "boolean", "integer", "null", "number", "object", "string"];
        const KEYWORDS: [&str; 9] =
            ["$defs", "$ref", "allOf", "anyOf", "const", "definitions", "enum", "oneOf", "patternProperties"];
        let is_type = |name: &Value| name.as_str().is_some_and(|name| TYPES.contains(&name));
        match (&self.json, &self.json["type"]) {
            _ if self.kind != SchemaType::Json || self.path.to_lowercase().ends_with(".schema.json") => true,
            // A syntax error is reported if the file is probably meant to be a schema.
            (Value::Null, _) => ["json-schema.org", "\"properties\"", "\"fields\""]
                .iter()
                .any(|part| self.text.contains(part)),
            // In data, `$schema` names the data's schema.
            (json, _) if let Some(dialect) = json["$schema"].as_str() => dialect.contains("json-schema.org"),
            (Value::Object(members), Value::Null) => {
                let properties = self.json["properties"].as_object();
                members.is_empty()
                    || KEYWORDS.iter().any(|keyword| members.contains_key(*keyword))
                    || properties.is_some_and(|properties| properties.values().all(Value::is_object))
            }
            (_, Value::Array(names)) => names.iter().all(is_type),
            (_, name) => is_type(name),
        }
    }
}

/// Compiles patterns, each of which matches a path or its last parts.
fn compile(patterns: &[String]) -> Result<RegexSet, regex::Error> {
    RegexSet::new(patterns.iter().map(|pattern| {
        let escaped = regex::escape(pattern.trim_start_matches("./").trim_end_matches('/'));
        let expression = escaped.replace(r"\*\*/", "(?:.*/)?").replace(r"\*\*", ".*").replace(r"\*", "[^/]*");
        format!("(?:^|/){expression}$")
    }))
}

/// Reads all files below `directory` that can be schemas, ordered by path. Hidden entries,
/// `node_modules` and the entries that match an `excluded` pattern are skipped.
pub(super) fn read_all(
    directory: &Path,
    excluded: &[String],
    warnings: &mut Vec<String>,
) -> Result<Vec<File>, Error> {
    let patterns =
        compile(excluded).map_err(|error| invalid(directory, format!("invalid pattern: {error}")))?;
    let mut unused = SortedSet::from_iter(0..excluded.len());
    let (mut files, mut visited) = (Vec::new(), SortedSet::new());
    let mut pending = vec![(directory.to_owned(), String::new())];
    while let Some((directory, prefix)) = pending.pop() {
        let unreadable = |error| invalid(&directory, format!("cannot read the directory: {error}"));
        // Symbolic links can form a cycle.
        if !visited.insert(fs::canonicalize(&directory).map_err(unreadable)?) {
            continue;
        }
        let entries = fs::read_dir(&directory).map_err(unreadable)?;
        let names = entries.map(|entry| entry.map(|entry| entry.file_name()));
        for name in names.collect::<Result<SortedSet<_>, _>>().map_err(unreadable)? {
            let (location, name) = (directory.join(&name), name.to_string_lossy());
            let matches = patterns.matches(&format!("{prefix}{name}"));
            unused.retain(|index| !matches.matched(*index));
            if name.starts_with('.') || name == "node_modules" || matches.matched_any() {
                continue;
            }
            if location.is_dir() {
                pending.push((location, format!("{prefix}{name}/")));
            } else if let Some(kind) = kind_of(&name) {
                files.push(read(location, format!("{prefix}{name}"), kind)?);
            }
        }
    }
    warnings.extend(
        unused.into_iter().map(|index| format!("the pattern {:?} excludes nothing", excluded[index])),
    );
    files.dyn_sort_by(|a, b| a.path.cmp(&b.path));
    Ok(files)
}

fn kind_of(name: &str) -> Option<SchemaType> {
    match name.rsplit_once('.')?.1.to_ascii_lowercase().as_str() {
        "avsc" => Some(SchemaType::Avro),
        "proto" => Some(SchemaType::Protobuf),
        "json" => Some(SchemaType::Json),
        _ => None,
    }
}

fn read(location: PathBuf, path: String, mut kind: SchemaType) -> Result<File, Error> {
    let unreadable = |error| invalid(&location, format!("cannot read the file: {error}"));
    let metadata = fs::metadata(&location).map_err(unreadable)?;
    if !metadata.is_file() {
        return Err(invalid(&location, "this is not a regular file"));
    }
    if metadata.len() > MAX_SCHEMA_BYTES as u64 {
        // Such as a lock file.
        let empty = File { location: location.clone(), path, kind, text: String::new(), json: Value::Null };
        if !empty.is_schema() {
            return Ok(empty);
        }
        let reason = format!("the file has {} bytes; the limit is {MAX_SCHEMA_BYTES}", metadata.len());
        return Err(invalid(&location, reason));
    }
    let text =
        decode(&fs::read(&location).map_err(unreadable)?).map_err(|reason| invalid(&location, reason))?;
    let json = match kind {
        SchemaType::Protobuf => Value::Null,
        _ => serde_json::from_str(&without_comments(&text)).unwrap_or_default(),
    };
    // Avro schemas are often saved as `.json`. JSON Schema has none of these types.
    let is_named = |schema: &Value| {
        matches!(schema["type"].as_str(), Some("record" | "enum" | "fixed")) && schema["name"].is_string()
    };
    if is_named(&json) || json.as_array().is_some_and(|union| union.iter().any(is_named)) {
        kind = SchemaType::Avro;
    }
    Ok(File { location, path, kind, text, json })
}

pub(super) fn invalid(location: &Path, reason: impl std::fmt::Display) -> Error {
    Code::InvalidSchema.error(format!("{}: {reason}", location.display()))
}
