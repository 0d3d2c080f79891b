//! Legacy behavior switches: individual replication and control rules that older Kafka releases had
//! and later replaced.
//!
//! Each switch restores one old rule or disables one newer rule. This demonstrates the failure that
//! the newer rule prevents, and tests that the invariant checker detects it. Each switch is read in
//! a single branch, where its rule is implemented.

use std::fmt;

use klamm_wire::KafkaVersion;

use crate::config::edit_distance;

/// The description of a legacy behavior switch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LegacyBehaviorInfo {
    /// The switch.
    pub era: LegacyBehavior,
    /// The name used in scenarios and on the command line, such as `truncate_to_hw`.
    pub name: &'static str,
    /// Whether the switch is on in the newest Kafka release, which is the default.
    pub newest: bool,
    /// The first supported release that has the new rule. If the rule is older than all supported
    /// releases, this is the oldest one.
    pub since: KafkaVersion,
    /// The legacy behavior, which applies when the switch differs from its default.
    pub old_rule: &'static str,
    /// The KIP or JIRA issue that replaced the old rule, and the first release with the change.
    pub replaced_by: &'static str,
    /// The failure that the old rule can cause.
    pub loss: &'static str,
    /// The ids of the invariants that the old rule violates.
    pub breaks: &'static [&'static str],
}

macro_rules! switches {
    ($($behavior:ident $name:literal, newest $newest:ident, since $since:ident, replaced $replaced:literal, breaks [$($breaks:literal),*],
       loss $loss:literal, rule $rule:literal;)*) => {
        /// A legacy behavior switch.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum LegacyBehavior {
            $(#[doc = concat!("`", $name, "`: ", $rule, " Replaced by ", $replaced, ". ", $loss)] $behavior,)*
        }

        impl LegacyBehavior {
            /// All switches, oldest rule first.
            pub const ALL: &[LegacyBehaviorInfo] = &[$(LegacyBehaviorInfo {
                era: Self::$behavior,
                name: $name,
                newest: switches!(@ $newest),
                since: KafkaVersion::$since,
                old_rule: $rule,
                replaced_by: $replaced,
                loss: $loss,
                breaks: &[$($breaks),*],
            },)*];
        }
    };
    (@ on) => { true };
    (@ off) => { false };
}

switches! {
    TruncateToHw "truncate_to_hw", newest off, since V3_3, replaced "KIP-101 (0.11)", breaks ["S16", "S2", "S1"],
        loss "A follower truncates a committed record that it does not yet know is committed. If it is \
             elected before it fetches the record again, the record is lost.",
        rule "A replica that becomes a follower truncates its log to its own high watermark and never \
             compares leader epochs.";
    Kip101Only "kip101_only", newest off, since V3_3, replaced "KIP-279 (2.0)", breaks ["S1"],
        loss "After two elections in quick succession, the logs diverge permanently.",
        rule "A replica that becomes a follower requests the end offset of its latest epoch only once, \
             and accepts the first response.";
    NoOffsetGuard "no_offset_guard", newest off, since V3_3, replaced "KIP-207 (2.2)", breaks ["S9"],
        loss "The end offset reported to clients decreases after an election.",
        rule "A new leader reports its high watermark to clients before it has reached the start \
             offset of the leader's epoch.";
    NoFetchFencing "no_fetch_fencing", newest off, since V3_3, replaced "KIP-320 (2.1)", breaks ["S7", "S19"],
        loss "A replica that missed an election keeps fetching with a diverged log and counts as in sync.",
        rule "The leader epoch of requests is not validated, and a replica compares epochs only when \
             it becomes a follower.";
    IsrExpandHwOnly "isr_expand_hw_only", newest off, since V3_3, replaced "KAFKA-7128 (2.1)", breaks ["S3"],
        loss "A follower can join the ISR and be elected without records that were committed before \
             the current epoch.",
        rule "A follower joins the ISR as soon as it reaches the leader's high watermark, which can \
             lag after an election.";
    NoMaximalIsr "no_maximal_isr", newest off, since V3_3, replaced "KIP-497 (2.7)", breaks ["S4", "S2"],
        loss "A leader commits records alone under an ISR change that the controller never received, \
             and another replica is then elected.",
        rule "A leader waits only for replicas that are in both the committed ISR and the proposed ISR.";
    NoIsrFencing "no_isr_fencing", newest off, since V3_3, replaced "KIP-841 (3.3)", breaks ["S15"],
        loss "The ISR contains a broker that is fenced or shutting down.",
        rule "A broker that is fenced or shutting down can join an ISR.";
    NoBrokerEpoch "no_broker_epoch", newest off, since V3_5, replaced "KIP-903 (3.5)", breaks ["S17", "S2"],
        loss "A broker that lost records in a restart joins the ISR because of a fetch that it sent \
             before the restart.",
        rule "A follower's Fetch request does not include its broker epoch.";
    EpochBumpOnShrink "epoch_bump_on_shrink", newest off, since V3_6, replaced "KAFKA-15021 (3.6)", breaks [],
        loss "No data is lost, but every ISR shrink makes producers and consumers look up the leader again.",
        rule "The leader epoch is bumped whenever a replica leaves the ISR.";
    StrictMinIsr "strict_min_isr", newest on, since V3_7, replaced "KAFKA-15583 (3.7)", breaks ["S10"],
        loss "Consumers can read records that are on too few replicas, and the records are lost with \
             the last of those replicas.",
        rule "The high watermark advances even if the ISR is smaller than min.insync.replicas, which \
             is not capped at the number of replicas.";
    CheckQuorum "check_quorum", newest on, since V3_7, replaced "KAFKA-15489 (3.7)", breaks ["K11"],
        loss "Brokers keep using a controller that cannot commit anything.",
        rule "A controller remains the quorum leader even if no majority fetches from it.";
    UncleanSweep "unclean_sweep", newest on, since V3_9, replaced "KAFKA-12670 (3.9)", breaks [],
        loss "No data is lost, but a leaderless partition stays leaderless until a broker joins or leaves.",
        rule "Enabling unclean leader election for a topic does not trigger an election for partitions \
             that are already leaderless.";
    Prevote "prevote", newest on, since V4_0, replaced "KIP-996 (4.0)", breaks ["K11"],
        loss "A partitioned controller rejoins with a higher epoch and deposes a healthy leader.",
        rule "A controller that has no contact with a leader starts an election immediately, without a \
             pre-vote.";
    Elr "elr", newest on, since V4_1, replaced "KIP-966 (4.1)", breaks ["S5", "S17"],
        loss "The last replica in the ISR loses unflushed records in a power loss and is elected \
             again, and all other replicas truncate to match it.",
        rule "Replicas that leave the ISR while it is below min.insync.replicas are not tracked, so \
             only the last ISR member is eligible for a clean election.";
    ZookeeperAutoCreate "zookeeper_auto_create", newest off, since V3_3, replaced "KIP-500 (3.3)", breaks [],
        loss "No data is lost. Some clients retry only this error, and fail on a KRaft cluster when they \
             first use a topic.",
        rule "A Metadata request that creates a topic returns LEADER_NOT_AVAILABLE for it, as with \
             ZooKeeper, instead of UNKNOWN_TOPIC_OR_PARTITION.";
    ReassignAddedOnly "reassign_added_only", newest off, since V3_8, replaced "Kafka 3.8", breaks [],
        loss "Lowering the replication factor can shrink the ISR below min.insync.replicas.",
        rule "A reassignment completes once the added replicas are in the ISR, even if it lowers the \
             replication factor. This overrides `reassign_full_isr`.";
    ReassignFullIsr "reassign_full_isr", newest off, since V4_3, replaced "Kafka 4.3", breaks [],
        loss "No data is lost, but a reassignment is stuck while a replica that it keeps is down.",
        rule "A reassignment completes only once all target replicas are in the ISR, even if it does not \
             lower the replication factor.";
    VerifyOffsetCommit "verify_offset_commit", newest on, since V3_7, replaced "KAFKA-15449 (3.7)", breaks [],
        loss "An offset that arrives after its transaction has ended stays pending, so the group's \
             consumers cannot start.",
        rule "A group coordinator accepts a TxnOffsetCommit request without asking the transaction \
             coordinator whether the transaction includes it.";
    NewGroupCoordinator "new_group_coordinator", newest on, since V4_0, replaced "KIP-848 (4.0)", breaks [],
        loss "No data is lost. If __consumer_offsets rejects writes, a new group's SyncGroup request \
             fails instead of its JoinGroup request.",
        rule "A group coordinator writes no record for a new classic group until it has an assignment, \
             and returns ILLEGAL_GENERATION to a member that commits for an unknown group.";
}

impl LegacyBehavior {
    /// Returns the description of this switch.
    pub const fn info(self) -> &'static LegacyBehaviorInfo {
        &Self::ALL[self as usize]
    }

    const fn bit(self) -> u32 {
        1 << self as u32
    }
}

impl fmt::Display for LegacyBehavior {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.info().name)
    }
}

impl std::str::FromStr for LegacyBehavior {
    type Err = UnknownLegacyBehavior;

    fn from_str(name: &str) -> Result<Self, UnknownLegacyBehavior> {
        let same = |info: &&LegacyBehaviorInfo| info.name == name || info.name.replace('_', "-") == name;
        match Self::ALL.iter().find(same) {
            Some(info) => Ok(info.era),
            None => Err(UnknownLegacyBehavior(name.to_owned())),
        }
    }
}

/// An unknown switch name. The message suggests the closest known name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown legacy behavior {0:?}; did you mean {nearest}?", nearest = nearest(.0))]
pub struct UnknownLegacyBehavior(pub String);

fn nearest(name: &str) -> &'static str {
    let nearest = LegacyBehavior::ALL.iter().min_by_key(|info| edit_distance(name, info.name));
    nearest.map_or("", |info| info.name)
}

/// The state of all switches. The default matches the newest Kafka release.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct LegacyBehaviors(u32);

impl LegacyBehaviors {
    /// The behavior of the newest Kafka release.
    pub const NEWEST: Self = {
        let mut bits = 0;
        let mut at = 0;
        while at < LegacyBehavior::ALL.len() {
            if LegacyBehavior::ALL[at].newest {
                bits |= LegacyBehavior::ALL[at].era.bit();
            }
            at += 1;
        }
        Self(bits)
    };

    /// Returns the behavior of a Kafka release.
    pub const fn of(release: KafkaVersion) -> Self {
        let mut legacy = Self::NEWEST;
        let mut at = 0;
        while at < LegacyBehavior::ALL.len() {
            let info = &LegacyBehavior::ALL[at];
            if (info.since as u8) > (release as u8) {
                legacy = legacy.with_old(info.era);
            }
            at += 1;
        }
        legacy
    }

    /// Returns whether a switch is on.
    pub const fn on(self, behavior: LegacyBehavior) -> bool {
        self.0 & behavior.bit() != 0
    }

    /// Returns a copy with one switch turned on or off.
    #[must_use]
    pub const fn with(self, behavior: LegacyBehavior, on: bool) -> Self {
        if on { Self(self.0 | behavior.bit()) } else { Self(self.0 & !behavior.bit()) }
    }

    /// Returns a copy with one switch set to its legacy behavior.
    #[must_use]
    pub const fn with_old(self, behavior: LegacyBehavior) -> Self {
        self.with(behavior, !behavior.info().newest)
    }

    /// Returns the switches that differ from the newest Kafka release, with their values.
    pub fn old(self) -> impl Iterator<Item = (LegacyBehavior, bool)> {
        LegacyBehavior::ALL
            .iter()
            .filter(move |info| self.on(info.era) != info.newest)
            .map(move |info| (info.era, !info.newest))
    }

    /// Parses `NAME=on`, `NAME=off` (also `true` and `false`) or `NAME`, and sets that switch.
    /// `NAME` alone selects the legacy behavior.
    ///
    /// # Errors
    ///
    /// Returns an error if the name is unknown or the value is invalid.
    pub fn set(&mut self, text: &str) -> Result<(), LegacyBehaviorError> {
        let (name, value) = match text.split_once('=') {
            Some((name, value)) => (name.trim(), Some(value.trim())),
            None => (text.trim(), None),
        };
        let behavior: LegacyBehavior = name.parse()?;
        *self = match value {
            None => self.with_old(behavior),
            Some("on" | "true") => self.with(behavior, true),
            Some("off" | "false") => self.with(behavior, false),
            Some(value) => return Err(LegacyBehaviorError::Value { era: behavior, value: value.to_owned() }),
        };
        Ok(())
    }
}

impl Default for LegacyBehaviors {
    fn default() -> Self {
        Self::NEWEST
    }
}

/// Lists the switches that differ from the newest Kafka release, such as
/// `truncate_to_hw=on, elr=off`, or `newest` if none does.
impl fmt::Display for LegacyBehaviors {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut separator = "";
        for (behavior, on) in self.old() {
            write!(f, "{separator}{behavior}={}", if on { "on" } else { "off" })?;
            separator = ", ";
        }
        if separator.is_empty() { f.write_str("newest") } else { Ok(()) }
    }
}

impl fmt::Debug for LegacyBehaviors {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "LegacyBehaviors({self})")
    }
}

/// An error in a legacy behavior setting.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LegacyBehaviorError {
    /// The name is unknown.
    #[error(transparent)]
    Unknown(#[from] UnknownLegacyBehavior),
    /// The value is neither `on` nor `off`.
    #[error("invalid value {value:?} for legacy behavior {era}; use on or off")]
    Value {
        /// The switch.
        era: LegacyBehavior,
        /// The invalid value.
        value: String,
    },
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn switch_table_is_ordered_and_complete() {
        for (at, info) in LegacyBehavior::ALL.iter().enumerate() {
            assert_eq!(info.era as usize, at);
            assert_eq!(info.name.parse(), Ok(info.era));
            assert_eq!(LegacyBehaviors::NEWEST.on(info.era), info.newest);
        }
    }

    #[test]
    fn older_releases_use_their_legacy_behaviors() {
        assert_eq!(LegacyBehaviors::of(KafkaVersion::V4_4), LegacyBehaviors::NEWEST);
        assert_eq!(LegacyBehaviors::of(KafkaVersion::V4_3), LegacyBehaviors::NEWEST);
        assert_eq!(LegacyBehaviors::of(KafkaVersion::V4_0).to_string(), "elr=off, reassign_full_isr=on");
        assert_eq!(
            LegacyBehaviors::of(KafkaVersion::V3_6).to_string(),
            "strict_min_isr=off, check_quorum=off, unclean_sweep=off, prevote=off, elr=off, \
             reassign_added_only=on, reassign_full_isr=on, verify_offset_commit=off, new_group_coordinator=off"
        );
        assert!(LegacyBehaviors::of(KafkaVersion::V3_4).on(LegacyBehavior::NoBrokerEpoch));
        assert!(
            !LegacyBehaviors::of(KafkaVersion::V3_3).on(LegacyBehavior::TruncateToHw),
            "the rule is older than every supported release"
        );
    }

    #[test]
    fn switch_settings_are_parsed() {
        let mut legacy = LegacyBehaviors::NEWEST;
        legacy.set("elr=off").unwrap();
        legacy.set("truncate-to-hw").unwrap();
        assert_eq!(legacy.to_string(), "truncate_to_hw=on, elr=off");
        assert_eq!(
            legacy,
            LegacyBehaviors::NEWEST.with_old(LegacyBehavior::Elr).with_old(LegacyBehavior::TruncateToHw)
        );
        legacy.set("elr=on").unwrap();
        legacy.set("truncate_to_hw=false").unwrap();
        assert_eq!(legacy.to_string(), "newest");
    }

    #[test]
    fn invalid_setting_error_suggests_a_fix() {
        let error = |text| LegacyBehaviors::default().set(text).unwrap_err().to_string();
        assert_eq!(
            error("no_fetch_fence=on"),
            "unknown legacy behavior \"no_fetch_fence\"; did you mean no_fetch_fencing?"
        );
        assert_eq!(error("elr=maybe"), "invalid value \"maybe\" for legacy behavior elr; use on or off");
    }
}
