//! The file in which a data directory keeps the registry's changes.
//!
//! After a header, each line has the changes of one request: their CRC-32C in hexadecimal, a space,
//! and a JSON array. A line is synced before its response is sent, so only the last one can be
//! torn, and that one was never acknowledged.

use std::fs::File;
use std::io::{self, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};

use klamm_schema_registry::{Change, Registry};
use klamm_wire::record::crc::crc32c;

const FILE_NAME: &str = "schemas.journal";
const HEADER: &str = "klamm schemas 1\n";
/// The part of the header that all format versions share.
const HEADER_PREFIX: &str = "klamm schemas ";

/// The journal of a data directory. Its file is created by the first change.
pub(super) struct Journal {
    path: PathBuf,
    /// The length of the file's valid lines, in bytes.
    len: u64,
}

impl Journal {
    /// Applies the changes in a data directory to `registry`, and returns them.
    pub(super) fn open(dir: &Path, registry: &mut Registry) -> io::Result<(Self, Vec<Change>)> {
        let path = dir.join(FILE_NAME);
        let bytes = match std::fs::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
            read => read.map_err(named)?,
        };
        let mut lines = (1..).zip(bytes.split_inclusive(|byte| *byte == b'\n')).peekable();
        let (mut changes, mut len) = (Vec::new(), 0);
        while let Some((number, line)) = lines.next() {
            match parse(number, line)? {
                Some(batch) => {
                    let applied = batch.iter().try_for_each(|change| registry.apply(change));
                    applied.map_err(|error| corrupt(number, &error.to_string()))?;
                    changes.extend(batch);
                    len += line.len() as u64;
                }
                None if lines.peek().is_none() => tracing::warn!(
                    "ignored the incomplete last line of {}, which a crash interrupted",
                    path.display()
                ),
                None => return Err(corrupt(number, "its checksum does not match")),
            }
        }
        Ok((Self { path, len }, changes))
    }

    /// Appends changes, all or none, and syncs them to the disk.
    pub(super) fn append(&mut self, changes: &[Change]) -> io::Result<()> {
        let mut file =
            File::options().create(true).write(true).truncate(false).open(&self.path).map_err(named)?;
        if self.len == 0 {
            self.write(&mut file, HEADER)?;
            // Not every platform can sync a directory.
            let _ = self.path.parent().map(|dir| File::open(dir)?.sync_all());
        }
        let json = serde_json::to_string(changes)?;
        self.write(&mut file, &format!("{:08x} {json}\n", crc32c(json.as_bytes())))
    }

    /// Writes a line after the valid ones, replacing a torn one.
    fn write(&mut self, file: &mut File, line: &str) -> io::Result<()> {
        let mut write = || {
            file.set_len(self.len)?;
            file.seek(SeekFrom::Start(self.len))?;
            file.write_all(line.as_bytes())?;
            file.sync_data()
        };
        if let Err(error) = write() {
            // The client receives an error, so a restart should not apply the line.
            let _ = file.set_len(self.len);
            return Err(named(error));
        }
        self.len += line.len() as u64;
        Ok(())
    }
}

/// Returns the changes in a line, or `None` if it is torn or fails its checksum.
fn parse(number: usize, line: &[u8]) -> io::Result<Option<Vec<Change>>> {
    let Some(text) = str::from_utf8(line).ok().and_then(|text| text.strip_suffix('\n')) else {
        return Ok(None);
    };
    if number == 1 {
        return match text.strip_prefix(HEADER_PREFIX) {
            _ if line == HEADER.as_bytes() => Ok(Some(Vec::new())),
            Some(version) => Err(io::Error::other(format!(
                "{FILE_NAME} has format {version:?}, but this release reads only format 1; upgrade klamm"
            ))),
            None => Err(corrupt(number, "it is not the header")),
        };
    }
    let is_intact = |(sum, json): &(&str, &str)| u32::from_str_radix(sum, 16) == Ok(crc32c(json.as_bytes()));
    let json = text.split_once(' ').filter(is_intact).map(|(_, json)| json);
    json.map(serde_json::from_str).transpose().map_err(|error| corrupt(number, &error.to_string()))
}

fn corrupt(line: usize, reason: &str) -> io::Error {
    io::Error::other(format!(
        "line {line} of {FILE_NAME} is corrupt: {reason}; restore the file, or remove it to start without \
         schemas"
    ))
}

/// Adds the file's name to an error.
fn named(error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{FILE_NAME}: {error}"))
}
