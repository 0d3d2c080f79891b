//! The words of faults of requests.
//!
//! Written from klamm's own tables by
//! `KLAMM_WRITE_DOCS=1 cargo test -p klamm-http words`.

use std::time::Duration;

use super::handle::FaultHandle;
use super::names::ErrorCode;
use super::request::RequestRule;
use crate::error::Error;
use crate::ids::BrokerId;
use crate::line::{named, quoted, time};

#[expect(clippy::missing_errors_doc, reason = "the type says it once for all")]
impl<'a> RequestRule<'a> {
    /// From clients only.
    pub fn from_clients(self) -> Self {
        self.with("from", "clients")
    }

    /// From brokers and controllers only.
    pub fn from_nodes(self) -> Self {
        self.with("from", "nodes")
    }

    /// From this broker or controller.
    pub fn from_node(self, node: impl Into<BrokerId>) -> Self {
        self.with("from", node.into().0)
    }

    /// To this node.
    pub fn to(self, value: impl Into<BrokerId>) -> Self {
        self.with("to", value.into().0)
    }

    /// With this client.id.
    pub fn client_id(self, value: &str) -> Self {
        self.with("client", quoted(value))
    }

    /// About this topic.
    pub fn topic(self, value: &str) -> Self {
        self.with("topic", quoted(value))
    }

    /// About this partition.
    pub fn partition(self, topic: &str, partition: i32) -> Self {
        self.with("of", named(topic, partition))
    }

    /// Only the nth that fits.
    pub fn nth(self, value: u32) -> Self {
        self.with("nth", value)
    }

    /// So many that fit pass first.
    pub fn skip(self, value: u32) -> Self {
        self.with("skip", value)
    }

    /// So many are hit (all).
    pub fn first(self, value: u32) -> Self {
        self.with("first", value)
    }

    /// Each is hit with this chance.
    pub fn chance_percent(self, percent: u32) -> Self {
        self.with("chance", f64::from(percent) / 100.0)
    }

    /// They never arrive, and their connections have gone silent.
    #[track_caller]
    pub fn drop_request(self) -> Result<FaultHandle<'a>, Error> {
        self.then("do", "drop")
    }

    /// They are handled, and their answers are lost: a lost acknowledgement.
    #[track_caller]
    pub fn drop_answer(self) -> Result<FaultHandle<'a>, Error> {
        self.then("do", "drop-answer")
    }

    /// They wait until the fault is healed, and then arrive.
    #[track_caller]
    pub fn hold(self) -> Result<FaultHandle<'a>, Error> {
        self.then("do", "hold")
    }

    /// They are handled, and their answers wait until the fault is healed.
    #[track_caller]
    pub fn hold_answer(self) -> Result<FaultHandle<'a>, Error> {
        self.then("do", "hold-answer")
    }

    /// Their connections are closed before they are handled.
    #[track_caller]
    pub fn close_before(self) -> Result<FaultHandle<'a>, Error> {
        self.then("do", "close-before")
    }

    /// Their connections are closed after they are handled, without an answer.
    #[track_caller]
    pub fn close_after(self) -> Result<FaultHandle<'a>, Error> {
        self.then("do", "close-after")
    }

    /// It is not handled, and answered with this error.
    #[track_caller]
    pub fn error(self, value: ErrorCode) -> Result<FaultHandle<'a>, Error> {
        self.then("answer", value.name())
    }

    /// It arrives so much later.
    #[track_caller]
    pub fn delay(self, value: Duration) -> Result<FaultHandle<'a>, Error> {
        self.then("delay", time(value))
    }

    /// Its answer leaves so much later.
    #[track_caller]
    pub fn delay_answer(self, value: Duration) -> Result<FaultHandle<'a>, Error> {
        self.then("delay-answer", time(value))
    }

    /// Only so many bytes of its answer arrive; then its connection is closed.
    #[track_caller]
    pub fn truncate_answer(self, value: u32) -> Result<FaultHandle<'a>, Error> {
        self.then("truncate", value)
    }

    /// This byte of its answer is flipped.
    #[track_caller]
    pub fn corrupt_answer(self, value: u32) -> Result<FaultHandle<'a>, Error> {
        self.then("corrupt", value)
    }

    /// Its answer says that the client was throttled for so long.
    #[track_caller]
    pub fn throttle(self, value: Duration) -> Result<FaultHandle<'a>, Error> {
        self.then("throttle", time(value))
    }

    /// Its name, for `heal` and `fired`.
    pub fn named(self, value: &str) -> Self {
        self.with("as", quoted(value))
    }

    /// It is no failure that it never fires.
    pub fn may_not_fire(self) -> Self {
        self.with("may-not-fire", "#true")
    }
}
