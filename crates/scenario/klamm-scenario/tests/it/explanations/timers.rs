//! Checks that the timers of explanations are really armed. After a single incident, nothing
//! restarts or cancels the earliest one.

use std::time::Duration;

use klamm_common::{GroupEvent, Rng, TraceKind, TransactionEvent};
use klamm_diagnosis::explain::{Fact, Question};

use super::Verdicts;
use super::generate::pick;
use super::play::{Play, t0};

const MARGIN: Duration = Duration::from_millis(5);
const TRANSACTION_CHECK_INTERVAL: Duration = Duration::from_secs(1);

pub(super) fn check(rng: &mut Rng, verdicts: &mut Verdicts) {
    let mut play = Play::new(&format!(
        "cluster brokers=3 seed={}
config offsets.topic.num.partitions=1 transaction.state.log.num.partitions=1 replica.lag.time.max.ms={}
config transaction.abort.timed.out.transaction.cleanup.interval.ms={} leader.imbalance.check.interval.seconds=60
topic t replicas=\"1,2,3\"
",
        rng.below(1000),
        pick(rng, &[10_000, 30_000]),
        TRANSACTION_CHECK_INTERVAL.as_millis(),
    ));
    let (broker, follower) = (pick(rng, &[1, 2, 3]), pick(rng, &[2, 3]));
    let (incident, question) = match rng.below(6) {
        0 => (format!("{} {broker}", pick(rng, &["crash", "pause"])), Question::Isr(t0(), None)),
        1 => (format!("cut {broker} 100"), Question::Isr(t0(), None)),
        2 => (format!("hold-fetches {follower}\nadvance 1s\nproduce p late"), Question::HighWatermark(t0())),
        3 => ("crash 1\nadvance 12s\nstart 1\nadvance 5s".to_owned(), Question::Balance),
        4 => (
            "producer tx transactional-id=T transaction-timeout=20s\ntransaction tx init\ntransaction tx begin\nproduce tx open".to_owned(),
            Question::Transaction("T".into()),
        ),
        _ => (
            format!(
                "consumer a group=g reset=earliest protocol={}\nsubscribe a t\npoll a at-least=1 within=20s\nkill-consumer a\nadvance 16s",
                pick(rng, &["classic", "consumer"])
            ),
            Question::Group("g".into()),
        ),
    };
    let steps = format!(
        "producer p acks=1\nproduce p first\nadvance {}ms\n{incident}\nadvance {}ms",
        1 + rng.below(20_000),
        2_100 + rng.below(3_000)
    );
    assert!(play.run(&steps), "{}", play.script);
    let explanation = play.why(&question);
    let context = format!("{}\n{explanation}", play.script);
    let earliest = explanation
        .facts()
        .filter_map(|fact| Some((timer(fact)?, fact)))
        .min_by_key(|(timer, _)| timer.after);
    verdicts.check("an incident has a timer", earliest.is_some(), || context.clone());
    let Some((Timer { name, after, latency }, fact)) = earliest else { return };
    let start = play.now();
    play.advance(after + latency + MARGIN);
    let fired = play.inspect(|world| {
        let later = world.trace().events().filter(|event| event.at > start);
        later.filter(|event| is_effect(fact, &event.kind)).map(|event| event.at.since(start)).next()
    });
    verdicts
        .check(name, fired.is_some_and(|time| time + MARGIN >= after), || format!("{fired:?}\n{context}"));
}

struct Timer {
    name: &'static str,
    after: Duration,
    /// The time that the node may take to notice it.
    latency: Duration,
}

fn timer(fact: &Fact) -> Option<Timer> {
    let (name, in_ms, latency) = match *fact {
        Fact::Fenced { in_ms, .. } => ("a session expires", in_ms, Duration::ZERO),
        Fact::LeavesIsr { in_ms, .. } => ("a follower exceeds its lag", in_ms, Duration::ZERO),
        Fact::PreferredElection { in_ms, .. } => ("leaders are checked", in_ms, Duration::ZERO),
        Fact::MemberRemoved { in_ms, .. } => ("a member expires", in_ms, Duration::ZERO),
        Fact::TransactionTimesOut { in_ms } => ("a transaction times out", in_ms, TRANSACTION_CHECK_INTERVAL),
        _ => return None,
    };
    Some(Timer { name, after: Duration::from_millis(in_ms), latency })
}

fn is_effect(fact: &Fact, event: &TraceKind) -> bool {
    match (fact, event) {
        (Fact::Fenced { broker, .. }, TraceKind::BrokerFenced { broker: fenced, .. }) => *broker == fenced.0,
        (Fact::LeavesIsr { replica, .. }, TraceKind::IsrProposed { isr, .. }) => {
            !isr.iter().any(|id| id.0 == *replica)
        }
        (Fact::PreferredElection { partitions, .. }, TraceKind::LeaderElected { partition, .. }) => {
            partitions.contains(&partition.to_string())
        }
        (
            Fact::MemberRemoved { member, .. },
            TraceKind::Group(GroupEvent::MemberRemoved { member: removed, .. }),
        ) => **member == **removed,
        (
            Fact::TransactionTimesOut { .. },
            TraceKind::Transaction(TransactionEvent::TransactionState { to, .. }),
        ) => *to == "PrepareAbort",
        _ => false,
    }
}
