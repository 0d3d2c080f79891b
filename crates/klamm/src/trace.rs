//! The trace: the events in which a cluster's nodes made decisions, with their causes. See
//! [`Cluster::happened`] and [`Cluster::trace`].

pub use klamm_common::trace::cause;
pub use klamm_common::{
    ClientTraceEvent, ConnectionId, EventId, EventKind, GroupEvent, ShareEvent, Timestamp, Trace, TraceEvent,
    TraceKind, TracePattern, TransactionEvent,
};
pub use klamm_server::TraceStream;

use crate::cluster::Cluster;
use crate::error::failed_expectation;
use crate::{Error, ErrorKind};

/// The number of recent events to include in an error message.
const EVENTS_IN_ERROR: usize = 12;

/// # Trace events
///
/// Assertions on the trace, which records the cluster's decisions and their causes.
///
/// ```
/// use std::time::Duration;
/// use klamm::Cluster;
/// use klamm::trace::{EventKind, TracePattern};
///
/// # fn main() -> Result<(), klamm::Error> {
/// let cluster = Cluster::builder().topic("orders", 1, 3).trace(100_000).start_blocking()?;
/// let leader = cluster.partition("orders", 0)?.leader.expect("a new topic has leaders");
/// cluster.broker(leader)?.crash()?;
/// // Skip the wait for the broker's 9 s session timeout.
/// cluster.clock().advance(Duration::from_secs(12));
///
/// let crash = TracePattern::kind(EventKind::NodeStopped).node(leader);
/// let fenced = TracePattern::kind(EventKind::BrokerFenced);
/// cluster.happened_before(&crash, &fenced)?;
/// println!("{}", cluster.happened(&fenced)?);
/// cluster.never_happened(&TracePattern::kind(EventKind::LogTruncated))?;
/// # Ok(())
/// # }
/// ```
impl Cluster {
    /// Subscribes to trace events from now on. Read the stream as a blocking iterator or with
    /// `recv().await`. This works even if the cluster retains no events.
    pub fn trace(&self) -> TraceStream {
        self.server().trace()
    }

    /// Returns the first retained event that matches `pattern`.
    /// [`Builder::trace`](crate::Builder::trace) sets how many events are retained.
    ///
    /// # Errors
    ///
    /// Returns an error, with the latest events, if no event matches.
    pub fn happened(&self, pattern: &TracePattern) -> Result<TraceEvent, Error> {
        self.handle().inspect(|world| happened(world.trace(), pattern))
    }

    /// Checks that the first event that matches `first` precedes the first event that matches
    /// `then`.
    ///
    /// # Errors
    ///
    /// Returns an error if either pattern has no match, or if the events are not in that
    /// order.
    pub fn happened_before(&self, first: &TracePattern, then: &TracePattern) -> Result<(), Error> {
        self.handle().inspect(|world| {
            let (first_event, then_event) = (happened(world.trace(), first)?, happened(world.trace(), then)?);
            if first_event.id < then_event.id {
                return Ok(());
            }
            Err(failed_expectation(format!(
                "{first} did not happen before {then}:\n{then_event}\n{first_event}"
            )))
        })
    }

    /// Checks that no event matches `pattern`.
    ///
    /// # Errors
    ///
    /// Returns an error if an event matches, with the events that caused it. Also returns
    /// it if the oldest events are no longer retained, because the check is then inconclusive.
    pub fn never_happened(&self, pattern: &TracePattern) -> Result<(), Error> {
        self.handle().inspect(|world| {
            let trace = world.trace();
            check_events_retained(trace)?;
            if let Some(event) = trace.events().find(|event| pattern.matches(event)) {
                let causes = lines(trace.why(event.id).into_iter().rev());
                return Err(failed_expectation(format!("{pattern} happened; caused by:\n{causes}")));
            }
            let discarded = trace.recorded() - trace.events().len() as u64;
            if discarded > 0 {
                return Err(Error::new(
                    ErrorKind::Unavailable,
                    format!(
                        "cannot determine whether {pattern} happened: the oldest {discarded} events were \
                     discarded; retain more with Cluster::builder().trace(…)"
                    ),
                ));
            }
            Ok(())
        })
    }
}

fn happened(trace: &Trace, pattern: &TracePattern) -> Result<TraceEvent, Error> {
    check_events_retained(trace)?;
    if let Some(event) = trace.events().find(|event| pattern.matches(event)) {
        return Ok(event.clone());
    }
    let latest: Vec<_> = trace.events().rev().take(EVENTS_IN_ERROR).collect();
    let latest = lines(latest.into_iter().rev());
    Err(failed_expectation(format!("{pattern} did not happen; the latest events are:\n{latest}")))
}

fn check_events_retained(trace: &Trace) -> Result<(), Error> {
    if trace.events().len() == 0 {
        let message =
            "the cluster retains no trace events; enable them with Cluster::builder().trace(100_000)";
        return Err(Error::new(ErrorKind::Unavailable, message));
    }
    Ok(())
}

fn lines<'a>(events: impl Iterator<Item = &'a TraceEvent>) -> String {
    events.map(ToString::to_string).collect::<Vec<_>>().join("\n")
}
