//! Checks the explanations of a group whose cluster works, against the positions that its simulated
//! consumers know.

use std::collections::BTreeSet;
use std::time::Duration;

use klamm_common::Rng;
use klamm_diagnosis::explain::{Fact, Question};
use klamm_wire::ErrorCode;
use klamm_world::ClientId;

use super::generate::pick;
use super::play::Play;
use super::{Verdicts, observations};

const HIGH_QUOTA: &str = "alter-quota client-id=a consumer_byte_rate=1000000000\n\
                          alter-quota client-id=b consumer_byte_rate=1000000000";

/// Returns the sum of the consumers' positions, which grows if they read.
fn progress(play: &Play) -> i64 {
    let positions = |id| play.inspect(|world| world.client_positions(ClientId(id))).into_values();
    positions(0).chain(positions(1)).flatten().sum()
}

fn cluster(rng: &mut Rng) -> Play {
    let mut play = Play::new(&format!(
        "cluster brokers=3 seed={} {{ broker 1 rack=r1; broker 2 rack=r2; broker 3 rack=r3; }}
config offsets.topic.num.partitions=1 transaction.state.log.num.partitions=1
config replica.selector.class=\"org.apache.kafka.common.replica.RackAwareReplicaSelector\"
topic t partitions=2 replicas=\"1,2,3\"
",
        rng.below(1000)
    ));
    let protocol = pick(rng, &["classic", "consumer"]);
    let mut steps =
        "producer p\nproducer tx transactional-id=T transaction-timeout=5m\ntransaction tx init\n".to_owned();
    for name in ["a", "b"] {
        steps += &format!(
            "consumer {name} group=g protocol={protocol} reset=earliest isolation={} rack={} {} {}\n",
            pick(rng, &["read_committed", "read_uncommitted"]),
            pick(rng, &["r1", "r2", "r3"]),
            if rng.chance(0.5) { format!("instance={name}") } else { String::new() },
            if protocol == "classic" {
                pick(rng, &["session-timeout=45s", "session-timeout=5m"])
            } else {
                ""
            },
        );
    }
    // A pending offset holds up only the members that start after it.
    if rng.chance(0.15) {
        steps += "transaction tx begin\nsend-offset tx t-0 group=g offset=0\n";
    }
    steps += "subscribe a t\nsubscribe b t\npoll a within=1h wait=#false\npoll b within=1h wait=#false\nadvance 15s";
    assert!(play.run(&steps), "{}", play.script);
    play
}

fn incident(rng: &mut Rng) -> String {
    let (name, broker) = (pick(rng, &["a", "b"]), pick(rng, &[1, 2, 3]));
    match rng.below(8) {
        0 | 1 => format!("alter-quota client-id={name} consumer_byte_rate={}", pick(rng, &[500, 2000])),
        2 => HIGH_QUOTA.to_owned(),
        3 => "kill-consumer a".to_owned(),
        4 => format!("transaction tx begin\nproduce tx open to=t-{}", rng.below(2)),
        5 => format!("fault Fetch from=clients to={broker} do={}", pick(rng, &["hold", "drop-response"])),
        6 => format!("fault Fetch client={name} error=TOPIC_AUTHORIZATION_FAILED"),
        _ => format!("cut {broker} clients lost=#true"),
    }
}

pub(super) fn check(rng: &mut Rng, verdicts: &mut Verdicts) {
    let mut play = cluster(rng);
    play.run("produce p count=40 size=5000 to=t-0\nproduce p count=40 size=5000 to=t-1");
    let before = play.script.len();
    for _ in 0..=rng.below(2) {
        let _ = play.try_run(&incident(rng));
    }
    let is_killed = play.script[before..].contains("kill-consumer");
    play.run("advance 1s\nsend p count=40 size=5000 to=t-0\nsend p count=40 size=5000 to=t-1");
    play.advance(Duration::from_millis(1000 + rng.below(30_000)));
    let start = progress(&play);
    play.advance(Duration::from_secs(12));

    let explanation = play.why(&Question::Group("g".into()));
    let facts = Vec::from_iter(explanation.facts().cloned());
    let context = || format!("{}\n{explanation}", play.script);
    observations::check_facts(&play, &explanation, verdicts);
    check_waits(&play, verdicts);
    for fact in &facts {
        match fact {
            Fact::Rejected { error: ErrorCode::TopicAuthorizationFailed, client_id, .. } => {
                let is_injected = play.script.contains(&format!("client={client_id} error="));
                verdicts.check("a named error was injected", is_injected, context);
            }
            Fact::NoResponse { .. } | Fact::Redirected { .. } => {
                let is_injected = play.script.contains("fault") || play.script.contains("cut");
                verdicts.check("a missing response has a fault", is_injected, context);
            }
            _ => {}
        }
    }
    // A killed consumer has no position, so the others must account for all records.
    let is_behind = |index: i32| {
        let at = klamm_common::TopicPartition::new("t", index);
        let end = play.partition(&at).and_then(|status| status.log_end());
        let position = |id| play.inspect(|world| world.client_positions(ClientId(id)).remove(&at).flatten());
        position(0).max(position(1)) < end
    };
    let has_work = is_behind(0) || is_behind(1);
    let is_stable =
        play.inspect(|world| world.group("g")).is_some_and(|status| status.group.state == "Stable");
    if has_work && is_stable && progress(&play) == start {
        // These consumers never stop polling, so that is not their reason.
        let is_reason = |fact: &Fact| fact.is_trouble() && !matches!(fact, Fact::NotFetching { .. });
        verdicts.check("a stalled group has a reason", facts.iter().any(is_reason), context);
    }
    if !has_work && !play.script.contains("fault") && !play.script.contains("cut") {
        verdicts.check("a group that has caught up has none", !facts.iter().any(Fact::is_trouble), context);
    }
    if facts.iter().any(|fact| matches!(fact, Fact::SilentMember { .. })) {
        let is_cut_off = play.script.contains("cut");
        verdicts.check("a silent member is gone", is_killed || is_cut_off, context);
    }
    if facts.iter().any(|fact| matches!(fact, Fact::QuotaExceeded { .. }))
        && !facts.iter().any(Fact::is_cause)
    {
        let mut kept = play.fork();
        // An open transaction that is also named would hide the quota's effect. So would one with
        // the group's offsets, from the rebalance on that follows a silent member's expiry.
        let is_named = facts.iter().any(|fact| matches!(fact, Fact::TransactionTimesOut { .. }));
        if is_named || (is_killed && play.script.contains("send-offset")) {
            kept.run("transaction tx commit");
        }
        let mut raised = kept.fork();
        raised.run(HIGH_QUOTA);
        let mut is_ahead = false;
        // A connection stays muted for its throttle time.
        for _ in 0..30 {
            kept.advance(Duration::from_secs(1));
            raised.advance(Duration::from_secs(1));
            is_ahead |= progress(&raised) > progress(&kept);
        }
        verdicts.check("raising a named quota helps", is_ahead, context);
    }
}

/// Checks that no broker has delayed a request without a reason, and that a client whose request is
/// ten seconds late gets an explanation.
pub(super) fn check_waits(play: &Play, verdicts: &mut Verdicts) {
    let unexplained = play.inspect(|world| Vec::from_iter(world.history().unexplained_waits()));
    verdicts.check("every delay has a reason", unexplained.is_empty(), || {
        format!("API keys {unexplained:?}\n{}", play.script)
    });
    let errors = play.inspect(|world| world.history().unexplained_errors().to_vec());
    verdicts.check("every error has a reason", errors.is_empty(), || {
        format!("API keys and codes {errors:?}\n{}", play.script)
    });
    let late = play.inspect(|world| {
        let mut late = BTreeSet::new();
        for (_, connection) in world.history().connections().filter(|(_, it)| it.closed.is_none()) {
            let Some(request) = connection.pending().next() else { continue };
            if world.now().since(request.sent.time).saturating_sub(request.max_wait)
                >= Duration::from_secs(10)
            {
                late.insert(connection.identity.client_id.clone());
            }
        }
        late
    });
    for client in late {
        let explanation = play.why(&Question::Client(client));
        observations::check_facts(play, &explanation, verdicts);
        let is_named = |fact: &Fact| {
            fact.is_cause()
                || matches!(fact, Fact::Waits { .. } | Fact::Queued { .. } | Fact::QuotaExceeded { .. })
        };
        verdicts.check("a late request has a blocker", explanation.facts().any(is_named), || {
            format!("{}\n{explanation}", play.script)
        });
    }
}

/// Lets one share consumer keep what it has acquired, and checks the explanation of the other one.
pub(super) fn check_share_group(rng: &mut Rng, verdicts: &mut Verdicts) {
    let (limit, first, second) =
        (pick(rng, &[100, 200, 2000]), pick(rng, &[1, 99, 100, 250]), 1 + rng.below(150));
    let mut play = Play::new(&format!(
        "cluster seed={}\nconfig group.share.partition.max.record.locks={limit} offsets.topic.num.partitions=1 \
         share.coordinator.state.topic.num.partitions=1\ntopic t\n",
        rng.below(1000)
    ));
    assert!(play.run(&format!(
        "producer p\nshare-consumer a group=g\nshare-consumer b group=g\nshare-join a t\nshare-poll a\n\
         produce p count={first}\nshare-poll a\nshare-join b t"
    )));
    if rng.chance(0.3) {
        play.run("acknowledge a accept");
    }
    play.run(&format!("produce p count={second}\nshare-poll b"));
    let has_nothing = |play: &Play| play.fork().run("expect { acquired b; }");
    let explanation = play.why(&Question::Client("b".into()));
    let context = || format!("{}\n{explanation}", play.script);
    observations::check_facts(&play, &explanation, verdicts);
    check_waits(&play, verdicts);
    let names_locks = explanation.facts().any(|fact| matches!(fact, Fact::ShareLocksExhausted { .. }));
    if has_nothing(&play) {
        verdicts.check("a starved share consumer has a reason", names_locks, context);
    }
    for fact in explanation.facts() {
        if let Fact::LockExpires { in_ms } = fact {
            let after = &Duration::from_millis(*in_ms);
            let has_nothing_after = |time: Duration| {
                let mut later = play.fork();
                later.advance(time);
                later.run("share-poll b");
                has_nothing(&later)
            };
            let margin = Duration::from_secs(1);
            let is_on_time =
                has_nothing_after(after.saturating_sub(margin)) && !has_nothing_after(*after + margin);
            verdicts.check("a lock expires", is_on_time, context);
        }
    }
    if names_locks {
        let (mut kept, mut released) = (play.fork(), play.fork());
        kept.run("share-poll b");
        released.run("acknowledge a accept\nshare-poll b");
        verdicts.check("releasing named locks helps", has_nothing(&kept) && !has_nothing(&released), context);
    }
}
