//! `cargo xtask conformance --walks SEEDS`.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, bail, ensure};
use klamm_sim::SeedRange;
use klamm_tests::kafka::{ApacheKafka, KafkaSettings};
use klamm_tests::serve::Serve;
use klamm_tests::workspace;

use super::coverage::{Candidate, best};
use super::shrink::shrink;
use super::{
    GRACE, KnownWalkDifference, Plan, WALK_PROPERTIES, WalkResult, first_unexpected, klamm_arguments, read,
    recorded, walk,
};
use crate::transcript::MISSING_STEP;
use crate::{Difference, PROPERTIES, Transcript};

/// Command-line options for random walks.
#[derive(Debug, Clone, clap::Args)]
pub struct WalkArgs {
    /// Run the random walks of these seeds against both clusters: `7` or `1..100`
    #[arg(long, value_name = "SEEDS", group = "walking")]
    walks: Option<SeedRange>,
    /// Run the walk in this file against both clusters; may be repeated
    #[arg(long, value_name = "FILE", group = "walking")]
    walk: Vec<PathBuf>,
    /// Number of requests in a random walk
    #[arg(long, value_name = "N", default_value_t = 200, requires = "walks")]
    steps: usize,
    /// Use the Kafka cluster at `host:port` instead of starting one. It must have brokers 1 to 3
    /// and the server properties in `PROPERTIES` and `WALK_PROPERTIES`
    #[arg(long, value_name = "ADDRESS", requires = "walking")]
    bootstrap: Option<String>,
    /// Maximum number of runs to shrink a walk that differs
    #[arg(long, value_name = "N", default_value_t = 200, requires = "walking")]
    tries: u32,
}

impl WalkArgs {
    /// Returns whether walks were requested instead of suites.
    pub const fn is_requested(&self) -> bool {
        self.walks.is_some() || !self.walk.is_empty()
    }
}

/// The number of walks to record for tests that run without Kafka.
const RECORDED_WALKS: usize = 20;
/// The maximum number of reruns of a walk that differs in a new way each time.
const MAX_RERUNS: u32 = 3;

/// Runs the walks.
///
/// With `record`, saves the random walks with the best coverage in `tests/golden/walks`, and
/// updates Kafka's responses in the given walk files. With `from_files`, compares with the
/// responses in those files instead of running Kafka.
///
/// # Errors
///
/// Returns an error if a walk differs or a cluster is unreachable.
#[expect(clippy::print_stdout, reason = "the differences are this command's result")]
pub fn command(arguments: &WalkArgs, record: bool, from_files: bool) -> anyhow::Result<()> {
    let properties = klamm_arguments();
    let klamm = Serve::start(&properties.iter().map(String::as_str).collect::<Vec<_>>())?;
    if from_files {
        ensure!(
            arguments.walks.is_none(),
            "--walks cannot be used with --recorded: random walks have no recorded responses; use \
             --walk FILE"
        );
        let mut found = 0;
        for path in &arguments.walk {
            let (plan, kafka) = read(path)?;
            let result = walk(&plan, klamm.bootstrap(), &unique_run_name(), GRACE * 5)?;
            found += usize::from(!report_difference(&path.display().to_string(), &kafka, &result.responses));
        }
        return verdict(found);
    }
    let started;
    let kafka = match &arguments.bootstrap {
        Some(bootstrap) => bootstrap,
        None => {
            let properties = PROPERTIES.iter().chain(WALK_PROPERTIES);
            let properties =
                properties.map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
            started = ApacheKafka::start(&KafkaSettings { properties, ..KafkaSettings::default() })?;
            started.bootstrap()
        }
    };
    let mut walker =
        Walker { kafka, klamm: klamm.bootstrap(), tries: arguments.tries, seen: BTreeMap::new() };
    let mut known_differences: BTreeMap<&str, u32> = BTreeMap::new();
    let mut candidates = Vec::new();
    let (mut runs, mut found) = (0, 0);
    let seeds = arguments.walks.iter().flat_map(|range| range.first..=range.last);
    let files = arguments.walk.iter().map(Source::File);
    for source in files.chain(seeds.map(Source::Seed)) {
        runs += 1;
        let (name, seed, plan) = match source {
            Source::File(path) => (path.display().to_string(), None, read(path)?.0),
            Source::Seed(seed) => (format!("seed {seed}"), Some(seed), Plan::sample(seed, arguments.steps)),
        };
        let both = walker.both(&plan, GRACE)?;
        for known in &both.known_differences {
            *known_differences.entry(known.name).or_default() += 1;
        }
        if record && seed.is_none() {
            std::fs::write(&name, both.kafka.responses.to_string())?;
        }
        match (&both.first, seed) {
            (Some(_), _) => found += usize::from(walker.explain(&name, &plan, &both, arguments.steps)?),
            (None, Some(seed)) if record => {
                candidates.push(Candidate::new(seed, &plan, both.kafka.responses))
            }
            (None, _) => {}
        }
    }
    println!("{runs} walks, {found} with a difference");
    for (name, times) in known_differences {
        println!("known difference, seen {times} times (see docs/reference/differences.md): {name}");
    }
    if record {
        std::fs::create_dir_all(recorded())?;
        for kept in best(candidates, RECORDED_WALKS) {
            let path = recorded().join(format!("seed-{}.txt", kept.seed));
            std::fs::write(&path, kept.responses.to_string())?;
            println!("recorded {}", path.display());
        }
    }
    verdict(found)
}

/// The source of a walk.
enum Source<'a> {
    File(&'a PathBuf),
    Seed(u64),
}

fn verdict(found: usize) -> anyhow::Result<()> {
    if found > 0 {
        bail!("{found} walks differ");
    }
    Ok(())
}

/// Returns a unique run name.
fn unique_run_name() -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_micros());
    format!("walks-{:x}", now & 0xff_ffff_ffff)
}

/// Prints the first unexpected difference. Returns `true` if there is none.
#[expect(clippy::print_stdout, reason = "the differences are this command's result")]
fn report_difference(name: &str, kafka: &Transcript, klamm: &Transcript) -> bool {
    match first_unexpected(kafka, klamm).0 {
        Some(difference) => println!("{name}: {difference}"),
        None => return true,
    }
    false
}

/// The results of a walk on both clusters.
struct Both {
    kafka: WalkResult,
    klamm: WalkResult,
    first: Option<Difference>,
    known_differences: Vec<&'static KnownWalkDifference>,
}

struct Walker<'a> {
    kafka: &'a str,
    klamm: &'a str,
    tries: u32,
    /// The signature of each difference that was shrunk, and the first walk that showed it.
    seen: BTreeMap<String, String>,
}

impl Walker<'_> {
    /// Runs a walk against both clusters concurrently.
    fn both(&self, plan: &Plan, grace: Duration) -> anyhow::Result<Both> {
        let name = unique_run_name();
        let (kafka, klamm) = std::thread::scope(|scope| {
            let klamm = scope.spawn(|| walk(plan, self.klamm, &name, grace));
            (walk(plan, self.kafka, &name, grace), klamm.join())
        });
        let klamm = klamm.map_err(|_| anyhow::anyhow!("the walk through klamm panicked"))?;
        let (kafka, klamm) = (kafka.context("Kafka")?, klamm.context("klamm")?);
        let (mut first, known_differences) = first_unexpected(&kafka.responses, &klamm.responses);
        let stops = |walked: &WalkResult, side: &str| walked.stopped.is_some() && side == MISSING_STEP;
        let ends = |first: &Difference| stops(&kafka, &first.kafka) || stops(&klamm, &first.klamm);
        if first.as_ref().is_none_or(ends) && (kafka.stopped.is_some() || klamm.stopped.is_some()) {
            let why =
                |walked: &WalkResult| walked.stopped.clone().unwrap_or_else(|| "(continued)".to_owned());
            let label = "the walk stopped early".to_owned();
            let (kafka, klamm) = (why(&kafka), why(&klamm));
            first = Some(Difference { label, request: String::new(), kafka, klamm });
        }
        Ok(Both { kafka, klamm, first, known_differences })
    }

    /// Shrinks and reports a walk that differs. Returns whether a rerun also differs.
    #[expect(clippy::print_stdout, reason = "the differences are this command's result")]
    fn explain(&mut self, name: &str, plan: &Plan, both: &Both, steps: usize) -> anyhow::Result<bool> {
        let Some(mut first) = both.first.clone() else { return Ok(false) };
        // Allow blocked requests more time, so that a busy machine does not cause a difference.
        let long_grace = GRACE * 4;
        let mut runs = 0;
        let (expected_signature, mut again) = loop {
            let expected_signature = signature(&first);
            if let Some(other) = self.seen.get(&expected_signature) {
                println!("{name}: {}: same difference as in {other}", first.label);
                return Ok(true);
            }
            let again = self.both(plan, long_grace)?;
            if again.first.as_ref().is_some_and(|again| signature(again) == expected_signature) {
                break (expected_signature, again);
            }
            println!("{name}: difference did not reproduce on a rerun:\n  {first}");
            runs += 1;
            match again.first {
                // The flaky difference may have hidden a later one.
                Some(later) if runs < MAX_RERUNS => first = later,
                other => return Ok(other.is_some()),
            }
        };
        let (small, tried) = shrink(plan, self.tries, |smaller| {
            let both = self.both(smaller, long_grace)?;
            let same = both.first.as_ref().is_some_and(|first| signature(first) == expected_signature);
            if same {
                again = both;
            }
            Ok(same)
        })?;
        println!(
            "{name}: klamm's response differs from Kafka's; shrunk to {} of {} steps in {tried} runs",
            small.len(),
            plan.len()
        );
        println!("{}", again.kafka.responses.side_by_side(&again.klamm.responses));
        if let Some(first) = &again.first {
            println!("  {first}");
        }
        let folder = workspace::root().join("target/walks");
        std::fs::create_dir_all(&folder)?;
        let file = folder.join(format!("{}.txt", name.replace(' ', "-").replace('/', "_")));
        std::fs::write(&file, again.kafka.responses.to_string())?;
        let shown = file.strip_prefix(workspace::root()).unwrap_or(&file);
        println!("  reproduce: cargo xtask conformance --walk {}", shown.display());
        if let Some(seed) = name.strip_prefix("seed ") {
            println!("  full walk: cargo xtask conformance --walks {seed} --steps {steps}\n");
        }
        self.seen.insert(expected_signature, name.to_owned());
        Ok(true)
    }
}

/// Returns a difference's signature: the step kind, and the first differing line without its
/// digits.
fn signature(difference: &Difference) -> String {
    let kind = difference.label.split(' ').nth(1).unwrap_or_default();
    let text = difference.to_string();
    let line = text.lines().nth(1).unwrap_or_default();
    format!("{kind}{}", line.replace(|c: char| c.is_ascii_digit(), ""))
}
