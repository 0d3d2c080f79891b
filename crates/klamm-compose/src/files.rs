//! Reads configuration files, and finds the files of a container on this machine.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

const MAX_FILE_BYTES: u64 = 1 << 20;

/// Reads a file of at most 1 MiB.
pub(crate) fn read(path: &Path) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    let result = File::open(path).and_then(|file| file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes));
    let reason = match result {
        Ok(length) if length as u64 <= MAX_FILE_BYTES => return Ok(bytes),
        Ok(_) => "larger than 1 MiB".to_owned(),
        Err(error) if error.kind() == io::ErrorKind::NotFound => "no such file".to_owned(),
        Err(error) => error.kind().to_string(),
    };
    Err(format!("cannot read {}: {reason}; check the path", path.display()))
}

/// Reads a text file, without its byte order mark.
pub(crate) fn read_text(path: &Path) -> Result<String, String> {
    Ok(String::from_utf8_lossy(&read(path)?).trim_start_matches('\u{feff}').to_owned())
}

/// A file or directory that is mounted into a container.
#[derive(Clone)]
pub(crate) struct Mount {
    /// The path on this machine.
    pub(crate) source: PathBuf,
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
    /// Returns where a file of the broker is on this machine. The most specific mount applies.
    pub(crate) fn locate(self, path: &str) -> Result<PathBuf, String> {
        let Self::Container(mounts) = self else { return Ok(path.into()) };
        let inside =
            mounts.iter().filter_map(|it| Some((it, Path::new(path).strip_prefix(&it.target).ok()?)));
        let (mount, rest) =
            inside.max_by_key(|(mount, _)| mount.target.as_os_str().len()).ok_or_else(|| {
                format!("{path} is not mounted from this machine; add a bind mount for it to `volumes`")
            })?;
        Ok(mount.source.components().chain(rest.components()).collect())
    }

    /// Returns the first of these files that exists.
    pub(crate) fn find(self, paths: &[impl AsRef<str>]) -> Option<PathBuf> {
        paths.iter().filter_map(|path| self.locate(path.as_ref()).ok()).find(|path| path.is_file())
    }

    /// Reads a password file, without its final line break.
    pub(crate) fn read_secret(self, path: &str) -> Result<String, String> {
        Ok(read_text(&self.locate(path)?)?.trim_end_matches(['\r', '\n']).to_owned())
    }
}
