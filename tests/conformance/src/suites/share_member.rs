//! A scripted share group member.

use klamm_wire::Uuid;
use klamm_wire::messages::share_acknowledge_request::{
    self as acknowledge, AcknowledgePartition, AcknowledgeTopic,
};
use klamm_wire::messages::share_fetch_request::{self as fetch, FetchPartition, FetchTopic};
use klamm_wire::messages::{ShareAcknowledgeRequest, ShareFetchRequest};

use crate::Session;
use crate::session::{group, text};

pub(super) const GAP: i8 = 0;
pub(super) const ACCEPT: i8 = 1;
pub(super) const RELEASE: i8 = 2;
pub(super) const REJECT: i8 = 3;
pub(super) const RENEW: i8 = 4;

/// An acknowledgement batch: first offset, last offset and acknowledge types.
pub(super) type AckBatch<'a> = (i64, i64, &'a [i8]);

/// A member of a share group, and its share session.
pub(super) struct Member {
    pub(super) group: &'static str,
    pub(super) id: &'static str,
    /// The request version.
    pub(super) version: i16,
    pub(super) topic: Uuid,
    pub(super) epoch: i32,
}

impl Member {
    pub(super) const fn new(group: &'static str, id: &'static str, version: i16, topic: Uuid) -> Self {
        Self { group, id, version, topic, epoch: 0 }
    }

    /// Builds a ShareFetch request for the given partitions, each with its acknowledgements.
    pub(super) fn fetch_request(&self, partitions: &[(i32, &[AckBatch<'_>])]) -> ShareFetchRequest {
        let partitions = partitions.iter().map(|(partition, acks)| {
            let batches = acks.iter().map(|(first, last, types)| {
                fetch::AcknowledgementBatch::default()
                    .with_first_offset(*first)
                    .with_last_offset(*last)
                    .with_acknowledge_types(types.to_vec())
            });
            FetchPartition::default()
                .with_partition_index(*partition)
                .with_acknowledgement_batches(batches.collect())
        });
        let topics =
            vec![FetchTopic::default().with_topic_id(self.topic).with_partitions(partitions.collect())];
        ShareFetchRequest::default()
            .with_group_id(Some(group(self.group)))
            .with_member_id(Some(text(self.id)))
            .with_share_session_epoch(self.epoch)
            .with_max_wait_ms(300)
            .with_min_bytes(1)
            .with_max_bytes(1 << 20)
            .with_max_records(100)
            .with_batch_size(100)
            .with_topics(topics)
    }

    /// Fetches and waits for records.
    pub(super) fn fetch(
        &mut self,
        s: &mut Session,
        label: &str,
        partitions: &[(i32, &[AckBatch<'_>])],
    ) -> anyhow::Result<()> {
        let request = self.fetch_request(partitions).with_max_wait_ms(5_000);
        self.get(s, label, request)
    }

    /// Fetches when no records are expected.
    pub(super) fn fetch_empty(
        &mut self,
        s: &mut Session,
        label: &str,
        partitions: &[(i32, &[AckBatch<'_>])],
    ) -> anyhow::Result<()> {
        let request = self.fetch_request(partitions);
        self.get(s, label, request)
    }

    pub(super) fn get(
        &mut self,
        s: &mut Session,
        label: &str,
        request: ShareFetchRequest,
    ) -> anyhow::Result<()> {
        self.next(s.at(label, self.version, request)?.is_some_and(|response| response.error_code == 0));
        Ok(())
    }

    pub(super) fn acknowledge_request(
        &self,
        topic: Uuid,
        partition: i32,
        acks: &[AckBatch<'_>],
    ) -> ShareAcknowledgeRequest {
        let batches = acks.iter().map(|(first, last, types)| {
            acknowledge::AcknowledgementBatch::default()
                .with_first_offset(*first)
                .with_last_offset(*last)
                .with_acknowledge_types(types.to_vec())
        });
        let partition = AcknowledgePartition::default()
            .with_partition_index(partition)
            .with_acknowledgement_batches(batches.collect());
        let topic = AcknowledgeTopic::default().with_topic_id(topic).with_partitions(vec![partition]);
        ShareAcknowledgeRequest::default()
            .with_group_id(Some(group(self.group)))
            .with_member_id(Some(text(self.id)))
            .with_share_session_epoch(self.epoch)
            .with_topics(vec![topic])
    }

    /// Acknowledges records of partition 0.
    pub(super) fn acknowledge(
        &mut self,
        s: &mut Session,
        label: &str,
        acks: &[AckBatch<'_>],
    ) -> anyhow::Result<()> {
        let request = self.acknowledge_request(self.topic, 0, acks);
        self.send(s, label, request)
    }

    pub(super) fn send(
        &mut self,
        s: &mut Session,
        label: &str,
        request: ShareAcknowledgeRequest,
    ) -> anyhow::Result<()> {
        self.next(s.at(label, self.version, request)?.is_some_and(|response| response.error_code == 0));
        Ok(())
    }

    /// Advances the session epoch if the request was accepted.
    pub(super) const fn next(&mut self, accepted: bool) {
        if accepted {
            self.epoch += 1;
        }
    }
}
