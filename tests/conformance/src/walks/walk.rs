//! The state of a walk that is running against one cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::Context as _;
use kafka_protocol::protocol::Request;
use klamm_wire::Uuid;

use super::HOUR_MS;
use super::plan::{Plan, Step};
use super::steps::{classic, consumer, fetch, produce, share};
use crate::session::{Pending, Session};
use crate::suites::requests::{
    Change, GROUP, SET, TOPIC as TOPICS_CONFIG, change, configs, delete_topics, use_txn_coordinator,
};

/// A topic's name, the replicas of each partition, and its configuration.
type Topic = (&'static str, &'static [&'static [i32]], &'static [(&'static str, &'static str)]);

/// The topics that a walk creates before it starts.
const TOPICS: &[Topic] = &[
    ("a", &[&[1], &[1]], &[]),
    ("b", &[&[1], &[2]], &[("message.timestamp.type", "LogAppendTime"), ("compression.type", "gzip")]),
    ("c", &[&[1]], &[("cleanup.policy", "compact")]),
    ("mark", &[&[1]], &[]),
];

/// The configs of every group.
const GROUP_KEYS: &[Change<'_>] = &[
    (SET, "consumer.assignment.interval.ms", Some("0")),
    (SET, "consumer.session.timeout.ms", Some(HOUR_MS)),
    (SET, "share.assignment.interval.ms", Some("0")),
    (SET, "share.auto.offset.reset", Some("earliest")),
    (SET, "share.record.lock.duration.ms", Some(HOUR_MS)),
    (SET, "share.session.timeout.ms", Some(HOUR_MS)),
];
/// Group configs that only Kafka has. klamm always assigns within the heartbeat.
const KAFKA_KEYS: &[Change<'_>] = &[
    (SET, "consumer.assignor.offload.enable", Some("false")),
    (SET, "share.assignor.offload.enable", Some("false")),
];

/// A partition that a step names.
pub(super) struct PartitionRef {
    pub(super) name: String,
    pub(super) id: Uuid,
    pub(super) partition: i32,
}

/// A running walk.
pub(super) struct Walk {
    pub(super) s: Session,
    /// The prefix of all resource names.
    run: String,
    /// The transcript label of the current step.
    label: String,
    /// How long to wait before a request counts as blocked.
    grace: Duration,
    /// The created topics, which are deleted at the end.
    pub(super) topics: BTreeMap<&'static str, Uuid>,
    /// The number of metadata barriers so far.
    marks: u32,
    coordinators: BTreeMap<(bool, String), i32>,
    configured: BTreeSet<String>,
    pub(super) producers: BTreeMap<&'static str, produce::Producer>,
    pub(super) sessions: BTreeMap<&'static str, fetch::FetchSession>,
    pub(super) classic: classic::Groups,
    pub(super) consumers: consumer::Members,
    pub(super) share_members: share::Members,
}

impl Walk {
    /// Creates a walk whose resources are named `RUN-…`.
    pub(super) fn new(mut s: Session, run: &str, grace: Duration) -> Self {
        s.mask_as(run, "run");
        Self {
            s,
            run: run.to_owned(),
            label: String::new(),
            grace,
            topics: BTreeMap::new(),
            marks: 0,
            coordinators: BTreeMap::new(),
            configured: BTreeSet::new(),
            producers: BTreeMap::new(),
            sessions: BTreeMap::new(),
            classic: classic::Groups::default(),
            consumers: consumer::Members::default(),
            share_members: share::Members::default(),
        }
    }

    /// Runs a step.
    pub(super) fn step(&mut self, number: usize, step: &Step) -> anyhow::Result<()> {
        self.label = format!("{number}: {step}");
        (step.kind().run)(self, step).with_context(|| self.label.clone())
    }

    /// Closes sessions and deletes topics, so that they do not affect later walks.
    pub(super) fn clean_up(mut self) -> anyhow::Result<crate::Transcript> {
        fetch::close(&mut self)?;
        share::close(&mut self)?;
        let created: Vec<String> = self.topics.keys().map(|symbol| self.resource_name(symbol)).collect();
        let created: Vec<&str> = created.iter().map(String::as_str).collect();
        self.s.on(1).call_unrecorded(6, &delete_topics(6, &created))?;
        Ok(self.s.finish())
    }

    /// Returns the resource name for a symbolic name.
    pub(super) fn resource_name(&self, symbol: &str) -> String {
        format!("{}-{symbol}", self.run)
    }

    /// Sends a request in the step's version, and records the response.
    pub(super) fn call<R: Request<Response: std::fmt::Debug>>(
        &mut self,
        step: &Step,
        request: R,
    ) -> anyhow::Result<Option<R::Response>> {
        self.s.at(&self.label, step.version, request)
    }

    /// Like [`call`](Self::call), but lets a closure redact the response before it is recorded.
    pub(super) fn call_redacted<R: Request<Response: std::fmt::Debug + Clone>>(
        &mut self,
        step: &Step,
        request: &R,
        redact: impl FnOnce(&mut R::Response),
    ) -> anyhow::Result<Option<R::Response>> {
        self.s.call_redacted(&self.label, step.version, request, redact)
    }

    /// Records a value in place of the full response.
    pub(super) fn note(&mut self, message: &impl std::fmt::Debug) {
        self.s.note(&self.label, message);
    }

    /// Sends a request that may block on another member, and polls it once.
    pub(super) fn may_wait<R: Request<Response: std::fmt::Debug>>(
        &mut self,
        step: &Step,
        request: &R,
    ) -> anyhow::Result<Waiting<R>> {
        let pending = self.s.start(step.version, request)?;
        self.poll(pending, "")
    }

    /// Gives the cluster time for unobservable work that follows a response.
    pub(super) fn pause(&self) {
        std::thread::sleep(self.grace);
    }

    /// Polls a pending request. `whose` is appended to its transcript label.
    pub(super) fn poll<R: Request<Response: std::fmt::Debug>>(
        &mut self,
        pending: Pending<R>,
        whose: &str,
    ) -> anyhow::Result<Waiting<R>> {
        if !pending.has_response(self.grace)? {
            return Ok(Waiting::Blocked(pending));
        }
        let label = if whose.is_empty() { self.label.clone() } else { format!("{} | {whose}", self.label) };
        Ok(Waiting::Done(self.s.finish_one(&label, pending)?))
    }

    /// Creates the plan's topics in advance, because a broker's components do not all apply new
    /// metadata at the same time.
    pub(super) fn prepare(&mut self, plan: &Plan) -> anyhow::Result<()> {
        let named = |symbol: &str| plan.steps.iter().any(|(_, step)| step.names(symbol));
        for (symbol, ..) in TOPICS.iter().filter(|(symbol, ..)| named(symbol)) {
            self.topic(symbol)?;
        }
        Ok(())
    }

    /// Returns a topic by its symbolic name, and creates it if needed. `none` never exists.
    pub(super) fn topic(&mut self, symbol: &'static str) -> anyhow::Result<(String, Uuid)> {
        let name = self.resource_name(symbol);
        if let Some(id) = self.topics.get(symbol) {
            return Ok((name, *id));
        }
        let Some((_, partitions, configs)) = TOPICS.iter().find(|(known, ..)| *known == symbol) else {
            return Ok((name, Uuid::from_u128(77)));
        };
        let before = self.s.current_broker();
        let id = self.s.on(1).create(&name, partitions, configs)?;
        self.s.on(before);
        self.topics.insert(symbol, id);
        Ok((name, id))
    }

    /// Waits until every broker has caught up with the metadata log, by writing a config change and
    /// waiting for it to appear.
    pub(super) fn wait_for_metadata(&mut self) -> anyhow::Result<()> {
        let (mark, _) = self.topic("mark")?;
        self.marks += 1;
        let value = self.marks.to_string();
        self.s
            .on(1)
            .call_unrecorded(1, &change(TOPICS_CONFIG, &mark, &[(SET, "flush.messages", Some(&value))]))?;
        for broker in [1, 2, 3] {
            let here = klamm_tests::wait_until(klamm_tests::TIMEOUT, || {
                let response = self
                    .s
                    .on(broker)
                    .call_unrecorded(4, &configs(TOPICS_CONFIG, &mark, Some(&["flush.messages"])))
                    .ok()?;
                let shown = response.results.first()?.configs.first()?.value.clone()?;
                (*shown == *value).then_some(())
            });
            here.with_context(|| {
                format!("timed out waiting for broker {broker} to catch up with the metadata log")
            })?;
        }
        Ok(())
    }

    /// Returns a step's partition and switches to its leader, or to another broker if the step
    /// requires that.
    pub(super) fn use_leader(&mut self, step: &Step) -> anyhow::Result<PartitionRef> {
        let symbol = step.value("topic");
        let (name, id) = self.topic(symbol)?;
        let partition = step.number("partition")?;
        self.s.on(leader(symbol, partition));
        if step.value("broker") == "other" {
            self.s.use_other_broker();
        }
        Ok(PartitionRef { name, id, partition })
    }

    /// Switches to a group's coordinator, or to another broker if the step requires that.
    pub(super) fn at_group(&mut self, step: &Step, name: &str) -> anyhow::Result<()> {
        self.at_coordinator(false, name)?;
        if step.value("broker") == "other" {
            self.s.use_other_broker();
        }
        Ok(())
    }

    /// Configures a group to assign immediately, so that no response depends on timing, and to
    /// start at the earliest offset.
    pub(super) fn configure(&mut self, name: &str) -> anyhow::Result<()> {
        if !self.configured.insert(name.to_owned()) {
            return Ok(());
        }
        let before = self.s.current_broker();
        let response = self.s.on(1).call_unrecorded(1, &change(GROUP, name, GROUP_KEYS))?;
        let rejected = response.responses.iter().find(|resource| resource.error_code != 0);
        if let Some(rejected) = rejected {
            anyhow::bail!("{name} cannot be configured: {:?}", rejected.error_message);
        }
        self.s.call_unrecorded(1, &change(GROUP, name, KAFKA_KEYS))?;
        self.wait_for_metadata()?;
        self.s.on(before);
        Ok(())
    }

    /// Switches to the coordinator of a transactional id or group.
    pub(super) fn at_coordinator(&mut self, transactional: bool, name: &str) -> anyhow::Result<()> {
        let key = (transactional, name.to_owned());
        if let Some(broker) = self.coordinators.get(&key) {
            self.s.on(*broker);
            return Ok(());
        }
        if transactional {
            use_txn_coordinator(&mut self.s, name)?;
        } else {
            self.configure(name)?;
            self.s.use_coordinator(name)?;
        }
        self.coordinators.insert(key, self.s.current_broker());
        Ok(())
    }
}

/// Returns the partition count of a predefined topic.
pub(super) fn partitions(symbol: &str) -> Option<usize> {
    TOPICS.iter().find(|(known, ..)| *known == symbol).map(|(_, partitions, _)| partitions.len())
}

/// Returns a partition's leader, or broker 1 for an unknown partition.
fn leader(symbol: &str, partition: i32) -> i32 {
    let topic = TOPICS.iter().find(|(known, ..)| *known == symbol);
    let brokers = topic.and_then(|(_, partitions, _)| partitions.get(usize::try_from(partition).ok()?));
    brokers.map_or(1, |brokers| brokers[0])
}

/// The state of a request that may block.
pub(super) enum Waiting<R: Request> {
    /// The response arrived, or the connection closed.
    Done(Option<R::Response>),
    /// The request is still blocked.
    Blocked(Pending<R>),
}

/// Renumbers partitions from 0, so that only their count is compared. Kafka's assignors iterate
/// over members and partitions in hash order.
pub(super) fn count(partitions: &mut [i32]) {
    partitions.iter_mut().zip(0..).for_each(|(partition, number)| *partition = number);
}

/// Topic values, weighted towards existing topics.
pub(super) const TOPIC: &[(&str, u64)] = &[("a", 10), ("b", 3), ("c", 3), ("none", 1)];
/// Partition values.
pub(super) const PARTITION: &[(&str, u64)] = &[("0", 12), ("1", 5), ("2", 2), ("9", 1), ("-1", 1)];
/// The target broker: the correct one or another.
pub(super) const BROKER: &[(&str, u64)] = &[("right", 30), ("other", 1)];
