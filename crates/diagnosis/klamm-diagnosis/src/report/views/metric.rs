//! Metrics, under Kafka's names.

use std::collections::BTreeMap;

use klamm_common::NodeId;
use klamm_world::{MetricValue, Series, World};
use schemars::JsonSchema;
use serde::Serialize;

/// The value of a metric across the cluster.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Measured {
    /// The aggregate value: the sum over all nodes, or the average for ratios and times.
    value: f64,
    /// The individual series behind the aggregate.
    series: Vec<Value>,
}

/// The value of a metric for one node, topic or request type.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "MetricValue")]
struct Value {
    /// The node that reports the value, if any.
    node: Option<i32>,
    /// The tags of the series, such as `topic` or `request`.
    tags: BTreeMap<&'static str, String>,
    value: f64,
}

impl From<klamm_world::MetricResult> for Measured {
    fn from(measured: klamm_world::MetricResult) -> Self {
        let value = |(node, series): (Option<NodeId>, Series)| Value {
            node: node.map(|node| node.0),
            tags: series.tags.into_iter().collect(),
            value: match series.value {
                MetricValue::Number(value) => value,
                MetricValue::Times { mean, .. } => mean,
                MetricValue::Text(_) => 1.0,
            },
        };
        Self { value: measured.value, series: measured.series.into_iter().map(value).collect() }
    }
}

/// A metric with its description and value.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Metric {
    /// Kafka's metric name, such as `UnderReplicatedPartitions`.
    pub name: &'static str,
    /// Kafka's metric type, such as `ReplicaManager`.
    #[serde(rename = "type")]
    kind: &'static str,
    /// A description of the metric.
    doc: &'static str,
    /// Whether the metric is a counter, which only increases while a node runs.
    counts: bool,
    #[serde(flatten)]
    measured: Measured,
}

/// Returns every metric that currently has a value.
pub fn metrics(world: &World) -> Vec<Metric> {
    let metric = |(metric, measured): (&'static klamm_world::Metric, klamm_world::MetricResult)| Metric {
        name: metric.name,
        kind: metric.kind,
        doc: metric.doc,
        counts: metric.counts(),
        measured: measured.into(),
    };
    world.all_metrics().into_iter().map(metric).collect()
}
