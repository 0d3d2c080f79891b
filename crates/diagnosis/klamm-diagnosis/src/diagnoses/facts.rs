//! The facts of a test for which there is no likely cause: its clients, topics and groups.

use klamm_sorted::{DynSort as _, SortedMap, SortedSet};
use klamm_wire::StrBytes;

use super::{Case, Reader};
use crate::consumers::Read;
use crate::text::{count, printable};

/// The maximum number of items in a line.
const MAX_ITEMS: usize = 5;

/// Formats a line with the first items, unless there are none.
fn line(label: &str, separator: &str, mut items: Vec<String>) -> Option<String> {
    if items.len() > MAX_ITEMS {
        let more = format!("and {} more", items.len() - MAX_ITEMS);
        items.splice(MAX_ITEMS.., [more]);
    }
    (!items.is_empty()).then(|| printable(&format!("{label}: {}", items.join(separator))))
}

/// What happened to a topic in the test.
#[derive(Debug, Default)]
struct TopicFacts {
    partitions: usize,
    written: usize,
    is_fetched: bool,
}

impl Case<'_> {
    pub(super) fn facts(&self) -> Vec<String> {
        let clients = self.evidence.clients.by_id.keys().map(ToString::to_string).collect();
        let groups = [self.group_facts(), self.share_group_facts()].concat();
        let lines = [
            line("clients", ", ", clients),
            line("topics", "; ", self.topic_facts()),
            line("groups", "; ", groups),
        ];
        lines.into_iter().flatten().collect()
    }

    fn topic_facts(&self) -> Vec<String> {
        let mut topics: SortedMap<&StrBytes, TopicFacts> = SortedMap::new();
        for log in self.model.logs.latest() {
            let topic = topics.entry(self.topic_of(log)).or_default();
            topic.partitions += 1;
            topic.written += self.written(log).filter(|record| record.survives()).count();
            topic.is_fetched |=
                self.reads.iter().any(|read| read.log == log && self.is_in_test(read.last_fetch))
                    || self.evidence.shares.has_acquired(log);
        }
        let clients = &self.evidence.clients;
        let is_looked_up =
            |name: &StrBytes| clients.by_id.values().any(|client| client.looked_up.contains_key(name));
        let mut topics = Vec::from_iter(topics);
        topics.retain(|(name, topic)| topic.written > 0 || topic.is_fetched || is_looked_up(name));
        topics.dyn_sort_by_key(|(_, topic)| topic.written == 0);

        let mut facts = Vec::new();
        for (name, TopicFacts { partitions, written, is_fetched }) in topics {
            // The fetches of simulated clients are not observed.
            let is_unread = written > 0 && !is_fetched && !clients.has_simulated;
            facts.push(format!(
                "{name} ({}) got {}{}",
                count(partitions, "partition"),
                count(written, "record"),
                if is_unread { " that no consumer fetched" } else { "" }
            ));
        }
        facts
    }

    fn group_facts(&self) -> Vec<String> {
        let logs = &self.model.logs;
        let current =
            self.reads.iter().filter(|read| self.is_in_test(read.last_fetch) && logs[read.log].end > 0);
        let subjects: SortedSet<_> =
            current.filter_map(|read| Some((read.group?, self.topic_of(read.log)))).collect();

        let mut facts = Vec::new();
        for (group, topic) in subjects {
            let (mut total, mut fetched, mut committed) = (0, 0, 0);
            for log in logs.of_topic(topic) {
                let reads: Vec<_> = self.reads_of(Reader::Group(group), log).collect();
                let commit = reads.iter().copied().map(Read::committed_offset).max().unwrap_or(0);
                for id in logs.surviving(log, 0..i64::MAX) {
                    total += 1;
                    fetched += usize::from(reads.iter().any(|read| read.delivered.contains_key(&id)));
                    committed += usize::from(logs[id].offset < commit);
                }
            }
            let total = count(total, "record");
            facts.push(format!(
                "{group} fetched {fetched} of the {total} in {topic}, and committed past {committed}"
            ));
        }
        facts
    }
}
