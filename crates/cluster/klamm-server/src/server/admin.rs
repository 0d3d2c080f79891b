//! Administrative operations: topics, users and ACLs.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_metadata::Acl;
use klamm_types::Error;

use super::Server;
use crate::config::sasl_config::User;
use crate::config::settings::TopicSpec;
use crate::net::listener;
use crate::net::local_request::AdminConnection;
use crate::runtime::enter;
use crate::{admin, topics};

impl Server {
    /// Creates a topic, and waits until each of its partitions has a leader.
    ///
    /// # Errors
    ///
    /// Returns an error if Kafka's rules reject the topic, or it is not ready within
    /// `deadline` of real time.
    pub async fn create_topic(&self, topic: &TopicSpec, deadline: Duration) -> Result<(), Error> {
        enter(topics::add(&self.core.driver, topic, deadline)).await
    }

    /// Deletes a topic, and waits until it is gone from every broker's metadata.
    ///
    /// # Errors
    ///
    /// Returns an error if the topic does not exist, or is not deleted within
    /// `deadline` of real time.
    pub async fn delete_topic(&self, topic: &str, deadline: Duration) -> Result<(), Error> {
        enter(topics::delete(&self.core.driver, topic, deadline)).await
    }

    /// Sets a user's SCRAM credentials, and waits until every broker has them.
    ///
    /// # Errors
    ///
    /// Returns an error if the cluster rejects the change or times out.
    pub async fn alter_user(&self, user: &User) -> Result<(), Error> {
        enter(admin::alter_user(&self.core.driver, user)).await
    }

    /// Deletes a user's SCRAM credentials. Authenticated connections stay valid until their session
    /// ends.
    ///
    /// # Errors
    ///
    /// Like [`Server::alter_user`]. Also fails if the user does not exist.
    pub async fn delete_user(&self, name: &str) -> Result<(), Error> {
        enter(admin::delete_user(&self.core.driver, name)).await
    }

    /// Creates an ACL, and waits until every broker enforces it.
    ///
    /// # Errors
    ///
    /// Like [`Server::alter_user`]. Also fails if the cluster has no authorizer.
    pub async fn create_acl(&self, acl: &Acl) -> Result<(), Error> {
        enter(admin::create_acl(&self.core.driver, acl)).await
    }

    /// Deletes an ACL, and waits until no broker enforces it.
    ///
    /// # Errors
    ///
    /// Like [`Server::create_acl`]. Also fails if the ACL does not exist.
    pub async fn delete_acl(&self, acl: &Acl) -> Result<(), Error> {
        enter(admin::delete_acl(&self.core.driver, acl)).await
    }

    /// Opens a connection that needs no authentication and is authorized for everything. Returns
    /// `None` if the broker has started but does not serve clients yet.
    pub fn admin_connection(&self, broker: i32) -> Option<AdminConnection> {
        let (driver, broker) = (&self.core.driver, NodeId(broker));
        let is_starting = driver.inspect("call", |state| listener::awaiting_unfence(state, broker).is_some());
        (!is_starting).then(|| AdminConnection::open(driver, broker))
    }
}
