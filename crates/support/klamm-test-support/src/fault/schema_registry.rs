//! The builder for faults of the Schema Registry.

use std::time::Duration;

use klamm_types::Error;
use klamm_types::fault::{Fault, SchemaRegistryAction, SchemaRegistryMatch};

use super::{FaultHandle, FaultTarget, inject, owned};

/// A builder for a fault of the Schema Registry. Add filters to select requests, then call an
/// action method to inject the fault. Without a count, it applies until it is healed.
///
/// # Errors
///
/// The action methods return an error if the cluster has no registry or a value is invalid.
#[derive(Debug, Clone)]
#[must_use = "a rule has no effect until an action is called, such as status() or down()"]
pub struct SchemaRegistryRule<'a> {
    pub(super) target: &'a dyn FaultTarget,
    pub(super) filter: SchemaRegistryMatch,
    pub(super) must_fire: bool,
}

#[expect(clippy::missing_errors_doc, reason = "errors are documented on the type")]
impl<'a> SchemaRegistryRule<'a> {
    /// Matches only requests with this HTTP method, such as `POST`.
    pub fn method(mut self, method: &str) -> Self {
        self.filter.method = Some(method.to_ascii_uppercase().into());
        self
    }

    /// Matches only requests whose path starts with this prefix, such as `/schemas/ids/`.
    pub fn path(mut self, prefix: &str) -> Self {
        self.filter.path = Some(owned(prefix));
        self
    }

    /// Matches only requests with this user name in their Basic credentials.
    pub fn user(mut self, name: &str) -> Self {
        self.filter.user = Some(owned(name));
        self
    }

    /// Affects only the `n`th matching request, counted from 1.
    pub fn nth(mut self, n: u32) -> Self {
        self.filter.skip = n.saturating_sub(1);
        self.filter.count = Some(n.min(1));
        self
    }

    /// Skips this many matching requests first.
    pub const fn skip(mut self, count: u32) -> Self {
        self.filter.skip = count;
        self
    }

    /// Affects only this many matching requests.
    pub const fn first(mut self, count: u32) -> Self {
        self.filter.count = Some(count);
        self
    }

    /// Closes the connection without handling the request.
    #[track_caller]
    pub fn down(self) -> Result<FaultHandle<'a>, Error> {
        self.inject(SchemaRegistryAction::Down)
    }

    /// Delays the request by this much cluster time.
    #[track_caller]
    pub fn delay(self, by: Duration) -> Result<FaultHandle<'a>, Error> {
        self.inject(SchemaRegistryAction::Delay(by))
    }

    /// Responds with this HTTP status, such as 429 or 503, without handling the request.
    #[track_caller]
    pub fn status(self, status: u16) -> Result<FaultHandle<'a>, Error> {
        self.inject(SchemaRegistryAction::Status(status))
    }

    /// Lets the test pass although this fault never fired.
    pub const fn may_not_fire(mut self) -> Self {
        self.must_fire = false;
        self
    }

    #[track_caller]
    fn inject(self, action: SchemaRegistryAction) -> Result<FaultHandle<'a>, Error> {
        Ok(inject(self.target, Fault::SchemaRegistry(self.filter.then(action)))?
            .with_must_fire(self.must_fire))
    }
}
