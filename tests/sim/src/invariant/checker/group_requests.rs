//! Tracks the requests of group members, and checks their responses.

use klamm_broker::assigned_partitions;
use klamm_common::state::GroupType;
use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_sorted::SortedMap;
use klamm_wire::messages::{OffsetCommitRequest, OffsetCommitResponse, ResponseKind};
use klamm_wire::{Request, StrBytes};

use super::Checker;
use super::in_flight::{InFlightCommit, InFlightRequest};
use crate::invariant::rules::g01_groups::{G3, Member};
use crate::invariant::rules::g04_consumer_groups;
use klamm_world::World;
use klamm_world::{Tapped, Traffic};

impl Checker {
    /// Records the group requests of this step. This runs after the node's new state has been read,
    /// because a request can replace its group.
    pub(super) fn record_group_requests(&mut self, world: &World, tapped: &[Tapped]) {
        for Tapped { at, node, peer, traffic } in tapped {
            let Traffic::Request { request, .. } = traffic else { continue };
            self.on_group_request(world, *node, *at, request);
            let member = |group: &StrBytes, id: &StrBytes, instance: &Option<StrBytes>| Member {
                group: group.clone(),
                incarnation: self.incarnation(*node, group),
                id: id.clone(),
                instance: instance.clone(),
            };
            let requested = match request {
                Request::OffsetCommit(request) => {
                    let member = member(&request.group_id, &request.member_id, &request.group_instance_id);
                    InFlightRequest::Commit(self.on_commit_request(world, *node, request, &member).into())
                }
                Request::ConsumerGroupHeartbeat(request) => InFlightRequest::Heartbeat {
                    coordinator: self.coordinator(*node, &request.group_id),
                    group: request.group_id.0.clone(),
                    incarnation: self.incarnation(*node, &request.group_id),
                },
                Request::JoinGroup(request) => InFlightRequest::Join {
                    is_consumer_group: self.is_consumer_group(world, *node, &request.group_id),
                    coordinator: self.coordinator(*node, &request.group_id),
                    member: member(&request.group_id, &request.member_id, &request.group_instance_id).into(),
                },
                Request::SyncGroup(request) => InFlightRequest::Sync {
                    coordinator: self.coordinator(*node, &request.group_id),
                    generation: request.generation_id,
                    member: member(&request.group_id, &request.member_id, &request.group_instance_id).into(),
                },
                _ => continue,
            };
            self.in_flight.requests.insert((*node, *peer), requested);
        }
    }

    /// Checks the response to a group request, and ignores all others.
    pub(super) fn check_group_response(
        &mut self,
        world: &World,
        node: NodeId,
        requested: InFlightRequest,
        response: &ResponseKind,
    ) {
        match (requested, response) {
            (
                InFlightRequest::Join { is_consumer_group, coordinator, member },
                ResponseKind::JoinGroup(response),
            ) if response.error_code == 0 => {
                let member = Member { id: response.member_id.clone(), ..*member };
                self.coordinators.sessions.joined(&member.group, &member.id, self.report.at);
                if !is_consumer_group && !self.is_consumer_group(world, node, &member.group) {
                    self.groups.joined(coordinator, response.generation_id, &member, &mut self.report);
                }
                self.check_group(world, node, &member.group);
            }
            (
                InFlightRequest::Sync { coordinator, generation, member },
                ResponseKind::SyncGroup(response),
            ) if response.error_code == 0 => {
                let partitions = assigned_partitions(&response.assignment);
                let partitions = partitions.into_iter().map(|at| (at.topic, at.partition));
                self.groups.assigned(coordinator, generation, &member, partitions, &mut self.report);
            }
            (
                InFlightRequest::Heartbeat { coordinator, group, incarnation },
                ResponseKind::ConsumerGroupHeartbeat(response),
            ) if response.error_code == 0 => {
                if response.member_epoch > 0 {
                    let epochs = self.coordinators.epochs.entry((group.clone(), incarnation)).or_default();
                    epochs.returned_epoch(coordinator, response.member_epoch);
                }
                self.check_group(world, node, &group);
            }
            (InFlightRequest::Commit(requested), ResponseKind::OffsetCommit(response)) => {
                let mut results = response.topics.iter().flat_map(|topic| &topic.partitions);
                if results.any(|partition| partition.error_code == 0)
                    && let Some(violation_if_accepted) = &requested.violation_if_accepted
                {
                    self.report.violation(G3, &requested.group, violation_if_accepted.clone());
                }
                self.on_commit_response(&requested, response);
                self.check_group(world, node, &requested.group);
            }
            _ => {}
        }
    }

    fn is_consumer_group(&self, world: &World, node: NodeId, group: &StrBytes) -> bool {
        self.inspect(world, node, group).is_some_and(|group| group.kind == Some(GroupType::Consumer))
    }

    /// Records the member activity that a request implies, and checks the group.
    fn on_group_request(&mut self, world: &World, node: NodeId, at: Timestamp, request: &Request) {
        let (group, members) = match request {
            Request::ConsumerGroupHeartbeat(request) => (&request.group_id, vec![&request.member_id]),
            Request::Heartbeat(request) => (&request.group_id, vec![&request.member_id]),
            Request::JoinGroup(request) => (&request.group_id, vec![&request.member_id]),
            Request::SyncGroup(request) => (&request.group_id, vec![&request.member_id]),
            Request::OffsetCommit(request) => (&request.group_id, vec![&request.member_id]),
            Request::TxnOffsetCommit(request) => (&request.group_id, vec![&request.member_id]),
            Request::LeaveGroup(request) => {
                let members = request.members.iter().map(|member| &member.member_id);
                (&request.group_id, members.chain([&request.member_id]).collect())
            }
            _ => return,
        };
        for member in members {
            self.coordinators.sessions.last_active(&group.0, member, at);
        }
        // A commit's offsets may already be applied, so its group is checked only once the commit
        // has been recorded.
        if !matches!(request, Request::OffsetCommit(_)) {
            self.check_group(world, node, &group.0);
        }
        if let Request::TxnOffsetCommit(request) = request {
            let topics = &self.metadata.image().topics;
            let names = request.topics.iter().flat_map(|topic| {
                let by_id = topics.by_id(topic.topic_id).map(|topic| StrBytes::from(topic.name.to_string()));
                let name = by_id.unwrap_or_else(|| topic.name.0.clone());
                topic.partitions.iter().map(move |p| TopicPartition::new(name.clone(), p.partition_index))
            });
            self.coordinators.commits.transactional(&group.0, names);
        }
    }

    /// Records an OffsetCommit request that reached a node.
    fn on_commit_request(
        &mut self,
        world: &World,
        node: NodeId,
        request: &OffsetCommitRequest,
        member: &Member,
    ) -> InFlightCommit {
        let group = request.group_id.0.clone();
        let coordinator = self.coordinator(node, &group);
        let topics = &self.metadata.image().topics;
        let mut offsets = SortedMap::new();
        let mut partitions = Vec::new();
        for topic in &request.topics {
            let by_id = topics.by_id(topic.topic_id).map(|topic| StrBytes::from(topic.name.to_string()));
            let name = by_id.unwrap_or_else(|| topic.name.0.clone());
            for partition in &topic.partitions {
                let name = TopicPartition::new(name.clone(), partition.partition_index);
                partitions.push((name.clone(), topics.id(&name.topic)));
                offsets.insert(name, partition.committed_offset);
            }
        }
        let inspection =
            self.inspect(world, node, &group).filter(|group| group.kind == Some(GroupType::Consumer));
        let violation_if_accepted = match inspection {
            Some(inspection) => g04_consumer_groups::violation_if_accepted(
                &inspection,
                (&request.member_id, request.generation_id_or_member_epoch),
                world.settings().kafka_version,
                &partitions,
            ),
            None => {
                self.groups.violation_if_accepted(coordinator, request.generation_id_or_member_epoch, member)
            }
        };
        let requested: Vec<_> = offsets.iter().map(|(name, offset)| (name.clone(), *offset)).collect();
        let sequence = self.coordinators.commits.on_request(coordinator, &group, &requested);
        InFlightCommit { group, order: (coordinator, sequence), offsets, violation_if_accepted }
    }

    /// Records the offsets that an OffsetCommit response acknowledged.
    fn on_commit_response(&mut self, requested: &InFlightCommit, response: &OffsetCommitResponse) {
        let InFlightCommit { group, order, offsets, .. } = requested;
        let topics = &self.metadata.image().topics;
        let mut acked = Vec::new();
        for topic in &response.topics {
            let by_id = topics.by_id(topic.topic_id).map(|topic| StrBytes::from(topic.name.to_string()));
            let name = by_id.unwrap_or_else(|| topic.name.0.clone());
            for partition in topic.partitions.iter().filter(|partition| partition.error_code == 0) {
                let name = TopicPartition::new(name.clone(), partition.partition_index);
                acked.extend(offsets.get(&name).map(|offset| (name, *offset)));
            }
        }
        self.coordinators.commits.on_response(*order, group, acked);
    }
}
