//! Tracks the inputs and outputs of a mirrored cluster.

use std::collections::{BTreeMap, BTreeSet};

use klamm_node::ConnectionId;
use klamm_world::{Input, Output};

/// The cluster activity that the runner must wait for or report.
#[derive(Debug, Default)]
pub(super) struct Seen {
    /// The correlation id of the request that is being sent.
    pub(super) expected: Option<i32>,
    /// The requests that the cluster has received, with their connections, until they complete.
    pub(super) taken: BTreeMap<i32, ConnectionId>,
    /// The requests whose responses were sent but have not arrived here yet.
    pub(super) answered: BTreeSet<i32>,
    /// The requests that were handled without a response.
    pub(super) unanswered: BTreeSet<i32>,
    /// The connection that the last expected request arrived on.
    pub(super) came_by: Option<ConnectionId>,
    /// The connections that the cluster closed, until the close is observed here.
    pub(super) closed: BTreeSet<ConnectionId>,
    /// All connections that the cluster has ever closed.
    pub(super) over: BTreeSet<ConnectionId>,
    /// The connections whose disconnect the cluster has noticed.
    pub(super) gone: BTreeSet<ConnectionId>,
    pub(super) trouble: Vec<String>,
    pub(super) refusals: Vec<String>,
}

impl Seen {
    pub(super) fn see(&mut self, input: &Input, outputs: &[Output]) {
        match input {
            Input::Request(request) => {
                if self.expected.take_if(|expected| *expected == request.correlation_id).is_some() {
                    self.came_by = Some(request.connection);
                }
                self.taken.insert(request.correlation_id, request.connection);
            }
            Input::Disconnect { connection } => {
                self.gone.insert(*connection);
            }
            _ => {}
        }
        for output in outputs {
            match output {
                Output::Response { correlation_id, .. } | Output::Damaged { correlation_id, .. } => {
                    self.answered.insert(*correlation_id);
                }
                Output::NoResponse { correlation_id, .. } => {
                    self.unanswered.insert(*correlation_id);
                }
                Output::Close { connection } => {
                    self.closed.insert(*connection);
                    self.over.insert(*connection);
                }
                Output::NodeFailed { node, message } => {
                    self.trouble.push(format!("node {node} failed: {message}"));
                }
                Output::FaultRefused { error, .. } => self.refusals.push(error.to_string()),
                Output::Stalled(stall) => self.trouble.push(stall.to_string()),
                Output::NodeStarted { .. }
                | Output::NodeStopped { .. }
                | Output::LoginRefused { .. }
                | Output::KeyMissing { .. } => {}
            }
        }
    }
}
