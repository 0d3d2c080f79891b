//! Counts the requests of a scenario's clients, to distinguish them from an application's.

use klamm_scenario::backend::DEFAULT_CLIENT_ID;
use klamm_server::{NoRecording, Server};
use klamm_sorted::SortedMap;
use klamm_wire::ApiKey;
use klamm_world::request_list::RequestFilter;

/// The APIs that are counted. Every producer and consumer uses some of them.
const APIS: [ApiKey; 4] = [ApiKey::ApiVersions, ApiKey::Metadata, ApiKey::Produce, ApiKey::Fetch];

/// The side that uses a `client.id`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClientOwner {
    Scenario,
    Application,
    Both,
}

/// The number of requests that steps have sent, for each `client.id` and API.
#[derive(Debug, Clone, Default)]
pub struct OwnRequests(SortedMap<String, [u64; APIS.len()]>);

/// Returns the number of requests that a cluster has received on its listeners.
pub(crate) fn received(
    server: &Server,
    api: Option<ApiKey>,
    client_id: Option<&str>,
) -> Result<u64, NoRecording> {
    let mut filter = RequestFilter::default();
    filter.on.api = api;
    filter.on.client_id = client_id.map(|id| id.to_owned().into());
    server.count_requests(&filter)
}

impl OwnRequests {
    pub(crate) fn add(&mut self, client_id: &str, api: ApiKey) {
        if let Some(index) = APIS.iter().position(|counted| *counted == api) {
            self.0.entry(client_id.to_owned()).or_default()[index] += 1;
        }
    }

    pub(crate) fn add_client(&mut self, client_id: &str) {
        self.0.entry(client_id.to_owned()).or_default();
    }

    /// Returns whether a step has declared a client with this name.
    pub fn has_client(&self, client_id: &str) -> bool {
        self.0.contains_key(client_id)
    }

    /// Iterates over the `client.id` of each of the steps' clients.
    pub fn clients(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    fn sent(&self, client_id: &str, api: ApiKey) -> u64 {
        let index = APIS.iter().position(|counted| *counted == api);
        self.0.get(client_id).zip(index).map_or(0, |(counts, index)| counts[index])
    }

    /// Returns the side that has written or read records with a `client.id`.
    ///
    /// # Errors
    ///
    /// Returns an error if the cluster does not count its requests.
    pub fn owner(&self, server: &Server, client_id: &str) -> Result<ClientOwner, NoRecording> {
        let is_own = self.sent(client_id, ApiKey::Produce) + self.sent(client_id, ApiKey::Fetch) > 0;
        if !is_own && client_id != DEFAULT_CLIENT_ID {
            return Ok(ClientOwner::Application);
        }
        for api in APIS {
            if received(server, Some(api), Some(client_id))? > self.sent(client_id, api) {
                return Ok(if is_own { ClientOwner::Both } else { ClientOwner::Application });
            }
        }
        Ok(ClientOwner::Scenario)
    }

    /// Returns whether another client has sent a Produce request.
    ///
    /// # Errors
    ///
    /// See [`OwnRequests::owner`].
    pub fn has_other_producer(&self, server: &Server) -> Result<bool, NoRecording> {
        let mut own: u64 = 0;
        for client_id in self.0.keys() {
            own += received(server, Some(ApiKey::Produce), Some(client_id))?
                .min(self.sent(client_id, ApiKey::Produce));
        }
        Ok(received(server, Some(ApiKey::Produce), None)? > own)
    }
}
