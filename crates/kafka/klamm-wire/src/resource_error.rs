//! Errors that fail some of a request's topics, partitions or groups, and not the others.
//!
//! [`ResourceError::take`] selects the resources that fail. [`remove_failed`] removes them from the
//! request, a broker handles the rest, and [`ResourceError::apply`] adds the error to its response.
//! The broker may be any Kafka broker.

mod edit;
mod level;
mod merge;
mod results;
mod scope;

use self::level::Level;
pub use self::scope::Scope;
use self::scope::Side;
use crate::error_response::error_response;
use crate::messages::ResponseKind;
use crate::{ErrorCode, Request, Response};

/// The epoch of a fetch that uses no session (`FetchMetadata.FINAL_EPOCH`).
pub const SESSIONLESS_EPOCH: i32 = -1;

/// An error, and the part of a request that it fails.
#[derive(Debug, Clone)]
pub struct ResourceError {
    code: ErrorCode,
    level: Level,
    scope: Scope,
    version: i16,
    /// The request with only the resources that fail.
    part: Request,
}

impl ResourceError {
    /// Selects the resources of a request that are in `scope`. An error that concerns a whole group
    /// or request selects all of that. Returns `None` if the scope includes none of them.
    pub fn take(request: &Request, version: i16, mut scope: Scope, code: ErrorCode) -> Option<Self> {
        let mut part = request.clone();
        let kept = scope.retain(&mut part, version, Side::Inside);
        let level = if kept.is_some() { Level::of(request, version, &scope, code) } else { Level::Request };
        let is_in_scope = match kept {
            Some(false) => level == Level::Request && !scope.names_topics(),
            Some(true) => true,
            None => scope.matches_topics_of(request),
        };
        if matches!(level, Level::Request | Level::Group) {
            (scope.topic, scope.partition, part) = (None, None, request.clone());
        }
        if level == Level::Group {
            scope.retain(&mut part, version, Side::Inside);
        }
        is_in_scope.then_some(Self { code, level, scope, version, part })
    }

    /// Returns the error code.
    pub const fn code(&self) -> ErrorCode {
        self.code
    }

    /// Returns the resources that the error applies to.
    pub const fn scope(&self) -> &Scope {
        &self.scope
    }

    /// Returns the request with only the resources that fail.
    pub const fn part(&self) -> &Request {
        &self.part
    }

    /// Removes the resources that fail from a request. Returns `false` if none is left.
    pub fn remove_from(&self, request: &mut Request) -> bool {
        match self.level {
            Level::Request => false,
            // The request names only the topic, whose other partitions are left.
            Level::DescribedPartition if self.scope.partition.is_some() => true,
            _ => self.scope.retain(request, self.version, Side::Outside) == Some(true),
        }
    }

    /// Returns `true` if the broker must not see the resources that fail. It still handles those of
    /// a session, and those whose results the error only edits.
    const fn is_withheld(&self) -> bool {
        match (&self.part, self.level) {
            (_, Level::Request | Level::Group) => true,
            (Request::Fetch(fetch), _) => fetch.session_epoch == SESSIONLESS_EPOCH,
            // The topic must not be created automatically. In version 0, no topics means all.
            (Request::Metadata(metadata), Level::Resource) => self.version > 0 && metadata.topics.is_some(),
            (
                Request::Metadata(_)
                | Request::DescribeTopicPartitions(_)
                | Request::OffsetFetch(_)
                | Request::DescribeShareGroupOffsets(_)
                | Request::ShareFetch(_),
                _,
            ) => false,
            _ => true,
        }
    }

    /// Returns `true` if the error only changes results of a request that has no side effects. It
    /// then has no effect if the response lacks those results.
    pub const fn only_edits(&self) -> bool {
        !self.is_withheld() && !matches!(self.part, Request::Fetch(_) | Request::ShareFetch(_))
    }

    /// Returns the response to the part that fails, or `None` if the error only edits results.
    fn response(&self) -> Option<Response> {
        match self.level {
            Level::Request | Level::Group => error_response(&self.part, self.version, self.code),
            Level::Resource => results::build(&self.part, self.version, self.code),
            Level::DescribedPartition => None,
        }
    }

    /// Puts the error into the response to the request, in place of any results for its resources.
    pub fn apply(&self, response: &mut Response) {
        match self.response() {
            Some(failed) if self.level == Level::Request => *response = failed,
            Some(failed) => merge::merge(response, failed),
            None => {}
        }
        if let (Level::Resource | Level::DescribedPartition, Response::Other(kind)) = (self.level, response) {
            edit::fail_results(kind, &self.scope, self.level, self.code);
        }
    }

    /// Like [`apply`](Self::apply), if the broker has handled the whole request. A write keeps its
    /// offsets, as after a timeout, and a partition that the broker rejected keeps its own error.
    pub fn apply_after_handling(&self, response: &mut Response) {
        if let Response::Other(kind) = response
            && let ResponseKind::Produce(produce) = &mut **kind
        {
            for written in self.scope.writes(produce) {
                written.error_code = self.code.code();
            }
        } else {
            self.apply(response);
        }
    }
}

/// What to do with a request after the resources that fail have been removed.
#[derive(Debug)]
pub enum Remainder {
    /// A broker must handle the request.
    Handle,
    /// Nothing is left to handle. The errors must still be applied to this response. If it is
    /// `None`, the API has no error response.
    Respond(Option<Response>),
}

/// Removes the resources that fail from a request.
pub fn remove_failed(request: &mut Request, errors: &[&ResourceError]) -> Remainder {
    for error in errors {
        let is_empty = error.is_withheld() && !error.remove_from(request);
        // These responses also have the brokers, or advance a session.
        let needs_broker = matches!(request, Request::Metadata(_) | Request::ShareAcknowledge(_));
        if error.level == Level::Request || is_empty && !needs_broker {
            return Remainder::Respond(error.response());
        }
        if let Request::Fetch(fetch) = request
            && !results::precedes_read(error.code)
        {
            // An error from reading a log completes the fetch (`ReplicaManager.fetchMessages`).
            fetch.max_wait_ms = 0;
        }
    }
    match errors.first() {
        // A transaction gets all of the partitions or none.
        Some(error) if matches!(request, Request::AddPartitionsToTxn(_)) => {
            Remainder::Respond(error_response(request, error.version, ErrorCode::OperationNotAttempted))
        }
        _ => Remainder::Handle,
    }
}
