//! The ids of a cluster's brokers and controllers.

use klamm_common::NodeId;
use klamm_world::{CombinedNodes, controller_ids};

use crate::config::settings::{ServerSettings, StartError};

impl ServerSettings {
    /// Returns the brokers' ids, in the order of their ports and racks.
    pub fn broker_nodes(&self) -> Vec<NodeId> {
        let next = self.broker_ids.iter().max().map_or(self.first_broker_id, |id| id.saturating_add(1));
        let ids = self.broker_ids.iter().copied().chain(next..=i32::MAX);
        ids.take(self.brokers.into()).map(NodeId).collect()
    }

    /// Makes the first brokers the controllers too: as many as `voters`, or else up to five. Call
    /// this after the server properties have been applied.
    ///
    /// # Errors
    ///
    /// Returns an error if `voters` is 0, above 5, or above the number of brokers.
    pub fn combine_roles(&mut self, voters: Option<u16>) -> Result<(), StartError> {
        let most = self.brokers.min(CombinedNodes::MAX_VOTERS);
        if let Some(voters) = voters.filter(|voters| !(1..=most).contains(voters)) {
            return Err(StartError::Settings(format!(
                "with combined nodes, the number of controllers must be between 1 and {most}, not {voters}"
            )));
        }
        self.controllers = voters.unwrap_or(most);
        self.combined = self.broker_nodes();
        self.combined.truncate(self.controllers.into());
        Ok(())
    }

    /// Returns the controllers' ids.
    ///
    /// # Errors
    ///
    /// Returns an error if the ids or the numbers of the nodes are invalid.
    pub fn controller_nodes(&self) -> Result<Vec<NodeId>, StartError> {
        let invalid = |message: String| Err(StartError::Settings(message));
        let (brokers, controllers) = (self.brokers, self.controllers);
        let ids: Vec<NodeId> = self.broker_nodes();
        let Some(first) = ids.first() else {
            return invalid("a cluster needs at least one broker".to_owned());
        };
        if self.combined.is_empty() && !matches!(controllers, 1 | 3) {
            return invalid(format!("the number of controllers must be 1 or 3, not {controllers}"));
        }
        if self.broker_ids.len() > ids.len() {
            return invalid(format!(
                "{} broker ids are given, but the number of brokers is {brokers}",
                self.broker_ids.len()
            ));
        }
        for (index, id) in ids.iter().enumerate() {
            if id.0 < 0 {
                let subject = if index == 0 { "the first" } else { "a" };
                return invalid(format!("{subject} broker id must not be negative, but is {id}"));
            }
            if ids[..index].contains(id) {
                return invalid(format!("broker id {id} is listed twice"));
            }
        }
        match controller_ids(&ids, controllers) {
            Some(controllers) if !ids.contains(&NodeId(i32::MAX)) => Ok(controllers),
            _ => invalid(format!(
                "{brokers} brokers and {controllers} controllers need consecutive ids from {first}, which exceeds {}",
                i32::MAX
            )),
        }
    }
}
