//! Keeps clients from automatically creating a topic that an exploration has deleted. It would get
//! the default layout.

use klamm_wire::{ApiKey, ErrorCode, Request};
use klamm_world::fault::{RequestAction, RequestMatch};
use klamm_world::{ClientRequest, FaultId};

use crate::driver::State;

/// The first Metadata version with `allow_auto_topic_creation`. Earlier ones always allow it.
const OPTIONAL_CREATION_VERSION: i16 = 4;

/// A topic that a fault has deleted, or is about to delete.
#[derive(Debug)]
pub(super) struct MissingTopic {
    pub(super) name: String,
    /// The fault that keeps Metadata requests for the topic from the brokers.
    hidden_by: Option<FaultId>,
}

impl MissingTopic {
    pub(super) const fn new(name: String) -> Self {
        Self { name, hidden_by: None }
    }

    /// Prevents a request from creating the topic automatically.
    pub(super) fn prevent_creation(&mut self, state: &mut State, request: &mut ClientRequest) {
        let Request::Metadata(metadata) = &mut request.request else { return };
        let exists = state.world.partition(&self.name, 0).is_some();
        if exists {
            self.stop_hiding(state);
        }
        let mut names = metadata.topics.iter().flatten().filter_map(|topic| topic.name.as_ref());
        if !names.any(|name| *name.0 == *self.name) {
            return;
        }
        if request.api_version >= OPTIONAL_CREATION_VERSION {
            metadata.allow_auto_topic_creation = false;
        } else if !exists && self.hidden_by.is_none() {
            let lookups = RequestMatch::api(ApiKey::Metadata).from_clients().topic(self.name.clone());
            let unknown = RequestAction::Error(ErrorCode::UnknownTopicOrPartition);
            self.hidden_by = state.inject(lookups.then(unknown)).ok();
        }
    }

    pub(super) fn stop_hiding(&mut self, state: &mut State) {
        if let Some(fault) = self.hidden_by.take() {
            // The test may have healed it.
            let _ = state.heal(fault);
        }
    }
}
