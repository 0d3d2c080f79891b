//! Registers the schema files of a directory, each after the files that it references.

mod files;
mod links;

use std::path::Path;

use klamm_sorted::SortedMap;
use regex::Regex;

use self::files::{File, invalid};
use self::links::Link;
use crate::error::Error;
use crate::registration::{self, SchemaRequest};
use crate::schema::SchemaType;
use crate::schema::limits::MAX_REFERENCE_DEPTH;
use crate::store::{DEFAULT_CONTEXT, Reference, Subject};
use crate::writer::Writer;

/// The maximum number of skipped files that a warning names.
const LISTED_FILES: usize = 10;

/// Registers a directory, and returns the warnings.
pub(crate) fn register(
    writer: &mut Writer<'_>,
    directory: &Path,
    excluded: &[String],
) -> Result<Vec<String>, Error> {
    let mut warnings = Vec::new();
    let mut files = files::read_all(directory, excluded, &mut warnings)?;
    files.retain(|file| !(file.kind == SchemaType::Protobuf && links::is_built_in(&file.path)));
    let skipped = remove_data_files(&mut files)?;
    if !skipped.is_empty() {
        let more = skipped.get(LISTED_FILES..).filter(|rest| !rest.is_empty());
        let more = more.map(|rest| format!(" and {} more", rest.len())).unwrap_or_default();
        let listed = skipped[..skipped.len().min(LISTED_FILES)].join(", ");
        warnings.push(format!("skipped, because they are not schemas: {listed}{more}"));
    }
    if files.is_empty() {
        let notes = String::from_iter(warnings.iter().map(|warning| format!("; {warning}")));
        return Err(invalid(
            directory,
            format!("the directory has no .avsc, .proto or .json file with a schema{notes}"),
        ));
    }
    let links = links::find(&files)?;
    let subjects = subjects(&files, &links, &mut warnings)?;
    let mut loader = Loader { files: &files, links: &links, subjects: &subjects, versions: SortedMap::new() };
    (0..files.len()).try_for_each(|index| loader.register(writer, index, &mut Vec::new()))?;
    Ok(warnings)
}

/// Removes the files that are neither schemas nor referenced by one, and returns their paths.
fn remove_data_files(files: &mut Vec<File>) -> Result<Vec<String>, Error> {
    let links = links::find(files)?;
    let mut is_kept = Vec::from_iter(files.iter().map(File::is_schema));
    let mut pending = Vec::from_iter((0..files.len()).filter(|index| is_kept[*index]));
    while let Some(index) = pending.pop() {
        let targets = links[index].iter().map(|(_, target)| *target);
        pending.extend(targets.filter(|target| !std::mem::replace(&mut is_kept[*target], true)));
    }
    let mut is_kept = is_kept.into_iter();
    Ok(files.extract_if(.., |_| is_kept.next() == Some(false)).map(|file| file.path).collect())
}

/// Returns the subjects of each file.
///
/// A Protobuf file has one for each path that imports it. If it is imported, it is registered under
/// its name only if that is a topic's subject.
fn subjects(
    files: &[File],
    links: &[Vec<Link>],
    warnings: &mut Vec<String>,
) -> Result<Vec<Vec<String>>, Error> {
    let mut subjects: Vec<Vec<String>> = vec![Vec::new(); files.len()];
    for (name, target) in links.iter().flatten() {
        if files[*target].kind == SchemaType::Protobuf && !subjects[*target].contains(name) {
            subjects[*target].push(name.clone());
        }
    }
    let mut namesakes: SortedMap<&str, Vec<usize>> = SortedMap::new();
    for (index, file) in files.iter().enumerate() {
        let name = without_extension(file.path.rsplit('/').next().unwrap_or_default());
        if subjects[index].is_empty() || name.ends_with("-key") || name.ends_with("-value") {
            namesakes.entry(name).or_default().push(index);
        }
    }
    for (name, indexes) in &namesakes {
        for &index in indexes {
            let path = files[index].path.as_str();
            let has_twin = indexes.iter().any(|other| {
                *other != index && without_extension(&files[*other].path) == without_extension(path)
            });
            let subject = match (indexes.len(), has_twin) {
                (1, _) => name,
                (_, false) => without_extension(path),
                (_, true) => path,
            };
            if !subjects[index].iter().any(|known| known == subject) {
                subjects[index].push(subject.to_owned());
            }
        }
        if indexes.len() > 1 && (name.ends_with("-key") || name.ends_with("-value")) {
            warnings.push(format!("several files are named {name}, so their paths are their subjects; exclude all but one to get the subject {name}"));
        }
    }
    let mut owners = SortedMap::new();
    for (file, subjects) in files.iter().zip(&subjects) {
        for subject in subjects {
            if let Some(other) = owners.insert(subject, &file.path) {
                let reason = format!("{other} has the same subject, '{subject}'; rename one of the files");
                return Err(invalid(&file.location, reason));
            }
        }
    }
    Ok(subjects)
}

/// Removes the extension, including double ones such as `.schema.json`.
fn without_extension(path: &str) -> &str {
    let stem = path.rsplit_once('.').map_or(path, |(stem, _)| stem);
    [".schema", ".avsc", ".avro"].iter().find_map(|suffix| stem.strip_suffix(suffix)).unwrap_or(stem)
}

/// Reduces each `$ref` that starts with one of a file's own names to its fragment.
fn without_own_names(text: &str, names: &[&str]) -> String {
    let names = Vec::from_iter(names.iter().map(|name| regex::escape(name))).join("|");
    match Regex::new(&format!(r#"("\$ref"\s*:\s*")(?:{names})(?:#|("))"#)) {
        Ok(reference) => reference.replace_all(text, "${1}#${2}").into_owned(),
        Err(_) => text.to_owned(),
    }
}

struct Loader<'a> {
    files: &'a [File],
    links: &'a [Vec<Link>],
    subjects: &'a [Vec<String>],
    /// The version of each subject that has been registered.
    versions: SortedMap<&'a str, u32>,
}

impl Loader<'_> {
    /// Registers a file after its references. `chain` has the files that lead to it.
    fn register(
        &mut self,
        writer: &mut Writer<'_>,
        index: usize,
        chain: &mut Vec<usize>,
    ) -> Result<(), Error> {
        let (file, subjects) = (&self.files[index], &self.subjects[index]);
        if self.versions.contains_key(subjects[0].as_str()) {
            return Ok(());
        }
        if let Some(start) = chain.iter().position(|&earlier| earlier == index) {
            let cycle = chain[start..].iter().chain([&index]).map(|&index| self.files[index].path.as_str());
            let cycle = Vec::from_iter(cycle).join(" -> ");
            let reason = format!("the references are circular: {cycle}; move these types into one file");
            return Err(invalid(&file.location, reason));
        }
        if chain.len() > MAX_REFERENCE_DEPTH {
            let reason = format!("the chain of references exceeds the limit of {MAX_REFERENCE_DEPTH}");
            return Err(invalid(&self.files[chain[0]].location, reason));
        }
        chain.push(index);
        let mut references = Vec::new();
        if file.text.trim().is_empty() {
            return Err(invalid(&file.location, "the file is empty"));
        }
        let is_to_itself = |(_, target): &&Link| *target == index && file.kind == SchemaType::Json;
        for (name, target) in self.links[index].iter().filter(|link| !is_to_itself(link)) {
            self.register(writer, *target, chain)?;
            let subject = if file.kind == SchemaType::Protobuf { name } else { &self.subjects[*target][0] };
            let version = self.versions[subject.as_str()];
            references.push(Reference { name: name.clone(), subject: subject.clone(), version });
        }
        chain.pop();
        let own_names =
            Vec::from_iter(self.links[index].iter().filter(is_to_itself).map(|(name, _)| name.as_str()));
        for name in subjects {
            let subject = Subject::parse(name, DEFAULT_CONTEXT);
            let mut register = |text: &str| {
                registration::register(
                    writer,
                    &subject,
                    &SchemaRequest::new(file.kind, text, &references),
                    false,
                )
            };
            // The registry does not know the file's name, unless its `$id` has it.
            let registered = match register(&file.text) {
                Err(_) if !own_names.is_empty() => register(&without_own_names(&file.text, &own_names)),
                result => result,
            };
            let registered = registered.map_err(|error| error.within(file.location.display()))?;
            self.versions.insert(name, registered.version.number);
        }
        Ok(())
    }
}
