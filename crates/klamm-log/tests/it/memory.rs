//! A log in memory costs what it stores, however the records came.

use bytes::{Bytes, BytesMut};
use klamm_log::{AppendOrigin, FetchIsolation, Log, MemoryDisk};
use klamm_wire::record::builder::BatchBuilder;
use klamm_wire::record::inspect::inspect_batches;

use crate::support::{NOW, config, open};

/// The least that a connection reads into, in bytes.
const BUFFER: usize = 16 << 10;

/// A batch of one record, as a client's only request has it: in a buffer that is mostly empty.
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

    /// Appends to all three; what the followers were sent.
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
fn three_replicas_of_small_batches_cost_little_more_than_one_copy() {
    for (value, batches) in [(10, 20_000), (100, 20_000), (1_024, 20), (1_024, 5_000), (7_000, 500)] {
        let mut replicas = Replicas::new();
        let held = allocation_counter::measure(|| {
            (0..batches).for_each(|_| drop(replicas.append(&received(value))))
        });
        let (held, size) = (usize::try_from(held.bytes_current).unwrap() / batches, received(value).len());
        // Each replica notes where a batch lies, in 40 bytes.
        let most = size + size / 4 + 3 * 40 + 20;
        assert!(held <= most, "{batches} batches of {size} bytes cost {held} each, and not {most}");
    }
}

#[test]
fn the_records_of_a_large_batch_are_not_copied() {
    let batch = received(12_000);
    let sent = Replicas::new().append(&batch);
    assert_eq!(sent.last().unwrap().as_ptr_range().end, batch.as_ptr_range().end);
}
