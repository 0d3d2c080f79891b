//! The `#[klamm::test]` attribute. Use it through the `macros` feature of `klamm` or
//! `klamm-process`.
//!
//! It only translates its options to calls of the cluster's `Builder` and of the `TestRunner` in
//! `klamm-test-support`. It reaches both through the type of the test's parameter, so it works with
//! either crate, under any name.

#![warn(missing_docs)]

mod attributes;
mod expand;
mod options;

use proc_macro::TokenStream;

/// Runs a test with its own cluster.
///
/// ```text
/// #[klamm::test(topic("orders", 6, 3))]
/// async fn an_order_is_billed(cluster: &klamm::Cluster) -> anyhow::Result<()> {
///     cluster.spawn(billing::run(cluster.bootstrap_servers()));
///     cluster.produce("orders", "a book").await?;
///     cluster.wait_until_caught_up("billing").await?;
///     Ok(())
/// }
/// ```
///
/// An async test runs on tokio and takes `&klamm::Cluster`. A synchronous test takes
/// `&klamm::blocking::Cluster`. To move the cluster into a task or a thread, take an `Arc` of it.
///
/// When the test ends, its services and tasks are dropped before the cluster. If it panics, returns
/// an error of any type or times out, or if a service fails, the cluster prints its findings and
/// its seed, and can write a report.
///
/// The attributes `ignore` and `should_panic` work as usual. Put `#[serial]`, `#[traced_test]` and
/// `#[test_log::test]` below this attribute. Put `#[rstest]` above it, and give the cluster's
/// parameter rstest's attribute `ignore`.
///
/// # Options
///
/// | Option | Effect |
/// |---|---|
/// | `topic("orders", 6, 3)` | Creates a topic with 6 partitions and 3 replicas. Can be repeated. |
/// | `topic("users", 1, 3, config("cleanup.policy", "compact"))` | Creates a topic with one or more topic configs. |
/// | `config("min.insync.replicas", "2")` | Sets a broker property. Can be repeated. |
/// | `brokers = 1`, `controllers = 3`, `kafka_version = "3.9"`, `seed = 42` | Calls the `Builder` method with this name. |
/// | `faults_may_not_fire`, `faults_must_fire`, `combined`, `fast`, `schema_registry` | Calls the `Builder` method with this name. |
/// | `builder = secured_cluster()` | Starts from any `Builder`. The options above are applied to it. |
/// | `timeout = "90s"` | Fails the test after this time, in `ms`, `s`, `m` or `h`. The default is 2 minutes, or 30 with `virtual_time`. |
/// | `virtual_time` | Skips the time in which the test, its clients and the cluster all wait. Needs the `virtual-time` feature. |
/// | `flavor = "multi_thread"`, `worker_threads = 4` | Selects the runtime, as for `#[tokio::test]`. |
///
/// With `virtual_time`, the test runs in a child process, and its timeout is in virtual time too.
/// That needs Linux on x86-64 and ptrace. Elsewhere, the test prints the reason and runs in real
/// time.
#[proc_macro_attribute]
pub fn test(options: TokenStream, function: TokenStream) -> TokenStream {
    match expand::expand(options.into(), function.clone().into()) {
        Ok(test) => test.into(),
        // Keeping the function avoids further errors about its imports, and keeps it working in an
        // IDE.
        Err(error) => TokenStream::from_iter([error.into_compile_error().into(), function]),
    }
}
