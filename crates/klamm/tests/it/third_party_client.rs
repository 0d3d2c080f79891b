//! Tests a cluster with rskafka, a client in pure Rust that has its own implementation of the
//! protocol.

use std::collections::BTreeMap;
use std::time::Duration;

use klamm::{ApiKey, Cluster, ErrorCode, TestResult};
use rskafka::BackoffConfig;
use rskafka::chrono::DateTime;
use rskafka::client::error::Error;
use rskafka::client::partition::{Compression, OffsetAt, PartitionClient, UnknownTopicHandling};
use rskafka::client::{Client, ClientBuilder};
use rskafka::record::Record;

const TIMEOUT_MS: i32 = 60_000;

async fn connect(cluster: &Cluster) -> Result<Client, Error> {
    let servers = cluster.bootstrap_servers().split(',').map(str::to_owned).collect();
    let backoff = BackoffConfig { deadline: Some(Duration::from_mins(1)), ..BackoffConfig::default() };
    ClientBuilder::new(servers).backoff_config(backoff).build().await
}

async fn orders(cluster: &Cluster) -> Result<PartitionClient, Error> {
    connect(cluster).await?.partition_client("orders", 0, UnknownTopicHandling::Retry).await
}

fn order(value: &str) -> Record {
    Record {
        key: Some("customer".into()),
        value: Some(value.into()),
        headers: BTreeMap::from([("source".to_owned(), "shop".into())]),
        timestamp: DateTime::from_timestamp_millis(1_700_000_000_000).unwrap(),
    }
}

async fn produce(partition: &PartitionClient, value: &str) -> Result<Vec<i64>, Error> {
    partition.produce(vec![order(value)], Compression::NoCompression).await
}

async fn fetch(partition: &PartitionClient, offset: i64) -> Result<Vec<Record>, Error> {
    let (records, _high_watermark) = partition.fetch_records(offset, 1..1_000_000, TIMEOUT_MS).await?;
    Ok(records.into_iter().map(|fetched| fetched.record).collect())
}

/// Returns a builder without retention, which would delete the records for their fixed timestamp.
fn builder() -> klamm::Builder {
    Cluster::builder().config("log.retention.ms", "-1")
}

#[tokio::test]
async fn waits_for_requests_and_faults_let_a_client_on_the_same_thread_run() -> TestResult {
    let cluster = builder().topic("orders", 1, 3).start().await?;
    let (orders, timeout) = (orders(&cluster).await?, Duration::from_mins(1));
    let writes = cluster.faults().on_client(ApiKey::Produce).topic("orders");
    let fault = writes.clone().nth(1).error(ErrorCode::NotLeaderOrFollower)?;
    let (sent, fired, offsets) = tokio::join!(
        writes.wait_for_requests(2, timeout),
        fault.wait_until_fired(1, timeout),
        produce(&orders, "book")
    );
    fired?;
    assert_eq!(offsets?, [0]);
    assert_eq!(sent?[0].errors, ["NOT_LEADER_OR_FOLLOWER"]);
    Ok(())
}

#[tokio::test]
async fn rskafka_creates_a_topic_and_produces_fetches_and_deletes_records() -> TestResult {
    let cluster = builder().start().await?;
    connect(&cluster).await?.controller_client()?.create_topic("orders", 1, 3, TIMEOUT_MS).await?;
    let orders = orders(&cluster).await?;
    assert_eq!(produce(&orders, "book").await?, [0]);
    assert_eq!(produce(&orders, "pen").await?, [1]);
    assert_eq!(fetch(&orders, 0).await?, [order("book"), order("pen")]);

    orders.delete_records(1, TIMEOUT_MS).await?;
    assert_eq!(orders.get_offset(OffsetAt::Earliest).await?, 1);
    assert_eq!(orders.get_offset(OffsetAt::Latest).await?, 2);
    Ok(())
}

#[tokio::test]
async fn rskafka_follows_a_failover() -> TestResult {
    let cluster = builder().topic("orders", 1, 3).start().await?;
    let orders = orders(&cluster).await?;
    produce(&orders, "book").await?;
    cluster.fail_over("orders", 0).await?;
    assert_eq!(produce(&orders, "pen").await?, [1]);
    assert_eq!(fetch(&orders, 0).await?, [order("book"), order("pen")]);
    Ok(())
}

#[tokio::test]
async fn rskafka_writes_a_duplicate_after_a_lost_ack() -> TestResult {
    let cluster = builder().topic("orders", 1, 3).start().await?;
    let orders = orders(&cluster).await?;
    let _fault = cluster.lose_ack("orders")?;
    // rskafka retries, and has no idempotent producer.
    assert_eq!(produce(&orders, "book").await?, [1]);
    assert_eq!(fetch(&orders, 0).await?, [order("book"), order("book")]);
    Ok(())
}
