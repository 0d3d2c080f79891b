//! A map from paths to files, organized by directory.

use klamm_sorted::DynSort as _;
use rustc_hash::FxHashMap;
use smallvec::SmallVec;

use super::DirEntry;

/// Files by path, and the directories that contain them.
///
/// A lookup hashes the directory and then searches its few file names. A disk has thousands of
/// directories with a common prefix, which a sorted map would compare over and over. Renaming or
/// removing a directory without subdirectories takes time proportional to its number of files.
#[derive(Debug, Clone)]
pub(super) struct Paths<T> {
    dirs: FxHashMap<Box<str>, Dir<T>>,
}

#[derive(Debug, Clone)]
struct Dir<T> {
    /// Whether the directory was created explicitly, rather than implied by a file's path.
    created: bool,
    /// The number of direct subdirectories. Listing them is rare and scans all directories, which
    /// avoids sorting when thousands of partitions are created.
    dirs: u32,
    /// Sorted by name.
    files: Vec<(Name, T)>,
}

impl<T> Default for Dir<T> {
    fn default() -> Self {
        Self { created: false, dirs: 0, files: Vec::new() }
    }
}

impl<T> Default for Paths<T> {
    fn default() -> Self {
        Self { dirs: FxHashMap::default() }
    }
}

/// A file name. The names of a partition's files are short enough to be stored inline.
#[derive(Debug, Clone)]
struct Name(SmallVec<u8, 32>);

impl Name {
    fn of(name: &str) -> Self {
        Self(SmallVec::from(name.as_bytes()))
    }

    fn as_str(&self) -> &str {
        std::str::from_utf8(&self.0).expect("the name was created from a `str`")
    }
}

/// Splits a path into its directory and file name. A path without a directory is in `.`.
fn split(path: &str) -> (&str, &str) {
    // Names are short, so a plain loop is faster than setting up a search.
    match path.bytes().rposition(|byte| byte == b'/') {
        Some(at) => (&path[..at], &path[at + 1..]),
        None => (".", path),
    }
}

impl<T> Dir<T> {
    /// Binary-searches the files by name.
    fn find(&self, name: &str) -> Result<usize, usize> {
        self.files.binary_search_by(|(known, _)| known.0.as_slice().cmp(name.as_bytes()))
    }

    fn remove(&mut self, name: &str) -> Option<T> {
        let at = self.find(name).ok()?;
        Some(self.files.remove(at).1)
    }
}

impl<T> Paths<T> {
    /// Returns the file at `path`.
    pub(super) fn get(&self, path: &str) -> Option<&T> {
        let (dir, name) = split(path);
        let dir = self.dirs.get(dir)?;
        Some(&dir.files[dir.find(name).ok()?].1)
    }

    /// Inserts a file and returns the one that it replaces, if any.
    pub(super) fn insert(&mut self, path: &str, file: T) -> Option<T> {
        let (dir, name) = split(path);
        let dir = self.dir(dir);
        match dir.find(name) {
            Ok(at) => Some(std::mem::replace(&mut dir.files[at].1, file)),
            Err(at) => {
                dir.files.insert(at, (Name::of(name), file));
                None
            }
        }
    }

    /// Removes a file.
    pub(super) fn remove(&mut self, path: &str) -> Option<T> {
        let (dir, name) = split(path);
        self.dirs.get_mut(dir)?.remove(name)
    }

    /// Creates a directory and its parents. Returns `false` if it was already created.
    pub(super) fn create_dir(&mut self, path: &str) -> bool {
        if path == "." || path.is_empty() || self.has_dir(path) {
            return false;
        }
        self.dir(path).created = true;
        self.create_dir(split(path).0);
        true
    }

    /// Returns whether a directory was created explicitly.
    pub(super) fn has_dir(&self, path: &str) -> bool {
        self.dirs.get(path).is_some_and(|dir| dir.created)
    }

    /// Lists a directory's entries, sorted by name.
    pub(super) fn list(&self, path: &str) -> Vec<DirEntry> {
        let path = if path.is_empty() { "." } else { path };
        let Some(dir) = self.dirs.get(path) else { return Vec::new() };
        let files =
            dir.files.iter().map(|(name, _)| DirEntry { name: name.as_str().to_owned(), is_dir: false });
        let mut entries: Vec<_> = files.collect();
        let created = self.dirs_in(path).into_iter().filter(|dir| self.has_dir(dir));
        entries.extend(created.map(|dir| DirEntry { name: split(&dir).1.to_owned(), is_dir: true }));
        entries.dyn_sort();
        entries
    }

    /// Removes a directory recursively. Returns the removed files with their paths.
    pub(super) fn remove_dir(&mut self, path: &str) -> Vec<(String, T)> {
        let mut removed = Vec::new();
        self.take_dir(path, &mut removed, &mut Vec::new());
        removed
    }

    /// Renames a directory with all its contents. The parent of `to` must exist. Returns `false` if
    /// `from` was never created.
    pub(super) fn rename_dir(&mut self, from: &str, to: &str) -> bool {
        if !self.has_dir(from) {
            return false;
        }
        let (mut files, mut dirs) = (Vec::new(), Vec::new());
        self.take_dir(from, &mut files, &mut dirs);
        for dir in dirs {
            self.dir(&format!("{to}{}", &dir[from.len()..])).created = true;
        }
        for (path, file) in files {
            self.insert(&format!("{to}{}", &path[from.len()..]), file);
        }
        true
    }

    /// Returns all files, sorted by path.
    pub(super) fn all(&self) -> Vec<(String, &T)> {
        let in_dirs = self.dirs.iter().flat_map(|(path, dir)| {
            let path = if &**path == "." { String::new() } else { format!("{path}/") };
            dir.files.iter().map(move |(name, _)| format!("{path}{}", name.as_str()))
        });
        let mut paths: Vec<_> = in_dirs.collect();
        paths.dyn_sort();
        paths.into_iter().filter_map(|path| Some((path.clone(), self.get(&path)?))).collect()
    }

    /// Returns the entry of a directory, inserting an implicit one if needed and counting it in its
    /// parent.
    fn dir(&mut self, path: &str) -> &mut Dir<T> {
        if !self.dirs.contains_key(path) {
            if path != "." && !path.is_empty() {
                self.dir(split(path).0).dirs += 1;
            }
            self.dirs.insert(path.into(), Dir::default());
        }
        self.dirs.get_mut(path).expect("the directory existed or was just inserted")
    }

    /// Returns the sorted paths of the direct subdirectories, including implicit ones.
    fn dirs_in(&self, path: &str) -> Vec<Box<str>> {
        if self.dirs.get(path).is_none_or(|dir| dir.dirs == 0) {
            return Vec::new();
        }
        let is_in = |dir: &str| dir != "." && !dir.is_empty() && split(dir).0 == path;
        let mut found: Vec<_> = self.dirs.keys().filter(|dir| is_in(dir)).cloned().collect();
        found.dyn_sort();
        found
    }

    /// Removes a directory recursively. Collects its files with their paths, and the paths of the
    /// explicitly created directories.
    fn take_dir(&mut self, path: &str, files: &mut Vec<(String, T)>, created: &mut Vec<Box<str>>) {
        let children = self.dirs_in(path);
        let Some(dir) = self.dirs.remove(path) else { return };
        if let Some(parent) = self.dirs.get_mut(split(path).0) {
            parent.dirs -= 1;
        }
        files.extend(dir.files.into_iter().map(|(name, file)| (format!("{path}/{}", name.as_str()), file)));
        for path in children {
            self.take_dir(&path, files, created);
        }
        if dir.created {
            created.push(path.into());
        }
    }
}

#[cfg(test)]
mod tests {
    use klamm_sorted::{SortedMap, SortedSet};
    use proptest::prelude::*;

    use super::*;

    #[derive(Debug, Clone)]
    enum Step {
        Insert(String),
        Remove(String),
        CreateDir(String),
        RemoveDir(String),
        RenameDir(String, String),
    }

    /// Generates paths of up to three components from two names, one of which is a prefix of the
    /// other.
    fn path() -> impl Strategy<Value = String> {
        prop::collection::vec(prop_oneof![Just("a"), Just("a-1")], 1..4).prop_map(|parts| parts.join("/"))
    }

    fn step() -> impl Strategy<Value = Step> {
        let file = || path().prop_map(|dir| format!("{dir}/f"));
        prop_oneof![
            file().prop_map(Step::Insert),
            file().prop_map(Step::Remove),
            path().prop_map(Step::CreateDir),
            path().prop_map(Step::RemoveDir),
            (path(), path()).prop_map(|(from, to)| Step::RenameDir(from, to)),
        ]
    }

    fn is_under(path: &str, dir: &str) -> bool {
        path.strip_prefix(dir).is_some_and(|rest| rest.starts_with('/'))
    }

    proptest! {
        /// The model is a map of full paths and a set of directories.
        #[test]
        fn paths_match_flat_map_model(steps in prop::collection::vec(step(), 1..40)) {
            let mut paths = Paths::default();
            let (mut files, mut dirs) = (SortedMap::new(), SortedSet::new());
            for (n, step) in steps.into_iter().enumerate() {
                match step {
                    Step::Insert(path) => {
                        prop_assert_eq!(paths.insert(&path, n), files.insert(path, n));
                    }
                    Step::Remove(path) => prop_assert_eq!(paths.remove(&path), files.remove(&path)),
                    Step::CreateDir(path) => {
                        prop_assert_eq!(paths.create_dir(&path), !dirs.contains(&path));
                        let ends = path.match_indices('/').map(|(at, _)| at).chain([path.len()]);
                        dirs.extend(ends.map(|end| path[..end].to_owned()));
                    }
                    Step::RemoveDir(dir) => {
                        let mut removed = paths.remove_dir(&dir);
                        removed.sort();
                        let gone = files.take_if(|path, _| is_under(path, &dir));
                        prop_assert_eq!(removed, gone.collect::<Vec<_>>());
                        dirs.retain(|path: &String| *path != dir && !is_under(path, &dir));
                    }
                    // Callers never rename a directory into itself, onto an existing path or into a
                    // missing parent.
                    Step::RenameDir(from, to)
                        if from == to
                            || to.rsplit_once('/').is_some_and(|(parent, _)| !dirs.contains(parent))
                            || is_under(&to, &from)
                            || dirs.contains(&to)
                            || files.keys().any(|path| is_under(path, &to)) => {}
                    Step::RenameDir(from, to) => {
                        prop_assert_eq!(paths.rename_dir(&from, &to), dirs.contains(&from));
                        if dirs.contains(&from) {
                            let moved = |path: &String| format!("{to}{}", &path[from.len()..]);
                            let of: Vec<_> = files.take_if(|path, _| is_under(path, &from)).collect();
                            files.extend(of.into_iter().map(|(path, n)| (moved(&path), n)));
                            let of = dirs.take_if(|path| *path == from || is_under(path, &from));
                            let of: Vec<_> = of.map(|path| moved(&path)).collect();
                            dirs.extend(of);
                        }
                    }
                }
                let all = files.iter().map(|(path, n)| (path.clone(), n));
                prop_assert_eq!(paths.all(), all.clone().collect::<Vec<_>>());
                for dir in ["a", "a-1", "a/a", "a-1/a"] {
                    prop_assert_eq!(paths.has_dir(dir), dirs.contains(dir));
                    let entry = |path: &String, is_dir| {
                        let name = path.strip_prefix(dir)?.strip_prefix('/')?;
                        (!name.contains('/')).then(|| DirEntry { name: name.to_owned(), is_dir })
                    };
                    let mut listed: Vec<_> = files.keys().filter_map(|path| entry(path, false)).collect();
                    listed.extend(dirs.iter().filter_map(|path| entry(path, true)));
                    listed.sort();
                    prop_assert_eq!(paths.list(dir), listed);
                }
            }
        }
    }
}
