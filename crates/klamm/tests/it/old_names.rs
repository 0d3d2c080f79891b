//! The old names of methods and types are equivalent to the standard names.

use std::any::TypeId;
use std::time::Duration;

use klamm::fault::{Fault, RequestAction};
use klamm::{ApiKey, BreakpointKind, Cluster, EventKind, TracePattern, World};

#[test]
fn old_and_standard_methods_are_equivalent() -> Result<(), klamm::Error> {
    let cluster = Cluster::builder().faults_may_not_fire().start_blocking()?;
    let rule = || cluster.faults().on(ApiKey::Produce);
    let delay = Duration::from_millis(5);
    let _ = [rule().drop_response()?, rule().drop_answer()?];
    let _ = [rule().delay_response(delay)?, rule().delay_answer(delay)?];
    let _ = [rule().hold_response()?, rule().hold_answer()?];
    let _ = [rule().truncate_response(3)?, rule().truncate_answer(3)?];
    let _ = [rule().corrupt_response(4)?, rule().corrupt_answer(4)?];
    let expected = [
        RequestAction::DropAnswer,
        RequestAction::DelayAnswer(delay),
        RequestAction::HoldAnswer,
        RequestAction::Truncate { bytes: 3 },
        RequestAction::Corrupt { byte: 4, mask: 0 },
    ];
    let unfired = cluster.faults().unfired();
    assert_eq!(unfired.len(), 10);
    for (index, status) in unfired.iter().enumerate() {
        assert!(matches!(&status.fault, Fault::Request(it) if it.action == expected[index / 2]), "{status}");
    }
    assert_eq!(cluster.faults().inert(), unfired);
    assert_eq!(cluster.look(World::inert_faults), cluster.inspect(World::unfired_faults));

    let injected = TracePattern::kind(EventKind::FaultArmed);
    assert!(cluster.never_happened(&injected).is_err() && cluster.never(&injected).is_err());

    cluster.faults().heal_all();
    let status = cluster.faults().list()[0].to_string();
    assert!(status.ends_with("): ended, fired 0 times"), "{status}");
    Ok(())
}

#[test]
fn old_and_standard_type_names_are_aliases() {
    fn same<A: 'static, B: 'static>() {
        assert_eq!(TypeId::of::<A>(), TypeId::of::<B>());
    }
    same::<klamm::ClientTraceEvent, klamm::ClientDid>();
    same::<klamm::BreakpointKind, klamm::PausePoint>();
    same::<klamm::PowerLossPolicy, klamm::Keep>();
    same::<klamm::DiskLocation, klamm::Place>();
    same::<klamm::MessageFilter, klamm::Messages>();
    same::<klamm::ResponseCorruption, klamm::Damage>();
    same::<klamm::Livelock, klamm::Stall>();
    same::<klamm::ForkError, klamm::CannotFork>();
    same::<klamm::fault::CutMode, klamm::vocabulary::Fate>();
    same::<klamm::sasl::Authenticator, klamm::login::Login>();
    same::<klamm::sasl::VersionedRequest, klamm::login::Asked>();
}

#[test]
fn breakpoint_has_an_old_and_a_standard_name_and_keeps_the_old_one_in_files() {
    for (prefix, kind) in [
        ("alterpartition", BreakpointKind::AlterPartitionAnswerInFlight),
        ("follower_fetch", BreakpointKind::FollowerFetchAnswerInFlight),
    ] {
        let (old, standard) = (format!("{prefix}_answer_inflight"), format!("{prefix}_response_inflight"));
        assert_eq!((old.parse(), standard.parse()), (Ok(kind), Ok(kind)));
        assert_eq!(kind.name(), old);
        let error = "unknown".parse::<BreakpointKind>().unwrap_err().to_string();
        assert!(error.contains(&standard) && !error.contains(&old), "{error}");
    }
}
