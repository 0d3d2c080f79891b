//! Tracks the inputs and outputs of a mirrored cluster.

use klamm_common::ConnectionId;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_world::{Input, Output};

/// The cluster activity that the runner must wait for or report.
#[derive(Debug, Default)]
pub(super) struct Observed {
    /// The correlation id of the request that is being sent.
    pub(super) expected: Option<i32>,
    /// The requests that the cluster has received, with their connections, until they complete.
    pub(super) received: SortedMap<i32, ConnectionId>,
    /// The requests whose responses were sent but have not arrived here yet.
    pub(super) responded: SortedSet<i32>,
    /// The requests that were handled without a response.
    pub(super) without_response: SortedSet<i32>,
    /// The connection that the last expected request arrived on.
    pub(super) last_connection: Option<ConnectionId>,
    /// The connections that the cluster closed, until the close is observed here.
    pub(super) closed: SortedSet<ConnectionId>,
    /// All connections that the cluster has ever closed.
    pub(super) ever_closed: SortedSet<ConnectionId>,
    /// The connections whose disconnect the cluster has noticed.
    pub(super) disconnected: SortedSet<ConnectionId>,
    pub(super) problems: Vec<String>,
    pub(super) rejected_faults: Vec<String>,
}

impl Observed {
    pub(super) fn observe(&mut self, input: &Input, outputs: &[Output]) {
        match input {
            Input::Request(request) => {
                if self.expected.take_if(|expected| *expected == request.correlation_id).is_some() {
                    self.last_connection = Some(request.connection);
                }
                self.received.insert(request.correlation_id, request.connection);
            }
            Input::Disconnect { connection } => {
                self.disconnected.insert(*connection);
            }
            _ => {}
        }
        for output in outputs {
            match output {
                Output::Response { correlation_id, .. } | Output::Damaged { correlation_id, .. } => {
                    self.responded.insert(*correlation_id);
                }
                Output::NoResponse { correlation_id, .. } => {
                    self.without_response.insert(*correlation_id);
                }
                Output::Close { connection } => {
                    self.closed.insert(*connection);
                    self.ever_closed.insert(*connection);
                }
                Output::NodeFailed { node, message } => {
                    self.problems.push(format!("node {node} failed: {message}"));
                }
                Output::FaultRefused { error, .. } => self.rejected_faults.push(error.to_string()),
                Output::Stalled(stall) => self.problems.push(stall.to_string()),
                Output::NodeStarted { .. }
                | Output::NodeStopped { .. }
                | Output::LoginRefused { .. }
                | Output::KeyMissing { .. } => {}
            }
        }
    }
}
