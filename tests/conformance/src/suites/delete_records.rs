//! DeleteRecords and its effect on the log.

use klamm_wire::messages::DeleteRecordsRequest;
use klamm_wire::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::{BrokerId, ListOffsetsRequest};

use super::fetch::{partition, request};
use super::records::{TopicRef, batch};
use crate::Session;
use crate::session::topic;

pub(crate) fn delete_request(name: &str, partition: i32, offset: i64) -> DeleteRecordsRequest {
    let requested = DeleteRecordsPartition::default().with_partition_index(partition).with_offset(offset);
    let requested = DeleteRecordsTopic::default().with_name(topic(name)).with_partitions(vec![requested]);
    DeleteRecordsRequest::default().with_topics(vec![requested]).with_timeout_ms(10_000)
}

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    let a = TopicRef("drop-a", s.create("drop-a", &[&[1, 2], &[1, 2], &[2, 1]], &[])?);
    let compacted =
        TopicRef("drop-compacted", s.create("drop-compacted", &[&[1]], &[("cleanup.policy", "compact")])?);
    s.on(1);
    a.fill(s, 0, batch(5).to_bytes())?;
    a.fill(s, 0, batch(5).to_bytes())?;
    compacted.fill(s, 0, batch(5).to_bytes())?;
    s.all("beyond the high watermark", |_| delete_request("drop-a", 0, 11))?;
    s.all("-2", |_| delete_request("drop-a", 0, -2))?;
    s.all("before 0", |_| delete_request("drop-a", 0, 0))?;
    s.all("before 3", |_| delete_request("drop-a", 0, 3))?;
    s.all("before 2, with log start offset 3", |_| delete_request("drop-a", 0, 2))?;
    s.all("an unknown partition", |_| delete_request("drop-a", 9, 0))?;
    s.all("another broker's partition", |_| delete_request("drop-a", 2, 0))?;
    s.all("an unknown topic", |_| delete_request("drop-none", 0, 0))?;
    s.all("an invalid topic", |_| delete_request("a b", 0, 0))?;
    s.all("a compacted topic", |_| delete_request("drop-compacted", 0, 1))?;
    s.all("an empty partition", |_| delete_request("drop-a", 1, -1))?;
    s.all("nothing", |_| DeleteRecordsRequest::default().with_timeout_ms(1000))?;
    s.each("a fetch below the log start offset", [4, 12, 18], |v| request(v, a, vec![partition(0, 0)]))?;
    s.each("a fetch from the start", [4, 12, 18], |v| request(v, a, vec![partition(0, 3)]))?;
    for timestamp in [-1, -2, 0] {
        let requested = ListOffsetsPartition::default().with_partition_index(0).with_timestamp(timestamp);
        let requested =
            ListOffsetsTopic::default().with_name(topic("drop-a")).with_partitions(vec![requested]);
        let request =
            ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_topics(vec![requested]);
        s.at(&format!("the offset at {timestamp}"), 5, request)?;
    }
    s.all("everything", |_| delete_request("drop-a", 0, -1))?;
    s.each("a fetch from the end", [4, 12, 18], |v| request(v, a, vec![partition(0, 10)]))?;
    Ok(())
}
