//! Tests how waits end, and what their timeouts report.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Wake, Waker};
use std::time::Duration;

use klamm::{ApiKey, Cluster, ErrorKind, ProducerRecord, TestResult};
use klamm_diagnosis::explain::describe_wait;
use klamm_server::{Server, ServerSettings, WaitError, block_on};
use klamm_wire::messages::FindCoordinatorRequest;

use crate::client::Client;

#[tokio::test]
async fn records_of_a_topic_that_is_created_later_have_their_partitions() -> TestResult {
    let cluster = Cluster::builder().start().await?;
    let application = async {
        cluster.create_topic("t", 3, 3).await?;
        cluster.produce("t", ProducerRecord::new("a").partition(2)).await?;
        cluster.produce("t", ProducerRecord::new("b").partition(0)).await
    };
    let (records, _) = tokio::try_join!(biased; cluster.wait_for_records("t", 2), application)?;
    let records = Vec::from_iter(records.iter().map(|record| (record.partition, record.value_str())));
    assert_eq!(records, [(0, Some("b")), (2, Some("a"))]);
    Ok(())
}

#[test]
fn wait_ends_when_the_cluster_stops() {
    let server = Server::start(ServerSettings { port: 0, ..ServerSettings::default() }).unwrap();
    let mut wait = pin!(server.wait_until_caught_up("g", Duration::MAX, describe_wait));
    assert!(wait.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
    server.close();
    assert!(matches!(block_on(wait), Err(WaitError::Stopped(_))));
}

#[derive(Default)]
struct Wakeups(AtomicUsize);

impl Wake for Wakeups {
    fn wake(self: Arc<Self>) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }
}

#[tokio::test]
async fn wait_wakes_only_if_the_cluster_changes() -> TestResult {
    let cluster = Cluster::builder().brokers(1).topic("t", 1, 1).start().await?;
    cluster.clock().pause();
    // The timeout of another wait lets real time pass.
    let idle = || cluster.wait_for_records_for(Duration::from_millis(100), "t", 1);
    assert_eq!(idle().await.unwrap_err().kind(), ErrorKind::Timeout);

    let wakeups = Arc::<Wakeups>::default();
    let mut wait = pin!(cluster.wait_for_records("t", 1));
    assert!(wait.as_mut().poll(&mut Context::from_waker(&wakeups.clone().into())).is_pending());
    assert!(idle().await.unwrap_err().to_string().ends_with("clock is paused; advance or resume it."));
    assert_eq!(wakeups.0.load(Ordering::Relaxed), 0);
    cluster.produce("t", "a").await?;
    assert_eq!(wait.await?.len(), 1);
    Ok(())
}

#[test]
fn timeout_of_a_condition_summarizes_only_unhealthy_internal_topics() -> TestResult {
    let cluster = Cluster::builder().topic("orders", 1, 3).start_blocking()?;
    let find = FindCoordinatorRequest::default().with_key("g".into());
    Client::connect(cluster.broker(1)?.address()).call(ApiKey::FindCoordinator, 3, &find.into());
    cluster.wait_until(|world| world.is_topic_ready("__consumer_offsets"))?;
    let timeout = || cluster.wait_until_for(Duration::ZERO, |_| false).unwrap_err().to_string();
    assert!(
        timeout().contains("orders-0: leader") && !timeout().contains("__consumer_offsets"),
        "{}",
        timeout()
    );

    cluster.broker(2)?.stop()?;
    let summary = "__consumer_offsets: 0 partitions without a running leader, 50 under-replicated";
    assert!(timeout().contains(summary) && !timeout().contains("__consumer_offsets-"), "{}", timeout());
    Ok(())
}
