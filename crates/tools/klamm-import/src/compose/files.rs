//! Reads configuration files, and finds the files of a container on this machine.

use std::fmt;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use crate::compose::consulted::consult;

/// The limit of Linux for the symbolic links in one path.
const MAX_LINKS: usize = 40;

/// Reads a file of at most 1 MiB.
pub(crate) fn read(path: &Path) -> Result<Vec<u8>, String> {
    read_up_to(path, 1, "check the path")
}

/// Reads a file of at most `mib` MiB. `remedy` ends the error for a larger one.
pub(crate) fn read_up_to(path: &Path, mib: u64, remedy: &str) -> Result<Vec<u8>, String> {
    read_bytes(path, mib, remedy).map_err(|reason| format!("cannot read {}: {reason}", path.display()))
}

/// Like [`read_up_to`], but the error is only the reason.
fn read_bytes(path: &Path, mib: u64, remedy: &str) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    let result =
        File::open(consult(path)).and_then(|file| file.take((mib << 20) + 1).read_to_end(&mut bytes));
    let reason = match result {
        Ok(length) if length as u64 <= mib << 20 => return Ok(bytes),
        Ok(_) => format!("larger than {mib} MiB; {remedy}"),
        Err(error) if error.kind() == io::ErrorKind::NotFound => "no such file; check the path".to_owned(),
        Err(error) => format!("{}; check the path", error.kind()),
    };
    Err(reason)
}

/// Reads a text file.
pub(crate) fn read_text(path: &Path) -> Result<String, String> {
    read_text_as(path, &path.display())
}

/// Reads a text file, which an error calls `name`.
pub(crate) fn read_text_as(path: &Path, name: &dyn fmt::Display) -> Result<String, String> {
    let text = read_bytes(path, 1, "check the path").and_then(|bytes| decode(&bytes));
    text.map_err(|reason| format!("cannot read {name}: {reason}"))
}

/// Decodes text, and converts its line endings to `\n`.
pub(crate) fn decode(bytes: &[u8]) -> Result<String, String> {
    let text = klamm_common::text::decode(bytes).map_err(|error| error.to_string())?.replace("\r\n", "\n");
    Ok(if text.contains('\n') { text } else { text.replace('\r', "\n") })
}

/// The origin of a file in a container.
#[derive(Clone)]
pub(crate) enum Source {
    /// A file or directory of this machine.
    Path(PathBuf),
    /// Text from the compose file.
    Inline { name: String, text: String },
}

impl Source {
    pub(crate) fn read(&self) -> Result<Vec<u8>, String> {
        match self {
            Self::Path(path) => read(path),
            Self::Inline { text, .. } => Ok(text.clone().into_bytes()),
        }
    }

    pub(crate) fn read_text(&self) -> Result<String, String> {
        match self {
            Self::Path(path) => read_text(path),
            Self::Inline { text, .. } => Ok(text.clone()),
        }
    }

    /// Returns the path, for a setting that needs one.
    pub(crate) fn into_path(self) -> Result<PathBuf, String> {
        match self {
            Self::Path(path) => Ok(path),
            Self::Inline { name, .. } => {
                Err(format!("{name} is not a file of this machine; mount one instead"))
            }
        }
    }
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Path(path) => path.display().fmt(f),
            Self::Inline { name, .. } => f.write_str(name),
        }
    }
}

/// A file or directory that is mounted into a container.
#[derive(Clone)]
pub(crate) struct Mount {
    pub(crate) source: Source,
    /// The path in the container.
    pub(crate) target: PathBuf,
}

/// The files that a broker can see.
#[derive(Clone, Copy)]
pub(crate) enum FileSystem<'a> {
    Host,
    Container(&'a [Mount]),
}

impl FileSystem<'_> {
    /// Returns the origin of a file. As in a container, a symbolic link in a mounted directory
    /// refers to a path of the container, not of this machine.
    pub(crate) fn locate(self, path: &str) -> Result<Source, String> {
        let Self::Container(mounts) = self else { return Ok(Source::Path(path.into())) };
        let not_mounted =
            || format!("{path} is not mounted from this machine; add a bind mount for it to `volumes`");
        // In the container that klamm itself runs in, the two file systems are the same.
        let is_identity = |mount: &Mount| {
            mount.target == Path::new("/")
                && matches!(&mount.source, Source::Path(source) if *source == mount.target)
        };
        if !path.starts_with('/') || mounts.iter().any(is_identity) {
            return origin(mounts, Path::new(path)).map(|(source, _)| source).ok_or_else(not_mounted);
        }
        let (mut resolved, mut links) = (PathBuf::new(), 0);
        let mut rest =
            Vec::from_iter(Path::new(path).components().rev().map(|part| part.as_os_str().to_owned()));
        while let Some(part) = rest.pop() {
            if part == ".." {
                resolved.pop();
                continue;
            }
            resolved.push(part);
            if let Some((Source::Path(host), true)) = origin(mounts, &resolved)
                && let Ok(target) = host.read_link()
            {
                links += 1;
                if links > MAX_LINKS {
                    return Err(format!("{path} has too many symbolic links; remove the cycle"));
                }
                resolved.pop();
                rest.extend(target.components().rev().map(|part| part.as_os_str().to_owned()));
            }
        }
        origin(mounts, &resolved).map(|(source, _)| source).ok_or_else(|| match links {
            0 => not_mounted(),
            _ => format!(
                "{path} is a symbolic link to {}, which is not mounted; mount that too",
                resolved.display()
            ),
        })
    }

    /// Returns the first of these files that exists.
    pub(crate) fn find(self, paths: &[impl AsRef<str>]) -> Option<Source> {
        let mut sources = paths.iter().filter_map(|path| self.locate(path.as_ref()).ok());
        sources.find(|source| !matches!(source, Source::Path(path) if !path.is_file()))
    }

    /// Reads a password file, without its final line break.
    pub(crate) fn read_secret(self, path: &str) -> Result<String, String> {
        Ok(self.locate(path)?.read_text()?.trim_end_matches(['\r', '\n']).to_owned())
    }
}

/// Returns the origin of a path, and whether it is below the target of its mount. The most specific
/// mount applies, and of those the last one.
fn origin(mounts: &[Mount], path: &Path) -> Option<(Source, bool)> {
    let inside = mounts.iter().filter_map(|mount| Some((mount, path.strip_prefix(&mount.target).ok()?)));
    let (mount, rest) = inside.max_by_key(|(mount, _)| mount.target.as_os_str().len())?;
    let source = match &mount.source {
        Source::Path(source) => Source::Path(source.components().chain(rest.components()).collect()),
        inline => inline.clone(),
    };
    if let Source::Path(host) = &source {
        consult(host);
    }
    Some((source, !rest.as_os_str().is_empty()))
}
