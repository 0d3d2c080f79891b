//! Client credentials and SCRAM users.

use klamm_node::scram::ScramMechanism;
use klamm_wire::messages::AlterUserScramCredentialsRequest;
use klamm_wire::messages::alter_user_scram_credentials_request::ScramCredentialDeletion;
use klamm_wire::{ApiKey, ErrorCode, Request, StrBytes};
use klamm_world::login::Credentials;

use super::Runner;
use crate::report::Failure;
use crate::theatre::Theatre;

impl<T: Theatre> Runner<T> {
    /// Sets the name and credentials of the next client. Returns a failure if it cannot
    /// authenticate.
    pub(super) fn introduce(&mut self, name: &str, login: Option<&Credentials>) -> Option<Failure> {
        self.stage.name_client(self.next_client, name);
        let admitted = self.stage.admit(self.next_client, login?.clone());
        admitted.err().map(|why| {
            Failure::new(format!("SASL authentication of {name}"), "supported by the cluster", why)
        })
    }

    /// Sets or deletes a user's password for every SCRAM mechanism.
    pub(super) fn alter_user(&mut self, user: &str, password: Option<&str>) -> (String, Option<String>) {
        let user = StrBytes::from(user.to_owned());
        let mut ended = Vec::new();
        // A request may contain each user only once.
        for mechanism in ScramMechanism::ALL {
            let request = AlterUserScramCredentialsRequest::default();
            let request = match password {
                Some(password) => {
                    request.with_upsertions(vec![mechanism.upsertion(&user, password, b"klamm")])
                }
                None => request.with_deletions(vec![
                    ScramCredentialDeletion::default().with_name(user.clone()).with_mechanism(mechanism.id()),
                ]),
            };
            let request = Request::AlterUserScramCredentials(request);
            let brokers = self.stage.brokers();
            ended.push(self.ask_admin(brokers, (ApiKey::AlterUserScramCredentials, 0, request)));
        }
        // The user may have existed for only one mechanism.
        let missing = ErrorCode::ResourceNotFound.name();
        if ended.iter().any(|(error, _)| error != missing) {
            ended.retain(|(error, _)| error != missing);
        }
        let none = |(error, _): &(String, _)| error == ErrorCode::None.name();
        let worst = ended.iter().position(|ended| !none(ended)).unwrap_or(0);
        ended.swap_remove(worst)
    }
}
