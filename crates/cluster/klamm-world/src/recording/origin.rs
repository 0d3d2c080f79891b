//! The header of a recording with digests: the release that wrote it and the event kinds that the
//! digests cover.

use klamm_common::TraceKind;

use super::codec::{Decoded, Decoder, Encoder};
use super::value::Value;

/// The release of klamm that wrote a recording with digests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordingOrigin {
    /// The version, as printed by `klamm --version`.
    pub release: String,
    /// The kinds of trace events that the digests cover. A later release may have more kinds, and
    /// excludes them when it replays.
    pub kinds: Vec<String>,
}

impl RecordingOrigin {
    /// Returns the origin for recordings written by this build.
    pub fn current() -> Self {
        Self {
            release: env!("CARGO_PKG_VERSION").to_owned(),
            kinds: TraceKind::NAMES.iter().map(|name| (*name).to_owned()).collect(),
        }
    }

    /// Returns an event kind that this build does not know, if any. The digests cannot be computed
    /// in that case.
    pub(super) fn unknown_kind(&self) -> Option<&str> {
        self.kinds.iter().map(|kind| &**kind).find(|kind| !TraceKind::NAMES.contains(kind))
    }

    pub(super) fn put(&self, to: &mut Encoder) {
        self.release.put(to);
        self.kinds.put(to);
    }

    pub(super) fn take(from: &mut Decoder) -> Decoded<Self> {
        Ok(Self { release: Value::take(from)?, kinds: Value::take(from)? })
    }
}
