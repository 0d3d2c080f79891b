//! Computes the effects of a heartbeat on a streams group, without modifying any state (Kafka's
//! `GroupMetadataManager.streamsGroupHeartbeat`).

use klamm_sorted::SortedMap;
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::messages::streams_group_heartbeat_response::{EndpointToPartitions, Status};
use klamm_wire::{ErrorCode, StrBytes};

use super::super::refusal::Refusal;
use super::super::{LEAVE_GROUP_STATIC_MEMBER_EPOCH, hash};
use super::beat::Beat;
use super::configure::{Configured, configure};
use super::endpoints::endpoints;
use super::group::{InMemory, StreamsGroup, not_a_streams_group};
use super::member::StreamsMember;
use super::reconcile::Reconciliation;
use super::records::{GroupEpoch, StreamsRecord};
use super::status::{ASSIGNMENT_DELAYED, MISSING_CLIENT_TAGS, SHUTDOWN_APPLICATION, STALE_TOPOLOGY, status};
use super::target::Aim;
use super::tasks::{Owned, Target};
use super::topology::StreamsTopology;
use crate::group::classic::state::ClassicState;
use crate::group::env::Env;
use crate::group::groups::Group;
use crate::group::records::Record;
use crate::group::shard::Shard;

/// The planned effects of a heartbeat.
pub(super) struct Plan {
    /// The records to write.
    pub(super) records: Vec<Record>,
    /// The member before the heartbeat.
    pub(super) before: StreamsMember,
    /// The updated member.
    pub(super) member: StreamsMember,
    /// Whether reconciliation changed the member.
    pub(super) reconciled: bool,
    /// The group's new transient state; `None` if this heartbeat creates the group.
    pub(super) memory: Option<InMemory>,
    /// The statuses for the response.
    pub(super) statuses: Vec<Status>,
    /// The endpoint information epoch, and the endpoint-to-partitions map if the member's copy is
    /// outdated.
    pub(super) endpoints: (i32, Option<Vec<EndpointToPartitions>>),
    /// The internal topics that must be created.
    pub(super) missing: Vec<CreatableTopic>,
    /// The reason for the epoch bump, if there was one.
    pub(super) cause: &'static str,
}

impl Shard {
    /// Computes the effects of a heartbeat.
    pub(super) fn plan_streams_beat(&self, env: &Env<'_, '_>, beat: &Beat) -> Result<Plan, Refusal> {
        let mut records = Vec::new();
        let found = self.groups.group(&beat.group);
        let made;
        let group = match found {
            Some(Group::Streams(group)) => &**group,
            None if !beat.joins() => {
                let text = format!("Streams group {} not found.", beat.group);
                return Err(Refusal::new(ErrorCode::GroupIdNotFound, text));
            }
            Some(Group::Classic(classic)) if beat.joins() && classic.is(ClassicState::Empty) => {
                records.push(Record::Group { group: beat.group.clone(), value: None });
                made = StreamsGroup::new(beat.group.clone(), self.groups.first_epoch);
                &made
            }
            None => {
                made = StreamsGroup::new(beat.group.clone(), self.groups.first_epoch);
                &made
            }
            Some(_) => return Err(not_a_streams_group(&beat.group, true)),
        };
        if beat.joins() {
            check_room(env.config.streams.max_size, group, beat)?;
        }
        let (before, replaced) = member_of_beat(group, beat, &mut records)?;
        let mut member = updated_member(&before, beat);
        let mut causes = Vec::new();
        if member != before {
            records.push(group.record(StreamsRecord::member(&member)));
            if beat.instance_id.is_none() || matters(&before, &member) {
                causes.push("a member joined or changed");
            }
        }
        let topology = updated_topology(group, beat, &mut records)?;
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
        let mut memory = group.memory.clone();
        let mut at = GroupEpoch { configs: env.streams_assignment_configs(&beat.group), ..group.at.clone() };
        let offset = env.host.metadata_offset();
        let is_old = memory.checked.is_none_or(|(seen, epoch)| seen < offset || group.at.epoch < epoch);
        if group.topology.is_none() || memory.configured.is_none() || is_old {
            let topics = topology.required_topics();
            at.metadata_hash =
                hash::group_hash(topics.into_iter().filter_map(|topic| hash::topic_hash(topic, &*env.host)));
            if at.metadata_hash != group.at.metadata_hash {
                causes.push("topics changed");
                memory.configured = None;
            }
            if group.topology.is_none() {
                memory.configured = None;
            }
        }
        let configured = match memory.configured.take() {
            Some(configured) => configured,
            None => configure(&topology, &*env.host)?,
        };
        at.validated_topology = if configured.ready().is_some() { topology.epoch } else { -1 };
        check_tasks(&configured, beat.owned.as_ref())?;
        if beat.read.is_some() || beat.ends.is_some() {
            let offsets = memory.offsets.entry(member.id.clone()).or_default();
            offsets.read = beat.read.clone().unwrap_or_else(|| std::mem::take(&mut offsets.read));
            offsets.ends = beat.ends.clone().unwrap_or_else(|| std::mem::take(&mut offsets.ends));
        }
        if at.validated_topology != group.at.validated_topology {
            causes.push("the topology has other topics");
        }
        if at.configs != group.at.configs {
            causes.push("assignments are configured anew");
        }
        if !causes.is_empty() {
            at.epoch = at.epoch.saturating_add(1);
            records.push(group.record(StreamsRecord::Epoch(Some(at.clone()))));
        }
        memory.checked = Some((offset, at.epoch));
        let (target_epoch, target) = if self.waits_for_members(env, group) {
            let text = "Assignment delayed due to the configured initial rebalance delay.";
            statuses.push(status(ASSIGNMENT_DELAYED, text));
            (group.target.0, Target::default())
        } else {
            let aim = Aim {
                group,
                epoch: at.epoch,
                configured: &configured,
                configs: &at.configs,
                offsets: &memory.offsets,
            };
            aim.update(env, Some(&member), &mut records, &mut statuses)
        };
        let mut reconciled = false;
        if !member.is_reconciled_to(target_epoch) {
            let owned = beat.owned.as_ref();
            let step = Reconciliation { target_epoch, target: &target, owned, owners: &group.owners };
            let next = step.apply(&member)?;
            reconciled = next != member;
            if reconciled {
                records.push(group.record(StreamsRecord::current(&next)));
            }
            member = next;
        }
        if beat.shutdown {
            memory.shutdown.get_or_insert_with(|| member.id.clone());
        }
        statuses.extend(configured.trouble.as_ref().map(|(code, text)| status(*code, text.clone())));
        statuses.extend(memory.shutdown.as_ref().map(|member| {
            let text = format!(
                "Streams group member {member} encountered a fatal error and requested a shutdown for the entire \
                 application."
            );
            status(SHUTDOWN_APPLICATION, text)
        }));
        statuses.extend(missing_tags(&at.configs, &member).filter(|_| beat.version >= 1));
        if before.endpoint != member.endpoint
            || before.assigned != member.assigned && member.endpoint.is_some()
        {
            memory.endpoint_epoch = memory.endpoint_epoch.wrapping_add(1);
        }
        let told = (memory.endpoint_epoch != beat.endpoint_epoch).then(|| {
            let others = group.members().filter(|m| m.id != member.id && Some(&m.id) != replaced.as_ref());
            endpoints(&*env.host, &configured, others.chain([&member]))
        });
        let endpoint_epoch = if found.is_some() { memory.endpoint_epoch } else { 0 };
        let missing = configured.missing.clone();
        memory.configured = Some(configured);
        if let Some(replaced) = replaced {
            memory.offsets.remove(&replaced);
        }
        Ok(Plan {
            records,
            before,
            member,
            reconciled,
            memory: matches!(found, Some(Group::Streams(_))).then_some(memory),
            statuses,
            endpoints: (endpoint_epoch, told),
            missing,
            cause: causes.first().copied().unwrap_or("a member took a step"),
        })
    }

    /// Whether the initial rebalance delay is still deferring the first target assignment.
    fn waits_for_members(&self, env: &Env<'_, '_>, group: &StreamsGroup) -> bool {
        group.is_empty() && env.streams_initial_delay_ms(group.id()) > 0
            || env.host.has_timer(&self.initial_rebalance_timer(group.id()).into())
    }
}

fn check_room(max: usize, group: &StreamsGroup, beat: &Beat) -> Result<(), Refusal> {
    let is_known = beat.instance_id.as_ref().is_some_and(|instance| group.static_member(instance).is_some())
        || group.member(&beat.member).is_some();
    if is_known || group.members().len() < max {
        return Ok(());
    }
    let text = format!("The streams group has reached its maximum capacity of {max} members.");
    Err(Refusal::new(ErrorCode::GroupMaxSizeReached, text))
}

/// Returns the member that sent a heartbeat: an existing member with a valid epoch, or a new one.
/// If a static member rejoins with a new id, also returns the id that it replaces.
fn member_of_beat(
    group: &StreamsGroup,
    beat: &Beat,
    records: &mut Vec<Record>,
) -> Result<(StreamsMember, Option<StrBytes>), Refusal> {
    let member_or_new =
        || group.member(&beat.member).cloned().unwrap_or_else(|| StreamsMember::new(beat.member.clone()));
    let Some(instance) = &beat.instance_id else {
        let member = if beat.joins() { member_or_new() } else { group.require(&beat.member)?.clone() };
        check_epoch(&member, beat)?;
        return Ok((member, None));
    };
    if !beat.joins() {
        let member = require_static(group, &beat.member, instance)?;
        check_epoch(member, beat)?;
        return Ok((member.clone(), None));
    }
    let Some(existing) = group.static_member(instance) else { return Ok((member_or_new(), None)) };
    if existing.epoch != LEAVE_GROUP_STATIC_MEMBER_EPOCH {
        let text = format!(
            "Static member {} with instance id {instance} cannot join the group because the instance id is owned by {} \
             member.",
            beat.member, existing.id
        );
        return Err(Refusal::new(ErrorCode::UnreleasedInstanceId, text));
    }
    let member = StreamsMember { id: beat.member.clone(), epoch: 0, previous_epoch: 0, ..existing.clone() };
    let target = group.target_of(&existing.id);
    let mut write = |record| records.push(group.record(record));
    StreamsRecord::remove_member(&existing.id).into_iter().for_each(&mut write);
    write(StreamsRecord::member(&member));
    write(StreamsRecord::TargetMember(member.id.clone(), Some(target)));
    write(StreamsRecord::current(&member));
    let replaced = (existing.id != member.id).then(|| existing.id.clone());
    Ok((member, replaced))
}

/// Returns the static member with the request's instance id, if it has the request's member id.
pub(super) fn require_static<'g>(
    group: &'g StreamsGroup,
    member: &StrBytes,
    instance: &StrBytes,
) -> Result<&'g StreamsMember, Refusal> {
    let Some(existing) = group.static_member(instance) else {
        let text = format!("Instance id {instance} is unknown.");
        return Err(Refusal::new(ErrorCode::UnknownMemberId, text));
    };
    if existing.id != *member {
        let text = format!(
            "Static member {member} with instance id {instance} was fenced by member {}.",
            existing.id
        );
        return Err(Refusal::new(ErrorCode::FencedInstanceId, text));
    }
    Ok(existing)
}

/// Validates the member epoch of a heartbeat. The previous epoch is accepted if the member reports
/// only tasks that are assigned to it, because the response with the new epoch may have been lost.
fn check_epoch(member: &StreamsMember, beat: &Beat) -> Result<(), Refusal> {
    let was_lost = beat.epoch == member.previous_epoch
        && beat.owned.as_ref().is_some_and(|owned| owned.is_within(&member.assigned));
    let how = match beat.epoch.cmp(&member.epoch) {
        _ if beat.joins() => return Ok(()),
        std::cmp::Ordering::Equal => return Ok(()),
        std::cmp::Ordering::Less if was_lost => return Ok(()),
        std::cmp::Ordering::Less => "smaller",
        std::cmp::Ordering::Greater => "greater",
    };
    let text = format!(
        "The streams group member has a {how} member epoch ({}) than the one known by the group coordinator ({}). The \
         member must abandon all its partitions and rejoin.",
        beat.epoch, member.epoch
    );
    Err(Refusal::new(ErrorCode::FencedMemberEpoch, text))
}

fn updated_member(member: &StreamsMember, beat: &Beat) -> StreamsMember {
    let keep = |new: &Option<StrBytes>, old: &Option<StrBytes>| new.clone().or_else(|| old.clone());
    StreamsMember {
        instance_id: keep(&beat.instance_id, &member.instance_id),
        rack_id: keep(&beat.rack_id, &member.rack_id),
        rebalance_timeout_ms: beat.rebalance_timeout_ms.unwrap_or(member.rebalance_timeout_ms),
        topology_epoch: beat.topology.as_ref().map_or(member.topology_epoch, |topology| topology.epoch),
        process_id: beat.process_id.clone().unwrap_or_else(|| member.process_id.clone()),
        // A joining member sends all fields, so `None` means that it has no endpoint.
        endpoint: match &beat.endpoint {
            None if !beat.joins() => member.endpoint.clone(),
            told => told.clone(),
        },
        tags: beat.tags.clone().unwrap_or_else(|| member.tags.clone()),
        client_id: beat.client_id.clone(),
        client_host: beat.client_host.clone(),
        ..member.clone()
    }
}

/// Whether a change to a static member can affect the assignment.
fn matters(old: &StreamsMember, new: &StreamsMember) -> bool {
    old.topology_epoch != new.topology_epoch
        || old.rack_id != new.rack_id
        || old.tags != new.tags
        || old.process_id != new.process_id
}

/// Returns the group's topology after this heartbeat.
fn updated_topology(
    group: &StreamsGroup,
    beat: &Beat,
    records: &mut Vec<Record>,
) -> Result<StreamsTopology, Refusal> {
    let unexpected = || Refusal::from(ErrorCode::UnknownServerError);
    let Some(value) = &beat.topology else { return group.topology.clone().ok_or_else(unexpected) };
    let told = StreamsTopology::new(value.clone());
    if told.epoch < 0 || told.subtopologies.len() != value.subtopologies.len() {
        return Err(unexpected());
    }
    match &group.topology {
        None => {
            records.push(group.record(StreamsRecord::Topology(Some(value.clone()))));
            Ok(told)
        }
        Some(known) if known.epoch > told.epoch || *known == told => Ok(known.clone()),
        Some(_) => Err(Refusal::new(ErrorCode::InvalidRequest, "Topology updates are not supported yet.")),
    }
}

/// Checks that all tasks that a member reports exist in the topology.
fn check_tasks(configured: &Configured, owned: Option<&Owned>) -> Result<(), Refusal> {
    let Some(subtopologies) = configured.ready() else { return Ok(()) };
    for (id, number) in owned.into_iter().flat_map(Owned::all) {
        let text = match subtopologies.get(id).map(|subtopology| subtopology.tasks) {
            None => format!("Subtopology {id} does not exist in the topology."),
            Some(tasks) if !(0..tasks).contains(number) => format!(
                "Task {number} for subtopology {id} is invalid. Number of tasks for this subtopology: {tasks}"
            ),
            Some(_) => continue,
        };
        return Err(Refusal::new(ErrorCode::InvalidRequest, text));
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
