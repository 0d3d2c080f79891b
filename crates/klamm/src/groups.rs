//! Inspects groups, and finds coordinators.

use klamm_common::NodeId;
use klamm_world::GroupStatus;

use crate::Error;
use crate::cluster::Cluster;

/// # Groups and coordinators
impl Cluster {
    /// Returns a group's state, members, assignments and committed offsets.
    ///
    /// # Errors
    ///
    /// Returns an error, with the known groups, if no running broker has loaded this one.
    pub fn group(&self, group: &str) -> Result<GroupStatus, Error> {
        Ok(self.handle().inspect(|world| world.check_group(&crate::str_bytes(group)))?)
    }

    /// Returns the broker that coordinates a group. As in Kafka, this depends only on the group's
    /// id, so the group does not have to exist.
    ///
    /// # Errors
    ///
    /// Returns an error if no client has used any group yet, or the group's partition of
    /// `__consumer_offsets` has no leader.
    pub fn group_coordinator(&self, group: &str) -> Result<NodeId, Error> {
        Ok(self.handle().inspect(|world| world.group_coordinator(group))?)
    }

    /// Like [`Cluster::group_coordinator`], for a transactional id and `__transaction_state`.
    ///
    /// # Errors
    ///
    /// See [`Cluster::group_coordinator`].
    pub fn transaction_coordinator(&self, transactional_id: &str) -> Result<NodeId, Error> {
        Ok(self.handle().inspect(|world| world.transaction_coordinator(transactional_id))?)
    }
}
