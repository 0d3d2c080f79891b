//! The memory use of an in-memory log is close to its size, regardless of how the records arrived.

use bytes::{Bytes, BytesMut};
use klamm_log::{AppendOrigin, FetchIsolation, Log, MemoryDisk};
use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::record::inspect::inspect_batches;

use crate::support::{NOW, config, open};

/// The smallest read buffer of a connection, in bytes.
const BUFFER: usize = 16 << 10;

/// Returns a single-record batch in a mostly empty read buffer, as if it were a client's only
/// request.
fn received(value: usize) -> Bytes {
    let mut builder = BatchBuilder::new();
    builder.push(NOW, None, Some(&vec![7; value]), &[]);
    let mut buffer = BytesMut::with_capacity(BUFFER);
    buffer.extend_from_slice(&builder.build().unwrap().to_bytes());
    buffer.freeze()
}

/// A leader and two followers.
struct Replicas([(Log, MemoryDisk); 3]);

impl Replicas {
    fn new() -> Self {
        Self([(); 3].map(|()| {
            let mut disk = MemoryDisk::new();
            (open(&mut disk, config(&[])), disk)
        }))
    }

    /// Appends to all three replicas and returns the slices sent to the followers.
    fn append(&mut self, batch: &Bytes) -> Vec<Bytes> {
        let [(leader, disk), followers @ ..] = &mut self.0;
        let batches = inspect_batches(batch).unwrap();
        let offset =
            leader.append_as_leader(disk, &batches, 0, NOW, AppendOrigin::Client).unwrap().first_offset;
        let read = leader.read(disk, offset, usize::MAX, FetchIsolation::LogEnd, true).unwrap();
        for (follower, disk) in followers {
            follower.append_as_follower(disk, &read.records, 0, NOW).unwrap();
        }
        read.records
    }
}

#[test]
fn three_replicas_of_small_batches_use_little_more_than_one_copy() {
    for (value, batches) in [(10, 20_000), (100, 20_000), (1_024, 20), (1_024, 5_000), (7_000, 500)] {
        let mut replicas = Replicas::new();
        let used = allocation_counter::measure(|| {
            (0..batches).for_each(|_| drop(replicas.append(&received(value))))
        });
        let (used, size) = (usize::try_from(used.bytes_current).unwrap() / batches, received(value).len());
        // Each replica uses 40 bytes to track a batch's position.
        let limit = size + size / 4 + 3 * 40 + 20;
        assert!(
            used <= limit,
            "{batches} batches of {size} bytes use {used} bytes each, expected at most {limit}"
        );
    }
}

#[test]
fn large_batch_body_is_not_copied() {
    let batch = received(12_000);
    let sent = Replicas::new().append(&batch);
    assert_eq!(sent.last().unwrap().as_ptr_range().end, batch.as_ptr_range().end);
}
