//! What a test did: the records in each topic, the progress of each group, and its clients.

use klamm_common::trace::phrases::List;
use klamm_sorted::{DynSort as _, SortedMap, SortedSet};
use klamm_wire::StrBytes;

use super::{Case, Reader};
use crate::consumers::Read;
use crate::text::{abridge, count, printable};

/// Formats a line, unless it has no items.
fn line(label: &str, separator: &str, items: &[String]) -> Option<String> {
    (!items.is_empty()).then(|| printable(&format!("{label}: {}", items.join(separator))))
}

/// What happened to a topic in the test.
#[derive(Debug, Default)]
struct TopicFacts {
    is_new: bool,
    written: usize,
    aborted: usize,
    /// The number of partitions that got records.
    partitions: usize,
    is_fetched: bool,
}

impl Case<'_> {
    pub(super) fn facts(&self) -> Vec<String> {
        let mut clients = Vec::from_iter(self.clients.by_id.keys().map(ToString::to_string));
        if clients.is_empty() && !self.clients.has_simulated {
            clients.push("none has sent a request".to_owned());
        }
        let groups = [self.group_facts(), self.share_group_facts()].concat();
        let lines = [
            line("topics", "; ", &self.topic_facts()),
            line("groups", "; ", &abridge(groups)),
            line("clients", ", ", &abridge(clients)),
        ];
        lines.into_iter().flatten().collect()
    }

    fn topic_facts(&self) -> Vec<String> {
        let (logs, clients) = (&self.model.logs, self.clients);
        let mut topics: SortedMap<&StrBytes, TopicFacts> = SortedMap::new();
        for log in logs.latest().filter(|log| logs[*log].deleted.is_none_or(|at| self.is_in_test(at))) {
            let topic = topics.entry(self.topic_of(log)).or_default();
            let written = self.written(log).filter(|record| record.survives()).count();
            topic.is_new |= self.is_in_test(logs[log].created);
            topic.written += written;
            topic.aborted += self.written(log).filter(|record| record.aborted).count();
            topic.partitions += usize::from(written > 0);
            topic.is_fetched |=
                self.reads.iter().any(|read| read.log == log && self.is_in_test(read.last_fetch))
                    || self.shares.has_acquired(log);
        }
        // On a shared cluster, most of the others belong to other tests.
        let mut topics = Vec::from_iter(topics);
        topics.dyn_sort_by_key(|(_, topic)| (!topic.is_fetched, !topic.is_new));

        let (mut facts, mut empty) = (Vec::new(), Vec::new());
        for (name, TopicFacts { written, aborted, partitions, is_fetched, .. }) in topics {
            let origin = if clients.auto_created.contains(name) { " (auto-created)" } else { "" };
            if written + aborted == 0 {
                empty.push(format!("{name}{origin}"));
                continue;
            }
            let mut fact = format!("{name}{origin} got {}", count(written, "record"));
            if partitions > 1 {
                fact += &format!(" in {partitions} partitions");
            }
            // The fetches of simulated clients are not observed.
            if written > 0 && !is_fetched && !clients.has_simulated {
                fact += " that no consumer fetched";
            }
            if aborted > 0 {
                fact += &format!(", and {}", count(aborted, "aborted record"));
            }
            facts.push(fact);
        }
        facts.dyn_sort();
        let mut facts = abridge(facts);
        facts.extend((!empty.is_empty()).then(|| format!("{} got no records", List(&abridge(empty)))));
        facts
    }

    fn group_facts(&self) -> Vec<String> {
        let (logs, history) = (&self.model.logs, &self.model.history);
        let reads = self.reads.iter().filter(|read| self.is_in_test(read.last_fetch));
        let mut subjects: SortedSet<_> =
            reads.filter_map(|read| Some((read.group?, self.topic_of(read.log)))).collect();
        for (group, member) in self.members().filter(|(_, member)| self.is_in_test(member.end(history))) {
            subjects.extend(member.topics.iter().map(|topic| (group, topic)));
        }

        let (mut facts, mut idle) = (Vec::new(), Vec::new());
        for (group, topic) in subjects {
            let (mut total, mut fetched, mut committed) = (0, 0, 0);
            for log in logs.of_topic(topic) {
                let reads: Vec<_> = self.reads_of(Reader::Group(group), log).collect();
                let commit = reads.iter().copied().map(Read::committed_offset).max().unwrap_or(0);
                for id in logs.surviving(log, 0..i64::MAX) {
                    let received = reads.iter().filter_map(|read| Some(read.delivered.get(&id)?.last)).max();
                    let was_settled = match received {
                        Some(at) => !self.is_in_test(at),
                        None => logs[id].offset < commit.max(logs[log].start),
                    };
                    if was_settled && !self.is_in_test(logs[id].appended) {
                        continue;
                    }
                    total += 1;
                    fetched += usize::from(received.is_some());
                    committed += usize::from(logs[id].offset < commit);
                }
            }
            if total == 0 {
                idle.push(format!("{group} waited for {topic}"));
                continue;
            }
            let (total, members) = (count(total, "record"), self.sharing_members(group));
            if fetched == 0 && committed > 0 && self.members_of(group).next().is_none() {
                facts.push(format!("{group} has never had a member, but has commits for {committed} of the {total} in {topic}"));
                continue;
            }
            facts.push(format!(
                "{group}{members} fetched {fetched} of the {total} in {topic}, and committed {committed}"
            ));
        }
        [facts, idle].concat()
    }

    /// Names the members that were in a group together with its latest one, if there are several.
    fn sharing_members(&self, group: &StrBytes) -> String {
        let since = self.members_of(group).next_back().map(|latest| latest.joined);
        let members = self.members_of(group).filter(|member| {
            Some(member.joined) == since
                || (!member.assignments.is_empty() && Some(member.end(&self.model.history)) > since)
        });
        let clients = Vec::from_iter(members.map(|member| member.client().to_string()));
        if clients.len() > 1 { format!(" (members {})", List(&abridge(clients))) } else { String::new() }
    }
}
