//! The world's API for message capture.

use klamm_common::{NodeId, Timestamp};

use super::World;
use crate::capture::CapturedMessage;
use crate::event::Event;
use crate::fault::CutMode;

impl World {
    /// Starts capturing network messages. Traffic in skipped idle time ([`World::skip_idle`]) is
    /// not captured.
    pub fn watch_network(&mut self) {
        self.capture.get_or_insert_default();
    }

    /// Lets a [fork](World::fork) of `original` capture the further messages that it would.
    pub fn continue_capture_of(&mut self, original: &Self) {
        self.capture = original.capture.as_ref().map(|capture| Box::new(capture.continuation()));
    }

    /// Stops capturing messages and discards those already captured.
    pub fn ignore_network(&mut self) {
        self.capture = None;
    }

    /// Drains the messages captured since the last call. If there were too many, only the newest
    /// are kept. The result is empty unless [`World::watch_network`] was called.
    pub fn take_captured_messages(&mut self) -> Vec<CapturedMessage> {
        self.capture.as_mut().map(|capture| std::mem::take(&mut capture.messages).into()).unwrap_or_default()
    }

    pub(crate) fn capture_message(
        &mut self,
        from: NodeId,
        to: NodeId,
        event: &Event,
        arrives: Result<Timestamp, CutMode>,
    ) {
        let now = self.now();
        if let Some(capture) = &mut self.capture {
            capture.capture(now, arrives, (from, to), event);
        }
    }
}
