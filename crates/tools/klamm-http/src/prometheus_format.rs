//! Renders metrics in the Prometheus text format, with the names that the JMX exporter gives to
//! Kafka's metrics.

use klamm_common::NodeId;
use klamm_sorted::SortedMap;
use klamm_world::{ClientSeries, MetricFormat, MetricValue, Series};
use prometheus::proto::{Counter, Gauge, LabelPair, Metric, MetricFamily, MetricType};
use prometheus::{Encoder as _, TextEncoder};

use crate::client_metrics::ClientFamilies;

/// The `Content-Type` of the Prometheus text format.
pub(crate) const PROMETHEUS_CONTENT_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";

/// Metric families, sorted by name.
#[derive(Default)]
pub(crate) struct Exposition {
    families: SortedMap<String, (MetricType, &'static str, Vec<Metric>)>,
    clients: ClientFamilies,
}

impl Exposition {
    /// Adds a node's metrics. If `node` is given, each series gets a `node_id` label.
    pub(crate) fn add(&mut self, series: &[Series], node: Option<NodeId>) {
        let node_label = node.map(|node| ("node_id", node.to_string()));
        for Series { metric, tags, value } in series {
            let labels: Vec<(&str, &str)> =
                node_label.iter().chain(tags).map(|(name, value)| (*name, value.as_str())).collect();
            let name = metric.exposed();
            match value {
                MetricValue::Number(number) => {
                    let kind = if metric.counts() { MetricType::COUNTER } else { MetricType::GAUGE };
                    self.push(name, kind, metric.doc, &labels, *number);
                }
                // A string value becomes a label, as in the exporter's rules.
                MetricValue::Text(word) => {
                    let labels: Vec<_> = labels.into_iter().chain([("current_state", *word)]).collect();
                    self.push(name, MetricType::GAUGE, metric.doc, &labels, 1.0);
                }
                MetricValue::Times { count, quantiles, .. } => {
                    let count_help = "The number of samples.";
                    self.push(
                        format!("{name}_count"),
                        MetricType::COUNTER,
                        count_help,
                        &labels,
                        *count as f64,
                    );
                    for (quantile, time) in quantiles {
                        let labels: Vec<_> =
                            labels.iter().copied().chain([("quantile", *quantile)]).collect();
                        self.push(name.clone(), MetricType::GAUGE, metric.doc, &labels, *time);
                    }
                }
            }
            debug_assert!(metric.shape != MetricFormat::Text || matches!(value, MetricValue::Text(_)));
        }
    }

    /// Like [`Exposition::add`], for the metrics that a broker's clients pushed.
    pub(crate) fn add_clients(&mut self, series: Vec<ClientSeries>, node: Option<NodeId>) {
        self.clients.add(series, node);
    }

    fn push(
        &mut self,
        name: String,
        kind: MetricType,
        doc: &'static str,
        labels: &[(&str, &str)],
        value: f64,
    ) {
        let labels = labels.iter().map(|(name, value)| {
            let mut label = LabelPair::default();
            label.set_name(name.replace('-', "_"));
            label.set_value((*value).to_owned());
            label
        });
        let mut metric = Metric::from_label(labels.collect());
        if kind == MetricType::COUNTER {
            let mut counter = Counter::default();
            counter.set_value(value);
            metric.set_counter(counter);
        } else {
            let mut gauge = Gauge::default();
            gauge.set_value(value);
            metric.set_gauge(gauge);
        }
        self.families.entry(name).or_insert_with(|| (kind, doc, Vec::new())).2.push(metric);
    }

    /// Renders all metrics in the text format.
    pub(crate) fn text(mut self) -> Result<String, String> {
        for (name, is_counter, values) in std::mem::take(&mut self.clients).families() {
            // A client metric must not override a broker metric with the same name.
            if self.families.contains_key(&name) {
                continue;
            }
            let kind = if is_counter { MetricType::COUNTER } else { MetricType::GAUGE };
            for (labels, value) in values {
                let labels: Vec<_> =
                    labels.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
                self.push(name.clone(), kind, "Pushed by clients.", &labels, value);
            }
        }
        let families: Vec<_> = self
            .families
            .into_iter()
            .map(|(name, (kind, doc, metrics))| {
                let mut family = MetricFamily::default();
                family.set_name(name);
                family.set_help(doc.to_owned());
                family.set_field_type(kind);
                family.set_metric(metrics);
                family
            })
            .collect();
        let mut text = Vec::new();
        TextEncoder::new().encode(&families, &mut text).map_err(|error| error.to_string())?;
        String::from_utf8(text).map_err(|error| error.to_string())
    }
}
