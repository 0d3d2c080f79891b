//! Experiments on copies of a cluster. Scenario steps check their results independently, on
//! clusters with random faults.
//!
//! `KLAMM_TEST_SEEDS` selects other seeds, as in `1000..2000`.

use std::collections::BTreeMap;

use klamm_common::{NodeId, Rng, TopicPartition};
use klamm_diagnosis::experiment::{Experiment, Outcome, Repair};
use klamm_diagnosis::explain::Question;
use klamm_scenario::backend::Backend as _;
use klamm_scenario::report::text::{Style, render_quiet};
use klamm_scenario::{Experiments, IncrementalRunner, OpenOptions, Options, Session, SimulatedBackend, run};
use klamm_world::FaultId;

use crate::explanations::seeds;

fn t0() -> TopicPartition {
    TopicPartition::new("t", 0)
}

/// A cluster, and the steps that have led to it.
struct Cluster {
    session: Session<SimulatedBackend>,
    script: String,
    /// The step that heals each fault.
    healing_steps: BTreeMap<FaultId, String>,
}

impl Cluster {
    fn open(script: &str) -> Self {
        let options = Options { experiments: Experiments::Never, ..Options::default() };
        let opening = OpenOptions { options, steps: usize::MAX, ..OpenOptions::default() };
        let (session, entries) = IncrementalRunner::default().open("a.kdl", script, opening).unwrap();
        assert!(entries.iter().all(|entry| entry.failures.is_empty()), "{script}");
        Self { session, script: format!("{script}\n"), healing_steps: BTreeMap::new() }
    }

    fn fork(&self) -> Self {
        let session = self.session.fork().unwrap();
        Self { session, script: self.script.clone(), healing_steps: self.healing_steps.clone() }
    }

    /// Returns `true` if the steps are valid now, and pass.
    fn run(&mut self, steps: &str) -> bool {
        let Ok(entries) = self.session.run_steps("steps", steps) else { return false };
        self.script.extend([steps, "\n"]);
        entries.iter().all(|entry| entry.failures.is_empty())
    }

    fn inject(&mut self, step: &str) {
        let id = self.session.world().next_fault_id();
        self.run(&format!("{step} as=f{}", id.0));
        self.healing_steps.insert(id, format!("heal f{}", id.0));
    }

    fn pause(&mut self, node: i32) {
        self.healing_steps.insert(self.session.world().next_fault_id(), format!("resume {node}"));
        self.run(&format!("pause {node}"));
    }

    fn experiment(&self, question: &Question) -> Option<Outcome> {
        Experiment::prepare(self.session.world(), question, None)?.run()
    }

    fn sentences(&self, question: &Question) -> Vec<String> {
        self.experiment(question).map(|outcome| outcome.sentences).unwrap_or_default()
    }

    /// Returns whether the steps of a check pass within a time, in a copy with these repairs.
    fn passes_after(&self, repairs: &[Repair], check: Check, seconds: u64) -> bool {
        let mut copy = self.fork();
        for repair in repairs {
            let step = match repair {
                Repair::Heal(id) => self.healing_steps[id].clone(),
                Repair::Start(node) => format!("start {node}"),
            };
            assert!(copy.run(&step), "{step} has failed\n{}", copy.script);
        }
        copy.session.backend().take_problems();
        check.passes(&mut copy, seconds)
    }
}

/// A question, with steps that show whether its block has ended.
#[derive(Debug, Clone, Copy)]
enum Check {
    Write,
    Read,
    Isr,
    Group,
    Transaction,
}

impl Check {
    const ALL: [Self; 5] = [Self::Write, Self::Read, Self::Isr, Self::Group, Self::Transaction];

    fn question(self) -> Question {
        match self {
            Self::Write => Question::Produce(t0()),
            Self::Read => Question::Consume { partition: t0(), offset: Some(0), read_committed: false },
            Self::Isr => Question::Isr(t0(), Some(NodeId(2))),
            Self::Group => Question::Group("g".into()),
            Self::Transaction => Question::Transaction("T".into()),
        }
    }

    fn passes(self, cluster: &mut Cluster, seconds: u64) -> bool {
        let within = format!("within={seconds}s");
        match self {
            Self::Write => cluster.run(&format!(
                "producer new java-defaults=#true idempotence=#false delivery-timeout={seconds}s\n\
                 produce new x to=t-0"
            )),
            Self::Read => cluster
                .run(&format!("consumer new reset=earliest\nassign new t-0\npoll new at-least=1 {within}")),
            Self::Isr => (0..seconds * 10).any(|_| {
                cluster.session.advance(std::time::Duration::from_millis(100));
                let status = cluster.session.world().last_known_partition(&t0());
                status.is_some_and(|status| status.isr.contains(&NodeId(2)))
            }),
            Self::Group => {
                assert!(cluster.run("consumer new group=g\nsubscribe new u"), "{}", cluster.script);
                let end = cluster.session.elapsed().as_secs() + seconds;
                while cluster.session.elapsed().as_secs() < end {
                    cluster.run("poll new within=2s");
                    let group = cluster.session.world().group("g");
                    let is_member = group.is_some_and(|status| !status.group.members.is_empty());
                    if is_member && cluster.run("commit new u-0 offset=0") {
                        return true;
                    }
                    cluster.run("advance 100ms");
                }
                false
            }
            Self::Transaction => cluster.run(&format!(
                "producer new transactional-id=T java-defaults=#true\ntransaction new init {within}"
            )),
        }
    }
}

fn pick<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    choices[usize::try_from(rng.below(choices.len() as u64)).unwrap()]
}

/// Returns a cluster with a record in t-0, a group and a transactional id, after four failures.
fn faulty_cluster(rng: &mut Rng) -> Cluster {
    let mut cluster = Cluster::open(&format!(
        "cluster brokers=4 controllers={} seed={}
config offsets.topic.num.partitions=1 transaction.state.log.num.partitions=1 min.insync.replicas=2
topic t replicas=\"1,2,3\" min.insync.replicas={}
topic u replicas=\"4\"
producer p
producer tx transactional-id=T
consumer c group=g
produce p a to=t-0
transaction tx init
assign c u-0
commit c u-0 offset=0
kill-consumer c",
        pick(rng, &[1, 3]),
        rng.below(1000),
        pick(rng, &[2, 3]),
    ));
    for _ in 0..4 {
        let (one, other) = (pick(rng, &[1, 2, 3]), pick(rng, &[1, 2, 3, 100]));
        let api = pick(rng, &["Produce", "Fetch", "AlterPartition", "JoinGroup", "InitProducerId"]);
        match rng.below(8) {
            0 | 1 => drop(cluster.run(&format!("crash {other}"))),
            2 => cluster.inject(&format!("cut {one} {other}")),
            3 => cluster.inject(&format!("fault Fetch from={one} do=hold")),
            4 => cluster.pause(one),
            5 => cluster.inject("not-enough-replicas t"),
            _ => cluster.inject(&format!("fault {api} to={one} do=hold")),
        }
        cluster.run(&format!("advance {}ms", pick(rng, &[10, 2_000, 20_000])));
    }
    cluster
}

#[test]
fn steps_confirm_the_results_of_experiments() {
    const DEFAULT_SEEDS: std::ops::Range<u64> = 0..3;
    // The steps have other clients than the probes, and so get more or less time.
    const AMPLE: u64 = 400;
    const SCARCE: u64 = 40;
    let mut repaired_count = 0;
    for seed in seeds(DEFAULT_SEEDS) {
        let cluster = faulty_cluster(&mut Rng::stream(seed, "experiments"));
        for check in Check::ALL {
            let Some(Outcome { unchanged, repaired, sentences }) = cluster.experiment(&check.question())
            else {
                continue;
            };
            let context = format!("seed {seed}, {check:?}: {sentences:#?}\n{}", cluster.script);
            for trial in [Some(&unchanged), repaired.as_ref()].into_iter().flatten() {
                let seconds = if trial.has_succeeded { AMPLE } else { SCARCE };
                let passes = cluster.passes_after(&trial.repairs, check, seconds);
                assert_eq!(passes, trial.has_succeeded, "after {:?}, {context}", trial.repairs);
            }
            let Some(trial) = repaired.filter(|trial| trial.has_succeeded) else { continue };
            repaired_count += 1;
            for dropped in trial.repairs.iter().filter(|_| trial.repairs.len() > 1) {
                let others = Vec::from_iter(trial.repairs.iter().copied().filter(|repair| repair != dropped));
                assert!(
                    !cluster.passes_after(&others, check, SCARCE),
                    "{dropped:?} is not needed, {context}"
                );
            }
        }
    }
    assert!(repaired_count > 0 || seeds(DEFAULT_SEEDS) != DEFAULT_SEEDS, "no seed has needed a repair");
}

const FOUR_FAULTS: &str = "cluster brokers=4\ntopic t replicas=\"1,2,3\" min.insync.replicas=3\nproducer p\n\
                           fault Fetch from=3 to=1 do=hold\nfault Produce client=other do=hold\ncrash 4\ncrash 2\n\
                           advance 1s\nsend p a\nadvance 50s";

#[test]
fn experiment_names_only_the_repairs_that_are_needed() {
    let cluster = Cluster::open(FOUR_FAULTS);
    let outcome = cluster.experiment(&Question::Produce(t0())).unwrap();
    assert_eq!(outcome.repaired.unwrap().repairs, [Repair::Heal(FaultId(0)), Repair::Start(NodeId(2))]);
    let [unchanged, repaired] = &outcome.sentences[..] else { panic!("{:?}", outcome.sentences) };
    assert_eq!(
        unchanged,
        "In a copy of this cluster without any repair, a write to t-0 with acks=all did not succeed within 120 s."
    );
    assert!(repaired.starts_with("In a copy of this cluster, healing fault #0 ("), "{repaired}");
    assert!(
        repaired.contains(") and starting broker 2 let a write to t-0 with acks=all succeed"),
        "{repaired}"
    );
}

#[test]
fn experiment_is_deterministic_and_leaves_the_cluster_unchanged() {
    let (mut examined, mut untouched) = (Cluster::open(FOUR_FAULTS), Cluster::open(FOUR_FAULTS));
    let question = Question::Produce(t0());
    assert_eq!(examined.sentences(&question), examined.sentences(&question));
    for cluster in [&mut examined, &mut untouched] {
        assert!(cluster.run("heal\nstart 2\nadvance 30s"));
    }
    assert_eq!(examined.session.world().trace().hash(), untouched.session.world().trace().hash());
}

#[test]
fn experiment_shows_what_happens_without_a_repair() {
    let cluster = Cluster::open("topic t replicas=\"1,2,3\"\ncrash 1");
    let sentences = cluster.sentences(&Question::Leader(t0()));
    assert!(sentences[0].contains("without any repair, t-0 got a working leader after "), "{sentences:?}");
    assert!(sentences[2].contains("in that copy, the controller elected broker 2"), "{sentences:?}");
    assert!(sentences[3].contains("in that copy, the controller fenced broker 1"), "{sentences:?}");
}

#[test]
fn open_transaction_times_out_in_a_copy() {
    let cluster = Cluster::open(
        "topic t\nproducer p transactional-id=T transaction-timeout=20s\ntransaction p init\n\
         transaction p begin\nproduce p a",
    );
    let sentences =
        cluster.sentences(&Question::Consume { partition: t0(), offset: None, read_committed: true });
    assert!(sentences[0].contains("a consumer got past offset 0 of t-0 after "), "{sentences:?}");
    assert!(sentences[1].contains("marker"), "{sentences:?}");
}

#[test]
fn experiment_reports_that_no_repair_helps() {
    let cluster =
        Cluster::open("topic t replicas=\"1\"\nproducer p\nproduce p a\nreplace-disk 1\nadvance 20s");
    let sentences =
        cluster.sentences(&Question::Consume { partition: t0(), offset: Some(0), read_committed: false });
    let last = sentences.last().unwrap();
    assert!(
        last.contains("even starting every node did not let a consumer get past offset 0"),
        "{sentences:?}"
    );
}

#[test]
fn fault_without_effect_leads_to_no_sentence() {
    let cluster = Cluster::open("topic t replicas=\"1,2\"\nfault Produce client=a do=hold\ncrash 3");
    assert_eq!(cluster.sentences(&Question::Produce(t0())), [""; 0]);
    let of_client = Experiment::prepare(cluster.session.world(), &Question::Produce(t0()), Some("a"));
    assert_eq!(of_client.unwrap().run().unwrap().repaired.unwrap().repairs, [Repair::Heal(FaultId(0))]);
}

#[test]
fn reports_have_experiments_only_where_they_are_requested() {
    let count = |steps: &str, experiments| {
        let text = format!("scenario \"A\"\ntopic t replicas=\"1\"\nstop 1\n{steps}");
        let reports = run("a.kdl", &text, Options { experiments, ..Options::default() }).unwrap();
        render_quiet(&reports[0], Style::default()).matches("starting broker 1 let").count()
    };
    let failing = "expect { partition leader=1; }";
    assert_eq!(count("", Experiments::Always), 1);
    assert_eq!(count("", Experiments::OnFailure), 0);
    assert_eq!(count(failing, Experiments::OnFailure), 2);
    assert_eq!(count(failing, Experiments::Never), 0);
}
