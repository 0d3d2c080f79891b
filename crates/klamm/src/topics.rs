//! Creates, deletes and lists topics while the cluster is running.

use klamm_coordinator::host::is_internal;
use klamm_server::TopicSpec;
use klamm_test_support::api::DEFAULT_TIMEOUT;
use klamm_world::FaultError;

use crate::Error;
use crate::cluster::Cluster;

/// # Topics
impl Cluster {
    /// Creates a topic with the given number of partitions and replication factor. Returns once
    /// every partition has a leader and its in-sync replicas know that leader.
    ///
    /// To create a topic at startup, use [`Builder::topic`](crate::Builder::topic).
    ///
    /// ```
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), klamm::Error> {
    /// let cluster = klamm::Cluster::builder().start().await?;
    /// cluster.create_topic("orders", 6, 3).await?;
    /// assert!(cluster.partition("orders", 5)?.leader.is_some());
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Returns an error if the topic is invalid by Kafka's rules, or is not ready after 30
    /// seconds. The message describes the valid values.
    pub async fn create_topic(
        &self,
        name: impl Into<String>,
        partitions: i32,
        replication: i16,
    ) -> Result<(), Error> {
        self.create_topic_spec(TopicSpec::new(name, partitions, replication)).await
    }

    /// Like [`Cluster::create_topic`], with topic configs.
    ///
    /// ```
    /// use klamm::TopicSpec;
    ///
    /// # #[tokio::main(flavor = "current_thread")]
    /// # async fn main() -> Result<(), klamm::Error> {
    /// let cluster = klamm::Cluster::builder().start().await?;
    /// let topic = TopicSpec::new("accounts", 1, 3).config("cleanup.policy", "compact");
    /// cluster.create_topic_spec(topic).await?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// See [`Cluster::create_topic`].
    pub async fn create_topic_spec(&self, topic: TopicSpec) -> Result<(), Error> {
        self.call("create_topic(..)", self.server().create_topic(&topic, DEFAULT_TIMEOUT)).await
    }

    /// Deletes a topic. Returns once it is gone from every broker's metadata.
    ///
    /// # Errors
    ///
    /// Returns an error if the topic does not exist, or is not deleted after 30 seconds.
    pub async fn delete_topic(&self, topic: &str) -> Result<(), Error> {
        self.call("delete_topic(..)", self.server().delete_topic(topic, DEFAULT_TIMEOUT)).await
    }

    /// Returns the names of the topics in alphabetical order, without Kafka's internal topics.
    ///
    /// # Errors
    ///
    /// Returns an error if no controller is running.
    pub fn topics(&self) -> Result<Vec<String>, Error> {
        let Some(topics) = self.handle().inspect(|world| world.metadata().is_some().then(|| world.topics()))
        else {
            return Err(FaultError::NoController("listed").into());
        };
        Ok(topics.keys().filter(|name| !is_internal(name)).map(|name| name.to_string()).collect())
    }
}
