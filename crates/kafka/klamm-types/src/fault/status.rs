//! The id and the status of an injected fault.

use std::fmt;

/// The id of an injected fault, which is unique for the lifetime of its cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FaultId(pub u32);

impl fmt::Display for FaultId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#{}", self.0)
    }
}

/// The status of an injected fault.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FaultStatus<F = String> {
    /// The fault's id.
    pub id: FaultId,
    /// The fault's description. Inside the engine, this is its definition.
    pub fault: F,
    /// Whether the fault can still fire, meaning that it is neither healed nor exhausted.
    pub armed: bool,
    /// The number of times the fault has fired.
    pub fired: u64,
    /// The number of messages or operations that the fault is currently holding.
    pub held: usize,
}

impl From<FaultStatus<super::Fault>> for FaultStatus {
    fn from(FaultStatus { id, fault, armed, fired, held }: FaultStatus<super::Fault>) -> Self {
        Self { id, fault: fault.to_string(), armed, fired, held }
    }
}

impl<F: fmt::Display> fmt::Display for FaultStatus<F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = if self.armed { "armed" } else { "ended" };
        write!(f, "fault {} ({}): {state}, fired {} times", self.id, self.fault, self.fired)?;
        if self.held > 0 {
            write!(f, ", holding {}", self.held)?;
        }
        Ok(())
    }
}
