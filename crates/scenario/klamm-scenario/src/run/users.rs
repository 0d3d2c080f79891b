//! Client credentials and SCRAM users.

use klamm_common::scram::ScramMechanism;
use klamm_wire::messages::AlterUserScramCredentialsRequest;
use klamm_wire::messages::alter_user_scram_credentials_request::ScramCredentialDeletion;
use klamm_wire::{ApiKey, ErrorCode, Request, StrBytes};
use klamm_world::sasl::Credentials;

use super::Runner;
use super::step_error::{AdminResult, StepError};
use crate::backend::Backend;
use crate::report::Failure;

impl<T: Backend> Runner<T> {
    /// Sets the name and credentials of the next client. Returns a failure if it cannot
    /// authenticate.
    pub(super) fn register_client(
        &mut self,
        name: &str,
        credentials: Option<&Credentials>,
    ) -> Option<Failure> {
        self.backend.set_client_id(self.next_client, name);
        let registered = self.backend.set_credentials(self.next_client, credentials?.clone());
        registered.err().map(|reason| {
            Failure::new(format!("SASL authentication of {name}"), "supported by the cluster", reason)
        })
    }

    /// Sets or deletes a user's password for every SCRAM mechanism.
    pub(super) fn alter_user(&mut self, user: &str, password: Option<&str>) -> AdminResult {
        let mut outcomes = Vec::new();
        for request in scram_requests(user, password) {
            outcomes.push(self.send_admin_to(self.backend.brokers(), request));
        }
        // The user may have existed for only one mechanism.
        let missing = StepError::Kafka(ErrorCode::ResourceNotFound);
        if outcomes.iter().any(|outcome| outcome.error != missing) {
            outcomes.retain(|outcome| outcome.error != missing);
        }
        let first_error = outcomes.iter().position(|outcome| !outcome.error.is_none()).unwrap_or(0);
        outcomes.swap_remove(first_error)
    }
}

/// Returns a request for each SCRAM mechanism, because a request may contain a user only once.
pub(crate) fn scram_requests(user: &str, password: Option<&str>) -> Vec<(ApiKey, i16, Request)> {
    let user = StrBytes::from(user.to_owned());
    let mut requests = Vec::new();
    for mechanism in ScramMechanism::ALL {
        let request = AlterUserScramCredentialsRequest::default();
        let request = match password {
            Some(password) => request.with_upsertions(vec![mechanism.upsertion(&user, password, b"klamm")]),
            None => request.with_deletions(vec![
                ScramCredentialDeletion::default().with_name(user.clone()).with_mechanism(mechanism.id()),
            ]),
        };
        requests.push((ApiKey::AlterUserScramCredentials, 0, Request::AlterUserScramCredentials(request)));
    }
    requests
}
