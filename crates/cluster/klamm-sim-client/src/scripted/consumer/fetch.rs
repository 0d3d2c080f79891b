//! Sends Fetch requests and handles their responses (`AbstractFetch`, `FetchCollector`).

use klamm_common::{NodeId, TopicPartition};
use klamm_sorted::SortedMap;
use klamm_wire::messages::fetch_request::FetchTopic;
use klamm_wire::{ApiKey, ErrorCode, FetchPartition, FetchResponse, Response, Uuid};

use super::subscription_state::{FetchState, Position};
use super::{Blocked, Consumer, records};
use crate::ctx::{ClientCtx, ClientResponse};
use crate::rules::fetch::{self, FetchConfig, TOPIC_NAME_VERSION};
use crate::rules::millis;
use crate::scripted::base::ClientBase;
use crate::scripted::error::ClientError;
use crate::scripted::group::Member;

/// The highest Fetch version.
const VERSION: i16 = 18;

/// An in-flight Fetch request.
#[derive(Debug, Clone)]
pub(super) struct Fetch {
    pub(super) to: NodeId,
    partitions: Vec<(TopicPartition, Uuid, Position)>,
}

impl Consumer {
    /// Fetches every partition that has no buffered records.
    pub(super) fn fetch_all(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        let mut wanted: SortedMap<NodeId, Vec<(TopicPartition, Uuid, Position)>> = SortedMap::new();
        for (name, assigned) in &mut self.assigned {
            let Some(position) = assigned.position.filter(|_| assigned.state == FetchState::Fetching) else {
                continue;
            };
            if assigned.in_flight || assigned.is_buffered() || assigned.retry_at > ctx.now {
                continue;
            }
            let preferred =
                assigned.preferred.filter(|(_, until)| *until > ctx.now).map(|(replica, _)| replica);
            let leader =
                position.leader.or_else(|| base.metadata.leader(name)).and_then(|known| known.leader);
            let Some(to) = self.fetch_from.or(preferred).or(leader) else {
                base.metadata.request_update();
                continue;
            };
            wanted.entry(to).or_default().push((name.clone(), base.metadata.topic_id(&name.topic), position));
        }
        for (to, partitions) in wanted {
            if self.fetches.values().all(|fetch| fetch.to != to) && base.network.ready(ctx, to) {
                self.fetch(ctx, base, to, partitions);
            }
        }
    }

    fn fetch(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &ClientBase,
        to: NodeId,
        partitions: Vec<(TopicPartition, Uuid, Position)>,
    ) {
        let by_id = partitions.iter().all(|(_, id, _)| !id.is_nil());
        let version =
            base.network.version(to, ApiKey::Fetch, if by_id { VERSION } else { TOPIC_NAME_VERSION });
        let mut topics: Vec<FetchTopic> = Vec::new();
        for (name, id, position) in &partitions {
            let requested =
                fetch::partition(name.partition, position.offset, self.spec.max_partition_fetch_bytes)
                    .with_current_leader_epoch(position.leader.map_or(-1, |leader| leader.epoch));
            let same = |topic: &&mut FetchTopic| {
                if version >= 13 { topic.topic_id == *id } else { topic.topic.0 == name.topic }
            };
            match topics.iter_mut().find(same) {
                Some(topic) => topic.partitions.push(requested),
                None if version >= 13 => {
                    topics.push(FetchTopic::default().with_topic_id(*id).with_partitions(vec![requested]));
                }
                None => topics.push(fetch::topic(&name.topic, vec![requested])),
            }
            if let Some(assigned) = self.assigned.get_mut(name) {
                assigned.in_flight = true;
            }
        }
        let config = FetchConfig {
            max_wait_ms: millis(self.spec.fetch_max_wait),
            min_bytes: self.spec.fetch_min_bytes,
            max_bytes: self.spec.fetch_max_bytes,
            read_committed: self.spec.read_committed,
            rack: self.spec.rack.clone().unwrap_or_default(),
        };
        let timeout = base.settings.request_timeout;
        let correlation_id =
            ctx.send_with_timeout(to, ApiKey::Fetch, version, config.request(topics), timeout);
        self.fetches.insert(correlation_id, Fetch { to, partitions });
    }

    /// Handles a connection that was lost or could not be established. Its fetches have failed and
    /// are retried at the leader (`AbstractFetch.handleFetchFailure`).
    pub(in crate::scripted) fn on_disconnect(&mut self, broker: NodeId) {
        self.blocked = Blocked::No;
        for assigned in self.assigned.values_mut() {
            assigned.preferred.take_if(|(replica, _)| *replica == broker);
        }
        if let Some(Member::Modern(member)) = &mut self.member {
            member.on_disconnect(broker);
        }
    }

    /// Handles a Fetch response.
    pub(super) fn on_fetch_response(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &mut ClientBase,
        fetch: Fetch,
        response: ClientResponse,
    ) {
        let response = match response {
            ClientResponse::Response(Response::Fetch(response)) => Some(response),
            _ => None,
        };
        let failed = response.as_ref().is_none_or(|response| response.error_code != ErrorCode::None);
        for (name, _, position) in &fetch.partitions {
            let Some(assigned) = self.assigned.get_mut(name) else { continue };
            // Ignore the response for partitions that had a seek or reset in the meantime.
            if assigned.position == Some(*position) && assigned.state == FetchState::Fetching {
                assigned.in_flight = false;
                if failed {
                    assigned.retry_at = ctx.now + self.spec.client.retry_backoff;
                    assigned.preferred = None;
                }
            }
        }
        if failed {
            base.metadata.request_update();
            return;
        }
        let FetchResponse { topics, .. } = response.unwrap_or_default();
        let names: SortedMap<_, _> = fetch.partitions.iter().map(|(name, id, _)| (id, &name.topic)).collect();
        let positions: SortedMap<_, _> =
            fetch.partitions.iter().map(|(name, _, position)| (name, *position)).collect();
        for topic in topics {
            let topic_name = if topic.topic_id.is_nil() {
                Some(&topic.topic)
            } else {
                names.get(&topic.topic_id).copied()
            };
            let Some(topic_name) = topic_name else { continue };
            for partition in topic.partitions {
                let name = TopicPartition::new(topic_name.clone(), partition.partition);
                if let Some(position) = positions.get(&name) {
                    self.on_partition(ctx, base, fetch.to, &name, *position, partition);
                }
            }
        }
    }

    fn on_partition(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &mut ClientBase,
        from: NodeId,
        name: &TopicPartition,
        position: Position,
        response: FetchPartition,
    ) {
        let Some(assigned) = self.assigned.get_mut(name) else { return };
        if assigned.position != Some(position) || assigned.state != FetchState::Fetching {
            return;
        }
        let retry_at = ctx.now + self.spec.client.retry_backoff;
        match response.error_code {
            ErrorCode::None => {
                if response.preferred_read_replica.0 >= 0 {
                    let replica = NodeId(response.preferred_read_replica.0);
                    assigned.preferred = Some((replica, ctx.now + self.spec.client.metadata_max_age));
                }
                let visible = if self.spec.read_committed {
                    response.last_stable_offset
                } else {
                    response.high_watermark
                };
                match records::read(name, &response, position, self.spec.read_committed) {
                    Ok((records, next_position)) => {
                        assigned.fetched_from = (from, visible);
                        assigned.fetched = records;
                        assigned.position_after_fetched =
                            (next_position != position).then_some(next_position);
                    }
                    Err(what) => self.fail_poll(ClientError::Corrupt { partition: name.clone(), what }),
                }
            }
            ErrorCode::OffsetOutOfRange => {
                match (assigned.preferred.take(), self.spec.auto_offset_reset.timestamp()) {
                    // A follower may be behind or ahead: retry at the leader.
                    (Some(_), _) => {}
                    (None, Some(timestamp)) => assigned.reset(timestamp),
                    (None, None) => {
                        assigned.retry_at = retry_at;
                        let (partition, offset) = (name.clone(), position.offset);
                        self.fail_poll(ClientError::OffsetOutOfRange { partition, offset });
                    }
                }
            }
            // The broker's metadata is older than the client's: retry.
            ErrorCode::UnknownLeaderEpoch | ErrorCode::UnknownServerError => assigned.retry_at = retry_at,
            error if error.is_retriable() => {
                assigned.retry_at = retry_at;
                assigned.preferred = None;
                if let Some(leader) = &response.current_leader {
                    base.metadata.apply_leader_hint(name, NodeId(leader.leader_id.0), leader.leader_epoch);
                }
                base.metadata.request_update();
            }
            error => {
                assigned.retry_at = retry_at;
                self.fail_poll(ClientError::Broker(error));
            }
        }
    }
}
