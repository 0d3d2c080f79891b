//! Standard input and output, redirections, and the files of the container.

use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use klamm_sorted::DynSort as _;

use super::frames::{Flow, Kind, Tracked};
use super::patterns::glob_to_regex;
use super::report::quote;
use super::syntax::{Redirect, Word};
use super::variables::{DIRECTORY, NOGLOB, NULLGLOB};
use super::{ITEM_COST, LOOKUP_COST, Shell, UNKNOWN};
use crate::compose::StringMap;
use crate::compose::files::{self, FileSystem, Source};

/// The start of a file that has other contents than the known text after this: those from the
/// image, or those from before a write that may not have happened.
pub(crate) const OLD_CONTENTS: &str = "\0…\n";
const MAX_FILE_MIB: u64 = 16;
const MAX_PATH_BYTES: usize = 4096;

/// The contents of a file or a pipe.
#[derive(Default)]
pub(super) struct Buffer {
    text: String,
    /// The number of bytes that have been read.
    pub(super) position: usize,
}

pub(super) type File = Rc<RefCell<Tracked<Buffer>>>;

/// The standard streams. Output that no command can read is dropped.
#[derive(Clone, Default)]
pub(super) struct Streams {
    pub(super) input: File,
    pub(super) output: Option<File>,
    error: Option<File>,
}

impl Streams {
    pub(super) fn with_input(&self, text: String) -> Self {
        let input = File::default();
        input.borrow_mut().value.text = text;
        Self { input, ..self.clone() }
    }

    pub(super) fn has_input_and_output_of(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.input, &other.input) && self.output.is_none() && other.output.is_none()
    }
}

/// What a path in the container refers to.
pub(super) enum Entry {
    /// A file that is mounted, or else one that the script has written.
    File(Option<Source>),
    Directory(PathBuf),
    Missing,
    /// A path in the image, in a volume, or in a directory that other containers write to.
    Unknown,
}

impl Shell<'_, '_> {
    pub(super) fn with_streams<T>(&mut self, streams: Streams, action: impl FnOnce(&mut Self) -> T) -> T {
        let outer = std::mem::replace(&mut self.streams, streams);
        let result = action(self);
        self.streams = outer;
        result
    }

    /// Runs an action, and also returns its output.
    pub(super) fn capture(&mut self, action: impl FnOnce(&mut Self) -> Flow) -> (Flow, String) {
        let pipe = File::default();
        let flow = self.with_streams(Streams { output: Some(pipe.clone()), ..self.streams.clone() }, action);
        let output = self.contents(&pipe);
        (flow, if output.starts_with(OLD_CONTENTS) { UNKNOWN.to_owned() } else { output })
    }

    fn contents(&mut self, file: &File) -> String {
        let file = file.borrow();
        match self.frames.known(&file) {
            _ if !self.spend(file.value.text.len()) => UNKNOWN.to_owned(),
            Some(buffer) => buffer.text.clone(),
            None => format!("{OLD_CONTENTS}{}", file.value.text),
        }
    }

    pub(super) fn write(&mut self, file: Option<File>, text: &str) {
        let Some(file) = file.filter(|_| self.spend(text.len())) else { return };
        let mut file = file.borrow_mut();
        if self.frames.known(&file).is_none() && !file.value.text.starts_with(OLD_CONTENTS) {
            file.value.text.insert_str(0, OLD_CONTENTS);
        }
        file.value.text += text;
        *file = self.frames.track(std::mem::take(&mut file.value));
    }

    pub(super) fn print(&mut self, text: &str) {
        self.write(self.streams.output.clone(), text);
    }

    /// Writes an unknown message to standard error.
    pub(super) fn print_error(&mut self) {
        self.write(self.streams.error.clone(), UNKNOWN);
    }

    /// Reads one line of standard input, or all that is left.
    pub(super) fn read_input(&mut self, is_line: bool) -> String {
        let mut input = self.streams.input.borrow_mut();
        let Some(Buffer { text, position }) = self.frames.known(&input) else { return UNKNOWN.to_owned() };
        let rest = &text[*position..];
        let read = rest[..rest.find('\n').filter(|_| is_line).map_or(rest.len(), |end| end + 1)].to_owned();
        if read.contains(UNKNOWN) {
            input.value = Buffer { text: UNKNOWN.to_owned(), position: 0 };
        } else if !read.is_empty() {
            input.value.position += read.len();
            *input = self.frames.track(std::mem::take(&mut input.value));
        }
        read
    }

    /// Notes that a program may have read the rest of standard input, and returns that.
    pub(super) fn forget_input(&mut self) -> String {
        let rest = self.read_input(false);
        if !rest.is_empty() {
            self.streams.input.borrow_mut().value = Buffer { text: UNKNOWN.to_owned(), position: 0 };
        }
        rest
    }

    /// Returns the streams after redirections.
    pub(super) fn open(&mut self, redirects: &[Redirect]) -> Streams {
        let mut streams = self.streams.clone();
        for redirect in redirects {
            streams = match redirect {
                Redirect::Output(command) => {
                    let (_, output) =
                        self.capture(|shell| shell.process(Kind::Subshell, |shell| shell.run(command)));
                    streams.with_input(output)
                }
                Redirect::Word { descriptor, operator, word } => {
                    self.redirect(streams.clone(), *descriptor, operator, word).unwrap_or_else(|| {
                        self.unsupported(operator, "klamm does not support this redirection");
                        streams
                    })
                }
            };
        }
        streams
    }

    fn redirect(
        &mut self,
        mut streams: Streams,
        descriptor: Option<char>,
        operator: &str,
        word: &Word,
    ) -> Option<Streams> {
        if operator.starts_with("<<") {
            let text = self.text(word) + if operator == "<<<" { "\n" } else { "" };
            return descriptor.is_none().then(|| streams.with_input(text));
        }
        let [path] = &self.fields(std::slice::from_ref(word))[..] else { return None };
        let file = match (operator, &**path) {
            // Opening a connection is a wait, and closing it has no effect.
            _ if descriptor > Some('2') && (path == "-" || path.starts_with("/dev/tcp/")) => {
                return Some(streams);
            }
            ("<", _) if descriptor.is_none() => {
                if matches!(self.find(path), Entry::Missing) {
                    self.warn(format!("{path} does not exist; assuming that it is created in time"));
                }
                return Some(streams.with_input(self.read_file(path)));
            }
            (">&", "1") | (">" | ">>" | "&>", "/dev/stdout") => streams.output.clone(),
            (">&", "2") | (">" | ">>" | "&>", "/dev/stderr") => streams.error.clone(),
            (">" | ">>" | "&>" | "&>>", _) => self.create(path, operator.ends_with(">>"))?,
            _ => return None,
        };
        match descriptor {
            _ if operator.starts_with('&') => (streams.output, streams.error) = (file.clone(), file),
            None | Some('1') => streams.output = file,
            Some('2') => streams.error = file,
            _ => return None,
        }
        Some(streams)
    }

    /// Opens a file for writing. Returns `None` if that fails, and `Some(None)` for a device.
    pub(super) fn create(&mut self, path: &str, appends: bool) -> Option<Option<File>> {
        let absolute = self.absolute(path);
        if absolute.starts_with("/dev/") {
            return Some(None);
        }
        if let Some(file) = self.files.get(&absolute).filter(|_| appends) {
            return Some(Some(file.clone()));
        }
        let directory = absolute.rsplit_once('/').map_or("", |(directory, _)| directory);
        self.assume_directory(directory);
        let text = match self.find(path) {
            Entry::Directory(_) => return None,
            Entry::Missing
                if path.is_empty()
                    || !directory.is_empty() && matches!(self.find(directory), Entry::Missing) =>
            {
                return None;
            }
            Entry::File(_) if appends => self.read_file(path),
            Entry::Unknown if appends => OLD_CONTENTS.to_owned(),
            _ => String::new(),
        };
        let file = Rc::new(RefCell::new(self.frames.track(Buffer { text, position: 0 })));
        self.files.insert(absolute, file.clone());
        Some(Some(file))
    }

    /// Reports the use of a directory that the container may not have.
    pub(super) fn assume_directory(&mut self, path: &str) {
        let is_usual = ["", "/", "/bin", "/tmp", "/usr/bin"].contains(&path)
            || ["kafka", "confluent", "/proc/"].iter().any(|part| path.contains(part));
        let has_mount = self.script.mounts.iter().any(|mount| mount.target.starts_with(path));
        if !is_usual
            && !has_mount
            && !self.directories.contains(path)
            && matches!(self.find(path), Entry::Unknown)
        {
            self.warn(format!("assuming that the container has the directory {}", quote(path)));
        }
    }

    /// Notes that a program may have created, changed or removed a file or a directory.
    pub(super) fn forget_file(&mut self, path: &str) {
        let (absolute, entry) = (self.absolute(path), self.find(path));
        let unknown = self.streams.with_input(UNKNOWN.to_owned()).input;
        for (_, file) in self.files.iter_mut().filter(|(own, _)| Path::new(own).starts_with(&absolute)) {
            *file = unknown.clone();
        }
        if !matches!(entry, Entry::Unknown) {
            self.files.insert(absolute, unknown);
        }
    }

    /// Returns the contents of the files that the script has written.
    pub(super) fn written(&mut self) -> StringMap {
        self.files.clone().into_iter().map(|(path, file)| (path, self.contents(&file))).collect()
    }

    /// Returns the absolute path of a file in the container, without `.` and `..`.
    pub(super) fn absolute(&mut self, path: &str) -> String {
        let directory = if path.starts_with(['/', '\0']) {
            String::new()
        } else {
            self.get(DIRECTORY).unwrap_or_default()
        };
        let mut parts = Vec::new();
        for part in directory.split('/').chain(path.split('/')) {
            match part {
                "" | "." => {}
                ".." if parts.last().is_none_or(|last: &&str| !last.contains(UNKNOWN)) => drop(parts.pop()),
                _ => parts.push(part),
            }
        }
        format!("/{}", parts.join("/"))
    }

    pub(super) fn find(&mut self, path: &str) -> Entry {
        if path.is_empty() {
            return Entry::Missing;
        }
        let path = self.absolute(path);
        let sizes: usize = self.files.keys().map(|own| ITEM_COST + own.len()).sum();
        let may_be_changed = |own: &String| match own.split_once(UNKNOWN) {
            Some((start, _)) => {
                path.starts_with(start) && path.ends_with(own.rsplit(UNKNOWN).next().unwrap_or_default())
            }
            None => path.strip_prefix(own).is_some_and(|rest| rest.starts_with('/')),
        };
        if !self.spend(sizes + (8 + self.script.mounts.len()) * path.len())
            || path.contains(UNKNOWN)
            || path.len() > MAX_PATH_BYTES
        {
            return Entry::Unknown;
        }
        if self.files.keys().any(|own| own.contains(UNKNOWN) && may_be_changed(own)) {
            return Entry::Unknown;
        }
        if let Some(file) = self.files.get(&path) {
            let is_known =
                self.frames.known(&file.borrow()).is_some_and(|file| !file.text.starts_with(UNKNOWN));
            return if is_known { Entry::File(None) } else { Entry::Unknown };
        }
        if self.files.keys().any(may_be_changed) {
            return Entry::Unknown;
        }
        if self.script.mounts.iter().any(|mount| Path::new(&path).starts_with(&mount.target)) {
            self.spend(LOOKUP_COST * path.matches('/').count());
        }
        match FileSystem::Container(&self.script.mounts).locate(&path) {
            Ok(Source::Path(host)) if host.is_dir() => Entry::Directory(host),
            Ok(Source::Path(host)) if !host.is_file() => {
                if !host.exists() && self.script.lists_completely(&host) {
                    Entry::Missing
                } else {
                    Entry::Unknown
                }
            }
            Ok(source) => Entry::File(Some(source)),
            Err(_) if path.strip_prefix("/tmp/").is_some_and(|name| self.script.has_empty_tmp(name)) => {
                Entry::Missing
            }
            Err(_) => Entry::Unknown,
        }
    }

    /// Returns the bytes of a file, unless they are not known.
    pub(super) fn read_bytes(&mut self, path: &str) -> Option<Vec<u8>> {
        let result = match self.find(path) {
            _ if path == "/dev/null" => Ok(Vec::new()),
            Entry::File(Some(Source::Path(host))) => {
                files::read_up_to(&host, MAX_FILE_MIB, "load a large file with --records instead")
            }
            Entry::File(Some(inline)) => inline.read(),
            Entry::File(None) => {
                let path = self.absolute(path);
                // Programs differ in whether they read the file that they write to.
                let is_output =
                    |file: &File| self.streams.output.as_ref().is_some_and(|output| Rc::ptr_eq(file, output));
                let file = self.files.get(&path).cloned().filter(|file| !is_output(file))?;
                Ok(self.contents(&file).into_bytes())
            }
            _ => return None,
        };
        let bytes = result.map_err(|error| self.warn(error)).ok();
        self.spend(bytes.as_ref().map_or((MAX_FILE_MIB as usize) << 20, Vec::len));
        bytes
    }

    /// Returns the contents of a file, which are unknown unless they are UTF-8.
    pub(super) fn read_file(&mut self, path: &str) -> String {
        let Some(bytes) = self.read_bytes(path) else { return UNKNOWN.to_owned() };
        String::from_utf8(bytes).unwrap_or_else(|_| {
            self.warn(format!(
                "cannot read {path}, which is not UTF-8; convert it, or load it with --records"
            ));
            UNKNOWN.to_owned()
        })
    }

    /// Returns the paths that match a pattern. `text` is the pattern without its escapes.
    pub(super) fn glob(&mut self, text: String, pattern: &str) -> Vec<String> {
        let has_brackets = pattern.split_once('[').is_some_and(|(_, rest)| rest.contains(']'));
        // No file of an image has these characters in its name, unlike JSON, URLs and settings.
        let cannot_match = text.contains(['"', '=', ':', '{']) && !text.starts_with('/');
        if !has_brackets && !pattern.contains(['*', '?']) || text.contains(UNKNOWN) {
            return vec![text];
        }
        let paths = match self.option(NOGLOB) {
            Some(true) => return vec![text],
            Some(false) if cannot_match => Some(Vec::new()),
            Some(false) => self.matching_paths(&text, pattern),
            None => None,
        };
        match (paths, self.option(NULLGLOB)) {
            (Some(paths), Some(false)) if paths.is_empty() => vec![text],
            (Some(paths), Some(_)) => paths,
            _ => vec![format!("{text}{UNKNOWN}")],
        }
    }

    fn matching_paths(&mut self, text: &str, pattern: &str) -> Option<Vec<String>> {
        let directory = &text[..text.rfind('/').map_or(0, |at| at + 1)];
        let name = pattern.rsplit('/').next().filter(|_| !directory.contains(['*', '?', '[']))?;
        let absolute = self.absolute(&format!("{directory}."));
        let Entry::Directory(host) = self.find(&absolute) else { return None };
        let regex = self.regex(&format!("^{}$", glob_to_regex(name, ".*")?))?;
        let mut names = Vec::new();
        for entry in host.read_dir().ok()? {
            names.push(entry.ok()?.file_name().into_string().ok().filter(|_| self.spend(8 * ITEM_COST))?);
        }
        let mounts = self.script.mounts.iter().filter_map(|mount| mount.target.to_str());
        let others = mounts.chain(self.files.keys().map(String::as_str));
        names.extend(others.filter_map(|path| {
            Some(path.strip_prefix(&absolute)?.strip_prefix('/')?.split('/').next()?.to_owned())
        }));
        names.dyn_sort();
        names.dedup();
        let mut paths = Vec::new();
        for own in
            names.iter().filter(|own| !own.starts_with('.') || text[directory.len()..].starts_with('.'))
        {
            if self.search(&regex, own)?.is_some() {
                let path = format!("{directory}{own}");
                let is_written = self.files.contains_key(&format!("{absolute}/{own}"));
                (!is_written || matches!(self.find(&path), Entry::File(_))).then(|| paths.push(path))?;
            }
        }
        if !self.script.lists_completely(&host.join("*")) {
            self.warn(format!(
                "assuming that no other service adds files to {absolute}; mount it with :ro in the others"
            ));
        }
        Some(paths)
    }
}
