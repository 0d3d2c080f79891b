//! Endpoints for Prometheus scrapes and for reading single metrics.

use hyper::StatusCode;
use klamm_node::NodeId;
use klamm_shapes::Measured;
use klamm_world::{MetricError, NodeRole, World};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::ask::Ask;
use crate::exposition::{Exposition, KIND};
use crate::refusal::Refusal;
use crate::route::{Answer, Nothing, Reply, Route, get, query};
use crate::served::Served;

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

fn targets(served: &Served, ask: &Ask) -> Vec<Target> {
    let nodes = served.server().look(World::nodes);
    let node = |node: NodeId| {
        Target::new(&ask.host, format!("/metrics/{node}"), "klamm-kafka", format!("klamm-kafka-{node}"))
    };
    let exporter = ("klamm-kafka-exporter", "klamm-kafka-exporter-0".to_owned());
    let exporter = Target::new(&ask.host, "/metrics/exporter".to_owned(), exporter.0, exporter.1);
    nodes.into_iter().map(|status| node(status.node)).chain([exporter]).collect()
}

fn all(served: &Served) -> Exposition {
    // Client metrics can be large, so render them after releasing the cluster's lock.
    let (nodes, exporter) = served.server().look(|world| {
        let of_node = |node| (node, world.metrics(node), world.client_metrics(node));
        let nodes: Vec<_> = world.nodes().iter().map(|status| of_node(status.node)).collect();
        (nodes, world.exporter_metrics())
    });
    let mut exposition = Exposition::default();
    for (node, series, of_clients) in nodes {
        exposition.add(&series.unwrap_or_default(), Some(node));
        exposition.add_clients(of_clients.unwrap_or_default(), Some(node));
    }
    exposition.add(&exporter, None);
    exposition
}

fn of_node(served: &Served, ask: &Ask) -> Result<Exposition, Refusal> {
    let id = NodeId(ask.number(0, "the node id")?);
    let look = |world: &World| (world.metrics(id), world.client_metrics(id), world.nodes());
    let (series, of_clients, nodes) = served.server().look(look);
    let Some(status) = nodes.iter().find(|status| status.node == id) else {
        let ids: Vec<_> = nodes.iter().map(|status| status.node.to_string()).collect();
        let message = format!("node {id} does not exist; the nodes are {}", ids.join(", "));
        return Err(Refusal::unknown("BROKER_ID_NOT_REGISTERED", message));
    };
    let series = series.ok_or_else(|| {
        let role = if status.role == NodeRole::Broker { "broker" } else { "controller" };
        let message = format!("{role} {id} is {} and cannot be scraped", status.state);
        Refusal::new(StatusCode::SERVICE_UNAVAILABLE, "NODE_DOWN", message)
    })?;
    let mut exposition = Exposition::default();
    exposition.add(&series, None);
    exposition.add_clients(of_clients.unwrap_or_default(), None);
    Ok(exposition)
}

/// Creates a route that Prometheus scrapes.
fn scrape(
    path: &'static str,
    name: &'static str,
    doc: &'static str,
    run: impl Fn(&Served, &Ask) -> Result<Exposition, Refusal> + Send + Sync + 'static,
) -> Route {
    query::<Nothing>(("GET", path), name, doc, Answer::Text, move |served, ask, _| {
        // Fail the scrape if the cluster is no longer running, so that alerts fire.
        served.alive()?;
        let text = run(served, ask)?.text().map_err(Refusal::invalid)?;
        Ok(Reply::Text(KIND, text))
    })
}

/// The filter for a metric.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Whose {
    /// Returns only this node's value.
    node: Option<i32>,
}

fn refused(error: &MetricError) -> Refusal {
    match error {
        MetricError::Unknown { .. } => Refusal::unknown("METRIC_NOT_FOUND", error.to_string()),
        _ => Refusal::invalid(error.to_string()),
    }
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        scrape(
            "/metrics",
            "metrics",
            "Returns the metrics of all running nodes in Prometheus format, with a `node_id` label, \
             and the `kafka_exporter` metrics.",
            |served, _| Ok(all(served)),
        ),
        get(
            ("GET", "/metrics/targets"),
            "metricTargets",
            "Lists a scrape target for each node, for Prometheus's `http_sd_configs`.",
            |served, ask| Ok(targets(served, ask)),
        ),
        scrape(
            "/metrics/exporter",
            "exporterMetrics",
            "Returns topic, partition and group metrics in the format of `kafka_exporter`.",
            |served, _| {
                let mut exposition = Exposition::default();
                exposition.add(&served.server().look(World::exporter_metrics), None);
                Ok(exposition)
            },
        ),
        scrape(
            "/metrics/{node}",
            "nodeMetrics",
            "Returns one node's metrics in Prometheus format. Responds with status 503 if the node is \
             not running.",
            of_node,
        ),
        get(
            ("GET", "/v1/metrics"),
            "allMetrics",
            "Lists all metrics that currently have a value, by their Kafka names.",
            |served, _| Ok(served.server().look(klamm_shapes::metrics)),
        ),
        query(
            ("GET", "/v1/metrics/{metric}"),
            "metric",
            "Returns a metric by its Kafka name, such as `UnderReplicatedPartitions` or \
             `MessagesInPerSec,topic=orders`.",
            Answer::Json(|generator| generator.subschema_for::<Measured>()),
            |served, ask, whose: Whose| {
                let measured =
                    served.server().look(|world| world.metric(ask.name(0), whose.node.map(NodeId)));
                let measured = measured.map_err(|error| refused(&error))?;
                crate::route::json(Measured::from(measured))
            },
        ),
    ]
}
