//! Passes a simulated run to the analyzer.
//!
//! The analyzer knows a real client by the world's inputs and outputs. A simulated client is inside
//! the world, so its messages occur in the middle of an instant. The observer splits the instant
//! at each message, and presents the message as an input or an output.

use std::sync::Arc;

use klamm_common::{EventId, TraceEvent};
use klamm_diagnosis::{Analyzer, Finding};
use klamm_sim_client::ClientEvent;
use klamm_world::{ClientMessage, Input, Output, World};

/// An analysis that includes the world's simulated clients.
#[derive(Debug)]
pub(super) struct Observer {
    analyzer: Analyzer,
    /// The number of inputs and timers that the world has handled.
    pub(super) instants: u64,
}

/// A part of an instant. Only the first part has the instant's input.
struct Part<'a> {
    input: Option<Input>,
    events: &'a [Arc<TraceEvent>],
}

impl Part<'_> {
    /// Removes and returns the input and the events up to an event id.
    fn take_through(&mut self, last_event: u64) -> Self {
        let count = self.events.partition_point(|event| event.id.0 <= last_event);
        let (earlier, later) = self.events.split_at(count);
        self.events = later;
        Self { input: self.input.take(), events: earlier }
    }
}

impl Observer {
    pub(super) fn attach(world: &mut World) -> Self {
        world.listen_to_trace(true);
        world.take_client_traffic();
        Self { analyzer: Analyzer::new(EventId(0)), instants: 0 }
    }

    /// Observes an instant, with each message of a simulated client in its place among the events.
    pub(super) fn observe(&mut self, world: &mut World, input: Option<Input>, outputs: &[Output]) {
        self.instants += 1;
        let events = world.take_buffered_events();
        let mut rest = Part { input, events: &events };
        for traffic in world.take_client_traffic() {
            let before = rest.take_through(traffic.events_before);
            match traffic.message {
                ClientMessage::Sent(sent) => {
                    self.observe_part(world, before, &[]);
                    self.observe_part(world, Part { input: Some(*sent), events: &[] }, &[]);
                }
                ClientMessage::Received(event) => self.observe_received(world, before, *event),
            }
        }
        self.observe_part(world, rest, outputs);
    }

    pub(super) fn into_findings(self) -> Vec<Finding> {
        self.analyzer.finish(None).findings
    }

    /// Observes what a client has received, after the part of the instant that caused it.
    fn observe_received(&mut self, world: &World, cause: Part<'_>, event: ClientEvent) {
        match event {
            // The analyzer attributes an output to a fault among the events that it gets with it.
            ClientEvent::Disconnected(connection) => {
                self.observe_part(world, cause, &[Output::Close { connection }]);
            }
            ClientEvent::Response { connection, correlation_id, response } => {
                self.observe_part(world, cause, &[]);
                self.analyzer.observe_response(world, connection, correlation_id, &response);
            }
            _ => self.observe_part(world, cause, &[]),
        }
    }

    fn observe_part(&mut self, world: &World, part: Part<'_>, outputs: &[Output]) {
        self.analyzer.observe(world, part.input, part.events, outputs);
    }
}
