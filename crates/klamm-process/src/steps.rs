//! Methods that manage topics and users, and that run scenario steps and expectations.

use std::time::Duration;

use crate::api::path_segment;
use crate::cluster::Cluster;
use crate::line::{quoted, time};
use crate::{Error, TopicSpec};

/// # Topics, users and steps
impl Cluster {
    /// Creates a topic with the given number of partitions and replication factor. Returns once
    /// every partition has a leader.
    ///
    /// # Errors
    ///
    /// Returns an error if the topic is invalid by Kafka's rules.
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
    /// # Errors
    ///
    /// See [`Cluster::create_topic`].
    pub async fn create_topic_spec(&self, topic: TopicSpec) -> Result<(), Error> {
        self.handle().api.spawn(move |api| api.create_topic(&topic)).await
    }

    /// Deletes a topic. Returns once it is gone from every broker's metadata.
    ///
    /// # Errors
    ///
    /// Returns an error if the topic does not exist.
    pub async fn delete_topic(&self, topic: &str) -> Result<(), Error> {
        let path = format!("/v1/topics/{}", path_segment(topic));
        self.handle().api.spawn(move |api| api.delete(&path).map(drop)).await
    }

    /// Changes a user's SCRAM password.
    ///
    /// Authenticated connections are not affected until they re-authenticate. SASL/PLAIN keeps
    /// using the passwords that the cluster was started with.
    ///
    /// # Errors
    ///
    /// Returns an error if the name or the password is invalid by Kafka's rules.
    pub async fn alter_user(
        &self,
        name: impl Into<String>,
        password: impl Into<String>,
    ) -> Result<(), Error> {
        self.run(&format!("alter-user {} password={}", quoted(&name.into()), quoted(&password.into()))).await
    }

    /// Deletes a user's SCRAM credentials. Authenticated connections are not affected until their
    /// sessions end.
    ///
    /// # Errors
    ///
    /// Returns an error if the user does not exist.
    pub async fn delete_user(&self, name: &str) -> Result<(), Error> {
        self.run(&format!("delete-user {}", quoted(name))).await
    }

    /// Runs steps of the scenario language, such as `crash 1`. Give one step per line. The run
    /// stops at the first failure.
    ///
    /// # Errors
    ///
    /// Returns an error if a line is invalid, in which case no step is run, or if a step fails.
    #[track_caller]
    pub fn run(&self, steps: &str) -> impl Future<Output = Result<(), Error>> + use<> {
        let steps = steps.to_owned();
        self.handle().api.spawn(move |api| api.run(&steps))
    }

    /// Checks expectations of the scenario language against the current state. Give one per line,
    /// such as `partition orders-0 leader=2`.
    ///
    /// # Errors
    ///
    /// Returns an error, with the actual state, if an expectation is not met.
    #[track_caller]
    pub fn expect(&self, expectations: &str) -> impl Future<Output = Result<(), Error>> + use<> {
        self.run(&format!("expect {{\n{expectations}\n}}"))
    }

    /// Waits until all expectations are met at the same time, for at most `within` of cluster time.
    ///
    /// # Errors
    ///
    /// See [`Cluster::expect`].
    #[track_caller]
    pub fn expect_within(
        &self,
        within: Duration,
        expectations: &str,
    ) -> impl Future<Output = Result<(), Error>> + use<> {
        self.run(&format!("expect-eventually within={} {{\n{expectations}\n}}", time(within)))
    }
}
