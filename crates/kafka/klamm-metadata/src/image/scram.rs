//! SCRAM credentials (`ScramImage`).

use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use crate::record::{MetadataError, RemoveUserScramCredentialRecord, UserScramCredentialRecord};
use crate::scram::{ScramCredential, ScramMechanism};

/// The stored SCRAM credentials of all users.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ScramImage {
    users: SortedMap<StrBytes, SortedMap<ScramMechanism, ScramCredential>>,
}

impl ScramImage {
    /// Returns a user's credential for a mechanism.
    pub fn get(&self, user: &str, mechanism: ScramMechanism) -> Option<&ScramCredential> {
        self.users.get(user.as_bytes())?.get(&mechanism)
    }

    /// Returns every user with at least one credential, sorted by name.
    pub fn users(&self) -> impl Iterator<Item = &StrBytes> {
        self.users.keys()
    }

    /// Returns a user's credentials, by mechanism.
    pub fn of(&self, user: &str) -> impl Iterator<Item = (ScramMechanism, &ScramCredential)> {
        self.users.get(user.as_bytes()).into_iter().flatten().map(|(mechanism, stored)| (*mechanism, stored))
    }

    pub(crate) fn apply(&mut self, record: &UserScramCredentialRecord) -> Result<(), MetadataError> {
        let unknown = MetadataError::replay("UserScramCredentialRecord", "an unknown mechanism");
        let mechanism = ScramMechanism::of_id(record.mechanism).ok_or(unknown)?;
        let credential = ScramCredential {
            salt: record.salt.clone(),
            stored_key: record.stored_key.clone(),
            server_key: record.server_key.clone(),
            iterations: record.iterations,
        };
        self.users.entry(record.name.clone()).or_default().insert(mechanism, credential);
        Ok(())
    }

    pub(crate) fn remove(&mut self, record: &RemoveUserScramCredentialRecord) -> Result<(), MetadataError> {
        let stored = self.users.get_mut(&record.name);
        let removed = stored.zip(ScramMechanism::of_id(record.mechanism)).and_then(|(stored, mechanism)| {
            let credential = stored.remove(&mechanism)?;
            Some((credential, stored.is_empty()))
        });
        match removed {
            None => Err(MetadataError::replay("RemoveUserScramCredentialRecord", "an unknown credential")),
            Some((_, false)) => Ok(()),
            Some((_, true)) => {
                self.users.remove(&record.name);
                Ok(())
            }
        }
    }

    /// Returns the records that recreate this image.
    pub(crate) fn records(&self) -> impl Iterator<Item = UserScramCredentialRecord> {
        self.users.iter().flat_map(|(user, stored)| {
            stored
                .iter()
                .map(|(mechanism, credential)| credential_record(user.clone(), *mechanism, credential))
        })
    }
}

/// Returns the record that stores a user's credential.
pub fn credential_record(
    name: StrBytes,
    mechanism: ScramMechanism,
    credential: &ScramCredential,
) -> UserScramCredentialRecord {
    let ScramCredential { salt, stored_key, server_key, iterations } = credential.clone();
    UserScramCredentialRecord { name, mechanism: mechanism.id(), salt, stored_key, server_key, iterations }
}
