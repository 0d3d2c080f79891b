//! Checks each row of the table of rules in the documentation with its examples.

use proptest::prelude::*;

use super::*;
use Rerun::{WithFault, WithFaultAlone, WithOtherError, WithPause, WithoutFaults};

const SECOND: Duration = Duration::from_secs(1);
const JUST_BELOW_RECOVERY: Duration = Duration::from_millis(4_999);

/// How an application behaves under one fault, and what the user has declared.
#[derive(Debug, Clone, Default)]
struct Case {
    /// The runs with the fault. The last one repeats.
    runs: Vec<Evidence>,
    fails_with_pause: bool,
    reports_broker_error: bool,
    /// What is known before the first run.
    facts: Facts,
    declared: Declarations,
}

impl Case {
    fn of(runs: impl IntoIterator<Item = Evidence>) -> Self {
        let declared = Declarations::of(&Options::default());
        Self { runs: runs.into_iter().collect(), declared, ..Self::default() }
    }

    fn allow(mut self, names: &str) -> Self {
        self.declared.allowed = names.split(',').map(|name| name.parse().unwrap()).collect();
        self
    }

    fn baseline(mut self, class: Class) -> Self {
        self.declared.baseline.push(class);
        self
    }

    fn guarantee(mut self, name: &str) -> Self {
        self.declared.guarantee = crate::parse_guarantee(name).unwrap();
        self
    }

    fn short_wait(self) -> Self {
        Self { fails_with_pause: true, ..self }
    }

    fn reported(self) -> Self {
        Self { reports_broker_error: true, ..self }
    }

    fn knowing(mut self, change: fn(&mut Facts)) -> Self {
        change(&mut self.facts);
        self
    }

    /// Executes the runs that `decide` requests. Returns its conclusion, and all runs but the
    /// first.
    fn play(&self) -> (Conclusion, Vec<Rerun>) {
        let (mut facts, mut reruns) = (self.facts.clone(), Vec::new());
        loop {
            let rerun = match decide(&facts, &self.declared) {
                Decision::Done(conclusion) => return (conclusion, reruns.split_off(1)),
                Decision::Rerun(rerun) => rerun,
                Decision::Wait(_) => panic!("a finished run cannot wait"),
            };
            match rerun {
                WithFault | WithFaultAlone => {
                    facts.runs.push(self.runs[facts.runs.len().min(self.runs.len() - 1)].clone());
                }
                WithoutFaults => facts.passes_without_faults += 1,
                WithPause(_) => facts.fails_with_pause = Some(self.fails_with_pause),
                WithOtherError => facts.reports_broker_error = Some(self.reports_broker_error),
            }
            reruns.push(rerun);
            assert!(reruns.len() < 100, "{reruns:?}");
        }
    }
}

fn passed() -> Evidence {
    Evidence { has_fired: true, since_fault: SECOND, ..Evidence::default() }
}

fn error() -> Evidence {
    Evidence { has_failed: true, ..passed() }
}

fn lost() -> Evidence {
    Evidence { has_lost_record: true, ..error() }
}

fn duplicate() -> Evidence {
    Evidence { has_duplicate: true, ..error() }
}

fn stalled(stall: Duration) -> Evidence {
    Evidence { stall: Some(stall), ..error() }
}

fn stuck() -> Evidence {
    stalled(NORMAL_RECOVERY)
}

/// The producer was closed after a retriable error.
fn abandoned() -> Evidence {
    Evidence { has_unwritten_record: true, has_abandoned_record: true, ..stalled(SECOND) }
}

fn dropped() -> Evidence {
    Evidence { has_dropped_record: true, ..abandoned() }
}

fn named(run: Evidence) -> Evidence {
    Evidence { names_broker_error: true, ..run }
}

fn own(run: Evidence) -> Evidence {
    Evidence { looks_like_own_client: true, ..run }
}

fn killed(run: Evidence) -> Evidence {
    Evidence { was_killed: true, ..run }
}

fn unnoticed(run: Evidence) -> Evidence {
    Evidence { has_failed: false, ..run }
}

fn early(run: Evidence) -> Evidence {
    Evidence { has_fired: false, ..run }
}

fn idle(run: Evidence) -> Evidence {
    Evidence { idle: NORMAL_RECOVERY, extra_wait: NORMAL_RECOVERY, ..run }
}

fn refetched() -> Evidence {
    Evidence { has_refetch: true, ..error() }
}

/// A run of a service that commits, and whose output is compared.
fn service(change: fn(&mut ServiceEvidence)) -> Evidence {
    let mut service = ServiceEvidence { is_compared: true, commits: true, ..ServiceEvidence::default() };
    change(&mut service);
    Evidence { service: Some(service), ..passed() }
}

fn behind() -> Evidence {
    service(|it| (it.has_missing_record, it.has_input_left) = (true, true))
}

fn changed() -> Evidence {
    service(|it| (it.has_changed_record, it.has_duplicate) = (true, true))
}

fn copied() -> Evidence {
    service(|it| it.has_duplicate = true)
}

/// Returns the examples of a rule, which together have all of its classes.
fn examples(rule: usize) -> Vec<Case> {
    let of = |run: Evidence| Case::of([run]);
    let once = |run: Evidence| Case::of([run, passed()]);
    match rule {
        1 => vec![
            of(lost()),
            of(unnoticed(lost())),
            of(Evidence { has_duplicate: true, has_timed_out: true, ..named(lost()) })
                .allow("stuck,duplicate,error"),
            of(Evidence { has_lost_record: true, ..behind() }),
            of(Evidence { has_jump: true, ..behind() }),
            of(Evidence { has_lost_record: true, has_skipped_record: true, ..copied() }),
            of(Evidence { has_lost_record: true, ..service(|it| it.is_compared = false) }),
        ],
        2 => vec![
            of(service(|it| (it.has_missing_record, it.has_changed_record) = (true, true))),
            of(service(|it| (it.has_missing_record, it.commits, it.is_overtaken) = (true, false, true))),
        ],
        3 => vec![
            of(unnoticed(dropped())),
            of(unnoticed(abandoned())).allow("error"),
            of(Evidence { has_dropped_record: true, ..service(|it| it.is_compared = false) }),
            of(unnoticed(duplicate())).guarantee("exactly-once"),
            of(Evidence { has_duplicate: true, ..service(|it| it.is_compared = false) })
                .guarantee("exactly-once"),
        ],
        4 => vec![
            of(dropped()).short_wait(),
            of(dropped()).guarantee("none"),
            of(named(dropped())).allow("error"),
            of(dropped()).reported(),
        ],
        5 => vec![
            of(stuck()),
            of(Evidence { has_duplicate: true, idle: NORMAL_RECOVERY, ..stuck() }).allow("duplicate"),
            of(Evidence { has_timed_out: true, ..duplicate() }).short_wait().allow("duplicate"),
            of(Evidence { has_looping_consumer: true, ..duplicate() }),
            of(Evidence { stall: Some(NORMAL_RECOVERY), ..named(abandoned()) }).reported().allow("error"),
            of(stuck()).short_wait().knowing(|facts| facts.only_inserts = true),
        ],
        6 => vec![
            of(behind()),
            of(service(|it| (it.has_input_left, it.has_changed_record) = (true, true))).short_wait(),
            of(service(|it| (it.has_missing_record, it.commits) = (true, false))),
            of(service(|it| (it.has_missing_record, it.is_overdue) = (true, true))),
        ],
        7 => vec![of(changed()).allow("duplicate")],
        8 => vec![
            of(duplicate()),
            of(Evidence { has_duplicate: true, idle: JUST_BELOW_RECOVERY, ..stuck() }),
            of(refetched()),
            of(idle(duplicate())),
            of(copied()).guarantee("exactly-once"),
        ],
        9 => vec![
            of(error()),
            of(abandoned()),
            of(stalled(JUST_BELOW_RECOVERY)),
            of(idle(refetched())).allow("duplicate"),
            of(named(dropped())).reported(),
        ],
        10 => vec![
            of(passed()),
            of(unnoticed(dropped())).guarantee("none"),
            of(Evidence { has_dropped_record: true, ..service(|_| {}) }),
            of(unnoticed(duplicate())),
            of(Evidence { has_unwritten_record: true, ..passed() }).guarantee("exactly-once"),
            of(Evidence { has_jump: true, ..service(|it| it.is_compared = false) }),
            of(Evidence { has_lost_record: true, has_duplicate: true, ..service(|_| {}) })
                .guarantee("exactly-once"),
        ],
        11 => vec![
            of(own(lost())).allow("lost"),
            of(unnoticed(dropped())).baseline(Class::Lost),
            of(stuck()).allow("stuck").short_wait(),
            of(changed()).allow("changed"),
            of(duplicate()).allow("duplicate").short_wait(),
            of(unnoticed(Evidence { has_unwritten_record: true, ..duplicate() }))
                .guarantee("exactly-once")
                .allow("duplicate"),
            of(named(dropped())).reported().allow("error"),
            of(abandoned()).allow("lost,error"),
            of(idle(abandoned())).short_wait().baseline(Class::Error),
        ],
        12 => vec![once(own(duplicate())).guarantee("exactly-once")],
        13 => vec![of(copied()), of(copied()).guarantee("none").short_wait()],
        14 => vec![
            of(own(lost())).baseline(Class::Duplicate),
            of(own(dropped())),
            of(own(unnoticed(dropped()))),
            of(own(stuck())).guarantee("exactly-once"),
        ],
        15 => vec![
            once(lost()),
            once(dropped()),
            once(unnoticed(dropped())),
            of(killed(unnoticed(lost()))),
            of(killed(dropped())),
            once(changed()),
            of(early(lost())),
            Case::of([error(), lost(), passed()]),
        ],
        16 => vec![of(own(duplicate())), of(own(error())), of(own(named(dropped()))).reported()],
        17 => vec![
            of(dropped()).guarantee("none"),
            Case::of([stuck(), passed(), stuck(), passed()]),
            of(Evidence { stall: Some(SECOND), ..duplicate() }).short_wait(),
            once(error()).knowing(|facts| facts.confirmed_classes = vec![Class::Error]),
        ],
        18 => vec![
            once(dropped()).guarantee("none"),
            once(stuck()),
            once(behind()),
            of(early(stuck())).short_wait(),
            of(stuck()).knowing(|facts| facts.fails_without_faults = true),
        ],
        19 => vec![
            once(duplicate()),
            once(error()).knowing(|facts| facts.confirmed_classes = vec![Class::Duplicate]),
            of(early(own(idle(error())))).allow("error").short_wait(),
        ],
        20 => vec![
            of(stuck()).short_wait(),
            once(stuck()).short_wait(),
            of(abandoned()).short_wait(),
            of(named(dropped())).reported().short_wait(),
            of(error()).allow("error").short_wait().knowing(|facts| facts.only_inserts = true),
            of(own(error())).short_wait(),
            of(Evidence { stall: Some(SECOND), ..duplicate() }).allow("duplicate").short_wait(),
            of(refetched()).allow("duplicate").short_wait(),
        ],
        21 => vec![
            of(killed(unnoticed(dropped()))),
            of(abandoned()).allow("error"),
            of(named(abandoned())).allow("error"),
            of(own(abandoned())),
            once(abandoned()),
            of(idle(error())).allow("error"),
            of(idle(duplicate())).allow("duplicate"),
            of(Evidence { has_duplicate: true, ..abandoned() }).allow("duplicate"),
        ],
        22 => {
            let cancelled = |run| of(run).knowing(|facts| facts.is_cancelled = true);
            vec![cancelled(stuck()), cancelled(error()).allow("error")]
        }
        23 => vec![once(service(|it| (it.has_changed_record, it.may_show_offsets) = (true, true)))],
        _ => panic!("rule {rule} has no examples"),
    }
}

fn name(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Passed => "Passed",
        Verdict::OwnClient => "Caused by the test",
        Verdict::Flaky => "Flaky",
        _ if verdict.is_failed() => "Failed",
        _ if verdict.is_undecided() => "Undecided",
        _ if verdict.is_accepted() => "Accepted",
        _ => "no row has this verdict",
    }
}

#[test]
fn documented_rules_decide_their_examples() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs/reference/exploration-rules.md");
    let page = std::fs::read_to_string(path).unwrap();
    let is_rule = |line: &&str| line.split('|').nth(1).is_some_and(|cell| cell.trim().parse::<u8>().is_ok());
    let rows: Vec<_> = page.lines().filter(is_rule).collect();
    assert_eq!(rows.len(), 23);
    for row in rows {
        let cells: Vec<_> = row.split('|').map(str::trim).collect();
        let ["", rule, _, classes, verdict, exit_code, ""] = cells[..] else { panic!("{row}") };
        let mut found = std::collections::BTreeSet::new();
        for case in examples(rule.parse().unwrap()) {
            let (conclusion, _) = case.play();
            let actual = (name(conclusion.verdict), conclusion.verdict.exit_code().to_string());
            assert_eq!(actual, (verdict, exit_code.to_owned()), "rule {rule}: {case:#?}");
            found.extend(conclusion.class);
        }
        let found = Vec::from_iter(found.iter().map(|class| format!("`{class}`")));
        assert_eq!(found.join(", "), classes, "rule {rule}");
    }
}

#[test]
fn each_undecided_rule_has_its_own_verdict() {
    use Verdict::{MaybeLost, MaybeOwnClient, ShortWait, Unconfirmed, Unrepeated};
    for (rule, verdict) in
        [(14, MaybeOwnClient), (18, Unrepeated), (20, ShortWait), (21, MaybeLost), (22, Unconfirmed)]
    {
        for case in examples(rule) {
            assert_eq!(case.play().0.verdict, verdict, "{case:#?}");
        }
    }
    assert_eq!(
        Case::of([stuck()]).short_wait().allow("short-wait").play().0.verdict,
        Verdict::AcceptedShortWait
    );
}

#[test]
fn only_the_needed_runs_are_requested() {
    let reruns = |runs: &[Evidence]| Case::of(runs.to_vec()).play().1;
    let pause = WithPause(Duration::from_millis(1_500));
    assert_eq!(reruns(&[named(lost())]), []);
    assert_eq!(reruns(&[own(duplicate())]), []);
    assert_eq!(reruns(&[duplicate()]), [WithFault, WithoutFaults]);
    assert_eq!(reruns(&[stalled(JUST_BELOW_RECOVERY)]), [WithFault, WithoutFaults, pause]);
    assert_eq!(reruns(&[idle(error())]), [WithFault, WithoutFaults, WithPause(NORMAL_RECOVERY)]);
    assert_eq!(reruns(&[stuck()]), [WithFaultAlone, WithoutFaults, WithPause(NORMAL_RECOVERY)]);
    assert_eq!(reruns(&[behind()]), [WithFault, WithoutFaults]);
    assert_eq!(reruns(&[named(dropped())]), [WithOtherError]);
    assert_eq!(reruns(&[duplicate(), passed()]), [WithFault; 5]);
    assert_eq!(reruns(&[behind(), passed()]), [WithFault; 14]);
    assert_eq!(reruns(&[stuck(), passed()])[..3], [WithFaultAlone, WithFault, WithFault]);
    assert_eq!(reruns(&[behind(), passed(), behind()]), [&[WithFault; 5][..], &[WithoutFaults; 6]].concat());
    assert_eq!(reruns(&[duplicate(), early(error()), duplicate()]), [WithFault, WithFault, WithoutFaults]);
}

#[test]
fn fault_that_may_race_must_pass_several_times() {
    let play = |runs: &[Evidence], change| Case::of(runs.to_vec()).knowing(change).play();
    let thrice: fn(&mut Facts) = |facts| facts.required_passes = 3;
    let passed_in = |run| Conclusion { verdict: Verdict::Passed, class: None, run };
    assert_eq!(play(&[passed()], thrice), (passed_in(2), vec![WithFault; 2]));
    assert_eq!(play(&[passed(), early(passed())], thrice), (passed_in(0), vec![WithFault]));
    assert_eq!(play(&[passed()], |facts| (facts.required_passes, facts.is_cancelled) = (3, true)).1, []);
    assert_eq!(play(&[early(passed())], thrice).0.verdict, Verdict::NeverFired);
    // The runs before the first failure are not attempts to repeat it.
    assert_eq!(play(&[passed(), passed(), duplicate(), passed()], thrice).1.len(), 7);
}

#[test]
fn run_with_proof_is_the_one_that_is_shown() {
    assert_eq!(Case::of([dropped(), passed(), lost()]).guarantee("none").play().0.run, 2);
    let facts = Facts { runs: vec![lost(), dropped()], ..Facts::default() };
    let expected = Conclusion { verdict: Verdict::Failed, class: Some(Class::Lost), run: 0 };
    assert_eq!(decide(&facts, &Declarations::default()), Decision::Done(expected));
}

#[test]
fn wait_for_a_service_depends_on_what_is_left() {
    let wait = |change: fn(&mut ServiceEvidence)| {
        let mut run = service(|it| (it.backoff, it.timeout) = (SECOND * 12, SECOND * 60));
        change(run.service.as_mut().unwrap());
        match decide(
            &Facts { runs: vec![run], is_running: true, ..Facts::default() },
            &Declarations::default(),
        ) {
            Decision::Wait(time) => Some(time.as_secs()),
            _ => None,
        }
    };
    assert_eq!(wait(|it| it.has_duplicate = true), Some(1));
    assert_eq!(wait(|it| it.silence = SECOND), None);
    assert_eq!(wait(|it| it.has_changed_record = true), Some(60));
    assert_eq!(wait(|it| (it.has_missing_record, it.silence) = (true, SECOND * 20)), Some(40));
    assert_eq!(wait(|it| (it.has_missing_record, it.is_overtaken) = (true, true)), Some(12));
    assert_eq!(
        wait(|it| (it.has_input_left, it.has_missing_record, it.is_overtaken) = (true, true, true)),
        Some(60)
    );
    assert_eq!(wait(|it| (it.has_input_left, it.is_overdue) = (true, true)), None);
}

fn any_run() -> impl Strategy<Value = Evidence> {
    (any::<[bool; 12]>(), 0..10_u32, 0..10_u32).prop_map(|(flags, stall, extra_wait)| Evidence {
        has_fired: flags[0],
        has_failed: flags[1] || flags[2],
        has_timed_out: flags[1] && flags[2] && flags[3],
        has_unwritten_record: flags[4],
        has_abandoned_record: flags[4] && flags[5],
        has_dropped_record: flags[4] && flags[5] && flags[6],
        names_broker_error: flags[4] && flags[7],
        has_duplicate: flags[8],
        has_refetch: flags[9],
        looks_like_own_client: flags[10],
        stall: flags[11].then(|| SECOND * stall),
        extra_wait: SECOND * extra_wait,
        ..passed()
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 2_000, failure_persistence: None, ..ProptestConfig::default() })]

    /// Names decide only `looks_like_own_client`, and messages only `names_broker_error`.
    #[test]
    fn no_guess_lets_a_loss_or_a_hang_pass(
        first in any_run(),
        damage in 0..4,
        later in prop::collection::vec(any_run(), 0..4),
        fails_with_pause: bool,
        guarantee in prop::option::of(prop::sample::select(Guarantee::ALL)),
    ) {
        let first = match damage {
            0 => Evidence { has_lost_record: true, ..first },
            1 => Evidence { has_failed: true, has_timed_out: true, ..first },
            2 => Evidence { has_failed: true, stall: Some(NORMAL_RECOVERY), idle: NORMAL_RECOVERY, ..first },
            _ => Evidence { has_failed: true, has_unwritten_record: true, has_dropped_record: true, ..first },
        };
        let case = Case { fails_with_pause, ..Case::of([first].into_iter().chain(later)) };
        let mut case = case.allow("duplicate,error").baseline(Class::Duplicate).baseline(Class::Error);
        case.declared.guarantee = guarantee;
        prop_assert_ne!(case.play().0.verdict.exit_code(), 0);
    }
}
