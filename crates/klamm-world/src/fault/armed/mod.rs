//! The state of injected faults. While no fault of a kind is armed, each of its injection points
//! costs a single branch.

mod batches;
mod faulty_disk;
mod network;
mod quiet;
mod registry;
mod request;

use klamm_node::ReplyTo;
use klamm_sorted::SortedMap;

pub(crate) use self::faulty_disk::FaultyDisk;
pub(crate) use self::network::{HeldMessage, NetworkFaults};
pub use self::network::{NetworkRules, Passage};
use self::quiet::Quiet;
use self::registry::Registry;
pub use self::request::Aim;
pub(crate) use self::request::{Held, Only, RequestRule, Struck};

/// All fault state of a world.
#[derive(Debug, Clone, Default)]
pub(crate) struct Faults {
    pub(crate) registry: Registry,
    /// The armed request faults, ordered by id.
    pub(crate) requests: Vec<RequestRule>,
    /// The faults to apply to the responses of requests that are being handled.
    pub(crate) answers: SortedMap<ReplyTo, Struck>,
    /// The nodes that are backing off after a throttled response.
    pub(crate) quiet: Quiet,
    /// Whether any fault has ever matched on responses, regardless of their requests.
    pub(crate) looks_at_answers: bool,
    pub(crate) network: NetworkFaults,
    /// Whether any disk has ever had a fault.
    pub(crate) disks: bool,
    /// Whether stored or transmitted bytes may have been corrupted. If so, followers validate the
    /// batches that they fetch.
    pub(crate) corrupts: bool,
    /// Whether any node's inbox has ever been blocked.
    pub(crate) doors: bool,
}

impl Faults {
    /// Returns `true` if outgoing responses must be checked against faults.
    pub(crate) fn hit_answers(&self) -> bool {
        self.looks_at_answers || !self.answers.is_empty()
    }
}
