//! Finds the references between schema files.
//!
//! The files cannot be parsed before their references are known, so this only scans them. A name
//! that matches no file is left for the parser, which knows the built-in ones and reports the rest.

use klamm_sorted::{SortedMap, SortedSet};
use serde_json::Value;

use super::files::{File, invalid};
use crate::error::Error;
use crate::schema::SchemaType;

/// The name of a reference, and the index of the file that it refers to.
pub(super) type Link = (String, usize);

/// Returns each file's references, in the order of their first use.
pub(super) fn find(files: &[File]) -> Result<Vec<Vec<Link>>, Error> {
    let avro: Vec<AvroNames> = files.iter().map(AvroNames::of).collect();
    let mut definers: SortedMap<&str, Vec<usize>> = SortedMap::new();
    for (index, names) in avro.iter().enumerate() {
        names.defined.iter().for_each(|name| definers.entry(name).or_default().push(index));
    }
    let mut all = Vec::new();
    for (index, file) in files.iter().enumerate() {
        let names = match file.kind {
            SchemaType::Avro => avro[index].undefined(),
            SchemaType::Protobuf => imports(&file.text),
            SchemaType::Json => external_refs(&file.json),
        };
        let mut links: Vec<Link> = Vec::new();
        for name in names {
            let candidates = match file.kind {
                SchemaType::Avro => avro_files(&name, &definers, &avro),
                _ => files_at(&name, file, files),
            };
            let link = match nearest(candidates, file, files)[..] {
                [] => continue,
                [target] => (avro[target].top_level.clone().unwrap_or(name), target),
                [first, second, ..] => {
                    let (first, second) = (&files[first].path, &files[second].path);
                    let reason = format!(
                        "{name:?} can refer to {first} or to {second}; remove or exclude one of them"
                    );
                    return Err(invalid(&file.location, reason));
                }
            };
            if !links.contains(&link) {
                links.push(link);
            }
        }
        all.push(links);
    }
    Ok(all)
}

/// Returns the candidates that share the most directories with a file, such as those of its
/// version.
fn nearest(mut candidates: Vec<usize>, from: &File, files: &[File]) -> Vec<usize> {
    let shared = |index: &usize| {
        files[*index].path.split('/').zip(from.path.split('/')).take_while(|(a, b)| a == b).count()
    };
    let most = candidates.iter().map(shared).max();
    candidates.retain(|index| Some(shared(index)) == most);
    candidates
}

/// Returns whether Confluent's serializers treat a Protobuf import as built in, and do not
/// register it.
pub(super) fn is_built_in(path: &str) -> bool {
    let prefixes = ["google/protobuf/", "google/type/", "confluent/type/", "confluent/meta.proto"];
    prefixes.iter().any(|prefix| path.starts_with(prefix))
}

/// Returns the files that an import or a `$ref` in `from` can mean, by the first rule that matches.
fn files_at(name: &str, from: &File, files: &[File]) -> Vec<usize> {
    let path = name.strip_prefix("file://").or_else(|| name.strip_prefix("file:")).unwrap_or(name);
    let (relative, suffix) = (join(&from.path, path), format!("/{name}"));
    let id = |file: &File| file.json["$id"].as_str().map(|id| id.trim_end_matches('#').to_owned());
    let url = id(from).map(|base| join(&base, name));
    let from_root = |file: &File| file.path == path;
    let from_file = |file: &File| file.path == relative;
    let below_root = |file: &File| file.path.ends_with(&suffix);
    let by_id = |file: &File| id(file).is_some_and(|id| id == name || Some(join("", &id)) == url);
    let rules: [&dyn Fn(&File) -> bool; 3] = match from.kind {
        SchemaType::Protobuf => [&from_root, &from_file, &below_root],
        _ => [&by_id, &from_file, &from_root],
    };
    let candidates = || files.iter().enumerate().filter(|(_, file)| file.kind == from.kind);
    let matches =
        rules.iter().map(|rule| candidates().filter(|(_, file)| rule(file)).map(|(index, _)| index));
    matches.map(Vec::from_iter).find(|found| !found.is_empty()).unwrap_or_default()
}

/// Resolves `path` relative to the file `base`. For a URL, a leading `/` keeps the host.
fn join(base: &str, path: &str) -> String {
    let mut segments: Vec<&str> = base.split('/').filter(|segment| !segment.is_empty()).collect();
    segments.pop();
    if path.starts_with('/') {
        segments.truncate(if base.contains("://") { 2 } else { 0 });
    }
    for segment in path.split('/') {
        match segment {
            "" | "." => {}
            ".." if segments.last().is_some_and(|last| *last != "..") => drop(segments.pop()),
            _ => segments.push(segment),
        }
    }
    segments.join("/")
}

/// Returns the paths that a `.proto` file imports, except for the built-in ones.
fn imports(mut text: &str) -> Vec<String> {
    let (mut imports, mut words) = (Vec::new(), Vec::new());
    while let Some(first) = text.chars().next() {
        let after =
            |start: usize, end: &str| text[start..].find(end).map_or(text.len(), |at| start + at + end.len());
        let length = match first {
            '/' if text.starts_with("//") => after(2, "\n"),
            '/' if text.starts_with("/*") => after(2, "*/"),
            '"' | '\'' => {
                let mut escaped = false;
                let length = text[1..].find(|character| {
                    let closes = character == first && !escaped;
                    escaped = character == '\\' && !escaped;
                    closes
                });
                let Some(length) = length else { break };
                if matches!(words[..], ["import"] | ["import", "public" | "weak"]) {
                    imports.push(text[1..=length].to_owned());
                }
                length + 2
            }
            _ if first.is_ascii_alphabetic() => {
                let length = text.find(|it: char| !it.is_ascii_alphanumeric()).unwrap_or(text.len());
                words.push(&text[..length]);
                length
            }
            _ => {
                if !first.is_whitespace() {
                    words.clear();
                }
                first.len_utf8()
            }
        };
        text = &text[length..];
    }
    imports.retain(|path| !is_built_in(path));
    imports
}

/// Returns the documents that the `$ref`s of a JSON Schema name, without fragments.
fn external_refs(schema: &Value) -> Vec<String> {
    let (mut pending, mut found) = (vec![schema], Vec::new());
    while let Some(value) = pending.pop() {
        if let Some(target) = value["$ref"].as_str() {
            let document = target.split_once('#').map_or(target, |(document, _)| document);
            found.extend((!document.is_empty()).then(|| document.to_owned()));
        }
        match value {
            Value::Array(items) => pending.extend(items.iter().rev()),
            Value::Object(members) => pending.extend(members.values().rev()),
            _ => {}
        }
    }
    found
}

/// The full names that an Avro file defines and uses.
#[derive(Default)]
struct AvroNames {
    top_level: Option<String>,
    defined: SortedSet<String>,
    used: Vec<String>,
}

impl AvroNames {
    fn of(file: &File) -> Self {
        let mut names = Self::default();
        if file.kind == SchemaType::Avro {
            names.top_level = names.scan(&file.json, "");
        }
        names
    }

    /// Collects the names in `schema`, and returns the one that it defines itself.
    fn scan(&mut self, schema: &Value, namespace: &str) -> Option<String> {
        const PRIMITIVES: [&str; 8] =
            ["null", "boolean", "int", "long", "float", "double", "bytes", "string"];
        let full_name = |name: &str, namespace: &str| {
            if name.contains('.') || namespace.is_empty() {
                name.to_owned()
            } else {
                format!("{namespace}.{name}")
            }
        };
        match (schema, schema["type"].as_str()) {
            (Value::String(name), _) if !PRIMITIVES.contains(&name.as_str()) => {
                self.used.push(full_name(name, namespace));
            }
            (Value::Array(branches), _) => {
                branches.iter().for_each(|branch| drop(self.scan(branch, namespace)))
            }
            (_, Some("record" | "error" | "enum" | "fixed")) => {
                let name =
                    full_name(schema["name"].as_str()?, schema["namespace"].as_str().unwrap_or(namespace));
                let namespace = name.rsplit_once('.').map_or("", |(namespace, _)| namespace);
                for field in schema["fields"].as_array().into_iter().flatten() {
                    self.scan(&field["type"], namespace);
                }
                self.defined.insert(name.clone());
                return Some(name);
            }
            (_, Some("array")) => drop(self.scan(&schema["items"], namespace)),
            (_, Some("map")) => drop(self.scan(&schema["values"], namespace)),
            (Value::Object(_), _) => drop(self.scan(&schema["type"], namespace)),
            _ => {}
        }
        None
    }

    fn undefined(&self) -> Vec<String> {
        self.used.iter().filter(|name| !self.defined.contains(*name)).cloned().collect()
    }
}

/// Returns the files that define an Avro type, preferably as their top-level type. A name that no
/// file defines in its namespace is looked up without the namespace, as Avro's Java parser does.
fn avro_files(name: &str, definers: &SortedMap<&str, Vec<usize>>, names: &[AvroNames]) -> Vec<usize> {
    let short = name.rsplit_once('.').map_or(name, |(_, short)| short);
    let Some((name, all)) = definers.get_key_value(name).or_else(|| definers.get_key_value(short)) else {
        return Vec::new();
    };
    let top_level = all.iter().copied().filter(|&index| names[index].top_level.as_deref() == Some(name));
    Some(Vec::from_iter(top_level)).filter(|found| !found.is_empty()).unwrap_or_else(|| all.clone())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn imports_ignore_comments_and_strings() {
        let text = r#"syntax = "proto3"; // import "a.proto";
            /* import "b.proto"; */ import public /* c */ 'c.proto'; import"d/e.proto";
            import "google/protobuf/any.proto"; option note = "\" import 'f.proto';"; option import = "g";"#;
        assert_eq!(imports(text), ["c.proto", "d/e.proto"]);
    }

    proptest! {
        #[test]
        fn imports_accept_any_text(text in r#"(import|public|[ "'/*\\\n;aé])*"#) {
            prop_assert!(imports(&text).iter().all(|path| text.contains(path)));
        }
    }
}
