//! Regular expression subscriptions (Kafka's `TopicRegexResolver`,
//! `maybeUpdateRegularExpressions`).

use klamm_common::Rejection;
use klamm_sorted::SortedSet;
use klamm_wire::{ErrorCode, StrBytes};

use super::super::base::ModernGroup;
use super::super::subscriptions::Change;
use super::records::{ConsumerRecord, ResolvedRegex};
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::shard::Shard;
use crate::pattern::compile;

/// The minimum interval between resolutions, in milliseconds
/// (`REGEX_BATCH_REFRESH_MIN_INTERVAL_MS`).
const MIN_REFRESH_MS: i64 = 10_000;
/// Validates a regular expression (`throwIfRegularExpressionIsInvalid`).
pub(super) fn validate(expression: &StrBytes) -> Result<(), Rejection> {
    compile(expression).map(drop).map_err(|reason| {
        let text =
            format!("SubscribedTopicRegex `{expression}` is not a valid regular expression: {reason}.");
        Rejection::from_message(ErrorCode::InvalidRegularExpression, text)
    })
}

impl Shard {
    /// Resolves the group's regular expressions if one is new, a topic was created, or the refresh
    /// interval has elapsed. All are resolved together, so that the group rebalances only once.
    pub(super) fn maybe_refresh_regexes(&mut self, env: &mut Env<'_, '_>, id: &StrBytes) {
        let Some(group) = self.groups.consumer(id) else { return };
        if group.regexes().is_empty() {
            return;
        }
        let now = env.wall_ms();
        let last = group.resolved.values().next();
        if last.is_some_and(|last| now <= last.timestamp_ms.saturating_add(MIN_REFRESH_MS)) {
            return;
        }
        let interval_ms = i64::from(env.config.consumer.regex_refresh_interval_ms);
        let due = group.regexes().len() != group.resolved.len()
            || last.is_none_or(|last| {
                last.version < env.host.topics_created_at()
                    || now > last.timestamp_ms.saturating_add(interval_ms)
            });
        if !due {
            return;
        }
        let topics = env.host.topic_names();
        let version = env.host.metadata_offset();
        let mut records = Vec::new();
        let mut subscriptions = group.base.subscriptions.clone();
        let mut bump = false;
        for regex in group.regexes().keys() {
            let compiled = compile(regex).ok();
            let matches = |topic: &&StrBytes| compiled.as_ref().is_some_and(|regex| regex.is_match(topic));
            let topics: SortedSet<StrBytes> = topics.iter().filter(matches).cloned().collect();
            let old = group.resolved.get(regex);
            let none = SortedSet::new();
            let old = old.map_or(&none, |old| &old.topics);
            if *old != topics {
                bump = true;
                subscriptions.update_by_regex(old, Change::Remove);
                subscriptions.update_by_regex(&topics, Change::Add);
            }
            let resolved = ResolvedRegex { topics, version, timestamp_ms: now };
            records.push(group.record(ConsumerRecord::Regex(regex.clone(), Some(resolved))));
        }
        let hash = ModernGroup::compute_metadata_hash(&subscriptions, &*env.host);
        if bump || hash != group.base.metadata_hash {
            let epoch = group.base.epoch.saturating_add(1);
            records.push(group.record(ConsumerRecord::Epoch(Some((epoch, hash)))));
        }
        let _ = self.write_modern(env, id, records, DeferredEvent::Noop, "regular expressions were resolved");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_or_oversized_regex_is_rejected() {
        for invalid in ["(", "[", "*a", "(?=a)", r"(a)\1", r"(?:\pL{500}){500}", &"a".repeat(40_000)] {
            let rejection = validate(&StrBytes::from_string(invalid.to_owned())).unwrap_err();
            assert_eq!(rejection.code, ErrorCode::InvalidRegularExpression, "{invalid:.40}");
        }
        let rejection = validate(&StrBytes::from_static_str("[")).unwrap_err();
        assert_eq!(
            rejection.message().unwrap().as_str(),
            "SubscribedTopicRegex `[` is not a valid regular expression: unclosed character class."
        );
    }
}
