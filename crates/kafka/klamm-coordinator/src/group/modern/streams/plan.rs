//! Computes the effects of a heartbeat on a streams group, without modifying any state (Kafka's
//! `GroupMetadataManager.streamsGroupHeartbeat`).

use klamm_common::Rejection;
use klamm_sorted::SortedMap;
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::messages::streams_group_heartbeat_response::{EndpointToPartitions, Status};
use klamm_wire::{ErrorCode, StrBytes};

use super::super::{LEAVE_GROUP_STATIC_MEMBER_EPOCH, hash};
use super::endpoints::endpoints;
use super::group::{StreamsGroup, TransientState};
use super::heartbeat_request::StreamsHeartbeat;
use super::internal_topics::{ConfiguredTopology, configure};
use super::member::StreamsMember;
use super::reconcile::Reconciliation;
use super::records::{StreamsGroupMetadata, StreamsRecord};
use super::status::{ASSIGNMENT_DELAYED, MISSING_CLIENT_TAGS, SHUTDOWN_APPLICATION, STALE_TOPOLOGY, status};
use super::target::TargetAssignmentBuilder;
use super::tasks::{OwnedTasks, TargetTasks};
use super::topology::StreamsTopology;
use crate::group::classic::state::ClassicState;
use crate::group::env::Env;
use crate::group::groups::Group;
use crate::group::records::Record;
use crate::group::rejections;
use crate::group::shard::Shard;

/// The planned effects of a heartbeat.
pub(super) struct HeartbeatPlan {
    /// The records to write.
    pub(super) records: Vec<Record>,
    /// The member before the heartbeat.
    pub(super) before: StreamsMember,
    /// The updated member.
    pub(super) member: StreamsMember,
    /// Whether reconciliation changed the member.
    pub(super) reconciled: bool,
    /// The group's new transient state; `None` if this heartbeat creates the group.
    pub(super) transient: Option<TransientState>,
    /// The statuses for the response.
    pub(super) statuses: Vec<Status>,
    /// The endpoint information epoch, and the endpoint-to-partitions map if the member's copy is
    /// outdated.
    pub(super) endpoints: (i32, Option<Vec<EndpointToPartitions>>),
    /// The internal topics that must be created.
    pub(super) missing_topics: Vec<CreatableTopic>,
    /// The reason for the epoch bump, if there was one.
    pub(super) cause: &'static str,
}

impl Shard {
    /// Computes the effects of a heartbeat.
    pub(super) fn plan_streams_heartbeat(
        &self,
        env: &Env<'_, '_>,
        heartbeat: &StreamsHeartbeat,
    ) -> Result<HeartbeatPlan, Rejection> {
        let mut records = Vec::new();
        let found = self.groups.group(&heartbeat.group);
        let created;
        let group = match found {
            Some(Group::Streams(group)) => &**group,
            None if !heartbeat.is_joining() => {
                let text = format!("Streams group {} not found.", heartbeat.group);
                return Err(rejections::group_not_found(&heartbeat.group).with_message(text));
            }
            Some(Group::Classic(classic)) if heartbeat.is_joining() && classic.is(ClassicState::Empty) => {
                records.push(Record::Group { group: heartbeat.group.clone(), value: None });
                created = StreamsGroup::new(heartbeat.group.clone(), self.groups.initial_epoch);
                &created
            }
            None => {
                created = StreamsGroup::new(heartbeat.group.clone(), self.groups.initial_epoch);
                &created
            }
            Some(_) => return Err(rejections::not_of_type(&heartbeat.group, "streams", true)),
        };
        if heartbeat.is_joining() {
            ensure_not_full(env.config.streams.max_size, group, heartbeat)?;
        }
        let (before, replaced) = get_or_create_member(group, heartbeat, &mut records)?;
        let mut member = updated_member(&before, heartbeat);
        let mut causes = Vec::new();
        if member != before {
            records.push(group.record(StreamsRecord::member(&member)));
            if heartbeat.instance_id.is_none() || affects_assignment(&before, &member) {
                causes.push("a member joined or changed");
            }
        }
        let topology = updated_topology(group, heartbeat, &mut records)?;
        let mut statuses = Vec::new();
        if let Some(known) = &group.topology
            && member.topology_epoch < known.epoch
        {
            let text = format!(
                "The member's topology epoch {} is behind the group's topology epoch {}.",
                member.topology_epoch, known.epoch
            );
            statuses.push(status(STALE_TOPOLOGY, text));
        }
        let mut transient = group.transient.clone();
        let mut metadata = StreamsGroupMetadata {
            configs: env.streams_assignment_configs(&heartbeat.group),
            ..group.metadata.clone()
        };
        let offset = env.host.metadata_offset();
        let metadata_expired = transient
            .checked
            .is_none_or(|(checked_offset, epoch)| checked_offset < offset || group.metadata.epoch < epoch);
        if group.topology.is_none() || transient.configured.is_none() || metadata_expired {
            let topics = topology.required_topics();
            metadata.metadata_hash =
                hash::group_hash(topics.into_iter().filter_map(|topic| hash::topic_hash(topic, &*env.host)));
            if metadata.metadata_hash != group.metadata.metadata_hash {
                causes.push("topics changed");
                transient.configured = None;
            }
            if group.topology.is_none() {
                transient.configured = None;
            }
        }
        let configured = match transient.configured.take() {
            Some(configured) => configured,
            None => configure(&topology, &*env.host)?,
        };
        metadata.validated_topology_epoch = if configured.ready().is_some() { topology.epoch } else { -1 };
        check_tasks(&configured, heartbeat.owned.as_ref())?;
        if heartbeat.task_offsets.is_some() || heartbeat.task_end_offsets.is_some() {
            let offsets = transient.offsets.entry(member.id.clone()).or_default();
            offsets.positions =
                heartbeat.task_offsets.clone().unwrap_or_else(|| std::mem::take(&mut offsets.positions));
            offsets.end_offsets = heartbeat
                .task_end_offsets
                .clone()
                .unwrap_or_else(|| std::mem::take(&mut offsets.end_offsets));
        }
        if metadata.validated_topology_epoch != group.metadata.validated_topology_epoch {
            causes.push("the validated topology epoch changed");
        }
        if metadata.configs != group.metadata.configs {
            causes.push("the assignment configuration changed");
        }
        if !causes.is_empty() {
            metadata.epoch = metadata.epoch.saturating_add(1);
            records.push(group.record(StreamsRecord::Epoch(Some(metadata.clone()))));
        }
        transient.checked = Some((offset, metadata.epoch));
        let (target_epoch, target) = if self.is_initial_delay_active(env, group) {
            let text = "Assignment delayed due to the configured initial rebalance delay.";
            statuses.push(status(ASSIGNMENT_DELAYED, text));
            (group.target.0, TargetTasks::default())
        } else {
            let builder = TargetAssignmentBuilder {
                group,
                epoch: metadata.epoch,
                configured: &configured,
                configs: &metadata.configs,
                offsets: &transient.offsets,
            };
            builder.maybe_update(env, Some(&member), &mut records, &mut statuses)
        };
        let mut reconciled = false;
        if !member.is_reconciled_to(target_epoch) {
            let owned = heartbeat.owned.as_ref();
            let step = Reconciliation { target_epoch, target: &target, owned, owners: &group.owners };
            let next = step.apply(&member)?;
            reconciled = next != member;
            if reconciled {
                records.push(group.record(StreamsRecord::current(&next)));
            }
            member = next;
        }
        if heartbeat.shutdown {
            transient.shutdown.get_or_insert_with(|| member.id.clone());
        }
        statuses.extend(configured.error_status.as_ref().map(|(code, text)| status(*code, text.clone())));
        statuses.extend(transient.shutdown.as_ref().map(|member| {
            let text = format!(
                "Streams group member {member} encountered a fatal error and requested a shutdown for the entire \
                 application."
            );
            status(SHUTDOWN_APPLICATION, text)
        }));
        statuses.extend(missing_tags(&metadata.configs, &member).filter(|_| heartbeat.version >= 1));
        if before.endpoint != member.endpoint
            || before.assigned != member.assigned && member.endpoint.is_some()
        {
            transient.endpoint_epoch = transient.endpoint_epoch.wrapping_add(1);
        }
        let reported = (transient.endpoint_epoch != heartbeat.endpoint_epoch).then(|| {
            let others = group.members().filter(|m| m.id != member.id && Some(&m.id) != replaced.as_ref());
            endpoints(&*env.host, &configured, others.chain([&member]))
        });
        let endpoint_epoch = if found.is_some() { transient.endpoint_epoch } else { 0 };
        let missing_topics = configured.missing_topics.clone();
        transient.configured = Some(configured);
        if let Some(replaced) = replaced {
            transient.offsets.remove(&replaced);
        }
        Ok(HeartbeatPlan {
            records,
            before,
            member,
            reconciled,
            transient: matches!(found, Some(Group::Streams(_))).then_some(transient),
            statuses,
            endpoints: (endpoint_epoch, reported),
            missing_topics,
            cause: causes.first().copied().unwrap_or("a member reconciled its assignment"),
        })
    }

    /// Whether the initial rebalance delay is still deferring the first target assignment.
    fn is_initial_delay_active(&self, env: &Env<'_, '_>, group: &StreamsGroup) -> bool {
        group.is_empty() && env.streams_initial_delay_ms(group.id()) > 0
            || env.host.has_timer(&self.initial_rebalance_timer(group.id()).into())
    }
}

fn ensure_not_full(max: usize, group: &StreamsGroup, heartbeat: &StreamsHeartbeat) -> Result<(), Rejection> {
    let is_known =
        heartbeat.instance_id.as_ref().is_some_and(|instance| group.static_member(instance).is_some())
            || group.member(&heartbeat.member).is_some();
    if is_known || group.members().len() < max {
        return Ok(());
    }
    let text = format!("The streams group has reached its maximum capacity of {max} members.");
    Err(rejections::group_full(group.id(), "group.streams.max.size", max).with_message(text))
}

/// Returns the member that sent a heartbeat: an existing member with a valid epoch, or a new one.
/// If a static member rejoins with a new id, also returns the id that it replaces.
fn get_or_create_member(
    group: &StreamsGroup,
    heartbeat: &StreamsHeartbeat,
    records: &mut Vec<Record>,
) -> Result<(StreamsMember, Option<StrBytes>), Rejection> {
    let member_or_new = || {
        group
            .member(&heartbeat.member)
            .cloned()
            .unwrap_or_else(|| StreamsMember::new(heartbeat.member.clone()))
    };
    let Some(instance) = &heartbeat.instance_id else {
        let member = if heartbeat.is_joining() {
            member_or_new()
        } else {
            group.require_member(&heartbeat.member)?.clone()
        };
        check_epoch(&member, heartbeat)?;
        return Ok((member, None));
    };
    if !heartbeat.is_joining() {
        let member = group.require_static(&heartbeat.member, instance)?;
        check_epoch(member, heartbeat)?;
        return Ok((member.clone(), None));
    }
    let Some(existing) = group.static_member(instance) else { return Ok((member_or_new(), None)) };
    if existing.epoch != LEAVE_GROUP_STATIC_MEMBER_EPOCH {
        return Err(rejections::unreleased_instance(group.id(), &heartbeat.member, instance, &existing.id));
    }
    let member =
        StreamsMember { id: heartbeat.member.clone(), epoch: 0, previous_epoch: 0, ..existing.clone() };
    let target = group.target_of(&existing.id);
    let mut write = |record| records.push(group.record(record));
    StreamsRecord::remove_member(&existing.id).into_iter().for_each(&mut write);
    write(StreamsRecord::member(&member));
    write(StreamsRecord::TargetMember(member.id.clone(), Some(target)));
    write(StreamsRecord::current(&member));
    let replaced = (existing.id != member.id).then(|| existing.id.clone());
    Ok((member, replaced))
}

/// Validates the member epoch of a heartbeat. The previous epoch is accepted if the member reports
/// only tasks that are assigned to it, because the response with the new epoch may have been lost.
fn check_epoch(member: &StreamsMember, heartbeat: &StreamsHeartbeat) -> Result<(), Rejection> {
    let response_was_lost = heartbeat.epoch == member.previous_epoch
        && heartbeat.owned.as_ref().is_some_and(|owned| owned.is_subset_of(&member.assigned));
    let comparison = match heartbeat.epoch.cmp(&member.epoch) {
        _ if heartbeat.is_joining() => return Ok(()),
        std::cmp::Ordering::Equal => return Ok(()),
        std::cmp::Ordering::Less if response_was_lost => return Ok(()),
        std::cmp::Ordering::Less => "smaller",
        std::cmp::Ordering::Greater => "greater",
    };
    let text = format!(
        "The streams group member has a {comparison} member epoch ({}) than the one known by the group coordinator ({}). The \
         member must abandon all its partitions and rejoin.",
        heartbeat.epoch, member.epoch
    );
    Err(rejections::fenced_epoch(&heartbeat.group, &member.id, heartbeat.epoch, member.epoch)
        .with_message(text))
}

fn updated_member(member: &StreamsMember, heartbeat: &StreamsHeartbeat) -> StreamsMember {
    let new_or_old = |new: &Option<StrBytes>, old: &Option<StrBytes>| new.clone().or_else(|| old.clone());
    StreamsMember {
        instance_id: new_or_old(&heartbeat.instance_id, &member.instance_id),
        rack_id: new_or_old(&heartbeat.rack_id, &member.rack_id),
        rebalance_timeout_ms: heartbeat.rebalance_timeout_ms.unwrap_or(member.rebalance_timeout_ms),
        topology_epoch: heartbeat.topology.as_ref().map_or(member.topology_epoch, |topology| topology.epoch),
        process_id: heartbeat.process_id.clone().unwrap_or_else(|| member.process_id.clone()),
        // A joining member sends all fields, so `None` means that it has no endpoint.
        endpoint: match &heartbeat.endpoint {
            None if !heartbeat.is_joining() => member.endpoint.clone(),
            reported => reported.clone(),
        },
        tags: heartbeat.tags.clone().unwrap_or_else(|| member.tags.clone()),
        client_id: heartbeat.client_id.clone(),
        client_host: heartbeat.client_host.clone(),
        ..member.clone()
    }
}

/// Whether a change to a static member can affect the assignment.
fn affects_assignment(old: &StreamsMember, new: &StreamsMember) -> bool {
    old.topology_epoch != new.topology_epoch
        || old.rack_id != new.rack_id
        || old.tags != new.tags
        || old.process_id != new.process_id
}

/// Returns the group's topology after this heartbeat.
fn updated_topology(
    group: &StreamsGroup,
    heartbeat: &StreamsHeartbeat,
    records: &mut Vec<Record>,
) -> Result<StreamsTopology, Rejection> {
    let unexpected = |detail: &str| {
        Rejection::new(
            ErrorCode::UnknownServerError,
            format!("the topology of group {} {detail}", group.id()),
        )
    };
    let Some(value) = &heartbeat.topology else {
        return group.topology.clone().ok_or_else(|| unexpected("is unknown, and the request has none"));
    };
    let reported = StreamsTopology::new(value.clone());
    if reported.epoch < 0 {
        return Err(unexpected(&format!("has the negative epoch {}", reported.epoch)));
    }
    if reported.subtopologies.len() != value.subtopologies.len() {
        return Err(unexpected("has two subtopologies with the same id"));
    }
    match &group.topology {
        None => {
            records.push(group.record(StreamsRecord::Topology(Some(value.clone()))));
            Ok(reported)
        }
        Some(known) if known.epoch > reported.epoch || *known == reported => Ok(known.clone()),
        Some(_) => {
            let reason = format!("the member's topology differs from that of group {}", group.id());
            let rejection = Rejection::new(ErrorCode::InvalidRequest, reason);
            Err(rejection.with_message("Topology updates are not supported yet."))
        }
    }
}

/// Checks that all tasks that a member reports exist in the topology.
fn check_tasks(configured: &ConfiguredTopology, owned: Option<&OwnedTasks>) -> Result<(), Rejection> {
    let Some(subtopologies) = configured.ready() else { return Ok(()) };
    for (id, number) in owned.into_iter().flat_map(OwnedTasks::all) {
        let text = match subtopologies.get(id).map(|subtopology| subtopology.tasks) {
            None => format!("Subtopology {id} does not exist in the topology."),
            Some(tasks) if !(0..tasks).contains(number) => format!(
                "Task {number} for subtopology {id} is invalid. Number of tasks for this subtopology: {tasks}"
            ),
            Some(_) => continue,
        };
        return Err(Rejection::from_message(ErrorCode::InvalidRequest, text));
    }
    Ok(())
}

/// The assignment config key for the client tags across which standby tasks are spread.
pub(super) const RACK_AWARE_TAGS: &str = "rack.aware.assignment.tags";

fn missing_tags(configs: &SortedMap<StrBytes, StrBytes>, member: &StreamsMember) -> Option<Status> {
    let wanted = configs.get(RACK_AWARE_TAGS.as_bytes())?;
    let missing: Vec<&str> = wanted
        .split(',')
        .map(str::trim)
        .filter(|tag| !tag.is_empty() && !member.tags.contains_key(tag.as_bytes()))
        .collect();
    let text = format!(
        "Missing required client tags for rack-aware standby assignment: [{}]. Configure them via 'client.tag.<tagKey>' \
         in your Streams config.",
        missing.join(", ")
    );
    (!missing.is_empty()).then(|| status(MISSING_CLIENT_TAGS, text))
}
