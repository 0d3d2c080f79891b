//! A trace digest that is comparable across klamm releases. It covers the event kinds that both
//! releases know, and all of their fields except free text.

use std::hash::{Hash, Hasher};

use super::hash::RollingHash;
use super::{EventKind, TraceKind};
use crate::ids::NodeId;
use crate::time::Timestamp;

/// A rolling hash over events, whether or not they are retained.
#[derive(Debug, Clone)]
pub(super) struct Digest {
    hash: RollingHash,
    /// A tag for each [`EventKind`], indexed by discriminant: a hash of the kind's name, or 0 if
    /// the kind is excluded.
    kind_tags: Vec<u64>,
    /// Whether free text is hashed too, as it was for older recordings.
    pub(super) hashes_text: bool,
    /// Whether free text has been hashed since the last comparison.
    has_hashed_text: bool,
}

impl Digest {
    /// Creates a digest of the event kinds whose name satisfies `include`.
    pub(super) fn new(include: impl Fn(&str) -> bool) -> Self {
        let tag = |kind: &EventKind| {
            let name = kind.name();
            let mut hash = RollingHash::default();
            hash.write(name.as_bytes());
            if include(name) { hash.finish() | 1 } else { 0 }
        };
        Self {
            hash: RollingHash::default(),
            kind_tags: EventKind::ALL.iter().map(tag).collect(),
            hashes_text: false,
            has_hashed_text: false,
        }
    }

    pub(super) fn add(&mut self, at: Timestamp, node: Option<NodeId>, kind: &TraceKind) {
        let tag = self.kind_tags.get(kind.kind() as usize).copied().unwrap_or(0);
        if tag == 0 {
            return;
        }
        (at, node, tag).hash(&mut self.hash);
        let grouped = matches!(
            kind,
            TraceKind::Client(_) | TraceKind::Group(_) | TraceKind::Share(_) | TraceKind::Transaction(_)
        );
        let description = kind.description();
        self.has_hashed_text |= self.hashes_text && description.is_some();
        kind.hash(&mut FieldHasher {
            field_to_skip: description.filter(|_| !self.hashes_text),
            hash: &mut self.hash,
            discriminants_to_skip: if grouped { 2 } else { 1 },
        });
    }

    /// Returns whether the events since the last comparison lead to the `recorded` value, or `None`
    /// if reworded text can explain the difference. Continues from that value.
    pub(super) fn compare(&mut self, recorded: u64) -> Option<bool> {
        let is_same = std::mem::replace(&mut self.hash, RollingHash(recorded)).finish() == recorded;
        let has_text = std::mem::take(&mut self.has_hashed_text);
        (is_same || !has_text).then_some(is_same)
    }

    pub(super) fn value(&self) -> u64 {
        self.hash.finish()
    }
}

/// Hashes an event's fields, but skips its leading enum discriminants, which change when a release
/// adds a variant.
struct FieldHasher<'a> {
    hash: &'a mut RollingHash,
    /// The number of discriminants left to skip.
    discriminants_to_skip: u8,
    /// A string of the event, which is recognized by its address.
    field_to_skip: Option<&'a str>,
}

impl Hasher for FieldHasher<'_> {
    fn finish(&self) -> u64 {
        self.hash.finish()
    }

    fn write(&mut self, bytes: &[u8]) {
        if self.field_to_skip.take_if(|field| std::ptr::eq(field.as_bytes(), bytes)).is_none() {
            self.hash.write(bytes);
        }
    }

    fn write_u8(&mut self, value: u8) {
        self.hash.write_u8(value);
    }

    fn write_u32(&mut self, value: u32) {
        self.hash.write_u32(value);
    }

    fn write_u64(&mut self, value: u64) {
        self.hash.write_u64(value);
    }

    fn write_usize(&mut self, value: usize) {
        self.hash.write_usize(value);
    }

    fn write_isize(&mut self, value: isize) {
        match self.discriminants_to_skip.checked_sub(1) {
            Some(left) => self.discriminants_to_skip = left,
            None => self.hash.write_isize(value),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::TopicPartition;
    use crate::trace::TransactionEvent;
    use crate::trace::cause::MetadataCause;

    fn digest(include: impl Fn(&str) -> bool, events: &[TraceKind]) -> u64 {
        let mut digest = Digest::new(include);
        for (event, at) in events.iter().zip(1..) {
            digest.add(Timestamp(at), Some(NodeId(1)), event);
        }
        digest.value()
    }

    fn moved(to: i64) -> TraceKind {
        TraceKind::HighWatermarkMoved { partition: TopicPartition::new("t", 0), from: 0, to }
    }

    #[test]
    fn digest_depends_on_kind_and_fields() {
        let all = |events: &[TraceKind]| digest(|_| true, events);
        let grown = TraceKind::Appended { partition: TopicPartition::new("t", 0), from: 0, to: 1 };
        let loaded = |transactional_ids| {
            let partition = TopicPartition::new("__transaction_state", 0);
            TransactionEvent::TransactionsLoaded { partition, epoch: 0, transactional_ids }.into()
        };
        assert_eq!(all(&[moved(1)]), all(&[moved(1)]));
        assert_ne!(all(&[moved(1)]), all(&[moved(2)]));
        assert_ne!(all(&[moved(1)]), all(&[grown]), "the events differ only in kind");
        assert_ne!(all(&[loaded(1)]), all(&[loaded(2)]));
        // The digest must be the same in every release.
        assert_eq!(all(&[moved(1), loaded(3)]), 9_699_468_155_649_427_936);
    }

    const fn fenced(broker: i32, cause: MetadataCause) -> TraceKind {
        TraceKind::BrokerFenced { broker: NodeId(broker), cause }
    }

    #[test]
    fn digest_does_not_depend_on_free_text() {
        let of = |event| digest(|_| true, &[event]);
        assert_eq!(of(fenced(1, MetadataCause::Shutdown)), of(fenced(1, MetadataCause::SessionTimedOut)));
        assert_ne!(of(fenced(1, MetadataCause::Shutdown)), of(fenced(2, MetadataCause::Shutdown)));
    }

    #[test]
    fn comparison_with_an_older_digest_resumes_after_reworded_text() {
        let [mut recorded, mut replayed] =
            [(); 2].map(|()| Digest { hashes_text: true, ..Digest::new(|_| true) });
        let mut compare = |then, now| {
            recorded.add(Timestamp(1), None, &then);
            replayed.add(Timestamp(1), None, &now);
            replayed.compare(recorded.value())
        };
        assert_eq!(
            compare(fenced(1, MetadataCause::Shutdown), fenced(1, MetadataCause::SessionTimedOut)),
            None
        );
        assert_eq!(compare(fenced(1, MetadataCause::Other), fenced(1, MetadataCause::Other)), Some(true));
        assert_eq!(compare(moved(1), moved(2)), Some(false));
    }

    #[test]
    fn excluded_kinds_do_not_affect_digest() {
        let older = |name: &str| name != "NodeStarted";
        assert_eq!(digest(older, &[moved(1)]), digest(|_| true, &[moved(1)]));
        assert_eq!(digest(older, &[moved(1), TraceKind::NodeStarted]), digest(|_| true, &[moved(1)]));
        assert_ne!(digest(|_| true, &[moved(1), TraceKind::NodeStarted]), digest(|_| true, &[moved(1)]));
    }
}
