//! Checks that the invariant checker can fail: every legacy behavior must violate its invariant.

use std::process::ExitCode;

use klamm_common::legacy_behavior::LegacyBehavior;
use klamm_sim::{ShrinkResult, invariants_violated_by_version, sensitivity_in, version_sensitivity_in};
use serde_json::{Value, json};

use super::Arguments;
use super::summary::{Summary, SummaryPrinter};

/// Progress through the legacy behaviors.
struct Progress {
    total: usize,
    tried: usize,
    found: usize,
    /// The behavior that is being tested.
    current: String,
}

impl Summary for Progress {
    fn text(&self, seconds: f64) -> String {
        let Self { total, tried, found, current } = self;
        let text = format!(
            "tested {tried} of {total} legacy behaviors in {seconds:.1} s, {found} violated an invariant"
        );
        if tried < total { format!("{text}; {current} was in progress") } else { text }
    }

    fn json(&self, seconds: f64, interrupted: bool) -> Value {
        json!({
            "type": "summary", "interrupted": interrupted, "rules": self.total, "tried": self.tried, "found": self.found,
            "seconds": seconds,
        })
    }
}

/// Enables each legacy behavior in turn and prints the invariant that it violates. Returns exit
/// code 1 if any violates none.
pub(super) fn print(arguments: &Arguments) -> std::io::Result<ExitCode> {
    warn_about_ignored_options(arguments);
    let (seeds, max_runs) = (arguments.seeds, arguments.max_shrink_runs);
    let legacy: Vec<_> = LegacyBehavior::ALL.iter().filter(|behavior| !behavior.breaks.is_empty()).collect();
    let versions: Vec<_> =
        (0..=2).filter(|version| !invariants_violated_by_version(*version).is_empty()).collect();
    let progress =
        Progress { total: legacy.len() + versions.len(), tried: 0, found: 0, current: String::new() };
    let summary = SummaryPrinter::start(progress, arguments.json)?;
    if !arguments.json {
        println!("| legacy behavior | invariant | failing seed | smallest run |\n|---|---|---|---|");
    }
    let mut missed_any = false;
    let mut test_behavior = |name: String, find: &dyn Fn() -> Option<(u64, ShrinkResult)>| {
        summary.update(|progress| progress.current.clone_from(&name));
        let found = find();
        missed_any |= found.is_none();
        summary.update(|progress| {
            progress.tried += 1;
            progress.found += usize::from(found.is_some());
            println!("{}", if arguments.json { object(&name, found) } else { row(arguments, &name, found) });
        });
    };
    for behavior in legacy {
        let name =
            if behavior.newest { format!("{}=false", behavior.name) } else { behavior.name.to_owned() };
        test_behavior(name, &|| {
            let found = sensitivity_in(behavior.era, seeds, max_runs);
            found.failing_seed.zip(found.shrunk)
        });
    }
    for version in versions {
        let name = format!("transaction.version={version}");
        test_behavior(name, &|| version_sensitivity_in(version, seeds, max_runs));
    }
    summary.print(false);
    Ok(if missed_any { ExitCode::from(1) } else { ExitCode::SUCCESS })
}

/// Prints a warning for each given option that has no effect with `--sensitivity`.
fn warn_about_ignored_options(arguments: &Arguments) {
    for (option, given, reason) in [
        ("--profile", arguments.profile.is_some(), "each legacy behavior has its own profile"),
        ("--minutes", arguments.minutes.is_some(), "the duration of each run is fixed"),
        ("--threads", arguments.threads.is_some(), "the seeds run on one thread"),
        ("--output", arguments.output.is_some(), "use --json to get the shrunk cases"),
    ] {
        if given {
            eprintln!("warning: --sensitivity ignores {option}: {reason}");
        }
    }
}

fn row(arguments: &Arguments, name: &str, found: Option<(u64, ShrinkResult)>) -> String {
    if let Some((seed, shrunk)) = found {
        return format!(
            "| `{name}` | {} | {seed} | {} |",
            shrunk.outcome.violated_invariant().unwrap_or(""),
            shrunk.plan.size()
        );
    }
    let count = (arguments.seeds.last - arguments.seeds.first).saturating_add(1);
    format!("| `{name}` | no violation in {count} seed{} | | |", if count == 1 { "" } else { "s" })
}

fn object(name: &str, found: Option<(u64, ShrinkResult)>) -> String {
    let (seed, shrunk) = found.unzip();
    let shrunk = shrunk.as_ref();
    let object = json!({
        "type": "rule", "rule": name, "seed": seed, "invariant": shrunk.and_then(|shrunk| shrunk.outcome.violated_invariant()),
        "minimised": shrunk.map(|shrunk| shrunk.plan.to_string()), "tries": shrunk.map(|shrunk| shrunk.runs),
    });
    object.to_string()
}
