//! Skips offsets of a partition.

use klamm_common::TopicPartition;

use super::cannot;
use crate::fault::{Fault, FaultError};
use crate::input::Output;
use crate::world::World;

/// The highest offset to skip to. The offsets of further records must not overflow.
const MAX_OFFSET: i64 = i64::MAX - (1 << 40);

impl World {
    pub(super) fn check_skip(
        &self,
        fault: &Fault,
        partition: &TopicPartition,
        offset: i64,
    ) -> Result<(), FaultError> {
        self.check_partition(partition)?;
        let status = self.partition(&partition.topic, partition.partition);
        let served = status.filter(|status| status.leader.is_some_and(|leader| self.is_responsive(leader)));
        match served.and_then(|status| status.log_end()) {
            None => Err(cannot(fault, "it has no running leader; start a broker that has a replica of it")),
            Some(end) if (end..=MAX_OFFSET).contains(&offset) => Ok(()),
            Some(end) => Err(cannot(
                fault,
                &format!("the offset must be between its log end offset, {end}, and {MAX_OFFSET}"),
            )),
        }
    }

    pub(crate) fn skip_offsets(&mut self, partition: &TopicPartition, offset: i64, out: &mut Vec<Output>) {
        let status = self.partition(&partition.topic, partition.partition);
        let Some((leader, status)) = status.and_then(|status| Some((status.leader?, status))) else { return };
        self.step_broker(leader, out, |broker, ctx| broker.skip_offsets(ctx, partition, offset));
        let end = self.partition(&partition.topic, partition.partition).and_then(|status| status.log_end());
        if end == status.log_end() {
            return;
        }
        // The log has a new start. A follower that is down learns of it when it fetches.
        for follower in status.replicas {
            if follower != leader && self.is_responsive(follower) {
                self.step_broker(follower, out, |broker, ctx| broker.skip_offsets(ctx, partition, offset));
            }
        }
    }
}
