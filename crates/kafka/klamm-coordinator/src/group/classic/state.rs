//! The states of a classic group and their valid transitions (Kafka's `ClassicGroupState`).

use klamm_common::state::GroupState;

/// State of a classic group.
///
/// ```text
/// Empty ──────────────▶ PreparingRebalance ◀───────── Stable
///   ▲                      │    ▲                        ▲
///   └──────────────────────┤    └──────────┐             │
///                          ▼               │             │
///                       CompletingRebalance ─────────────┘
/// ```
/// Every state can also transition to `Dead`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ClassicState {
    /// No members; the group may still have offsets.
    Empty,
    /// Waiting for the members to join or rejoin.
    PreparingRebalance,
    /// Waiting for the leader's assignment.
    CompletingRebalance,
    /// Every member has its assignment.
    Stable,
    /// Unloaded or deleted.
    Dead,
}

impl ClassicState {
    #[cfg(test)]
    pub(crate) const ALL: [Self; 5] =
        [Self::Empty, Self::PreparingRebalance, Self::CompletingRebalance, Self::Stable, Self::Dead];

    /// Returns Kafka's name for the state.
    pub(crate) const fn name(self) -> &'static str {
        self.group_state().name()
    }

    /// Returns the same state among those of all group types.
    pub(crate) const fn group_state(self) -> GroupState {
        match self {
            Self::Empty => GroupState::Empty,
            Self::PreparingRebalance => GroupState::PreparingRebalance,
            Self::CompletingRebalance => GroupState::CompletingRebalance,
            Self::Stable => GroupState::Stable,
            Self::Dead => GroupState::Dead,
        }
    }

    /// Whether the transition from this state to `next` is valid.
    pub(crate) const fn can_transition_to(self, next: Self) -> bool {
        match next {
            Self::Empty | Self::CompletingRebalance => matches!(self, Self::PreparingRebalance),
            Self::PreparingRebalance => {
                matches!(self, Self::Stable | Self::CompletingRebalance | Self::Empty)
            }
            Self::Stable => matches!(self, Self::CompletingRebalance),
            Self::Dead => true,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::ClassicState;

    #[test]
    fn transition_table_matches_kafka() {
        let table: Vec<String> = ClassicState::ALL
            .iter()
            .map(|from| {
                let next: Vec<&str> = ClassicState::ALL
                    .iter()
                    .filter(|to| from.can_transition_to(**to))
                    .map(|to| to.name())
                    .collect();
                format!("{} -> {}", from.name(), next.join(", "))
            })
            .collect();
        assert_eq!(
            table,
            [
                "Empty -> PreparingRebalance, Dead",
                "PreparingRebalance -> Empty, CompletingRebalance, Dead",
                "CompletingRebalance -> PreparingRebalance, Stable, Dead",
                "Stable -> PreparingRebalance, Dead",
                "Dead -> Dead",
            ]
        );
    }
}
