//! The methods that tie a cluster to a test: its services, a shared cluster's guard, and the entry
//! points for the code that `#[klamm::test]` generates.

/// Adds the methods to the calling crate's clusters. They need the private methods
/// `Cluster::start_test` and `Cluster::end_test`.
#[macro_export]
#[expect(clippy::crate_in_macro_def, reason = "it extends the types of the calling crate")]
macro_rules! lifecycle_methods {
    () => {
        use $crate::{TestGuard, TestRunner};

        /// # Services
        ///
        /// These methods need the `macros` feature.
        #[cfg(feature = "services")]
        impl Cluster {
            /// Runs a service on its own thread and tokio runtime, and fails the test if it returns
            /// an error or panics. A blocking call in the service does not stall the test.
            ///
            /// When the service fails, a pending wait returns an error with
            /// its message. The service stops before the cluster, or when you call
            /// [`stop`](crate::Service::stop).
            ///
            /// ```no_run
            #[doc = concat!("# use ", env!("CARGO_CRATE_NAME"), " as klamm;")]
            /// # async fn billing(bootstrap_servers: String) {}
            /// # fn main() -> klamm::TestResult {
            /// # let cluster = klamm::Cluster::builder().start_blocking()?;
            /// let service = cluster.spawn(billing(cluster.bootstrap_servers()));
            /// // Restart the service.
            /// service.stop();
            /// cluster.spawn(billing(cluster.bootstrap_servers()));
            /// # Ok(())
            /// # }
            /// ```
            #[track_caller]
            pub fn spawn<T: crate::ServiceOutcome>(
                &self,
                service: impl Future<Output = T> + Send + 'static,
            ) -> crate::Service {
                self.handle().monitor().spawn($crate::Expectation::Success, service)
            }

            /// Runs a service that must return an error or panic before the test ends.
            /// [`join`](crate::Service::join) waits for that, and returns the message.
            #[track_caller]
            pub fn spawn_expecting_failure<T: crate::ServiceOutcome>(
                &self,
                service: impl Future<Output = T> + Send + 'static,
            ) -> crate::Service {
                self.handle().monitor().spawn($crate::Expectation::Failure, service)
            }
        }

        /// # Sharing a cluster between tests
        impl Cluster {
            /// Gives the current test exclusive use of a shared cluster. Blocks while another test
            /// has it.
            ///
            /// The test's findings and its waits for records omit what earlier tests did. When it
            /// drops the guard, its failure is reported, its faults are
            /// [checked](crate::Builder::faults_must_fire) and healed, and the cluster is
            /// [restored](Cluster::restore). A failed test does not make the next one fail.
            ///
            /// ```no_run
            #[doc = concat!("# use ", env!("CARGO_CRATE_NAME"), " as klamm;")]
            /// use std::sync::LazyLock;
            ///
            /// static KAFKA: LazyLock<klamm::blocking::Cluster> = LazyLock::new(|| {
            ///     klamm::Cluster::builder().topic("orders", 1, 3).start_blocking().unwrap()
            /// });
            ///
            /// # fn main() -> klamm::TestResult {
            /// let cluster = KAFKA.for_test();
            /// cluster.fail_over("orders", 0)?;
            /// # Ok(())
            /// # }
            /// ```
            ///
            /// # Panics
            ///
            /// Panics if this thread already has a guard for the cluster.
            #[track_caller]
            pub fn for_test(&self) -> TestGuard<'_, Self> {
                let guard = self.handle().test_lock.acquire(self, Self::end_test);
                self.start_test();
                guard
            }

            #[doc(hidden)]
            pub fn __test_runner(builder: fn() -> crate::Builder) -> TestRunner<Self> {
                let start = move || builder().start_blocking().map(|cluster| cluster.inner);
                TestRunner::new(
                    move || start().map_err(|error| error.to_string()),
                    |cluster| cluster.handle(),
                )
            }
        }

        impl crate::blocking::Cluster {
            /// Gives the current test exclusive use of a shared cluster. See [`Cluster::for_test`].
            #[track_caller]
            pub fn for_test(&self) -> TestGuard<'_, Self> {
                let guard = self.handle().test_lock.acquire(self, |cluster| cluster.end_test());
                self.start_test();
                guard
            }

            #[doc(hidden)]
            pub fn __test_runner(builder: fn() -> crate::Builder) -> TestRunner<Self> {
                let start = move || builder().start_blocking().map_err(|error| error.to_string());
                TestRunner::new(start, |cluster| cluster.handle())
            }
        }
    };
}
