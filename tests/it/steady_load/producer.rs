//! A third-party producer that writes a record to `t-0` every 20 ms until it is dropped.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use klamm_tests::process::Running;
use klamm_tests::{TIMEOUT, clients, wait_until};
use rskafka::BackoffConfig;
use rskafka::client::ClientBuilder;
use rskafka::client::partition::{Compression, UnknownTopicHandling};
use rskafka::record::Record;
use tokio::sync::oneshot;

use super::Outcome;

const INTERVAL: Duration = Duration::from_millis(20);
/// The time after which the producer gives up on a request and connects again. rskafka has no
/// request timeout.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Debug, Clone, Copy)]
pub(super) enum Library {
    Rskafka,
    Librdkafka,
}

pub(super) enum SteadyProducer {
    Thread {
        acknowledged: Arc<AtomicUsize>,
        _stop_on_drop: oneshot::Sender<()>,
    },
    /// A process that prints a line for each acknowledged record.
    Process(Running),
}

impl SteadyProducer {
    pub(super) fn start(library: Library, bootstrap: &str) -> Self {
        match library {
            Library::Rskafka => Self::start_thread(bootstrap.to_owned()),
            Library::Librdkafka => Self::Process(
                clients::start_extra("confluent-kafka", "steady_producer.py", &[bootstrap]).unwrap(),
            ),
        }
    }

    fn start_thread(bootstrap: String) -> Self {
        let acknowledged = Arc::new(AtomicUsize::new(0));
        let counter = Arc::clone(&acknowledged);
        let (stop, stopped) = oneshot::channel();
        std::thread::spawn(move || {
            let produce_forever = async {
                loop {
                    // A step can make requests fail. The test checks that later ones succeed.
                    let _ = produce_until_error(&bootstrap, &counter).await;
                    tokio::time::sleep(INTERVAL).await;
                }
            };
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            runtime.block_on(async {
                tokio::select! {
                    _ = stopped => {}
                    () = produce_forever => {}
                }
            });
        });
        Self::Thread { acknowledged, _stop_on_drop: stop }
    }

    fn acknowledged(&self) -> usize {
        match self {
            Self::Thread { acknowledged, .. } => acknowledged.load(Ordering::Relaxed),
            Self::Process(process) => process.stdout().lines().count(),
        }
    }

    /// Waits until the cluster has acknowledged some more records.
    pub(super) fn wait_for_acknowledgements(&self) -> Outcome {
        let expected = self.acknowledged() + 3;
        let reached = wait_until(TIMEOUT, || (self.acknowledged() >= expected).then_some(()));
        reached.ok_or_else(|| "the producer's records are not acknowledged".into())
    }
}

async fn produce_until_error(bootstrap: &str, acknowledged: &AtomicUsize) -> Outcome {
    let connect = async {
        let backoff =
            BackoffConfig { init_backoff: INTERVAL, max_backoff: 5 * INTERVAL, ..BackoffConfig::default() };
        let servers = bootstrap.split(',').map(str::to_owned).collect();
        let client = ClientBuilder::new(servers).backoff_config(backoff).build().await?;
        client.partition_client("t", 0, UnknownTopicHandling::Retry).await
    };
    let partition = tokio::time::timeout(REQUEST_TIMEOUT, connect).await??;
    loop {
        let now = std::time::SystemTime::UNIX_EPOCH.elapsed()?;
        let timestamp =
            rskafka::chrono::DateTime::from_timestamp_millis(now.as_millis().try_into()?).unwrap();
        let record = Record {
            key: Some("k".into()),
            value: Some("steady".into()),
            headers: BTreeMap::new(),
            timestamp,
        };
        tokio::time::timeout(REQUEST_TIMEOUT, partition.produce(vec![record], Compression::NoCompression))
            .await??;
        acknowledged.fetch_add(1, Ordering::Relaxed);
        tokio::time::sleep(INTERVAL).await;
    }
}
