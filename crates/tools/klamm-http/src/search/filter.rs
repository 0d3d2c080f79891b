//! The conditions that a record must meet. They are checked on borrowed bytes, and only decoding
//! with a schema allocates.

use std::ops::RangeInclusive;

use klamm_wire::{BatchHeader, Record, Records};
use memchr::memmem::Finder;

use super::text::TextFinder;
use crate::schemas::RecordDecoder;

/// A filter for records. A record matches if it meets all conditions.
pub(crate) struct Filter<'a> {
    /// The exact key.
    key: Option<Finder<'a>>,
    /// Text in the key, the value or a header.
    text: Option<TextFinder<'a>>,
    timestamps: RangeInclusive<i64>,
    pub(super) decoder: Option<&'a RecordDecoder>,
}

impl<'a> Filter<'a> {
    pub(crate) fn new(
        key: Option<&'a str>,
        text: Option<&'a str>,
        timestamps: RangeInclusive<i64>,
        decoder: Option<&'a RecordDecoder>,
    ) -> Self {
        let text = text.filter(|text| !text.is_empty());
        Self { key: key.map(Finder::new), text: text.map(TextFinder::new), timestamps, decoder }
    }

    /// Returns `false` if a batch's header shows that none of its records matches, so that it need
    /// not be decompressed.
    pub(super) const fn may_match_header(&self, header: &BatchHeader) -> bool {
        !header.is_control() && header.max_timestamp >= *self.timestamps.start()
    }

    /// Returns `false` if none of a batch's records matches. Searching all of their bytes in one
    /// pass is faster than parsing them, but would miss decoded text.
    pub(super) fn may_match_records(&self, records: &Records) -> bool {
        let mut required = self.key.iter().chain(self.text.as_ref().map(|text| &text.required));
        self.decoder.is_some() || required.all(|finder| finder.find(records.bytes()).is_some())
    }

    pub(super) fn matches(&self, record: &Record<'_>, timestamp: i64) -> bool {
        self.timestamps.contains(&timestamp)
            && self.key.as_ref().is_none_or(|key| {
                record.key == Some(key.needle()) || self.has_decoded_key(record, key.needle())
            })
            && self
                .text
                .as_ref()
                .is_none_or(|text| contains(record, text) || self.has_decoded_text(record, text))
    }

    fn has_decoded_key(&self, record: &Record<'_>, key: &[u8]) -> bool {
        self.decoder.and_then(|decoder| decoder.key(record)?.json).is_some_and(|json| {
            json.as_bytes() == key || serde_json::from_str(&json).is_ok_and(|it: String| it.as_bytes() == key)
        })
    }

    fn has_decoded_text(&self, record: &Record<'_>, text: &TextFinder<'_>) -> bool {
        let Some(decoder) = self.decoder else { return false };
        let decoded = decoder.key(record).into_iter().chain(decoder.value(record));
        decoded.filter_map(|payload| payload.json).any(|json| text.is_in(json.as_bytes()))
    }
}

fn contains(record: &Record<'_>, text: &TextFinder<'_>) -> bool {
    let has_text = |bytes: Option<&[u8]>| bytes.is_some_and(|bytes| text.is_in(bytes));
    has_text(record.key)
        || has_text(record.value)
        || record.headers.iter().any(|header| has_text(Some(header.key)) || has_text(header.value))
}
