//! The blocking API, which runs the async methods to completion.

use klamm_types::Error;

use crate::blocked_runtime::blocking_call;

/// Runs an async call to completion on this thread, even if the thread is inside a runtime.
///
/// # Errors
///
/// Returns the error of the call.
pub fn block_on<T>(call: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
    // If the caller's task had used up its budget, tokio would wait for that task to yield.
    #[cfg(feature = "coop")]
    let call = tokio::task::unconstrained(call);
    blocking_call(|| pollster::block_on(call))
}

/// Defines the blocking counterparts of a type's async methods. Each returns a `Result` of the
/// listed type.
#[macro_export]
macro_rules! blocking_methods {
    ($async_type:ident: $(pub fn $name:ident($($parameter:ident: $type:ty),*) -> $output:ty;)*) => {$(
        #[doc = concat!("Like the [async method](crate::", stringify!($async_type), "::", stringify!($name), "), but blocks.")]
        ///
        /// # Errors
        ///
        /// Returns the errors of the async method.
        #[track_caller]
        pub fn $name(&self, $($parameter: $type),*) -> Result<$output, Error> {
            $crate::api::block_on(self.inner.$name($($parameter),*))
        }
    )*};
}

/// Defines the types of the module `blocking`, with the methods that both crates have.
#[macro_export]
#[expect(clippy::crate_in_macro_def, reason = "it extends the types of the calling crate")]
macro_rules! blocking_types {
    () => {
        use std::ops::Deref;
        use std::time::Duration;

        use $crate::blocking_methods;

        use crate::state::{LogRecord, World};
        use crate::{BrokerId, Error, NodeId, ProducerRecord, RecordMetadata, TopicSpec};

        /// A running cluster with blocking methods, returned by
        /// [`Builder::start_blocking`](crate::Builder::start_blocking). Dropping it stops it.
        ///
        /// This type defines only the methods that block. It dereferences to the
        /// [async `Cluster`](crate::Cluster) for the others, such as `bootstrap_servers`,
        /// `partition`, `faults` and `clock`.
        #[derive(Debug)]
        pub struct Cluster {
            pub(crate) inner: crate::Cluster,
        }

        impl Deref for Cluster {
            type Target = crate::Cluster;

            fn deref(&self) -> &Self::Target {
                &self.inner
            }
        }

        impl Cluster {
            /// Returns a builder with the default configuration.
            pub fn builder() -> crate::Builder {
                crate::Cluster::builder()
            }

            /// Returns the broker with this id.
            ///
            /// # Errors
            ///
            /// Returns an error if the broker does not exist.
            pub fn broker(&self, id: impl Into<BrokerId>) -> Result<Broker<'_>, Error> {
                Ok(Broker { inner: self.inner.broker(id)? })
            }

            /// Returns all brokers in order of their ids, including those that are down.
            pub fn brokers(&self) -> Vec<Broker<'_>> {
                self.inner.brokers().into_iter().map(|inner| Broker { inner }).collect()
            }

            /// Returns the controller with this id. Controller ids are 100, 101 and 102 by default.
            ///
            /// # Errors
            ///
            /// Returns an error if the controller does not exist.
            pub fn controller(&self, id: impl Into<BrokerId>) -> Result<Controller<'_>, Error> {
                Ok(Controller { inner: self.inner.controller(id)? })
            }

            blocking_methods! { Cluster:
                pub fn produce(topic: &str, record: impl Into<ProducerRecord>) -> RecordMetadata;
                pub fn produce_all(
                    topic: &str,
                    records: impl IntoIterator<Item: Into<ProducerRecord>>
                ) -> Vec<RecordMetadata>;
                pub fn clear_topics(topics: &[&str]) -> ();
                pub fn wait_for_matching_records(
                    topic: &str,
                    count: usize,
                    condition: impl FnMut(&LogRecord) -> bool
                ) -> Vec<LogRecord>;
                pub fn wait_for_matching_records_for(
                    timeout: Duration,
                    topic: &str,
                    count: usize,
                    condition: impl FnMut(&LogRecord) -> bool
                ) -> Vec<LogRecord>;
                pub fn wait_for_records(topic: &str, count: usize) -> Vec<LogRecord>;
                pub fn wait_for_records_for(timeout: Duration, topic: &str, count: usize) -> Vec<LogRecord>;
                pub fn wait_until_consuming(group: &str, topic: &str) -> ();
                pub fn wait_until_consuming_for(timeout: Duration, group: &str, topic: &str) -> ();
                pub fn wait_until_caught_up(group: &str) -> ();
                pub fn wait_until_caught_up_for(timeout: Duration, group: &str) -> ();
                pub fn wait_until(condition: impl FnMut(&World) -> bool) -> ();
                pub fn wait_until_for(timeout: Duration, condition: impl FnMut(&World) -> bool) -> ();
                pub fn wait_for_new_leader(topic: &str, partition: i32, old: impl Into<BrokerId>) -> NodeId;
                pub fn wait_for_new_leader_for(
                    timeout: Duration,
                    topic: &str,
                    partition: i32,
                    old: impl Into<BrokerId>
                ) -> NodeId;
                pub fn fail_over(topic: &str, partition: i32) -> NodeId;
                pub fn create_topic(name: impl Into<String>, partitions: i32, replication: i16) -> ();
                pub fn create_topic_spec(topic: TopicSpec) -> ();
                pub fn delete_topic(topic: &str) -> ();
                pub fn alter_user(name: impl Into<String>, password: impl Into<String>) -> ();
                pub fn delete_user(name: &str) -> ();
                pub fn restore() -> ();
            }

            /// Like the [async method](crate::Cluster::reset), but blocks.
            ///
            /// # Errors
            ///
            /// Returns the errors of the async method.
            pub fn reset(&mut self) -> Result<(), Error> {
                $crate::api::block_on(self.inner.reset())
            }
        }

        $crate::blocking_types!(Broker, "A broker of a running cluster, with blocking methods.");
        $crate::blocking_types!(Controller, "A controller of a running cluster, with blocking methods.");
    };
    ($node:ident, $description:literal) => {
        #[doc = $description]
        #[derive(Debug, Clone)]
        pub struct $node<'a> {
            inner: crate::$node<'a>,
        }

        impl<'a> Deref for $node<'a> {
            type Target = crate::$node<'a>;

            fn deref(&self) -> &Self::Target {
                &self.inner
            }
        }

        impl $node<'_> {
            blocking_methods! { $node:
                pub fn stop() -> ();
                pub fn crash() -> ();
                pub fn power_loss() -> ();
                pub fn silent_power_loss() -> ();
                pub fn restart() -> ();
            }
        }
    };
}
