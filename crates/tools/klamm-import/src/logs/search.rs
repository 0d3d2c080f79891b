//! Finds Kafka's log directories below a directory that the user has given.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{bail, ensure};
use klamm_log::{META_PROPERTIES, offset_of};
use klamm_server::IMPORT_STAGING_DIR;
use klamm_sorted::SortedSet;

use super::source::list;
use crate::Notes;

/// The number of levels that are searched. The volume of a pod is five levels below the kubelet's
/// directory.
const MAX_DEPTH: usize = 10;
/// The number of directories after which a search gives up.
const MAX_VISITED: usize = 100_000;

/// Returns the log directories and single partitions at or below the given paths, each once. The
/// search skips `data_dir`.
pub(super) fn find_all(
    given: &[PathBuf],
    data_dir: Option<&Path>,
    notes: &mut Notes,
) -> anyhow::Result<Vec<PathBuf>> {
    let mut visited: SortedSet<PathBuf> = SortedSet::new();
    let mut all: Vec<PathBuf> = Vec::new();
    for path in given {
        if path.is_file() {
            bail!("{} is a file; {}", path.display(), advice_for_file(path));
        }
        let mut search = Search {
            visited: &mut visited,
            data_dir: data_dir.and_then(|dir| fs::canonicalize(dir).ok()),
            found: Vec::new(),
            archive: None,
            notes,
        };
        let is_new = fs::canonicalize(path).map_or(true, |resolved| !search.visited.contains(&resolved));
        search.visit(path, 0)?;
        let Search { found, archive, .. } = search;
        if is_new && found.is_empty() {
            let advice = match archive {
                Some(archive) => format!("it has an archive, so {}", advice_for_file(&archive)),
                None => "give a directory of Kafka's log.dirs, or one that contains them".to_owned(),
            };
            bail!(
                "{} has neither {META_PROPERTIES} nor a partition, and nor have the directories below it; {advice}",
                path.display()
            );
        }
        for dir in found.iter().filter(|dir| *dir != path) {
            notes.list(
                &format!("found these log directories below {}", path.display()),
                dir.strip_prefix(path)?.display(),
            );
        }
        all.extend(found);
    }
    Ok(all)
}

struct Search<'a> {
    /// The canonical paths of the directories that have been searched. Links can form a cycle.
    visited: &'a mut SortedSet<PathBuf>,
    data_dir: Option<PathBuf>,
    found: Vec<PathBuf>,
    /// The first archive that was passed.
    archive: Option<PathBuf>,
    notes: &'a mut Notes,
}

impl Search<'_> {
    fn visit(&mut self, dir: &Path, depth: usize) -> anyhow::Result<()> {
        let names: Vec<String> = match list(dir) {
            Ok(names) => names,
            Err(error) if depth == 0 => return Err(error),
            Err(_) => {
                self.notes.list("these directories cannot be read, and were not searched", dir.display());
                return Ok(());
            }
        };
        let resolved = fs::canonicalize(dir)?;
        if (depth > 0 && self.data_dir.as_ref() == Some(&resolved)) || !self.visited.insert(resolved) {
            return Ok(());
        }
        ensure!(
            self.visited.len() <= MAX_VISITED,
            "the search has passed {MAX_VISITED} directories, and is at {}; give the log directories themselves",
            dir.display()
        );
        let has_partition =
            || names.iter().any(|name| list(&dir.join(name)).is_ok_and(|files| has_segment(&files)));
        if names.iter().any(|name| name == META_PROPERTIES) || has_segment(&names) || has_partition() {
            self.found.push(dir.to_owned());
            return Ok(());
        }
        for name in names.iter().filter(|name| !["lost+found", IMPORT_STAGING_DIR].contains(&name.as_str())) {
            let path = dir.join(name);
            if !path.is_dir() {
                self.archive = self.archive.take().or_else(|| unpack_command(&path).map(|_| path));
            } else if depth < MAX_DEPTH {
                self.visit(&path, depth + 1)?;
            } else {
                self.notes.list("these directories are too deep, and were not searched", path.display());
            }
        }
        Ok(())
    }
}

/// Returns `true` if these are the files of a partition's directory.
pub(super) fn has_segment(files: &[String]) -> bool {
    files.iter().any(|name| name.ends_with(".log") && offset_of(name).is_some())
}

fn advice_for_file(path: &Path) -> String {
    match unpack_command(path) {
        Some(command) => {
            format!("unpack it with `mkdir unpacked && {command}`, and then use --import unpacked")
        }
        None => "give its directory, and unpack an archive first".to_owned(),
    }
}

/// Returns the command that unpacks an archive into the directory `unpacked`.
fn unpack_command(path: &Path) -> Option<String> {
    let name = path.file_name()?.to_string_lossy().to_lowercase();
    let path = Path::new(".").join(path);
    let quoted = format!("'{}'", path.display().to_string().replace('\'', r"'\''"));
    match name.rsplit_once('.')? {
        (_, "tar" | "tgz" | "tbz2" | "txz" | "tzst") => Some(format!("tar -xf {quoted} -C unpacked")),
        (stem, _) if stem.ends_with(".tar") => Some(format!("tar -xf {quoted} -C unpacked")),
        (_, "zip") => Some(format!("unzip {quoted} -d unpacked")),
        (_, "7z") => Some(format!("7z x {quoted} -ounpacked")),
        _ => None,
    }
}
