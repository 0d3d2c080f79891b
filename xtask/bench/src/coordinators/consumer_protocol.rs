//! Benchmarks a consumer protocol (KIP-848) rebalance, in which heartbeats move partitions to a new
//! member.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use klamm_wire::Uuid;
use klamm_wire::messages::consumer_group_heartbeat_request::TopicPartitions;
use klamm_wire::messages::{
    ApiKey, ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, GroupId, RequestKind,
    ResponseKind, TopicName,
};

use super::{Kind, find, text, until};
use crate::wire::{Connection, Prepared};

/// Members choose their own ids from this version on.
const VERSION: i16 = 1;
const GROUP: &str = "bench-consumer-protocol";
const STABLE: Duration = Duration::from_secs(120);
/// The pause before the new member joins. It exceeds `group.consumer.assignment.interval.ms` (1 s),
/// the minimum time between assignments, to keep that out of the measurement.
const REST: Duration = Duration::from_millis(1_500);

/// Creates a stable group of `size` members on a topic with `partitions` partitions. The returned
/// closure adds a member and measures the time until every partition has one owner and all members
/// share an epoch. Members do not wait for the heartbeat interval.
pub(crate) fn stable_group(
    bootstrap: &str,
    topic: &'static str,
    partitions: usize,
    size: usize,
) -> Result<impl FnMut() -> Result<Duration> + use<>> {
    let coordinator = find(bootstrap, GROUP, Kind::Group)?;
    let mut members: Vec<Member> = (0..=size).map(|i| Member::new(&coordinator, i)).collect::<Result<_>>()?;
    for member in &mut members[..size] {
        member.join(topic)?;
    }
    settle(&mut members[..size], partitions)?;
    std::thread::sleep(REST);

    Ok(move || {
        let start = Instant::now();
        members[size].join(topic)?;
        settle(&mut members, partitions)?;
        Ok(start.elapsed())
    })
}

/// Sends rounds of heartbeats until all members have reconciled their assignments.
fn settle(members: &mut [Member], partitions: usize) -> Result<()> {
    let deadline = Instant::now() + STABLE;
    loop {
        for member in &mut *members {
            member.send_heartbeat()?;
        }
        for member in &mut *members {
            member.receive_response()?;
        }
        let newest = members.iter().map(|m| m.epoch).max();
        let owned: usize = members.iter().map(Member::owned).sum();
        if owned == partitions && members.iter().all(|m| Some(m.epoch) == newest && m.owned() > 0) {
            return Ok(());
        }
        if Instant::now() > deadline {
            bail!("the group is not stable: {owned} of {partitions} partitions are assigned");
        }
    }
}

struct Member {
    connection: Connection,
    id: String,
    epoch: i32,
    assigned: BTreeMap<Uuid, Vec<i32>>,
    /// Whether the next heartbeat must report the owned partitions.
    changed: bool,
    pending: Option<Prepared>,
}

impl Member {
    fn new(coordinator: &str, number: usize) -> Result<Self> {
        Ok(Self {
            connection: Connection::small(coordinator)?,
            id: format!("bench-member-{number:04}"),
            epoch: 0,
            assigned: BTreeMap::new(),
            changed: false,
            pending: None,
        })
    }

    fn owned(&self) -> usize {
        self.assigned.values().map(Vec::len).sum()
    }

    fn heartbeat(&self) -> ConsumerGroupHeartbeatRequest {
        ConsumerGroupHeartbeatRequest::default()
            .with_group_id(GroupId(text(GROUP)))
            .with_member_id(text(&self.id))
            .with_member_epoch(self.epoch)
    }

    fn join(&mut self, topic: &str) -> Result<()> {
        let request = self
            .heartbeat()
            .with_rebalance_timeout_ms(60_000)
            .with_subscribed_topic_names(Some(vec![TopicName(text(topic))]))
            .with_server_assignor(Some(text("uniform")))
            .with_topic_partitions(Some(Vec::new()));
        let request = RequestKind::ConsumerGroupHeartbeat(request);
        let response =
            until(|| match self.connection.call(ApiKey::ConsumerGroupHeartbeat, VERSION, &request)? {
                ResponseKind::ConsumerGroupHeartbeat(r) if r.error_code == 0 => Ok(Ok(r)),
                ResponseKind::ConsumerGroupHeartbeat(r) => Ok(Err(r.error_code)),
                other => bail!("expected a ConsumerGroupHeartbeat response, got {other:?}"),
            })?;
        self.take(response);
        Ok(())
    }

    fn send_heartbeat(&mut self) -> Result<()> {
        let mut request = self.heartbeat();
        if std::mem::take(&mut self.changed) {
            let owned = self.assigned.iter().map(|(topic, partitions)| {
                TopicPartitions::default().with_topic_id(*topic).with_partitions(partitions.clone())
            });
            request = request.with_topic_partitions(Some(owned.collect()));
        }
        let request = Prepared::new(
            ApiKey::ConsumerGroupHeartbeat,
            VERSION,
            &RequestKind::ConsumerGroupHeartbeat(request),
        )?;
        self.connection.send(&[&request])?;
        self.pending = Some(request);
        Ok(())
    }

    fn receive_response(&mut self) -> Result<()> {
        let pending = self.pending.take().context("no request is in flight")?;
        let ResponseKind::ConsumerGroupHeartbeat(response) = self.connection.receive_for(&pending)? else {
            bail!("expected a ConsumerGroupHeartbeat response")
        };
        if response.error_code != 0 {
            bail!("a heartbeat failed with error {}", response.error_code);
        }
        self.take(response);
        Ok(())
    }

    fn take(&mut self, response: ConsumerGroupHeartbeatResponse) {
        self.epoch = response.member_epoch;
        if let Some(assignment) = response.assignment {
            self.assigned =
                assignment.topic_partitions.into_iter().map(|t| (t.topic_id, t.partitions)).collect();
            self.changed = true;
        }
    }
}
