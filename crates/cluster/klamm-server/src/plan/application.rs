//! The time that an application gets to start, to make progress and to shut down.
//!
//! `klamm explore`, `klamm run --scenario` and a test that plays a scenario observe their
//! application in different ways, and pass what they see to an [`Application`].

use std::time::Duration;

/// The time that a client waits before it reconnects or retries, with a margin.
pub const BACKOFF: Duration = Duration::from_secs(12);
/// The default of `request.timeout.ms`.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// The default of `max.poll.interval.ms`, for which a rebalance waits for a member.
const REBALANCE_TIMEOUT: Duration = Duration::from_mins(5);
/// The longest that a client needs by default to notice a change to a topic. sarama refreshes its
/// metadata every ten minutes, and its groups count the partitions on a second such timer.
const TOPIC_CHANGE_DELAY: Duration = Duration::from_mins(20);
/// Processes are busy if they use at least the CPU time of this fraction of one CPU.
const BUSY_DIVISOR: u32 = 20;
/// The longest time for which busy processes count as starting, as a multiple of the limit.
const MAX_STARTUP_FACTOR: u32 = 5;

/// The time limits of an application.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limits {
    /// The time to become ready, without the time in which it uses the CPU.
    pub startup: Duration,
    /// The time in which a connected application starts to fetch, if it consumes at all.
    pub join: Duration,
    /// The time from SIGTERM to SIGKILL.
    pub shutdown: Duration,
}

impl Limits {
    /// The defaults of an exploration, which restarts a service as a container runtime would.
    pub const EXPLORE: Self = Self {
        startup: Duration::from_secs(60),
        join: Duration::from_secs(20),
        shutdown: Duration::from_secs(10),
    };
    /// The defaults next to a scenario. The exit code counts there, and a consumer can need its
    /// session timeout to exit.
    pub const SCENARIO: Self = Self { shutdown: Duration::from_secs(60), ..Self::EXPLORE };

    /// Returns whether processes of this age are still starting, given the CPU time that they have
    /// used in the last `interval`.
    pub fn is_busy_starting(&self, age: Duration, cpu_time: Duration, interval: Duration) -> bool {
        age < self.startup * MAX_STARTUP_FACTOR && cpu_time * BUSY_DIVISOR > interval
    }
}

/// What can be seen of an application at one time.
#[derive(Debug, Clone, Copy, Default)]
pub struct Observation {
    /// The time since any fixed point.
    pub elapsed: Duration,
    pub is_rebalancing: bool,
    /// Whether it has used the CPU to start since the previous observation.
    pub is_starting: bool,
    pub has_active_fault: bool,
}

/// What an application's requests show about its start.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Signs {
    /// Something that must happen has not, such as its first connection.
    Missing,
    /// It has connected but does not consume, which it may never do.
    Idle,
    Ready,
}

/// The result of [`Application::start`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Start {
    Ready,
    /// The wait lasts for at most this much longer, unless the application is busy.
    Waiting(Duration),
    TimedOut,
}

/// What has happened to an application that can keep it from making progress for a while.
#[derive(Debug, Clone, Copy, Default)]
pub struct Setback {
    /// The length of the last fault.
    pub outage: Duration,
    /// The longest session timeout of its consumers.
    pub session_timeout: Duration,
    /// Whether a topic was created or changed.
    pub has_changed_topic: bool,
}

impl Setback {
    /// Returns the longest silence that the backoff of a retry explains.
    pub fn backoff(&self) -> Duration {
        // An exponential backoff can have grown to the length of the fault.
        BACKOFF + self.outage
    }

    /// Returns the longest silence that the clients' default timeouts explain.
    pub fn allowed_silence(&self) -> Duration {
        let timeout = if self.has_changed_topic {
            TOPIC_CHANGE_DELAY
        } else {
            self.session_timeout.max(REQUEST_TIMEOUT)
        };
        timeout + self.backoff()
    }
}

/// An application for which klamm waits.
///
/// Its silence is the time for which it has made no progress, and starts again at the end of a
/// fault. Time that a group spends in rebalances does not count, because its members can only wait.
/// Neither does the time in which it uses the CPU to start.
#[derive(Debug, Default)]
pub struct Application {
    /// The previous observation, which is taken to hold until the next one.
    previous: Observation,
    silence: Duration,
    rebalancing: Duration,
    /// The silence at which it was first seen to be idle.
    idle_since: Option<Duration>,
}

impl Application {
    /// Starts a silence at the time of an observation.
    pub fn new(observation: Observation) -> Self {
        Self { previous: observation, ..Self::default() }
    }

    /// Returns the length of the silence at the time of a later observation.
    pub fn silence(&mut self, observation: Observation, has_progressed: bool) -> Duration {
        let previous = std::mem::replace(&mut self.previous, observation);
        let passed = observation.elapsed.saturating_sub(previous.elapsed);
        if has_progressed || previous.has_active_fault || observation.has_active_fault {
            *self = Self::new(observation);
        } else if previous.is_rebalancing && self.rebalancing < REBALANCE_TIMEOUT {
            self.rebalancing += passed;
        } else if !observation.is_starting {
            self.silence += passed;
        }
        self.silence
    }

    /// Decides whether the application is ready. An idle one is, once it has had the time to join.
    pub fn start(&mut self, observation: Observation, signs: Signs, limits: &Limits) -> Start {
        let silence = self.silence(observation, false);
        let (end, at_end) = match signs {
            Signs::Ready => return Start::Ready,
            Signs::Idle => (*self.idle_since.get_or_insert(silence) + limits.join, Start::Ready),
            Signs::Missing => (limits.startup, Start::TimedOut),
        };
        if silence < end { Start::Waiting(end - silence) } else { at_end }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: u64, is_starting: bool) -> Observation {
        Observation { elapsed: Duration::from_secs(second), is_starting, ..Observation::default() }
    }

    #[test]
    fn startup_limit_excludes_the_time_in_which_the_cpu_is_used() {
        let (mut application, limits) = (Application::default(), Limits::EXPLORE);
        assert_eq!(application.start(at(100, true), Signs::Missing, &limits), Start::Waiting(limits.startup));
        assert_eq!(application.start(at(160, false), Signs::Missing, &limits), Start::TimedOut);
    }

    #[test]
    fn idle_application_is_ready_once_it_has_had_the_time_to_join() {
        let (mut application, limits) = (Application::default(), Limits::EXPLORE);
        assert_eq!(application.start(at(50, false), Signs::Idle, &limits), Start::Waiting(limits.join));
        assert_eq!(application.start(at(70, false), Signs::Idle, &limits), Start::Ready);
    }
}
