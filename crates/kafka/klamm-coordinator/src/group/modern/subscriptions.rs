//! Subscription counts per topic (Kafka's `SubscriptionCount`).

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;

/// The number of subscriptions to a topic.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct SubscriptionCount {
    /// The number of members that subscribe by name.
    by_name: usize,
    /// The number of resolved regular expressions that match.
    by_regex: usize,
}

/// The topics that a group's members subscribe to.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Subscriptions(SortedMap<StrBytes, SubscriptionCount>);

/// The direction of a subscription update.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Change {
    Add,
    Remove,
}

impl Subscriptions {
    /// Adds or removes one member's subscription by name.
    pub(crate) fn update_by_name(&mut self, topics: &SortedSet<StrBytes>, change: Change) {
        self.change(topics, change, |count| &mut count.by_name);
    }

    /// Adds or removes the topics that one regular expression matches.
    pub(crate) fn update_by_regex(&mut self, topics: &SortedSet<StrBytes>, change: Change) {
        self.change(topics, change, |count| &mut count.by_regex);
    }

    fn change(
        &mut self,
        topics: &SortedSet<StrBytes>,
        change: Change,
        counter: impl Fn(&mut SubscriptionCount) -> &mut usize,
    ) {
        for topic in topics {
            if change == Change::Remove && !self.0.contains_key(topic) {
                continue;
            }
            let count = self.0.entry(topic.clone()).or_default();
            let number = counter(count);
            *number = match change {
                Change::Add => *number + 1,
                Change::Remove => number.saturating_sub(1),
            };
            if *count == SubscriptionCount::default() {
                self.0.remove(topic);
            }
        }
    }

    /// Returns the subscribed topics, sorted.
    pub(crate) fn topics(&self) -> impl Iterator<Item = &StrBytes> {
        self.0.keys()
    }

    /// Whether any member is subscribed to a topic.
    pub(crate) fn contains(&self, topic: &StrBytes) -> bool {
        self.0.contains_key(topic)
    }

    /// Whether every member subscribes to the same topics, all of them by name
    /// (`ModernGroup.subscriptionType`).
    pub(crate) fn all_subscribed_by_name(&self, members: usize) -> bool {
        self.0.values().all(|count| count.by_name == members)
    }

    /// Whether every topic is subscribed to by exactly one regular expression and never by name.
    pub(crate) fn all_subscribed_by_one_regex(&self) -> bool {
        self.0.values().all(|count| count.by_regex == 1 && count.by_name == 0)
    }
}
