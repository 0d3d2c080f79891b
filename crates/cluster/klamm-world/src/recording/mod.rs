//! Recordings: a run stored as its settings and its (time, input) pairs, which is all that a replay
//! needs.
//!
//! A file consists of `KLAMMREC`, a format version, and entries, each a 4-byte length followed by
//! that many bytes. The first entry is the world's settings. The others are inputs, each with the
//! time elapsed since the previous one. A truncated recording (for example, of a killed process) is
//! rejected with the position of the truncation, or optionally read up to its last complete entry.
//!
//! That is format 4. Format 5 adds the [`RecordingOrigin`] before the settings, and digests of the
//! trace between the inputs. A different release may behave differently, and the digests let a
//! [`Replay`] detect where it diverges from the recorded run. Each digest is followed by a checksum
//! of all entries so far, except in the first releases that wrote digests. Format 6 has the same
//! layout, but its digests omit the free text of events, so that messages can be reworded.
//!
//! A reader returns no entry before it has verified the checksum that follows it, because a corrupt
//! time or setting can keep a replay busy for years. The entries after the last checksum have none.
//!
//! The driver [masks](mask_input) the secrets of what it records.
//!
//! Every later release reads all formats. New fields are only ever appended to the end of an entry.

mod client;
mod client_spec;
mod codec;
pub(crate) mod fault;
mod handshake;
mod input;
mod origin;
mod replay;
mod sasl_outcome;
mod secrets;
mod settings;
mod value;

pub use handshake::unsupported_version;
pub use origin::RecordingOrigin;
pub use replay::{Fidelity, Replay, replay};
pub use secrets::{mask_input, mask_plugin_secrets, mask_settings};

use std::collections::VecDeque;
use std::fmt;
use std::io::{self, Read, Write};

use bytes::{Buf as _, BufMut as _, Bytes};
use klamm_common::Timestamp;
use klamm_wire::record::crc::crc32c_of_two;

use self::codec::{Decoder, Encoder};
use crate::input::Input;
use crate::settings::WorldSettings;

const MAGIC: &[u8; 8] = b"KLAMMREC";
/// The format without digests. klamm's first recordings use it, and so do streams between
/// processes.
const PLAIN: u32 = 4;
/// The format whose digests cover the free text of trace events. It is only read.
const TEXT_DIGESTED: u32 = 5;
/// The format with digests.
const DIGESTED: u32 = 6;
/// The maximum size of an entry. A request is at most 100 MiB unless the cluster is configured to
/// allow more.
const MAX_ENTRY: u32 = 1 << 30;

/// An error while reading a recording.
#[derive(Debug, thiserror::Error)]
pub enum RecordingError {
    /// The file cannot be read.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// The file does not start with the magic bytes.
    #[error("this is not a klamm recording")]
    NotARecording,
    /// The file has an unsupported format version.
    #[error(
        "unsupported recording format {found}; this version of klamm reads formats {PLAIN} to {DIGESTED}"
    )]
    Version {
        /// The file's format version.
        found: u32,
    },
    /// The file ends in the middle of an entry, because it is incomplete or the recording process
    /// was killed.
    #[error("the recording is truncated: it ends at byte {bytes}, in the middle of entry {entry}")]
    CutShort {
        /// The entry's index. Entry 0 is the settings.
        entry: u64,
        /// The file's length.
        bytes: u64,
    },
    /// An entry cannot be decoded or fails its checksum.
    #[error("entry {entry} of the recording is corrupt: {reason}")]
    Damaged {
        /// The entry's index, counted from 0.
        entry: u64,
        reason: String,
    },
}

/// Returns whether `bytes` is the start of a recording.
pub fn is_recording(bytes: &[u8]) -> bool {
    bytes.starts_with(MAGIC)
}

/// Returns the running checksum after `entry`, given the checksum `sum` of the earlier entries.
fn update_checksum(sum: u32, entry: &[u8]) -> u32 {
    crc32c_of_two(&sum.to_le_bytes(), entry)
}

/// A writer for recordings.
pub struct RecordingWriter<W> {
    out: W,
    encoder: Encoder,
    last: Timestamp,
    /// The running checksum, or `None` in the format without digests.
    sum: Option<u32>,
}

impl<W> fmt::Debug for RecordingWriter<W> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RecordingWriter").field("last", &self.last).finish_non_exhaustive()
    }
}

impl<W: Write> RecordingWriter<W> {
    /// Starts a recording without digests, for a world that was created with `settings` and empty
    /// disks.
    ///
    /// # Errors
    ///
    /// Returns an error if writing to `out` fails.
    pub fn start(out: W, settings: &WorldSettings) -> io::Result<Self> {
        Self::start_with_origin(None, out, settings)
    }

    /// Starts a recording with digests. The caller should call [`RecordingWriter::digest`]
    /// periodically.
    ///
    /// # Errors
    ///
    /// Returns an error if writing to `out` fails.
    pub fn start_with_digests(out: W, settings: &WorldSettings) -> io::Result<Self> {
        Self::start_with_origin(Some(RecordingOrigin::current()), out, settings)
    }

    fn start_with_origin(
        origin: Option<RecordingOrigin>,
        mut out: W,
        settings: &WorldSettings,
    ) -> io::Result<Self> {
        let (format, sum) = if origin.is_some() { (DIGESTED, Some(0)) } else { (PLAIN, None) };
        out.write_all(MAGIC)?;
        out.write_all(&format.to_le_bytes())?;
        let mut writer = Self { out, encoder: Encoder::default(), last: Timestamp::ZERO, sum };
        if let Some(origin) = origin {
            origin.put(&mut writer.encoder);
            writer.entry()?;
        }
        writer.encoder.settings(settings);
        writer.entry()?;
        Ok(writer)
    }

    /// Like [`RecordingWriter::input`], for any input.
    ///
    /// # Errors
    ///
    /// Same as [`RecordingWriter::input`].
    pub fn input(&mut self, now: Timestamp, input: &Input) -> io::Result<()> {
        self.encode_elapsed(now);
        self.encoder.input(input).map_err(io::Error::other)?;
        self.entry()
    }

    /// Appends the digest of the world's trace after all events due by `now`, computed as the
    /// recording's [`RecordingOrigin`] specifies.
    ///
    /// # Errors
    ///
    /// Returns an error if the write fails.
    pub fn digest(&mut self, now: Timestamp, digest: u64) -> io::Result<()> {
        self.encode_elapsed(now);
        self.encoder.digest(digest);
        if let Some(sum) = self.sum {
            let sum = update_checksum(sum, &self.encoder.entry);
            self.encoder.entry.put_u32_le(sum);
        }
        self.entry()
    }

    fn encode_elapsed(&mut self, now: Timestamp) {
        self.encoder.varint(now.0.saturating_sub(self.last.0));
        self.last = self.last.max(now);
    }

    /// Returns the underlying writer.
    pub const fn get_ref(&self) -> &W {
        &self.out
    }

    /// Flushes the underlying writer.
    ///
    /// # Errors
    ///
    /// Returns an error if the flush fails.
    pub fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }

    fn entry(&mut self) -> io::Result<()> {
        let entry = self.encoder.take();
        let len = u32::try_from(entry.len()).ok().filter(|len| *len <= MAX_ENTRY);
        let len = len.ok_or_else(|| io::Error::other("recording entry is larger than 1 GiB"))?;
        self.sum = self.sum.map(|sum| update_checksum(sum, entry));
        self.out.write_all(&len.to_le_bytes())?;
        self.out.write_all(entry)
    }
}

/// An entry of a recording.
#[derive(Debug, Clone, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "nearly all of them are inputs")]
pub enum Recorded {
    /// An input that was passed to the world.
    Input(Input),
    /// The digest of the trace at that time.
    Digest(u64),
}

/// A reader for recordings.
#[derive(Debug, Clone)]
pub struct RecordingReader<R> {
    source: R,
    format: u32,
    origin: Option<RecordingOrigin>,
    settings: WorldSettings,
    now: Timestamp,
    entry: u64,
    /// The number of bytes read.
    bytes: u64,
    /// The running checksum, or `None` in the format without digests.
    sum: Option<u32>,
    /// Whether a truncated recording is read up to its last complete entry.
    allow_truncated: bool,
    /// The entries up to the latest checksum that have not been returned yet.
    part: VecDeque<(Timestamp, Recorded)>,
    /// Whether the source has ended in the middle of the entry after `part`.
    is_cut_short: bool,
}

impl<R: Read> RecordingReader<R> {
    /// Reads the header and the settings.
    ///
    /// # Errors
    ///
    /// Returns an error if the source is not a recording, has an unsupported format, or is corrupt.
    pub fn start(mut source: R) -> Result<Self, RecordingError> {
        let mut head = [0_u8; 12];
        source.read_exact(&mut head).map_err(|error| match error.kind() {
            io::ErrorKind::UnexpectedEof => RecordingError::NotARecording,
            _ => RecordingError::Io(error),
        })?;
        let [magic @ .., a, b, c, d] = head;
        if magic != *MAGIC {
            return Err(RecordingError::NotARecording);
        }
        let found = u32::from_le_bytes([a, b, c, d]);
        if !matches!(found, PLAIN..=DIGESTED) {
            return Err(RecordingError::Version { found });
        }
        let mut reader = Self {
            source,
            format: found,
            origin: None,
            settings: WorldSettings::default(),
            now: Timestamp::ZERO,
            entry: 0,
            bytes: 12,
            sum: (found != PLAIN).then_some(0),
            allow_truncated: false,
            part: VecDeque::new(),
            is_cut_short: false,
        };
        if found != PLAIN {
            let mut head = reader.head("the header is missing")?;
            reader.origin = Some(RecordingOrigin::take(&mut head).map_err(|error| reader.corrupt(error.0))?);
        }
        let mut head = reader.head("the settings are missing")?;
        reader.settings = head.settings().map_err(|error| reader.corrupt(error.0))?;
        reader.entry = 1;
        if reader.sum.is_some() {
            reader.read_part()?;
        }
        Ok(reader)
    }

    /// Reads a required entry. `missing` is the error message if there is none.
    fn head(&mut self, missing: &str) -> Result<Decoder, RecordingError> {
        self.next_entry()?.map(Decoder::new).ok_or_else(|| self.corrupt(missing))
    }

    /// Allows a truncated recording to be read up to its last complete entry.
    #[must_use]
    pub const fn allow_truncated(mut self) -> Self {
        self.allow_truncated = true;
        self
    }

    /// Returns the release that wrote the recording, or `None` in the format without digests.
    pub const fn origin(&self) -> Option<&RecordingOrigin> {
        self.origin.as_ref()
    }

    /// Returns the settings of the recorded world.
    pub const fn settings(&self) -> &WorldSettings {
        &self.settings
    }

    /// Returns the underlying source, so that more bytes can be added to it.
    pub const fn source_mut(&mut self) -> &mut R {
        &mut self.source
    }

    /// Returns the next input and its time, or `None` at the end.
    ///
    /// # Errors
    ///
    /// Returns an error if the source cannot be read, or an entry is truncated or corrupt.
    pub fn next_input(&mut self) -> Result<Option<(Timestamp, Input)>, RecordingError> {
        loop {
            match self.next_recorded()? {
                Some((now, Recorded::Input(input))) => return Ok(Some((now, input))),
                Some((_, Recorded::Digest(_))) => {}
                None => return Ok(None),
            }
        }
    }

    /// Returns the next input or digest and its time, or `None` at the end.
    ///
    /// # Errors
    ///
    /// Same as [`RecordingReader::next_input`].
    pub fn next_recorded(&mut self) -> Result<Option<(Timestamp, Recorded)>, RecordingError> {
        if self.part.is_empty() && !self.is_cut_short {
            self.read_part()?;
        }
        match self.part.pop_front() {
            None if self.is_cut_short && !self.allow_truncated => Err(self.truncated()),
            next => Ok(next),
        }
    }

    /// Reads the entries up to the next digest, or one entry in the format without digests.
    fn read_part(&mut self) -> Result<(), RecordingError> {
        loop {
            match self.read_recorded() {
                Ok(Some(next)) => {
                    if matches!(self.part.push_back_mut(next), (_, Recorded::Digest(_))) || self.sum.is_none()
                    {
                        return Ok(());
                    }
                }
                Ok(None) => return Ok(()),
                Err(RecordingError::CutShort { .. }) => {
                    self.is_cut_short = true;
                    return Ok(());
                }
                Err(error) => {
                    self.part.clear();
                    return Err(error);
                }
            }
        }
    }

    fn read_recorded(&mut self) -> Result<Option<(Timestamp, Recorded)>, RecordingError> {
        let before = self.sum;
        let Some(entry) = self.next_entry()?.map(Bytes::from) else { return Ok(None) };
        let mut decoder = Decoder { entry: entry.clone() };
        let (elapsed, recorded) = decoder
            .varint()
            .and_then(|elapsed| Ok((elapsed, decoder.recorded()?)))
            .map_err(|error| self.corrupt(error.0))?;
        if let (Recorded::Digest(_), Some(before)) = (&recorded, before) {
            let decoded = &entry[..entry.len() - decoder.entry.len()];
            if decoder.entry.try_get_u32_le().is_ok_and(|sum| sum != update_checksum(before, decoded)) {
                return Err(self.corrupt("its checksum does not match the preceding entries"));
            }
        }
        self.entry += 1;
        self.now = Timestamp(self.now.0.saturating_add(elapsed));
        Ok(Some((self.now, recorded)))
    }

    fn next_entry(&mut self) -> Result<Option<Vec<u8>>, RecordingError> {
        let mut len = Vec::new();
        self.fill(&mut len, 4)?;
        let Ok(len) = <[u8; 4]>::try_from(&*len) else {
            return if len.is_empty() { Ok(None) } else { Err(self.truncated()) };
        };
        let len = u32::from_le_bytes(len);
        if len > MAX_ENTRY {
            return Err(self.corrupt(format!("its length of {len} bytes exceeds the maximum")));
        }
        let mut entry = Vec::new();
        self.fill(&mut entry, len.into())?;
        if entry.len() < len as usize {
            return Err(self.truncated());
        }
        self.sum = self.sum.map(|sum| update_checksum(sum, &entry));
        Ok(Some(entry))
    }

    /// Reads up to `len` bytes without preallocating, so that a corrupt length cannot cause a huge
    /// allocation.
    fn fill(&mut self, bytes: &mut Vec<u8>, len: u64) -> Result<(), RecordingError> {
        self.bytes += self.source.by_ref().take(len).read_to_end(bytes)? as u64;
        Ok(())
    }

    const fn truncated(&self) -> RecordingError {
        RecordingError::CutShort { entry: self.entry, bytes: self.bytes }
    }

    fn corrupt(&self, reason: impl Into<String>) -> RecordingError {
        RecordingError::Damaged { entry: self.entry, reason: reason.into() }
    }
}

#[cfg(test)]
mod tests;
