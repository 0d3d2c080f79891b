//! Endpoints for Prometheus scrapes and for reading single metrics.

use hyper::StatusCode;
use klamm_common::NodeId;
use klamm_diagnosis::report::views::Measured;
use klamm_world::{MetricError, NodeRole, World};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::prometheus_format::{Exposition, PROMETHEUS_CONTENT_TYPE};
use crate::request::ApiRequest;
use crate::route::{NoFields, Reply, ResponseFormat, Route, get, query, query_json};

/// A scrape target in the format of Prometheus HTTP service discovery.
#[derive(Debug, Serialize, JsonSchema)]
struct Target {
    /// The target's address as `host:port`.
    targets: [String; 1],
    labels: Labels,
}

/// The labels that Prometheus adds to every series of a target. They are the labels of Strimzi's
/// pods, which Strimzi's dashboards query.
#[derive(Debug, Serialize, JsonSchema)]
struct Labels {
    #[serde(rename = "__metrics_path__")]
    path: String,
    instance: String,
    namespace: &'static str,
    strimzi_io_cluster: &'static str,
    strimzi_io_name: &'static str,
    kubernetes_pod_name: String,
    pod: String,
}

impl Target {
    fn new(host: &str, path: String, name: &'static str, pod: String) -> Self {
        let labels = Labels {
            path,
            instance: pod.clone(),
            namespace: "klamm",
            strimzi_io_cluster: "klamm",
            strimzi_io_name: name,
            kubernetes_pod_name: pod.clone(),
            pod,
        };
        Self { targets: [host.to_owned()], labels }
    }
}

fn targets(hosted: &HostedCluster, request: &ApiRequest) -> Vec<Target> {
    let nodes = hosted.server().inspect(World::nodes);
    let node = |node: NodeId| {
        Target::new(&request.host, format!("/metrics/{node}"), "klamm-kafka", format!("klamm-kafka-{node}"))
    };
    let exporter = ("klamm-kafka-exporter", "klamm-kafka-exporter-0".to_owned());
    let exporter = Target::new(&request.host, "/metrics/exporter".to_owned(), exporter.0, exporter.1);
    nodes.into_iter().map(|status| node(status.node)).chain([exporter]).collect()
}

fn all_metrics(hosted: &HostedCluster) -> Exposition {
    // Client metrics can be large, so render them after releasing the cluster's lock.
    let (nodes, exporter) = hosted.server().inspect(|world| {
        let node_metrics = |node| (node, world.metrics(node), world.client_metrics(node));
        let nodes: Vec<_> = world.nodes().iter().map(|status| node_metrics(status.node)).collect();
        (nodes, world.exporter_metrics())
    });
    let mut exposition = Exposition::default();
    for (node, series, client_series) in nodes {
        exposition.add(&series.unwrap_or_default(), Some(node));
        exposition.add_clients(client_series.unwrap_or_default(), Some(node));
    }
    exposition.add(&exporter, None);
    exposition
}

fn node_metrics(hosted: &HostedCluster, request: &ApiRequest) -> Result<Exposition, ApiError> {
    let id = NodeId(request.int_path_param(0, "the node id")?);
    let read = |world: &World| (world.metrics(id), world.client_metrics(id), world.nodes());
    let (series, client_series, nodes) = hosted.server().inspect(read);
    let Some(status) = nodes.iter().find(|status| status.node == id) else {
        let ids: Vec<_> = nodes.iter().map(|status| status.node.to_string()).collect();
        let message = format!("node {id} does not exist; the nodes are {}", ids.join(", "));
        return Err(ApiError::not_found("BROKER_ID_NOT_REGISTERED", message));
    };
    let series = series.ok_or_else(|| {
        let role = if status.role == NodeRole::Broker { "broker" } else { "controller" };
        let message = format!("{role} {id} is {} and cannot be scraped", status.state);
        ApiError::new(StatusCode::SERVICE_UNAVAILABLE, "NODE_DOWN", message)
    })?;
    let mut exposition = Exposition::default();
    exposition.add(&series, None);
    exposition.add_clients(client_series.unwrap_or_default(), None);
    Ok(exposition)
}

/// Creates a route that Prometheus scrapes.
fn scrape(
    path: &'static str,
    name: &'static str,
    doc: &'static str,
    run: impl Fn(&HostedCluster, &ApiRequest) -> Result<Exposition, ApiError> + Send + Sync + 'static,
) -> Route {
    query::<NoFields>(("GET", path), name, doc, ResponseFormat::Text, move |hosted, request, _| {
        // Fail the scrape if the cluster is no longer running, so that alerts fire.
        hosted.running_server()?;
        let text = run(hosted, request)?.text().map_err(ApiError::invalid)?;
        Ok(Reply::Text(PROMETHEUS_CONTENT_TYPE, text))
    })
}

/// The selection of metrics.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct MetricsQuery {
    /// Lists only the metrics with these comma-separated names.
    names: Option<String>,
}

/// The filter for a metric.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct MetricQuery {
    /// Returns only this node's value.
    node: Option<i32>,
}

fn to_api_error(error: &MetricError) -> ApiError {
    match error {
        MetricError::Unknown { .. } => ApiError::not_found("METRIC_NOT_FOUND", error.to_string()),
        _ => ApiError::invalid(error.to_string()),
    }
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        scrape(
            "/metrics",
            "metrics",
            "Returns the metrics of all running nodes in Prometheus format, with a `node_id` label, \
             and the `kafka_exporter` metrics.",
            |hosted, _| Ok(all_metrics(hosted)),
        ),
        get(
            ("GET", "/metrics/targets"),
            "metricTargets",
            "Lists a scrape target for each node, for Prometheus's `http_sd_configs`.",
            |hosted, request| Ok(targets(hosted, request)),
        ),
        scrape(
            "/metrics/exporter",
            "exporterMetrics",
            "Returns topic, partition and group metrics in the format of `kafka_exporter`.",
            |hosted, _| {
                let mut exposition = Exposition::default();
                exposition.add(&hosted.server().inspect(World::exporter_metrics), None);
                Ok(exposition)
            },
        ),
        scrape(
            "/metrics/{node}",
            "nodeMetrics",
            "Returns one node's metrics in Prometheus format. Responds with status 503 if the node is \
             not running.",
            node_metrics,
        ),
        query_json(
            ("GET", "/v1/metrics"),
            "allMetrics",
            "Lists all metrics that currently have a value, by their Kafka names.",
            |hosted, _, MetricsQuery { names }: MetricsQuery| {
                let mut metrics = hosted.server().inspect(klamm_diagnosis::report::views::metrics);
                if let Some(names) = names {
                    metrics.retain(|metric| names.split(',').any(|name| name == metric.name));
                }
                Ok(metrics)
            },
        ),
        query_json(
            ("GET", "/v1/metrics/{metric}"),
            "metric",
            "Returns a metric by its Kafka name, such as `UnderReplicatedPartitions` or \
             `MessagesInPerSec,topic=orders`.",
            |hosted, request, filter: MetricQuery| {
                let measured = hosted
                    .server()
                    .inspect(|world| world.metric(request.path_param(0), filter.node.map(NodeId)));
                let measured = measured.map_err(|error| to_api_error(&error))?;
                Ok(Measured::from(measured))
            },
        ),
    ]
}
