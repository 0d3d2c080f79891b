//! Reads Kafka's metadata log.

use anyhow::{Context as _, ensure};
use klamm_metadata::{MetadataImage, MetadataPublisher, SnapshotId};
use klamm_wire::record::batch::{BatchIter, RecordBatch};

use super::segment::{SegmentReader, Unflushed};
use super::source::{Source, SourceLog, read_file};
use crate::Notes;

/// Returns the metadata of the most complete log, or `None` if no directory has one.
pub(super) fn latest_image(sources: &[Source], notes: &mut Notes) -> anyhow::Result<Option<MetadataImage>> {
    let mut images: Vec<MetadataImage> = Vec::new();
    for log in sources.iter().filter_map(|source| source.metadata.as_ref()) {
        let hint =
            "the metadata log is unusable (without its directory, the topics are derived from the logs)";
        images.push(read_image(log, notes).context(hint)?);
    }
    images.retain(|image| image.cluster.brokers().len() > 0);
    Ok(images.into_iter().max_by_key(SnapshotId::of))
}

fn read_image(log: &SourceLog, notes: &mut Notes) -> anyhow::Result<MetadataImage> {
    let mut publisher = MetadataPublisher::new();
    let snapshots = log.files.iter().filter_map(|name| SnapshotId::from_file_name(name));
    // The snapshot at offset 0 has bootstrap records, which the log repeats.
    if let Some(id) = snapshots.filter(|id| id.end_offset > 0).max() {
        let path = log.path.join(id.file_name());
        let contents = read_file(&path)?.unwrap_or_default().into();
        let batches: Vec<RecordBatch> = BatchIter::new(bytes::Bytes::clone(&contents)).flatten().collect();
        let has_footer = matches!(&batches[..], [_, .., last] if last.header.is_control());
        ensure!(has_footer && batches.iter().all(RecordBatch::crc_holds), "{} is damaged", path.display());
        publisher.load_snapshot(&contents, id).with_context(|| path.display().to_string())?;
    }
    for (index, segment) in log.segments.iter().enumerate() {
        let (next, expected) = (log.segments.get(index + 1), publisher.next_offset());
        if next.is_some_and(|next| next.base_offset <= expected) {
            continue;
        }
        ensure!(
            segment.base_offset <= expected,
            "the records from offset {expected} to {} are missing",
            segment.path.display()
        );
        let mut reader =
            SegmentReader::open(segment, Unflushed { last_batch: next.is_none(), from_offset: None })?;
        while let Some(chunk) = reader.next(notes)? {
            for batch in &chunk.batches {
                publisher.load_batch(batch).with_context(|| segment.path.display().to_string())?;
            }
        }
    }
    Ok(publisher.into_image())
}
