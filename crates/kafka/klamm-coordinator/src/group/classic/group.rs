//! The members and state of a classic group (Kafka's `ClassicGroup`). Has no access to logs, timers
//! or the clock.

use std::hash::BuildHasherDefault;

use indexmap::IndexMap;
use klamm_common::Rejection;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ErrorCode, StrBytes};
use rustc_hash::FxHasher;

use super::assignment::subscription_topics;
use super::member::{Member, ParkedRequest, Protocol};
use super::state::ClassicState;
use crate::group::rejections;

/// The protocol type of consumers. The coordinator can parse their subscriptions.
pub(crate) const CONSUMER_PROTOCOL: &str = "consumer";

/// The remaining time that a group's initial rebalance waits for more members.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct InitialDelay {
    /// The current delay, in milliseconds.
    pub(crate) delay_ms: i32,
    /// The part of the rebalance timeout left after the current delay, in milliseconds.
    pub(crate) remaining_ms: i32,
}

/// Members in join order.
type Members = IndexMap<StrBytes, Member, BuildHasherDefault<FxHasher>>;

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct ClassicGroup {
    id: StrBytes,
    state: ClassicState,
    previous_state: ClassicState,
    /// Wall-clock time of the last state transition, in milliseconds; `None` if the record had no
    /// timestamp.
    state_timestamp: Option<i64>,
    protocol_type: Option<StrBytes>,
    protocol_name: Option<StrBytes>,
    generation: i32,
    leader: Option<StrBytes>,
    members: Members,
    /// Member ids by group instance id.
    static_members: SortedMap<StrBytes, StrBytes>,
    /// Member ids that were assigned but have not yet been used to join (KIP-394).
    pending_join: SortedSet<StrBytes>,
    awaiting_join: usize,
    /// The number of members that support each protocol.
    supported_protocols: SortedMap<StrBytes, usize>,
    pending_sync: SortedSet<StrBytes>,
    /// The subscribed topics; `None` if the coordinator cannot determine them.
    subscribed_topics: Option<SortedSet<StrBytes>>,
    /// Whether a member joined during the initial rebalance delay.
    pub(crate) new_member_added: bool,
    /// The initial rebalance delay in progress, if any.
    pub(crate) initial_delay: Option<InitialDelay>,
    /// The rebalance timeout with which the latest join or sync phase started, in milliseconds.
    pub(crate) phase_timeout_ms: i32,
}

impl ClassicGroup {
    /// Creates an empty group that has not been persisted yet.
    pub(crate) fn new(id: StrBytes, wall_ms: i64) -> Self {
        Self {
            id,
            state: ClassicState::Empty,
            previous_state: ClassicState::Dead,
            state_timestamp: Some(wall_ms),
            protocol_type: None,
            protocol_name: None,
            generation: 0,
            leader: None,
            members: Members::default(),
            static_members: SortedMap::new(),
            pending_join: SortedSet::new(),
            awaiting_join: 0,
            supported_protocols: SortedMap::new(),
            pending_sync: SortedSet::new(),
            subscribed_topics: None,
            new_member_added: false,
            initial_delay: None,
            phase_timeout_ms: 0,
        }
    }

    /// Restores a group from its record. The state is `Stable` if it has members, otherwise
    /// `Empty`.
    pub(crate) fn restore(
        id: StrBytes,
        protocol_type: Option<StrBytes>,
        protocol_name: Option<StrBytes>,
        generation: i32,
        leader: Option<StrBytes>,
        state_timestamp: Option<i64>,
        members: Vec<Member>,
    ) -> Self {
        let mut group = Self::new(id, 0);
        group.state = if members.is_empty() { ClassicState::Empty } else { ClassicState::Stable };
        group.protocol_type = protocol_type;
        group.protocol_name = protocol_name;
        group.generation = generation;
        group.leader = leader;
        group.state_timestamp = state_timestamp;
        for member in members {
            group.add(member);
        }
        group.subscribed_topics = group.compute_subscribed_topics();
        group
    }

    pub(crate) const fn id(&self) -> &StrBytes {
        &self.id
    }

    pub(crate) const fn state(&self) -> ClassicState {
        self.state
    }

    pub(crate) const fn previous_state(&self) -> ClassicState {
        self.previous_state
    }

    /// Whether the group only stores offsets, and so has no records other than offset commits.
    pub(crate) fn is_simple(&self) -> bool {
        self.protocol_type.is_none() && self.is(ClassicState::Empty) && self.pending_join.is_empty()
    }

    pub(crate) fn is(&self, state: ClassicState) -> bool {
        self.state == state
    }

    /// Returns the wall-clock time of the last state transition, in milliseconds.
    pub(crate) const fn state_timestamp(&self) -> Option<i64> {
        self.state_timestamp
    }

    pub(crate) const fn generation(&self) -> i32 {
        self.generation
    }

    /// Returns the protocol type, such as `consumer` or `connect`; `None` for a group that only
    /// stores offsets.
    pub(crate) const fn protocol_type(&self) -> Option<&StrBytes> {
        self.protocol_type.as_ref()
    }

    /// Returns the protocol (assignor) selected for this generation.
    pub(crate) const fn protocol_name(&self) -> Option<&StrBytes> {
        self.protocol_name.as_ref()
    }

    /// Returns the leader's member id.
    pub(crate) const fn leader(&self) -> Option<&StrBytes> {
        self.leader.as_ref()
    }

    pub(crate) fn is_leader(&self, member: &StrBytes) -> bool {
        self.leader.as_ref() == Some(member)
    }

    /// Returns the members in join order.
    pub(crate) fn members(&self) -> impl ExactSizeIterator<Item = &Member> {
        self.members.values()
    }

    /// Returns the members in join order.
    pub(crate) fn members_mut(&mut self) -> impl Iterator<Item = &mut Member> {
        self.members.values_mut()
    }

    pub(crate) fn member(&self, id: &StrBytes) -> Option<&Member> {
        self.members.get(id)
    }

    pub(crate) fn member_mut(&mut self, id: &StrBytes) -> Option<&mut Member> {
        self.members.get_mut(id)
    }

    pub(crate) fn has_member(&self, id: &StrBytes) -> bool {
        self.members.contains_key(id)
    }

    /// Returns the group's own copy of the id of a member or pending member.
    pub(crate) fn stored_member_id(&self, id: &StrBytes) -> Option<&StrBytes> {
        self.members.get_key_value(id).map(|(id, _)| id).or_else(|| self.pending_join.get(id))
    }

    /// Returns the number of members that are waiting for a JoinGroup response.
    pub(crate) const fn awaiting_join(&self) -> usize {
        self.awaiting_join
    }

    /// Whether the member id was assigned but has not yet been used to join.
    pub(crate) fn is_pending_member(&self, id: &StrBytes) -> bool {
        self.pending_join.contains(id)
    }

    /// Returns the member ids that were assigned but have not yet been used to join.
    pub(crate) fn pending_members(&self) -> impl Iterator<Item = &StrBytes> {
        self.pending_join.iter()
    }

    /// Registers a newly assigned member id.
    pub(crate) fn add_pending_member(&mut self, id: StrBytes) {
        self.pending_join.insert(id);
    }

    /// Returns the member id for a group instance id.
    pub(crate) fn static_member(&self, instance_id: &StrBytes) -> Option<&StrBytes> {
        self.static_members.get(instance_id)
    }

    /// Adds a member. The first member is the leader until a rebalance elects another.
    fn add(&mut self, member: Member) {
        if let Some(instance) = &member.instance_id {
            self.static_members.insert(instance.clone(), member.id.clone());
        }
        if self.leader.is_none() {
            self.leader = Some(member.id.clone());
        }
        self.count_protocols(&member.protocols, true);
        self.awaiting_join += usize::from(member.joining.is_some());
        self.pending_join.remove(&member.id);
        if let Some(old) = self.members.insert(member.id.clone(), member) {
            self.count_protocols(&old.protocols, false);
            self.awaiting_join -= usize::from(old.joining.is_some());
        }
    }

    /// Adds a member from a JoinGroup request. The first member sets the group's protocol type.
    pub(crate) fn join(&mut self, member: Member, protocol_type: StrBytes) {
        let first = self.members.is_empty();
        self.add(member);
        if first {
            self.protocol_type = Some(protocol_type);
        }
    }

    /// Removes a member or pending member. The caller must handle its parked requests.
    pub(crate) fn remove(&mut self, id: &StrBytes) -> Option<Member> {
        let removed = self.members.shift_remove(id);
        if let Some(member) = &removed {
            self.unregister_member(member);
        }
        if self.is_leader(id) {
            self.leader = self.members.keys().next().cloned();
        }
        self.pending_join.remove(id);
        self.pending_sync.remove(id);
        removed
    }

    /// Removes and returns all members that match `should_remove`, in a single pass.
    pub(crate) fn remove_where(&mut self, mut should_remove: impl FnMut(&Member) -> bool) -> Vec<Member> {
        let mut removed = Vec::new();
        self.members.retain(|_, member| {
            let keep = !should_remove(member);
            if !keep {
                removed.push(member.clone());
            }
            keep
        });
        for member in &removed {
            self.unregister_member(member);
            self.pending_sync.remove(&member.id);
        }
        if self.leader.as_ref().is_some_and(|leader| removed.iter().any(|m| m.id == *leader)) {
            self.leader = self.members.keys().next().cloned();
        }
        removed
    }

    fn unregister_member(&mut self, member: &Member) {
        self.count_protocols(&member.protocols, false);
        self.awaiting_join -= usize::from(member.joining.is_some());
        if let Some(instance) = &member.instance_id {
            self.static_members.remove(instance);
        }
    }

    fn count_protocols(&mut self, protocols: &[Protocol], increment: bool) {
        for protocol in protocols {
            let count = self.supported_protocols.entry(protocol.name.clone()).or_default();
            *count = if increment { *count + 1 } else { count.saturating_sub(1) };
            if *count == 0 {
                self.supported_protocols.remove(&protocol.name);
            }
        }
    }

    /// Replaces the member id of a static member (KIP-345). Returns the parked JoinGroup and
    /// SyncGroup requests of the old id, which is now fenced.
    pub(crate) fn replace_static_member(
        &mut self,
        instance_id: &StrBytes,
        old_id: &StrBytes,
        new_id: &StrBytes,
    ) -> (Option<ParkedRequest>, Option<ParkedRequest>) {
        let Some((index, _, mut member)) = self.members.shift_remove_full(old_id) else {
            return (None, None);
        };
        let joining = member.joining.take();
        let syncing = member.syncing.take();
        self.awaiting_join -= usize::from(joining.is_some());
        member.id = new_id.clone();
        member.is_new = false;
        self.members.shift_insert(index, new_id.clone(), member);
        if self.is_leader(old_id) {
            self.leader = Some(new_id.clone());
        }
        self.static_members.insert(instance_id.clone(), new_id.clone());
        (joining, syncing)
    }

    /// Updates a member's protocols, timeouts and parked JoinGroup request. Returns the previously
    /// parked request.
    pub(crate) fn update_member(
        &mut self,
        id: &StrBytes,
        protocols: Vec<Protocol>,
        rebalance_timeout_ms: i32,
        session_timeout_ms: i32,
        joining: Option<ParkedRequest>,
    ) -> Option<ParkedRequest> {
        let member = self.members.get_mut(id)?;
        let old_protocols = std::mem::replace(&mut member.protocols, protocols.clone());
        let old_joining = std::mem::replace(&mut member.joining, joining);
        member.rebalance_timeout_ms = rebalance_timeout_ms;
        member.session_timeout_ms = session_timeout_ms;
        self.awaiting_join -= usize::from(old_joining.is_some());
        self.awaiting_join += usize::from(joining.is_some());
        self.count_protocols(&old_protocols, false);
        self.count_protocols(&protocols, true);
        old_joining
    }

    /// Takes a member's parked JoinGroup request.
    pub(crate) fn take_joining(&mut self, id: &StrBytes) -> Option<ParkedRequest> {
        let parked = self.members.get_mut(id)?.joining.take();
        self.awaiting_join -= usize::from(parked.is_some());
        parked
    }

    /// Whether every member has rejoined and there are no pending members.
    pub(crate) fn has_all_members_joined(&self) -> bool {
        self.members.len() == self.awaiting_join && self.pending_join.is_empty()
    }

    /// Returns the largest rebalance timeout among the members, in milliseconds.
    pub(crate) fn rebalance_timeout_ms(&self) -> i32 {
        self.members.values().map(|m| m.rebalance_timeout_ms).max().unwrap_or(0).max(0)
    }

    /// Elects a member that has rejoined as leader, if the current leader has not rejoined. Returns
    /// `false` if no member has.
    pub(crate) fn elect_joined_leader(&mut self) -> bool {
        let Some(leader) = &self.leader else { return false };
        if self.members.get(leader).is_some_and(|m| m.joining.is_some()) {
            return true;
        }
        let joined = self.members.values().find(|m| m.joining.is_some()).map(|m| m.id.clone());
        match joined {
            Some(id) => {
                self.leader = Some(id);
                true
            }
            None => false,
        }
    }

    /// Marks every member as having to send a SyncGroup.
    pub(crate) fn expect_sync_from_all(&mut self) {
        self.pending_sync = self.members.keys().cloned().collect();
    }

    /// Stops waiting for SyncGroup requests.
    pub(crate) fn clear_pending_sync(&mut self) {
        self.pending_sync.clear();
    }

    /// Records a member's SyncGroup. Returns `true` if all members have now sent one.
    pub(crate) fn mark_synced(&mut self, id: &StrBytes) -> bool {
        self.pending_sync.remove(id);
        self.pending_sync.is_empty()
    }

    /// Takes the ids of the members that have not sent a SyncGroup.
    pub(crate) fn take_pending_sync(&mut self) -> SortedSet<StrBytes> {
        std::mem::take(&mut self.pending_sync)
    }

    /// Whether all members have sent a SyncGroup.
    pub(crate) fn all_synced(&self) -> bool {
        self.pending_sync.is_empty()
    }

    pub(crate) fn transition_to(&mut self, next: ClassicState, wall_ms: i64) {
        debug_assert!(self.state.can_transition_to(next), "{} -> {}", self.state.name(), next.name());
        self.previous_state = self.state;
        self.state = next;
        self.state_timestamp = Some(wall_ms);
    }

    /// Starts the next generation, in state `CompletingRebalance` if there are members and `Empty`
    /// otherwise.
    pub(crate) fn init_next_generation(&mut self, wall_ms: i64) {
        self.generation = self.generation.wrapping_add(1).max(0);
        self.protocol_name = self.select_protocol();
        self.subscribed_topics = self.compute_subscribed_topics();
        let next =
            if self.members.is_empty() { ClassicState::Empty } else { ClassicState::CompletingRebalance };
        self.transition_to(next, wall_ms);
        self.clear_pending_sync();
    }

    /// Selects the protocol that most members prefer among those that all members support. Ties go
    /// to the first by name.
    pub(crate) fn select_protocol(&self) -> Option<StrBytes> {
        let member_count = self.members.len();
        let mut votes: SortedMap<&StrBytes, usize> = SortedMap::new();
        for member in self.members.values() {
            let vote = member
                .protocols
                .iter()
                .find(|p| self.supported_protocols.get(&p.name) == Some(&member_count));
            if let Some(protocol) = vote {
                *votes.entry(&protocol.name).or_default() += 1;
            }
        }
        let max_votes = votes.values().copied().max()?;
        votes.into_iter().find(|(_, count)| *count == max_votes).map(|(name, _)| name.clone())
    }

    /// Checks that a member with these protocols is compatible with the current members.
    pub(crate) fn validate_protocols(
        &self,
        protocol_type: &StrBytes,
        protocols: &[Protocol],
    ) -> Result<(), Rejection> {
        if self.is(ClassicState::Empty) {
            if protocol_type.is_empty() || protocols.is_empty() {
                let reason =
                    format!("the request for group {} has no protocol type or no protocols", self.id);
                return Err(Rejection::new(ErrorCode::InconsistentGroupProtocol, reason));
            }
            return Ok(());
        }
        if self.protocol_type.as_ref() != Some(protocol_type) {
            let expected = self.protocol_type.as_deref().unwrap_or_default();
            return Err(rejections::other_protocol(&self.id, "protocol type", protocol_type, expected));
        }
        let is_common = |name: &&StrBytes| {
            self.supported_protocols.get(*name).copied().unwrap_or(0) == self.members.len()
        };
        let requested = protocols.iter().map(|protocol| &protocol.name);
        if requested.clone().any(|name| is_common(&name)) {
            return Ok(());
        }
        let common: Vec<&StrBytes> = self.supported_protocols.keys().filter(is_common).collect();
        Err(rejections::no_common_assignor(&self.id, &requested.collect::<Vec<_>>(), &common))
    }

    /// Whether the group's protocol type is `consumer`.
    pub(crate) fn uses_consumer_protocol(&self) -> bool {
        self.protocol_type.as_ref().is_some_and(|t| t.as_str() == CONSUMER_PROTOCOL)
    }

    /// Returns the subscribed topics, or `None` if the coordinator cannot determine them.
    pub(crate) const fn subscribed_topics(&self) -> Option<&SortedSet<StrBytes>> {
        self.subscribed_topics.as_ref()
    }

    /// Whether the group is subscribed to a topic. A group of consumers with unknown subscriptions
    /// counts as subscribed.
    pub(crate) fn is_subscribed_to(&self, topic: &StrBytes) -> bool {
        match &self.subscribed_topics {
            Some(topics) => topics.contains(topic),
            None => self.uses_consumer_protocol(),
        }
    }

    fn compute_subscribed_topics(&self) -> Option<SortedSet<StrBytes>> {
        if !self.uses_consumer_protocol() {
            return None;
        }
        if self.members.is_empty() {
            return Some(SortedSet::new());
        }
        let protocol = self.protocol_name.as_ref()?;
        let mut topics = SortedSet::new();
        for member in self.members.values() {
            topics.extend(subscription_topics(&mut member.metadata(Some(protocol)))?);
        }
        Some(topics)
    }

    /// Validates the member id and group instance id of a request.
    pub(crate) fn validate_member(
        &self,
        id: &StrBytes,
        instance_id: Option<&StrBytes>,
    ) -> Result<(), Rejection> {
        if let Some(instance_id) = instance_id {
            match self.static_members.get(instance_id) {
                None => return Err(rejections::unknown_instance(&self.id, id, instance_id)),
                Some(existing) if existing != id => {
                    return Err(rejections::fenced_instance(&self.id, id, instance_id, existing));
                }
                Some(_) => {}
            }
        }
        if self.has_member(id) { Ok(()) } else { Err(rejections::unknown_member(&self.id, id)) }
    }

    /// Validates the generation of a request.
    pub(crate) fn validate_generation(&self, generation: i32) -> Result<(), Rejection> {
        match generation == self.generation {
            true => Ok(()),
            false => Err(rejections::illegal_generation(&self.id, generation, self.generation)),
        }
    }

    /// Validates an offset commit. Generation -1 without a member id comes from a consumer with
    /// manual assignment, or from the admin client.
    pub(crate) fn validate_offset_commit(
        &self,
        member: &StrBytes,
        instance_id: Option<&StrBytes>,
        generation: i32,
    ) -> Result<(), Rejection> {
        if self.is(ClassicState::Dead) {
            return Err(rejections::dead_group(&self.id));
        }
        if generation < 0 && self.is(ClassicState::Empty) {
            return Ok(());
        }
        if generation >= 0 || !member.is_empty() || instance_id.is_some() {
            self.validate_member(member, instance_id)?;
            self.validate_generation(generation)?;
        } else if !self.is(ClassicState::Empty) {
            return Err(rejections::commit_without_member(&self.id));
        }
        if self.is(ClassicState::CompletingRebalance) {
            // The member has the new generation but not its assignment: it must sync before
            // committing.
            let id = &self.id;
            let reason = format!("group {id} is rebalancing, and its members have no assignments yet");
            let rejection = Rejection::new(ErrorCode::RebalanceInProgress, reason);
            return Err(rejection.blocked_by(rejections::group_blocker(id)));
        }
        Ok(())
    }

    /// Checks that the group can be deleted.
    pub(crate) fn validate_delete(&self) -> Result<(), Rejection> {
        match self.state {
            ClassicState::Dead => Err(rejections::group_not_found(&self.id)),
            ClassicState::Empty => Ok(()),
            _ => Err(rejections::non_empty_group(&self.id, self.members.len())),
        }
    }

    /// Checks that individual offsets of the group can be deleted.
    pub(crate) fn validate_offset_delete(&self) -> Result<(), Rejection> {
        match self.state {
            ClassicState::Dead => Err(rejections::group_not_found(&self.id)),
            ClassicState::Empty => Ok(()),
            _ if self.uses_consumer_protocol() => Ok(()),
            _ => Err(rejections::non_empty_group(&self.id, self.members.len())),
        }
    }
}
