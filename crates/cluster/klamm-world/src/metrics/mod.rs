//! A world's metrics, under Kafka's names. Nodes keep their own counters, and all other metrics are
//! computed from the current state.

mod broker;
mod clients;
mod controller;
mod exporter;
mod query;
mod requests;
mod table;

use klamm_common::NodeId;
use klamm_metadata::MetadataImage;

pub use self::clients::ClientSeries;
pub use self::query::{MetricError, MetricResult};
pub use self::table::{METRICS, Metric, MetricFormat};
use crate::node::Node;
use crate::world::World;

/// One time series of a metric.
#[derive(Debug, Clone, PartialEq)]
pub struct Series {
    pub metric: &'static Metric,
    /// The JMX tags, such as topic, partition or request.
    pub tags: Vec<(&'static str, String)>,
    pub value: MetricValue,
}

/// The value of a series.
#[derive(Debug, Clone, PartialEq)]
pub enum MetricValue {
    Number(f64),
    /// A string, such as a Raft state.
    Text(&'static str),
    /// A histogram of durations in milliseconds.
    Times {
        /// The number of samples.
        count: u64,
        /// The mean of all samples.
        mean: f64,
        /// The quantiles over the last few minutes, as (name, value) pairs.
        quantiles: [(&'static str, f64); 6],
    },
}

/// A buffer that collects series.
#[derive(Debug, Default)]
struct Collector(Vec<Series>);

impl Collector {
    fn add(
        &mut self,
        metric: &'static Metric,
        tags: &[(&'static str, &dyn ToString)],
        value: impl IntoNumber,
    ) {
        let tags = tags.iter().map(|(name, value)| (*name, value.to_string())).collect();
        self.0.push(Series { metric, tags, value: MetricValue::Number(value.number()) });
    }
}

/// A value that can be reported as a number.
trait IntoNumber {
    fn number(self) -> f64;
}

macro_rules! numbers {
    ($($kind:ty)*) => { $(impl IntoNumber for $kind { fn number(self) -> f64 { self as f64 } })* };
}
numbers!(f64 i32 i64 u64 usize);

impl IntoNumber for bool {
    fn number(self) -> f64 {
        f64::from(u8::from(self))
    }
}

impl World {
    /// Returns a node's metrics, or `None` if its process is down or paused and so could not be
    /// scraped.
    pub fn metrics(&self, node: NodeId) -> Option<Vec<Series>> {
        let slot = &self.slots[self.slot(node)?];
        if slot.inbox.paused.is_some() {
            return None;
        }
        let mut collector = Collector::default();
        let now_ms = slot.clocks.wall(self.now()).millis();
        match slot.node.as_ref()? {
            Node::Broker(broker) => self.broker_metrics(node, broker, now_ms, &mut collector),
            Node::Controller(controller) => self.controller_metrics(controller, now_ms, &mut collector),
            #[cfg(test)]
            Node::Probe(_) => {}
        }
        requests::gather(&slot.requests, self.now(), &mut collector);
        Some(collector.0)
    }

    /// Returns the number of voters in the metadata quorum, according to `image`.
    fn voters(&self, image: &MetadataImage) -> usize {
        match image.quorum.kraft_version {
            0 => self.settings.controllers.len(),
            _ => image.quorum.voters.len(),
        }
    }

    /// Returns the metrics that `kafka_exporter` reports: topics, partitions and groups, as a
    /// client sees them.
    pub fn exporter_metrics(&self) -> Vec<Series> {
        let mut collector = Collector::default();
        exporter::gather(self, &mut collector);
        collector.0
    }
}
