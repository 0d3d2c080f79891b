//! Translates the clients' operations into steps, and merges them with the cluster's.

use std::ops::RangeInclusive;
use std::time::Duration;

use crate::Line;
use klamm_common::Timestamp;
use klamm_diagnosis::activity::{Action, Ending, Moment, Operation, SentRecord};
use klamm_diagnosis::{Finding, FindingKind};
use klamm_sorted::DynSort as _;
use klamm_world::fault::RequestAction;
use klamm_world::fault::{Fault, RequestFault};

use crate::reduce::cluster::{Cluster, TimedStep};
use crate::reduce::draft::{ADMIN, Draft, OptionalProp as _, Step};
use crate::reduce::endings::{self, PEER};
use crate::reduce::faults::{name_of, with_action};

/// The time that a consumer gets to join its group, and the cluster to show the finding.
pub(crate) const SETTLE_TIME: Duration = Duration::from_secs(10);
/// The time after which a restarted broker can register. A controller that has restarted too first
/// waits for the sessions of all brokers to expire.
const REGISTRATION_TIME: Duration = Duration::from_secs(10);
/// The time by which a scenario's producer outwaits its request timeout.
const REQUEST_TIMEOUT_MARGIN: Duration = Duration::from_secs(1);
const MIN_TIMEOUT: Duration = Duration::from_millis(100);
/// The maximum pause of a simplified draft whose consumer has a short poll interval.
const SHORT_PAUSE: Duration = Duration::from_millis(10);

/// The choices that distinguish the drafts for one finding.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Variant {
    /// The number of sends, fetches and commits to keep on each side of every other event.
    pub(crate) context: usize,
    pub(crate) resets_to_latest: bool,
    /// Whether a consumer leaves at each rebalance that is not the cause, pauses are shortened if
    /// they count towards a poll interval, and a fault lasts until a failed commit has timed out.
    pub(crate) is_simplified: bool,
}

/// Returns the time by which a finding was complete.
pub(crate) fn end_of(finding: &Finding, operations: &[Operation]) -> Timestamp {
    let mut end = Timestamp::ZERO + Duration::from_millis(finding.at_ms.unsigned_abs() + 1);
    // The acknowledgement of a lost or duplicated record can be later.
    for operation in operations {
        if let Action::Send(record) = &operation.action
            && record.is_affected
            && (finding.kind == FindingKind::RecordDuplicated || record.offset.is_none())
        {
            end = end.max(record.acknowledged.unwrap_or(operation.at).time);
        }
    }
    end
}

/// Returns a draft for the operations.
pub(crate) fn translate(cluster: &Cluster, operations: &[Operation], variant: Variant) -> Draft {
    let is_ending = |operation: &&Operation| matches!(operation.action, Action::End(_));
    let mut translator = Translator {
        cluster,
        variant,
        steps: cluster.steps.clone(),
        producers: Vec::new(),
        consumer: String::new(),
        has_unread: false,
        ending: None,
        decisive_ending: operations
            .iter()
            .rfind(is_ending)
            .filter(|_| cluster.departure.is_some())
            .map(|last| last.at),
    };
    let abandoned = abandoned_commits(cluster, operations).filter(|_| variant.is_simplified);
    for (index, operation) in select(cluster, operations, variant.context).into_iter().enumerate() {
        match (&operation.action, &abandoned) {
            (Action::Commit { .. }, Some(commits)) if commits.contains(&operation.at) => {
                if operation.at == *commits.end() {
                    translator.abandon_commit(operation);
                }
            }
            _ => translator.add(operation, index),
        }
    }
    let Translator { steps: mut timed, producers, .. } = translator;
    timed.dyn_sort_by_key(|timed| position(timed.at));

    let mut steps: Vec<Step> =
        cluster.header.iter().chain([&cluster.topic]).cloned().map(Step::from).collect();
    for (index, producer) in producers.into_iter().enumerate() {
        steps.push(producer.arg(format!("producer{index}")).into());
    }
    let has_other_partition = cluster.scope.is_added || cluster.scope.offsets.is_some();
    let mut expectation = Line::new(cluster.keyword)
        .optional("of", has_other_partition.then(|| cluster.scope.partition_name()));
    if let Some(group) = &cluster.scope.group {
        let consumer = endings::consumer(cluster, operations, group);
        let consumer = consumer.prop("reset", if variant.resets_to_latest { "latest" } else { "earliest" });
        for name in cluster.scope.consumers.iter().filter_map(|client| cluster.scope.consumer(client)) {
            steps.push(consumer.clone().arg(name).into());
        }
        steps.push(consumer.arg(PEER).into());
        steps.push(Line::new("consumer").arg(ADMIN).prop("group", group).into());
        expectation = expectation.arg(group);
    }
    let mut now = timed.first().map_or(cluster.end, |first| first.at.time);
    let mut owner = None;
    // The scenario omits the polls that returned nothing, so a pause can exceed the poll interval.
    let shortens_pauses = variant.is_simplified && endings::has_short_poll_interval(operations);
    for TimedStep { at, mut step } in timed.into_iter().filter(|timed| timed.at.time <= cluster.end) {
        match &*step.line.keyword {
            "poll" => owner = step.line.args.first().cloned(),
            "add-partitions" => {
                let first = operations
                    .iter()
                    .find_map(|operation| cluster.scope.consumer(&operation.client))
                    .unwrap_or_default();
                steps.push(Line::new("subscribe").arg(&first).arg(&*cluster.scope.partition.topic).into());
                steps.push(Line::new("poll").arg(first).into());
            }
            "send" => {
                step.line =
                    step.line.optional("to", has_other_partition.then(|| cluster.scope.partition_name()))
            }
            "elect" if step.line.args.len() > 1 => {}
            "commit" | "seek" | "elect" | "reassign" if has_other_partition => {
                step.line = step.line.arg(cluster.scope.partition_name())
            }
            "expire-member" => step.line.args.extend(owner.clone()),
            _ => {}
        }
        let pause = whole_millis(at.time.since(now));
        now += pause;
        let pause = if shortens_pauses { pause.min(SHORT_PAUSE) } else { pause };
        steps.extend((!pause.is_zero()).then(|| Step::advance(pause)));
        steps.push(step);
    }
    let has_restart = steps.iter().any(|step| step.line.keyword == "start");
    let recovery = if has_restart { SETTLE_TIME + REGISTRATION_TIME } else { SETTLE_TIME };
    steps.push(Step::advance(whole_millis(cluster.end.since(now)) + recovery));
    steps.push(Line::new("expect").child(expectation).into());
    Draft { steps }
}

/// Returns the first and the last of the failed commits that no accepted one follows, unless the
/// finding has another cause.
fn abandoned_commits(cluster: &Cluster, operations: &[Operation]) -> Option<RangeInclusive<Moment>> {
    let mut failed: Option<RangeInclusive<Moment>> = None;
    for operation in operations {
        if let Action::Commit { is_accepted, .. } = operation.action {
            let first = failed.map_or(operation.at, |failed| *failed.start());
            failed = (!is_accepted).then_some(first..=operation.at);
        }
    }
    failed.filter(|_| cluster.departure.is_none())
}

pub(crate) fn whole_millis(time: Duration) -> Duration {
    Duration::new(time.as_secs(), time.subsec_millis() * 1_000_000)
}

/// Returns the sort key for the moments of two replays. Only their times and events are comparable.
const fn position(at: Moment) -> (Timestamp, u64, u64) {
    (at.time, at.event, at.sequence)
}

/// Omits the routine operations that are far from every other event.
fn select<'a>(cluster: &Cluster, operations: &'a [Operation], context: usize) -> Vec<&'a Operation> {
    let mut selected = Vec::new();
    for batch in operations.chunk_by(|a, b| a.at == b.at && matches!(b.action, Action::Send(_))) {
        let affected =
            batch.iter().position(|it| matches!(&it.action, Action::Send(record) if record.is_affected));
        // One record stands for a batch, unless a consumer's offset can be inside the batch.
        let mut kept = vec![affected.unwrap_or(0)];
        if cluster.scope.group.is_some() {
            kept = vec![0, kept[0], batch.len() - 1];
            kept.dedup();
        }
        selected.extend(kept.into_iter().map(|index| &batch[index]));
    }
    let (mut sends, mut fetches, mut commits) = (Vec::new(), Vec::new(), Vec::new());
    let mut is_kept = vec![false; selected.len()];
    let mut anchors = vec![selected.len()];
    for (index, operation) in selected.iter().enumerate() {
        let has_recipe = operation
            .faults
            .iter()
            .any(|id| cluster.aimed.get(id).is_some_and(|spec| spec.trigger().is_some()));
        match &operation.action {
            Action::Send(record) if !record.is_affected && !has_recipe => sends.push(index),
            Action::Receive => fetches.push(index),
            Action::Commit { by_consumer: true, .. } if !has_recipe => commits.push(index),
            _ => {
                is_kept[index] = true;
                anchors.push(index);
            }
        }
    }
    for timed in &cluster.steps {
        anchors.push(selected.partition_point(|operation| position(operation.at) < position(timed.at)));
    }
    for routine in [sends, fetches, commits] {
        for anchor in &anchors {
            let (before, after) = routine.split_at(routine.partition_point(|index| index < anchor));
            for index in before.iter().rev().take(context).chain(after.iter().take(context)) {
                is_kept[*index] = true;
            }
        }
    }
    selected
        .into_iter()
        .zip(is_kept)
        .filter_map(|(operation, is_kept)| is_kept.then_some(operation))
        .collect()
}

struct Translator<'a> {
    cluster: &'a Cluster,
    variant: Variant,
    steps: Vec<TimedStep>,
    /// The declarations of the producers, without their names.
    producers: Vec<Line>,
    /// The consumer that has the partition.
    consumer: String,
    /// Whether a poll may return records.
    has_unread: bool,
    /// The way in which that consumer has lost the partition, until a consumer starts again.
    ending: Option<(Ending, Moment)>,
    /// The moment of the ending that is the finding's cause.
    decisive_ending: Option<Moment>,
}

impl Translator<'_> {
    fn push(&mut self, at: Moment, step: impl Into<Step>) {
        self.steps.push(TimedStep { at, step: step.into() });
    }

    fn add(&mut self, operation: &Operation, index: usize) {
        let at = operation.at;
        let client = self.cluster.scope.consumer(&operation.client).unwrap_or_else(|| self.consumer.clone());
        let step = |keyword| Line::new(keyword).arg(&client);
        match &operation.action {
            Action::Send(record) => {
                self.add_faults(operation, "Produce");
                self.send(at, record, &format!("record#{index}"));
            }
            Action::Resume => self.resume(at, client),
            Action::Reset => self.poll_after_change(at),
            Action::Receive if self.has_unread => self.poll(at, Duration::from_secs(1)),
            Action::Receive => {}
            Action::Seek(offset) => {
                self.push(at, step("seek").prop("offset", *offset));
                self.poll(at, Duration::from_secs(1));
            }
            // The scenario's group may be at another stage of its rebalance, and accept the commit.
            Action::Commit { is_accepted: false, .. } if self.is_in_decisive_rebalance() => {}
            Action::Commit { offset, is_position, by_consumer, is_accepted } => {
                let is_position = *is_position && *by_consumer;
                if is_position && self.has_unread {
                    self.poll(at, Duration::from_secs(1));
                }
                self.add_faults(operation, "OffsetCommit");
                // A commit can only be lost once it has been acknowledged.
                let must_succeed = *is_accepted && self.cluster.scope.offsets.is_some();
                let line = Line::new("commit").arg(if *by_consumer { &*client } else { ADMIN });
                self.push(
                    at,
                    line.optional("offset", (!is_position).then_some(*offset))
                        .optional("wait", (*by_consumer && !must_succeed).then_some(false)),
                );
            }
            Action::End(ending) => {
                self.ending = Some((*ending, at));
                if !endings::is_rebalance(*ending) || self.is_in_decisive_rebalance() {
                    for step in endings::steps(self.cluster, *ending, &self.consumer) {
                        self.push(at, step);
                    }
                }
            }
        }
    }

    /// Adds a commit that fails until it times out. The scenario's consumer retries it that long,
    /// whereas many applications give up after one attempt.
    fn abandon_commit(&mut self, operation: &Operation) {
        let at = operation.at;
        if self.has_unread {
            self.poll(at, Duration::from_secs(1));
        }
        let fault = operation.faults.first().and_then(|id| Some((*id, self.cluster.aimed.get(id)?)));
        let mut heal = None;
        if let Some((id, spec)) = fault
            && let Fault::Request(fault) = spec
        {
            let line = with_action(Line::new("fault").arg("OffsetCommit"), fault);
            self.push(at, Step { fault: Some(id), ..line.prop("as", name_of(id)).into() });
            heal = Some(Line::new("heal").arg(name_of(id)));
        }
        self.push(at, Line::new("commit").arg(&self.consumer));
        if let Some(heal) = heal {
            self.push(at, heal);
        }
    }

    fn poll(&mut self, at: Moment, within: Duration) {
        self.has_unread = false;
        self.push(at, Line::new("poll").arg(&self.consumer).prop("stop-after", 1).prop("within", within));
    }

    /// Polls a consumer that may receive further records before it notices a change.
    fn poll_after_change(&mut self, at: Moment) {
        self.has_unread = false;
        self.push(at, Line::new("poll").arg(&self.consumer).prop("within", SETTLE_TIME));
    }

    fn is_in_decisive_rebalance(&self) -> bool {
        self.ending
            .is_some_and(|(ending, at)| endings::is_rebalance(ending) && self.decisive_ending == Some(at))
    }

    /// Lets a consumer start on the partition.
    fn resume(&mut self, at: Moment, consumer: String) {
        if self.is_in_decisive_rebalance() {
            // It makes no difference which member receives the partition.
            self.ending = None;
            return self.poll_after_change(at);
        }
        let mut ending = self.ending.take().map_or(Ending::Leave, |(ending, _)| ending);
        let follows_from_fault = ending == Ending::Rebalance { may_be_injected: true }
            && consumer == self.consumer
            && !self.variant.is_simplified;
        if endings::is_rebalance(ending) && !follows_from_fault {
            self.push(at, Line::new("unsubscribe").arg(&self.consumer));
            ending = Ending::Leave;
        }
        self.consumer = consumer;
        let Cluster { scope, membership, .. } = self.cluster;
        let line = match membership {
            Some(_) => Line::new("subscribe").arg(&self.consumer).arg(&*scope.partition.topic),
            None => Line::new("assign").arg(&self.consumer).arg(scope.partition_name()),
        };
        self.push(at, line);
        match ending {
            Ending::Leave | Ending::Replace | Ending::Restart => self.poll(at, SETTLE_TIME),
            Ending::Disconnect => self.poll(at, SETTLE_TIME + endings::session_timeout(self.cluster)),
            Ending::Stall
            | Ending::Freeze
            | Ending::MissRebalance
            | Ending::Evicted
            | Ending::OtherMemberJoins
            | Ending::Rebalance { .. } => self.poll_after_change(at),
        }
    }

    fn send(&mut self, at: Moment, record: &SentRecord, name: &str) {
        self.has_unread = true;
        let is_input = self.cluster.scope.group.is_some();
        let mut producer = Line::new("producer");
        producer = match record.acks {
            -1 => producer.optional("idempotence", (!record.is_idempotent).then_some(false)),
            // A record needs an offset to count as skipped.
            0 if is_input => producer.prop("acks", 1),
            acks => producer.prop("acks", i32::from(acks)),
        };
        let client_timeout = record.client_timeout.map(|time| time.saturating_sub(REQUEST_TIMEOUT_MARGIN));
        let timeout = record.broker_timeout.or(client_timeout).filter(|_| !is_input);
        let resent = record.resent.filter(|_| !is_input);
        producer = producer
            .optional("retries", (resent.is_none() && (record.was_retried || is_input)).then_some(1_000))
            .optional("request-timeout", timeout.map(|time| whole_millis(time).max(MIN_TIMEOUT)));
        let index =
            self.producers.iter().position(|other| *other == producer).unwrap_or(self.producers.len());
        if index == self.producers.len() {
            self.producers.push(producer);
        }
        let step = |keyword| Line::new(keyword).arg(format!("producer{index}")).arg(name);
        let age = Some(Duration::from_secs(record.age.as_secs())).filter(|age| !age.is_zero());
        let line = step("send")
            .optional("broker", record.stale_broker.map(|broker| self.cluster.scope.node(broker)))
            .optional("size", record.unwritten_size)
            .optional("age", age);
        self.push(
            at,
            Step {
                record_offset: record.offset,
                must_succeed: record.is_affected && record.acknowledged.is_some() && resent.is_none(),
                ..line.into()
            },
        );
        if let Some(at) = resent {
            self.push(at, step("await"));
            self.push(at, step("resend"));
        } else if let Some(at) = record.acknowledged {
            // The scenario's producer can take longer, for example to get its producer id.
            self.push(at, step("await").prop("within", SETTLE_TIME));
        }
    }

    /// Adds the faults that affected an operation's requests, each limited to that many requests.
    fn add_faults(&mut self, operation: &Operation, api: &str) {
        let Cluster { scope, aimed, .. } = self.cluster;
        for same in operation.faults.chunk_by(|a, b| a == b) {
            let id = same[0];
            let Some(spec) = aimed.get(&id) else { continue };
            let line = match spec {
                Fault::Request(_) if scope.group.is_some() && api == "Produce" => None,
                Fault::Request(RequestFault { action: RequestAction::Error(_), .. })
                    if !scope.is_selected(spec) =>
                {
                    None
                }
                Fault::Request(fault) => {
                    let line =
                        Line::new("fault").arg(api).prop("first", i64::try_from(same.len()).unwrap_or(1));
                    Some(with_action(line, fault).optional("as", fault.action.holds().then(|| name_of(id))))
                }
                _ if self.steps.iter().any(|timed| timed.step.fault == Some(id)) => None,
                _ => scope.fault(id, spec),
            };
            if let Some(line) = line {
                self.push(operation.at, Step { fault: Some(id), ..line.into() });
            }
        }
    }
}
