//! Queries for one cluster-wide metric by its Kafka name.

use klamm_common::NodeId;
use klamm_common::config::edit_distance;
use klamm_sorted::{SortedMap, SortedSet};

use super::table::{Aggregation, METRICS, Metric, MetricFormat};
use super::{MetricValue, Series};
use crate::world::World;

/// The result of a metric query.
#[derive(Debug, Clone, PartialEq)]
pub struct MetricResult {
    /// The value aggregated over all nodes: the average for ratios and durations, the maximum for
    /// maxima, and otherwise the sum. Cluster-wide controller metrics come from the active
    /// controller.
    pub value: f64,
    /// The underlying series with their nodes. The node is `None` for exporter metrics.
    pub series: Vec<(Option<NodeId>, Series)>,
}

/// An error from a metric query.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MetricError {
    /// No metric has this name.
    #[error("unknown metric {name:?}{}", nearest.map(|name| format!("; did you mean {name:?}?")).unwrap_or_default())]
    Unknown {
        name: String,
        /// The most similar known name.
        nearest: Option<&'static str>,
    },
    /// Several MBean types have a metric with this name.
    #[error("{name} exists for several types ({}); add one, as in \"{name},type={}\"", kinds.join(", "), kinds.first().unwrap_or(&""))]
    Ambiguous { name: &'static str, kinds: Vec<&'static str> },
    /// A part after the metric's name is not of the form `tag=value`.
    #[error(
        "invalid tag {part:?}: expected tag=value after the metric name, as in \
         \"MessagesInPerSec,topic=orders\""
    )]
    NoTag { part: String },
    /// The metric exists, but no series has these tags.
    #[error("{name} has no value for {asked}{}", if known.is_empty() { "; no running node reports it".to_owned() } else { format!("; available tags: {known}") })]
    NoSuchTags {
        name: &'static str,
        /// The requested tags.
        asked: String,
        /// The tags that the metric has.
        known: String,
    },
    /// The metric has no value yet.
    #[error("{name} has no value yet: there are no recent samples")]
    NoValue { name: &'static str },
    /// The metric is a string and cannot be aggregated.
    #[error("{name} is a string, not a number")]
    Word { name: &'static str },
}

impl World {
    /// Returns a metric by its Kafka name, such as `UnderReplicatedPartitions`. Tags in JMX syntax
    /// filter it, as in `MessagesInPerSec,topic=orders`. If `node` is set, only that node's series
    /// are used.
    ///
    /// # Errors
    ///
    /// Returns an error if the metric is unknown or ambiguous, no series has the tags, or there is
    /// no numeric value.
    pub fn metric(&self, query: &str, node: Option<NodeId>) -> Result<MetricResult, MetricError> {
        let mut parts = query.split(',').map(str::trim);
        let name = parts.next().unwrap_or_default();
        let mut tags: Vec<(&str, &str)> = parts
            .map(|part| part.split_once('=').ok_or_else(|| MetricError::NoTag { part: part.to_owned() }))
            .collect::<Result<_, _>>()?;
        let metric = find(name, &mut tags)?;
        let mut all =
            if metric.shape == MetricFormat::Exporter { self.exported() } else { self.collect_series(node) };
        all.retain(|(_, series)| series.metric == metric);
        self.prefer_active_controller(metric, &mut all);
        MetricResult::new(metric, &tags, all)
    }

    /// Returns every metric that currently has a numeric value, in the order of `METRICS`.
    pub fn all_metrics(&self) -> Vec<(&'static Metric, MetricResult)> {
        let mut all: SortedMap<_, Vec<_>> = SortedMap::new();
        for (node, series) in self.collect_series(None).into_iter().chain(self.exported()) {
            let Metric { kind, name, .. } = series.metric;
            all.entry((*kind, *name)).or_default().push((node, series));
        }
        let collect_series = |metric: &&'static Metric| {
            let mut series = all.remove(&(metric.kind, metric.name))?;
            self.prefer_active_controller(metric, &mut series);
            Some((*metric, MetricResult::new(metric, &[], series).ok()?))
        };
        METRICS.iter().filter_map(collect_series).collect()
    }

    /// Keeps only the active controller's series of a cluster-wide metric.
    fn prefer_active_controller(&self, metric: &Metric, all: &mut Vec<(Option<NodeId>, Series)>) {
        let active = self.active_controller();
        if metric.is_cluster_wide() && all.iter().any(|(node, _)| *node == active) {
            all.retain(|(node, _)| *node == active);
        }
    }

    /// Returns the series of all nodes, or of one node.
    fn collect_series(&self, node: Option<NodeId>) -> Vec<(Option<NodeId>, Series)> {
        let nodes = self.nodes().into_iter().map(|status| status.node);
        nodes
            .filter(|id| node.is_none_or(|node| node == *id))
            .flat_map(|id| self.metrics(id).into_iter().flatten().map(move |series| (Some(id), series)))
            .collect()
    }

    fn exported(&self) -> Vec<(Option<NodeId>, Series)> {
        self.exporter_metrics().into_iter().map(|series| (None, series)).collect()
    }
}

impl MetricResult {
    /// Aggregates the series of a metric that have the given tags.
    fn new(
        metric: &'static Metric,
        tags: &[(&str, &str)],
        of_metric: Vec<(Option<NodeId>, Series)>,
    ) -> Result<Self, MetricError> {
        let has = |series: &Series| {
            tags.iter().all(|(tag, value)| series.tags.iter().any(|(name, is)| name == tag && is == value))
        };
        let (mut series, others): (Vec<_>, Vec<_>) =
            of_metric.into_iter().partition(|(_, series)| has(series));
        // If Kafka has a total alongside the tagged series, use the total. Newer metrics have none.
        if metric.shape != MetricFormat::Attribute {
            let least = series.iter().map(|(_, series)| series.tags.len()).min().unwrap_or_default();
            series.retain(|(_, series)| series.tags.len() == least);
        }
        let has_value =
            |series: &Series| !matches!(series.value, MetricValue::Number(value) if value.is_nan());
        if !series.is_empty() && !series.iter().any(|(_, series)| has_value(series)) {
            return Err(MetricError::NoValue { name: metric.name });
        }
        series.retain(|(_, series)| has_value(series));
        if series.is_empty() {
            let known: SortedSet<_> = others.iter().flat_map(|(_, series)| series.tags.iter()).collect();
            let known: Vec<_> =
                known.into_iter().take(20).map(|(tag, value)| format!("{tag}={value}")).collect();
            let requested: Vec<_> = tags.iter().map(|(tag, value)| format!("{tag}={value}")).collect();
            let requested = if requested.is_empty() { "any node".to_owned() } else { requested.join(",") };
            return Err(MetricError::NoSuchTags {
                name: metric.name,
                asked: requested,
                known: known.join(", "),
            });
        }
        Ok(Self { value: value(metric, &series)?, series })
    }
}

fn value(metric: &'static Metric, series: &[(Option<NodeId>, Series)]) -> Result<f64, MetricError> {
    let (mut sum, mut weight, mut max) = (0.0, 0.0, f64::MIN);
    for (_, series) in series {
        match &series.value {
            MetricValue::Number(number) => {
                sum += number;
                weight += 1.0;
                max = number.max(max);
            }
            MetricValue::Times { count, mean, .. } => {
                sum += mean * *count as f64;
                weight += *count as f64;
            }
            MetricValue::Text(_) => return Err(MetricError::Word { name: metric.name }),
        }
    }
    Ok(match metric.aggregation() {
        Aggregation::Average if weight > 0.0 => sum / weight,
        Aggregation::Max => max,
        Aggregation::Average | Aggregation::Sum => sum,
    })
}

/// Finds a metric by name. If several types have that name, a `type` tag must select one, and is
/// removed from `tags`.
fn find(name: &str, tags: &mut Vec<(&str, &str)>) -> Result<&'static Metric, MetricError> {
    let named: Vec<&'static Metric> = METRICS.iter().copied().filter(|metric| metric.name == name).collect();
    let has_requested_type = |metric: &&&Metric| tags.contains(&("type", metric.kind));
    let selected = named.iter().find(has_requested_type).copied();
    if selected.is_some() {
        tags.retain(|(tag, _)| *tag != "type");
    }
    if let Some(metric) = selected {
        return Ok(metric);
    }
    match named[..] {
        [] => {}
        [metric] => return Ok(metric),
        [first, ..] => {
            let kinds = named.iter().map(|metric| metric.kind).collect();
            return Err(MetricError::Ambiguous { name: first.name, kinds });
        }
    }
    let short: String = name.chars().take(100).collect();
    let lower = short.to_lowercase();
    let near = METRICS.iter().map(|metric| (edit_distance(&lower, &metric.name.to_lowercase()), metric.name));
    let nearest = near.min().filter(|(edits, name)| *edits <= (name.len() / 3).max(2)).map(|(_, name)| name);
    Err(MetricError::Unknown { name: short, nearest })
}
