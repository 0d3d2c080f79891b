//! Share sessions (`ShareSession`, `ShareSessionCache`): the partitions that a member fetches from
//! this broker, and the epoch of its next request.

use std::hash::BuildHasherDefault;

use indexmap::IndexMap;
use klamm_common::{Blocker, ConnectionId, Rejection, Removed};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ErrorCode, StrBytes, Uuid};
use rustc_hash::FxHasher;

use crate::replication::fetch_session::{INITIAL_EPOCH, next_epoch};

/// A group ID and member ID.
pub(crate) type SessionKey = (StrBytes, StrBytes);
/// A topic ID and partition index.
pub(crate) type TopicPartitionId = (Uuid, i32);

/// A session's partitions in fetch order, each with whether the next response must include it even
/// without records.
type CachedPartitions = IndexMap<TopicPartitionId, bool, BuildHasherDefault<FxHasher>>;

/// One member's session.
#[derive(Debug, Clone)]
pub(crate) struct ShareSession {
    /// The epoch of the next request.
    pub(crate) epoch: i32,
    connection: Option<ConnectionId>,
    partitions: CachedPartitions,
}

/// All share sessions of a broker.
#[derive(Debug, Clone, Default)]
pub(crate) struct ShareSessionCache {
    sessions: SortedMap<SessionKey, ShareSession>,
    /// The last member that opened a session on each connection, and whether a session of that
    /// connection has been removed since (`SessionKeyAndState`).
    by_connection: SortedMap<ConnectionId, (SessionKey, bool)>,
}

#[cold]
pub(super) fn session_not_found((group, member): &SessionKey) -> Rejection {
    let reason = format!("the broker has no share session of member {member} in group {group}");
    let session = Removed::ShareSession { group: group.clone(), member: member.clone() };
    Rejection::new(ErrorCode::ShareSessionNotFound, reason).blocked_by(Blocker::Removal(session))
}

impl ShareSessionCache {
    pub(crate) fn partitions(&self, key: &SessionKey) -> Vec<TopicPartitionId> {
        self.sessions.get(key).map_or_else(Vec::new, |session| session.partitions.keys().copied().collect())
    }

    pub(crate) fn get_mut(&mut self, key: &SessionKey) -> Option<&mut ShareSession> {
        self.sessions.get_mut(key)
    }

    /// Creates a session, replacing any existing one for the member.
    ///
    /// # Errors
    ///
    /// Returns `SHARE_SESSION_LIMIT_REACHED` if there are too many sessions.
    pub(crate) fn create(
        &mut self,
        key: SessionKey,
        partitions: &[TopicPartitionId],
        connection: Option<ConnectionId>,
        max: usize,
    ) -> Result<(), Rejection> {
        self.remove(&key);
        if self.sessions.len() >= max {
            let count = self.sessions.len();
            let reason =
                format!("the broker has {count} share sessions, and group.share.max.share.sessions is {max}");
            return Err(Rejection::new(ErrorCode::ShareSessionLimitReached, reason));
        }
        let partitions = partitions.iter().map(|id| (*id, false)).collect();
        let session = ShareSession { epoch: next_epoch(INITIAL_EPOCH), connection, partitions };
        if let Some(connection) = connection {
            self.by_connection.insert(connection, (key.clone(), false));
        }
        self.sessions.insert(key, session);
        Ok(())
    }

    /// Validates a request's epoch, advances it, and returns the session.
    ///
    /// # Errors
    ///
    /// Returns `SHARE_SESSION_NOT_FOUND` or `INVALID_SHARE_SESSION_EPOCH`.
    pub(crate) fn advance_epoch(
        &mut self,
        key: &SessionKey,
        epoch: i32,
    ) -> Result<&mut ShareSession, Rejection> {
        let session = self.sessions.get_mut(key).ok_or_else(|| session_not_found(key))?;
        if session.epoch != epoch {
            let ((group, member), expected) = (key, session.epoch);
            let reason = format!(
                "the request has epoch {epoch}, and the share session of member {member} in group {group} expects {expected}"
            );
            return Err(Rejection::new(ErrorCode::InvalidShareSessionEpoch, reason));
        }
        session.epoch = next_epoch(epoch);
        Ok(session)
    }

    pub(crate) fn contains(&self, key: &SessionKey) -> bool {
        self.sessions.contains_key(key)
    }

    /// Removes a session. Its connection no longer tracks any session, so as in Kafka, another
    /// member's session on that connection survives when the connection closes.
    pub(crate) fn remove(&mut self, key: &SessionKey) -> Option<ShareSession> {
        let removed = self.sessions.remove(key)?;
        let connection = removed.connection.and_then(|connection| self.by_connection.get_mut(&connection));
        if let Some((_, ended)) = connection {
            *ended = true;
        }
        Some(removed)
    }

    /// Handles a closed connection. Returns the key of its session, and whether that session must
    /// be closed.
    pub(crate) fn disconnect(&mut self, connection: ConnectionId) -> Option<(SessionKey, bool)> {
        let (key, ended) = self.by_connection.remove(&connection)?;
        let live = !ended && self.sessions.contains_key(&key);
        Some((key, live))
    }

    /// Whether any member of the group has a session.
    pub(crate) fn has_group(&self, group: &StrBytes) -> bool {
        let from = (group.clone(), StrBytes::default());
        self.sessions.range(from..).next().is_some_and(|((found, _), _)| found == group)
    }
}

impl ShareSession {
    /// Returns the session's partitions in fetch order.
    pub(crate) fn partitions(&self) -> Vec<TopicPartitionId> {
        self.partitions.keys().copied().collect()
    }

    /// Adds and removes partitions.
    pub(crate) fn update(&mut self, added: &[TopicPartitionId], forgotten: &SortedSet<TopicPartitionId>) {
        for partition in added {
            self.partitions.entry(*partition).or_insert(true);
        }
        if !forgotten.is_empty() {
            self.partitions.retain(|known, _| !forgotten.contains(known));
        }
    }

    /// Returns whether a response must include a partition, and records that it did. A partition
    /// that returns records moves to the end of the order, for fairness.
    pub(crate) fn must_respond(
        &mut self,
        partition: TopicPartitionId,
        has_records: bool,
        failed: bool,
    ) -> bool {
        let Some(pending) = self.partitions.get_mut(&partition) else { return true };
        let must = has_records || failed || *pending;
        *pending = failed;
        if has_records {
            self.partitions.shift_remove(&partition);
            self.partitions.insert(partition, failed);
        }
        must
    }
}
