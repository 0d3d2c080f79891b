//! The metrics that clients push to a broker (KIP-714), under the names that the clients use.

use klamm_common::NodeId;

use crate::node::Node;
use crate::world::World;

/// One series that a client pushed.
#[derive(Debug, Clone, PartialEq)]
pub struct ClientSeries {
    /// The metric name chosen by the client, such as
    /// `org.apache.kafka.producer.connection.creation.total`.
    pub name: String,
    /// The labels that identify the client.
    pub whose: Vec<(String, String)>,
    /// The labels that the client attached.
    pub labels: Vec<(String, String)>,
    pub value: f64,
    /// Whether the series is a monotonic counter.
    pub counts: bool,
}

impl World {
    /// Returns the metrics that clients recently pushed to a broker, in a stable order, or `None`
    /// if the node is not a running broker.
    pub fn client_metrics(&self, node: NodeId) -> Option<Vec<ClientSeries>> {
        let slot = &self.slots[self.slot(node)?];
        let Some(Node::Broker(broker)) = slot.node.as_ref().filter(|_| slot.inbox.paused.is_none()) else {
            return None;
        };
        let mut all = Vec::new();
        for (instance, client) in broker.client_metrics(slot.clocks.wall(self.now()).millis()) {
            let client_labels = [
                ("client_id", &*client.client_id),
                ("client_instance_id", &instance),
                ("client_software_name", &client.software_name),
                ("client_software_version", &client.software_version),
            ];
            let client_labels =
                client_labels.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec();
            all.extend(client.series.iter().map(|((name, labels), (value, is_counter))| ClientSeries {
                name: name.clone(),
                whose: client_labels.clone(),
                labels: labels.clone(),
                value: *value,
                counts: *is_counter,
            }));
        }
        Some(all)
    }
}
