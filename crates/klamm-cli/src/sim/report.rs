//! Reports a run that violated an invariant, and replays the file written for it.

use std::process::ExitCode;

use anyhow::Context as _;
use klamm_sim::{Outcome, Plan, PlanFile, ShrinkResult, run};
use serde_json::json;

use super::Arguments;

/// Writes the shrunk case to a file and prints the violations.
pub(super) fn write(
    arguments: &Arguments,
    plan: &Plan,
    outcome: &Outcome,
    shrunk: &ShrinkResult,
) -> anyhow::Result<()> {
    let file = arguments.output.clone();
    let file = file.unwrap_or_else(|| format!("klamm-sim-{}.kdl", plan.options.seed).into());
    let breaks = shrunk.outcome.violated_invariant().map(str::to_owned);
    std::fs::write(&file, PlanFile { plan: shrunk.plan.clone(), breaks }.render())
        .with_context(|| format!("cannot write the failing case to {}", file.display()))?;
    let tail = |outcome: &Outcome| -> Vec<String> {
        let from = outcome.trace.len().saturating_sub(60);
        outcome.trace[from..].iter().map(ToString::to_string).collect()
    };
    if arguments.json {
        let violations: Vec<_> = outcome.violations.iter().map(ToString::to_string).collect();
        println!(
            "{}",
            json!({
                "type": "violation", "seed": plan.options.seed, "invariant": outcome.violated_invariant(), "violations": violations,
                "options": plan.options.to_string(), "trace": tail(&shrunk.outcome), "minimised": shrunk.plan.to_string(),
                "tries": shrunk.runs, "file": file.display().to_string(),
            })
        );
        return Ok(());
    }
    println!("\nseed {}:", plan.options.seed);
    for violation in &outcome.violations {
        println!("{violation}");
    }
    println!("\ngenerated options:\n{}", plan.options);
    println!(
        "smallest run that violates {} ({}; {} shrink runs):\n{}",
        outcome.violated_invariant().unwrap_or(""),
        shrunk.plan.size(),
        shrunk.runs,
        shrunk.plan
    );
    for violation in &shrunk.outcome.violations {
        println!("{violation}");
    }
    println!("\nlast trace events:\n{}", tail(&shrunk.outcome).join("\n"));
    println!("\nwritten to {0}; to reproduce, run: klamm scenario run {0}", file.display());
    Ok(())
}

/// Runs a file written by `klamm sim`. Returns exit code 0 if no invariant is violated, and 1
/// otherwise.
pub(crate) fn replay(name: &str, file: &PlanFile, json: bool) -> ExitCode {
    let outcome = run(&file.plan);
    let violated = outcome.violated_invariant();
    let from = outcome.trace.len().saturating_sub(60);
    if json {
        let texts = |all: &mut dyn Iterator<Item = String>| all.collect::<Vec<_>>();
        println!(
            "{}",
            json!({
                "type": "replay", "file": name, "held": violated.is_none(), "passed": violated.is_none(),
                "invariant": violated, "breaks": file.breaks,
                "violations": texts(&mut outcome.violations.iter().map(ToString::to_string)),
                "expected_losses": texts(&mut outcome.losses.iter().map(ToString::to_string)),
                "trace": texts(&mut outcome.trace[from..].iter().map(ToString::to_string)),
            })
        );
        return if violated.is_some() { ExitCode::from(1) } else { ExitCode::SUCCESS };
    }
    for event in &outcome.trace[from..] {
        println!("{event}");
    }
    for violation in &outcome.violations {
        println!("{violation}");
    }
    for loss in &outcome.losses {
        println!("{loss}");
    }
    match (violated, &file.breaks) {
        (Some(_), _) => ExitCode::from(1),
        (None, Some(before)) => {
            println!("{name}: no invariant violated ({before} was violated when the file was written)");
            ExitCode::SUCCESS
        }
        (None, None) => {
            println!("{name}: no invariant violated");
            ExitCode::SUCCESS
        }
    }
}
