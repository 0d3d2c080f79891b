//! Changes users, ACLs and topic configurations of a running cluster through the admin API.

use std::sync::Arc;
use std::time::Duration;

use klamm_common::scram::ScramMechanism;
use klamm_metadata::{Acl, ConfigResource, ConfigResourceKind, MetadataImage};
use klamm_types::{Error, ErrorKind};
use klamm_wire::messages::alter_user_scram_credentials_request::ScramCredentialDeletion;
use klamm_wire::messages::incremental_alter_configs_request::{AlterConfigsResource, AlterableConfig};
use klamm_wire::messages::{
    AlterUserScramCredentialsRequest, CreateAclsRequest, DeleteAclsRequest, IncrementalAlterConfigsRequest,
    ResponseKind,
};
use klamm_wire::{ApiKey, Request, Response, StrBytes};
use klamm_world::World;
use tokio::time::timeout;

use crate::change::{Change, error_code};
use crate::config::sasl_config::User;
use crate::driver::Driver;
use crate::net::local_request::send_request;
use crate::topics::live_broker;

/// Timeout, in real time, for a change to reach every broker.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The ids of `AlterConfigOp.OpType`.
const SET: i8 = 0;
const DELETE: i8 = 1;

/// Creates or updates a user's SCRAM credentials.
pub(crate) async fn alter_user(driver: &Arc<Driver>, user: &User) -> Result<(), Error> {
    let seed = driver.inspect("users", |state| state.world.cluster_id().clone());
    for mechanism in ScramMechanism::ALL {
        let upsertion = mechanism.upsertion(&user.name, &user.password, seed.as_bytes());
        let request = AlterUserScramCredentialsRequest::default().with_upsertions(vec![upsertion]);
        let context = format!("cannot set the SCRAM credentials of user {}", user.name);
        change_metadata(driver, context, Request::AlterUserScramCredentials(request)).await?;
    }
    Ok(())
}

/// Deletes a user's SCRAM credentials.
pub(crate) async fn delete_user(driver: &Arc<Driver>, user: &str) -> Result<(), Error> {
    // A user that was created with another tool may have only one mechanism.
    let exists = |mechanism: &ScramMechanism| {
        let has_credential = |image: &MetadataImage| image.scram.get(user, *mechanism).is_some();
        driver.inspect("users", |state| state.world.metadata().is_some_and(has_credential))
    };
    let mut mechanisms: Vec<_> = ScramMechanism::ALL.into_iter().filter(exists).collect();
    if mechanisms.is_empty() {
        // Let the controller report that the user does not exist.
        mechanisms = ScramMechanism::ALL.to_vec();
    }
    for mechanism in mechanisms {
        let deletion = ScramCredentialDeletion::default()
            .with_name(StrBytes::from(user.to_owned()))
            .with_mechanism(mechanism.id());
        let request = AlterUserScramCredentialsRequest::default().with_deletions(vec![deletion]);
        let context = format!("cannot delete user {user}");
        change_metadata(driver, context, Request::AlterUserScramCredentials(request)).await?;
    }
    Ok(())
}

pub(crate) async fn create_acl(driver: &Arc<Driver>, acl: &Acl) -> Result<(), Error> {
    let request = CreateAclsRequest::default().with_creations(vec![acl.creation()]);
    change_metadata(driver, "cannot create the ACL".to_owned(), Request::CreateAcls(request)).await
}

pub(crate) async fn delete_acl(driver: &Arc<Driver>, acl: &Acl) -> Result<(), Error> {
    let request = DeleteAclsRequest::default().with_filters(vec![acl.deletion()]);
    change_metadata(driver, "cannot delete the ACL".to_owned(), Request::DeleteAcls(request)).await
}

/// Returns a topic's own value of a setting.
pub(crate) fn topic_config(driver: &Driver, topic: &str, key: &str) -> Option<StrBytes> {
    driver.read(|state| {
        state
            .world
            .last_known_metadata()?
            .configs
            .value(&ConfigResource::topic(topic.to_owned()), key)
            .cloned()
    })
}

/// Sets a topic's own value of a setting, or removes it.
pub(crate) async fn set_topic_config(
    driver: &Arc<Driver>,
    topic: &str,
    key: &'static str,
    value: Option<&str>,
) -> Result<(), Error> {
    let config = AlterableConfig::default()
        .with_name(key.into())
        .with_config_operation(if value.is_some() { SET } else { DELETE })
        .with_value(value.map(|value| value.to_owned().into()));
    let resource = AlterConfigsResource::default()
        .with_resource_type(ConfigResourceKind::Topic as i8)
        .with_resource_name(topic.to_owned().into())
        .with_configs(vec![config]);
    let request = IncrementalAlterConfigsRequest::default().with_resources(vec![resource]);
    let context = format!("cannot change {key} of topic {topic}");
    change_metadata(driver, context, Request::IncrementalAlterConfigs(request)).await
}

/// Sends a request that changes metadata, and waits until every broker has applied the change.
async fn change_metadata(driver: &Arc<Driver>, context: String, request: Request) -> Result<(), Error> {
    let change = Change::new(context, TIMEOUT);
    let (key, version) = match &request {
        Request::AlterUserScramCredentials(_) => (ApiKey::AlterUserScramCredentials, 0),
        Request::CreateAcls(_) => (ApiKey::CreateAcls, 3),
        Request::IncrementalAlterConfigs(_) => (ApiKey::IncrementalAlterConfigs, 1),
        _ => (ApiKey::DeleteAcls, 3),
    };
    let changed = async {
        let broker = driver.wait_for("rights", |state| live_broker(&state.world)).await;
        let response = send_request(driver, broker, key, version, request).await;
        check_response(&change, response)?;
        let known = |world: &World| world.metadata().map(|image| image.provenance.last_contained_offset);
        let changed = driver.inspect("rights", |state| known(&state.world)).unwrap_or_default();
        let is_known = |world: &World| (world.metadata_known() >= changed).then_some(());
        driver.wait_for("rights", |state| is_known(&state.world)).await;
        Ok(())
    };
    timeout(TIMEOUT, changed)
        .await
        .unwrap_or_else(|_| Err(change.timeout("the cluster did not apply the change")))
}

/// Returns Kafka's error message if the change was rejected.
pub(crate) fn check_response(change: &Change, response: Option<Response>) -> Result<(), Error> {
    let Some(Response::Other(response)) = response else { return Err(change.no_response()) };
    let first = match *response {
        ResponseKind::AlterUserScramCredentials(body) => {
            body.results.into_iter().next().map(|user| (user.error_code, user.error_message))
        }
        ResponseKind::CreateAcls(body) => {
            body.results.into_iter().next().map(|acl| (acl.error_code, acl.error_message))
        }
        ResponseKind::CreatePartitions(body) => {
            body.results.into_iter().next().map(|topic| (topic.error_code, topic.error_message))
        }
        ResponseKind::IncrementalAlterConfigs(body) => {
            body.responses.into_iter().next().map(|resource| (resource.error_code, resource.error_message))
        }
        ResponseKind::DeleteTopics(body) => body.responses.first().map(|topic| (topic.error_code, None)),
        ResponseKind::DeleteAcls(body) => {
            let filter = body.filter_results.into_iter().next();
            if filter.as_ref().is_some_and(|filter| filter.error_code == 0 && filter.matching_acls.is_empty())
            {
                return Err(change.error(ErrorKind::NotFound, "no matching ACL exists"));
            }
            filter.map(|filter| (filter.error_code, filter.error_message))
        }
        _ => None,
    };
    match first {
        Some((0, _)) => Ok(()),
        Some((code, message)) => {
            let error = error_code(code);
            Err(change.rejected(
                error,
                message.map_or_else(|| error.to_string(), |message| format!("{message} ({error})")),
            ))
        }
        None => Err(change.no_response()),
    }
}
