//! Waits for records, consumer groups, leaders and any other condition.

use std::sync::Arc;
use std::time::{Duration, Instant};

use tinyjson::JsonValue;

use crate::api::{Api, path_segment};
use crate::cluster::Cluster;
use crate::json::{Json as _, object};
use crate::line::time;
use crate::state::{LogRecord, World};
use crate::{BrokerId, Error, NodeId};

/// The interval at which a condition is polled.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

klamm_test_support::wait_methods!();

/// # Waits with a custom timeout
#[expect(clippy::missing_errors_doc, reason = "each has the errors of the method that it names")]
impl Cluster {
    /// Like [`Cluster::wait_for_records`], with a custom timeout.
    pub async fn wait_for_records_for(
        &self,
        timeout: Duration,
        topic: &str,
        count: usize,
    ) -> Result<Vec<LogRecord>, Error> {
        let wait = self.poll_records(timeout, topic, count, None::<fn(&LogRecord) -> bool>);
        self.handle().api.monitor.wait(&format!("wait_for_records({topic:?}, {count})"), wait).await
    }

    /// Like [`Cluster::wait_for_matching_records`], with a custom timeout.
    pub async fn wait_for_matching_records_for(
        &self,
        timeout: Duration,
        topic: &str,
        count: usize,
        condition: impl FnMut(&LogRecord) -> bool,
    ) -> Result<Vec<LogRecord>, Error> {
        let wait = self.poll_records(timeout, topic, count, Some(condition));
        self.handle()
            .api
            .monitor
            .wait(&format!("wait_for_matching_records({topic:?}, {count}, ..)"), wait)
            .await
    }

    async fn poll_records(
        &self,
        timeout: Duration,
        topic: &str,
        count: usize,
        mut condition: Option<impl FnMut(&LogRecord) -> bool>,
    ) -> Result<Vec<LogRecord>, Error> {
        self.handle().reporter.track_current_test();
        let (mut matches, mut cursor) = (Vec::<LogRecord>::new(), JsonValue::Null);
        loop {
            let path = format!("/v1/topics/{}/poll", path_segment(topic));
            let body = object([
                ("count", (count as f64).into()),
                ("matched", (matches.len() as f64).into()),
                ("has_condition", condition.is_some().into()),
                ("timeout", time(timeout).into()),
                ("cursor", cursor),
            ]);
            let page = self.handle().api.spawn(move |api| api.post_object(&path, body, timeout)).await?;
            let records = page.at("records").elements().iter().map(crate::status::record);
            matches.extend(records.filter(|record| condition.as_mut().is_none_or(|is_met| is_met(record))));
            if page.at("complete").is_true() && matches.len() >= count {
                matches.sort_by_key(|record| (record.partition, record.offset));
                return Ok(matches);
            }
            cursor = page.at("cursor").clone();
        }
    }

    /// Like [`Cluster::wait_until_consuming`], with a custom timeout.
    pub async fn wait_until_consuming_for(
        &self,
        timeout: Duration,
        group: &str,
        topic: &str,
    ) -> Result<(), Error> {
        let path = format!("/v1/groups/{}/consuming?topic={}", path_segment(group), path_segment(topic));
        self.send_wait(format!("wait_until_consuming({group:?}, {topic:?})"), path, timeout).await.map(drop)
    }

    /// Like [`Cluster::wait_until_caught_up`], with a custom timeout.
    pub async fn wait_until_caught_up_for(&self, timeout: Duration, group: &str) -> Result<(), Error> {
        let path = format!("/v1/groups/{}/caught-up", path_segment(group));
        self.send_wait(format!("wait_until_caught_up({group:?})"), path, timeout).await.map(drop)
    }

    /// Like [`Cluster::wait_until`], with a custom timeout. The condition is evaluated on a
    /// snapshot of the cluster, every 5 ms.
    pub async fn wait_until_for(
        &self,
        timeout: Duration,
        mut condition: impl FnMut(&World) -> bool,
    ) -> Result<(), Error> {
        let expected = "the condition of wait_until to hold".to_owned();
        let wait = Wait { name: "wait_until(..)".to_owned(), expected, timeout };
        wait.run(&self.handle().api, |world| condition(world).then_some(())).await
    }

    /// Like [`Cluster::wait_for_new_leader`], with a custom timeout.
    pub async fn wait_for_new_leader_for(
        &self,
        timeout: Duration,
        topic: &str,
        partition: i32,
        old: impl Into<BrokerId>,
    ) -> Result<NodeId, Error> {
        let old = NodeId(self.broker(old)?.id);
        self.partition(topic, partition)?;
        let wait = Wait {
            name: format!("wait_for_new_leader({topic:?}, {partition}, {old})"),
            expected: format!("{topic}-{partition} to have a leader other than {old}"),
            timeout,
        };
        wait.run(&self.handle().api, |world| world.partition(topic, partition)?.new_leader(old)).await
    }

    /// Lets the server carry out a wait.
    async fn send_wait(&self, name: String, path: String, timeout: Duration) -> Result<JsonValue, Error> {
        self.handle().reporter.track_current_test();
        self.handle().api.wait(name, path, timeout).await
    }
}

/// A wait for a condition, which is polled on snapshots of the cluster.
pub(crate) struct Wait {
    /// The name in a test's timeout.
    pub(crate) name: String,
    /// The words after "expected" in the wait's own timeout.
    pub(crate) expected: String,
    pub(crate) timeout: Duration,
}

impl Wait {
    /// Polls `check` until it returns a result.
    pub(crate) async fn run<T>(
        &self,
        api: &Arc<Api>,
        mut check: impl FnMut(&World) -> Option<T>,
    ) -> Result<T, Error> {
        let Self { name, expected, timeout } = self;
        let started = Instant::now();
        let wait = async {
            let mut pause = Duration::ZERO;
            loop {
                let next_snapshot = api.spawn(move |api| {
                    std::thread::sleep(pause);
                    api.world()
                });
                let world = next_snapshot.await?;
                if let Some(result) = check(&world) {
                    return Ok(result);
                }
                if started.elapsed() >= *timeout {
                    let state = format!(
                        "expected {expected} within {timeout:?}, but the cluster's state is:\n{world}"
                    );
                    return Err(api.record_error(Error::Timeout { after: *timeout, state }));
                }
                pause = POLL_INTERVAL;
            }
        };
        api.monitor.wait(name, wait).await
    }
}
