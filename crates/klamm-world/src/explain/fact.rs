//! The causes and predictions that explanations state.

use std::time::Duration;

use klamm_common::NodeId;

/// A cause or a prediction. Its durations start at the time of the question.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fact {
    /// A follower was last caught up this long ago.
    Lagging { replica: NodeId, behind_for: Duration },
    /// A follower leaves the ISR for lagging, unless it catches up.
    LeavesIsr { replica: NodeId, after: Duration },
}
