//! Security protocols and ACLs. See [`Builder::secure`](crate::Builder::secure) and
//! [`Cluster::create_acl`].

pub use klamm_common::config::STANDARD_AUTHORIZER;
pub use klamm_metadata::{Acl, AclOperation, AclPermission, PatternType, ResourceType};
pub use klamm_server::SecurityProtocol;
use klamm_server::User;

use crate::Error;
use crate::cluster::Cluster;

/// # Users and ACLs
impl Cluster {
    /// Changes a user's SCRAM password, as `kafka-configs` does.
    ///
    /// Authenticated connections are not affected until they re-authenticate. SASL/PLAIN keeps
    /// using the passwords that the cluster was started with.
    ///
    /// ```
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), klamm::Error> {
    /// let cluster = klamm::Cluster::builder().user("alice", "first").start().await?;
    /// // Connect a client as alice here.
    /// cluster.alter_user("alice", "second").await?;
    /// // The client keeps working, but fails to authenticate when it reconnects.
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Returns an error if the name or the password is invalid by Kafka's rules.
    pub async fn alter_user(
        &self,
        name: impl Into<String>,
        password: impl Into<String>,
    ) -> Result<(), Error> {
        let user = User { name: name.into(), password: password.into() };
        self.call("alter_user(..)", self.server().alter_user(&user)).await
    }

    /// Deletes a user's SCRAM credentials. Authenticated connections are not affected until their
    /// sessions end.
    ///
    /// # Errors
    ///
    /// Returns an error if the user does not exist.
    pub async fn delete_user(&self, name: &str) -> Result<(), Error> {
        self.call("delete_user(..)", self.server().delete_user(name)).await
    }

    /// Creates an ACL, which applies to all subsequent requests.
    ///
    /// ```
    /// use klamm::security::{Acl, AclOperation, ResourceType};
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), klamm::Error> {
    /// let cluster = klamm::Cluster::builder()
    ///     .topic("orders", 1, 3)
    ///     .user("alice", "secret")
    ///     .config("authorizer.class.name", klamm::security::STANDARD_AUTHORIZER)
    ///     .start()
    ///     .await?;
    /// let may_write = Acl::allow("alice", AclOperation::Write, ResourceType::Topic, "orders");
    /// cluster.create_acl(&may_write).await?;
    /// // Begin a transaction as alice here.
    /// cluster.delete_acl(&may_write).await?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Returns an error if the cluster has no authorizer (`authorizer.class.name`).
    pub async fn create_acl(&self, acl: &Acl) -> Result<(), Error> {
        self.call("create_acl(..)", self.server().create_acl(acl)).await
    }

    /// Deletes an ACL.
    ///
    /// # Errors
    ///
    /// Returns an error if the ACL does not exist.
    pub async fn delete_acl(&self, acl: &Acl) -> Result<(), Error> {
        self.call("delete_acl(..)", self.server().delete_acl(acl)).await
    }
}
