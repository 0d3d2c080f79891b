//! The builder for request faults: filters first, then an action.

use std::time::Duration;

use klamm_types::fault::{Chance, RequestAction, RequestMatch, SentRequest};
use klamm_types::{BrokerId, Error, ErrorCode};

use super::{FaultHandle, FaultTarget, block_on, inject, owned};

/// A builder for a request fault. Add filters to select requests, then call an action method to
/// inject the fault. A request must match every filter.
///
/// # Errors
///
/// The action methods return an error if the rule refers to a node or an API that does not
/// exist.
#[derive(Debug, Clone)]
#[must_use = "a rule has no effect until an action is called, such as error() or drop_response()"]
pub struct RequestRule<'a> {
    pub(super) target: &'a dyn FaultTarget,
    pub(super) filter: RequestMatch,
    pub(super) must_fire: bool,
}

#[expect(clippy::missing_errors_doc, reason = "errors are documented on the type")]
impl<'a> RequestRule<'a> {
    /// Matches only requests with this `client.id`.
    pub fn client_id(self, client_id: &str) -> Self {
        self.with(|on| on.client_id(owned(client_id)))
    }

    /// Matches only requests that name this group, such as JoinGroup and OffsetCommit.
    pub fn group(self, group: &str) -> Self {
        self.with(|on| on.group(owned(group)))
    }

    /// Matches only requests that name this transactional id, such as Produce and EndTxn.
    pub fn transactional_id(self, transactional_id: &str) -> Self {
        self.with(|on| on.transactional_id(owned(transactional_id)))
    }

    /// Matches only requests from clients.
    pub fn from_clients(self) -> Self {
        self.with(RequestMatch::from_clients)
    }

    /// Matches only requests from brokers and controllers.
    pub fn from_nodes(self) -> Self {
        self.with(RequestMatch::from_nodes)
    }

    /// Matches requests from clients, brokers and controllers.
    pub fn from_any(self) -> Self {
        self.with(RequestMatch::from_any)
    }

    /// Matches only requests from this broker or controller.
    pub fn from_node(self, node: impl Into<BrokerId>) -> Self {
        self.with(|on| on.from_node(node.into().node()))
    }

    /// Matches only requests to this broker or controller.
    pub fn to(self, node: impl Into<BrokerId>) -> Self {
        self.with(|on| on.to(node.into().node()))
    }

    /// Matches only requests that include this topic.
    pub fn topic(self, topic: &str) -> Self {
        self.with(|on| on.topic(owned(topic)))
    }

    /// Matches only requests that include this partition.
    pub fn partition(self, topic: &str, partition: i32) -> Self {
        self.with(|on| on.partition(owned(topic), partition))
    }

    /// Fires only on the `n`th matching request, counted from 1.
    pub fn nth(self, n: u32) -> Self {
        self.with(|on| on.nth(n))
    }

    /// Lets `count` matching requests through before the fault fires.
    pub const fn skip(mut self, count: u32) -> Self {
        self.filter.skip = count;
        self
    }

    /// Fires only on the first `count` matching requests.
    pub fn first(self, count: u32) -> Self {
        self.with(|on| on.first(count))
    }

    /// Fires on each matching request with a probability of `percent` percent.
    pub fn chance_percent(self, percent: u32) -> Self {
        self.with(|on| on.chance(Chance::percent(percent)))
    }

    /// Lets the test pass although this fault never fired.
    pub const fn may_not_fire(mut self) -> Self {
        self.must_fire = false;
        self
    }

    /// Returns this error for the topic, partition or group that the rule names, or for all if it
    /// names none, without handling them. The rest of the request is handled normally.
    #[track_caller]
    pub fn error(self, error: ErrorCode) -> Result<FaultHandle<'a>, Error> {
        self.then(RequestAction::Error(error))
    }

    /// Like [`Self::error`], but handles the whole request first, as a real `REQUEST_TIMED_OUT`
    /// does. A Produce request counts only if it wrote to the rule's topic.
    #[track_caller]
    pub fn error_after(self, error: ErrorCode) -> Result<FaultHandle<'a>, Error> {
        let mut fault = self.filter.then(RequestAction::Error(error));
        fault.errors_after_handling = true;
        Ok(inject(self.target, fault)?.with_must_fire(self.must_fire))
    }

    /// Delays the request by `by` before it reaches the node.
    #[track_caller]
    pub fn delay(self, by: Duration) -> Result<FaultHandle<'a>, Error> {
        self.then(RequestAction::Delay(by))
    }

    /// Handles the request immediately, but delays the response by `by`.
    #[track_caller]
    pub fn delay_response(self, by: Duration) -> Result<FaultHandle<'a>, Error> {
        self.then(RequestAction::DelayResponse(by))
    }

    /// Drops the request without handling it. The connection stays open but goes silent.
    #[track_caller]
    pub fn drop_request(self) -> Result<FaultHandle<'a>, Error> {
        self.then(RequestAction::Drop)
    }

    /// Handles the request but drops the response, which simulates a lost acknowledgement. The
    /// connection stays open but goes silent.
    #[track_caller]
    pub fn drop_response(self) -> Result<FaultHandle<'a>, Error> {
        self.then(RequestAction::DropResponse)
    }

    /// Holds the request until the fault is healed.
    #[track_caller]
    pub fn hold(self) -> Result<FaultHandle<'a>, Error> {
        self.then(RequestAction::Hold)
    }

    /// Handles the request, but holds the response until the fault is healed.
    #[track_caller]
    pub fn hold_response(self) -> Result<FaultHandle<'a>, Error> {
        self.then(RequestAction::HoldResponse)
    }

    /// Closes the connection without handling the request.
    #[track_caller]
    pub fn close_before(self) -> Result<FaultHandle<'a>, Error> {
        self.then(RequestAction::CloseBefore)
    }

    /// Handles the request, then closes the connection instead of responding.
    #[track_caller]
    pub fn close_after(self) -> Result<FaultHandle<'a>, Error> {
        self.then(RequestAction::CloseAfter)
    }

    /// Handles the request, sends only the first `bytes` bytes of the response frame, then closes
    /// the connection.
    #[track_caller]
    pub fn truncate_response(self, bytes: u32) -> Result<FaultHandle<'a>, Error> {
        self.then(RequestAction::Truncate { bytes })
    }

    /// Handles the request, but flips all bits of one byte of the response. `byte` is the position
    /// after the length prefix and correlation id.
    #[track_caller]
    pub fn corrupt_response(self, byte: u32) -> Result<FaultHandle<'a>, Error> {
        self.then(RequestAction::Corrupt { byte, mask: 0 })
    }

    /// Handles the request and throttles the client for `by`, which the response reports in
    /// `throttle_time_ms`.
    #[track_caller]
    pub fn throttle(self, by: Duration) -> Result<FaultHandle<'a>, Error> {
        self.then(RequestAction::Throttle(by))
    }

    /// Applies any action, using the action type that scenarios and the simulator also use.
    #[track_caller]
    pub fn then(self, action: RequestAction) -> Result<FaultHandle<'a>, Error> {
        Ok(inject(self.target, self.filter.then(action))?.with_must_fire(self.must_fire))
    }

    /// Returns the matching requests that clients have sent, oldest first. Omits the requests
    /// before the last `Cluster::clear_findings`.
    ///
    /// This replays the cluster's recording, and blocks until that is done.
    ///
    /// # Errors
    ///
    /// Returns an error if the list would be incomplete, or if a filter applies only to
    /// faults, as `nth` does.
    pub fn requests(&self) -> Result<Vec<SentRequest>, Error> {
        self.wait_for_requests_blocking(0, Duration::ZERO)
    }

    /// Waits until [`Self::requests`] has at least `count` requests, and returns all of them.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Timeout`] after `timeout`, or an error of [`Self::requests`].
    pub async fn wait_for_requests(&self, count: u64, timeout: Duration) -> Result<Vec<SentRequest>, Error> {
        self.target.wait_for_requests(&self.filter, count, timeout).await
    }

    /// Like [`Self::wait_for_requests`], but blocks.
    ///
    /// # Errors
    ///
    /// See [`Self::wait_for_requests`].
    pub fn wait_for_requests_blocking(
        &self,
        count: u64,
        timeout: Duration,
    ) -> Result<Vec<SentRequest>, Error> {
        block_on(self.wait_for_requests(count, timeout))
    }

    fn with(self, change: impl FnOnce(RequestMatch) -> RequestMatch) -> Self {
        Self { filter: change(self.filter), ..self }
    }
}
