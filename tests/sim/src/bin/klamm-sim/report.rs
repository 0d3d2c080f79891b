//! Reports a run that violated an invariant or panicked, and replays the file written for it.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::Context as _;
use klamm_sim::{Outcome, Plan, PlanFile, ShrinkResult, run, run_with_full_trace};
use serde_json::json;

use super::Arguments;

/// Writes the shrunk case to a file and prints the violations.
pub(super) fn write(
    arguments: &Arguments,
    plan: &Plan,
    outcome: &Outcome,
    shrunk: &ShrinkResult,
) -> anyhow::Result<()> {
    let file = write_case(arguments, &shrunk.plan, shrunk.outcome.violated_invariant())?;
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
    println!("\nwritten to {0}; to reproduce, run: cargo xtask sim {0}", file.display());
    Ok(())
}

/// Writes the plan of a run that panicked to a file, and prints its seed and profile.
pub(super) fn write_panic(arguments: &Arguments, plan: &Plan, message: &str) -> anyhow::Result<()> {
    let file = write_case(arguments, plan, None)?;
    if arguments.json {
        let (seed, profile) = (plan.options.seed, plan.options.profile.name());
        let file = file.display().to_string();
        println!(
            "{}",
            json!({"type": "panic", "seed": seed, "profile": profile, "message": message, "file": file})
        );
    } else {
        println!("\n{}", describe_panic(plan, message));
        println!("written to {0}; to reproduce, run: cargo xtask sim {0}", file.display());
    }
    Ok(())
}

/// Describes a panic, with the seed and the profile that caused it.
pub(super) fn describe_panic(plan: &Plan, message: &str) -> String {
    format!("seed {} (profile {}) panicked: {message}", plan.options.seed, plan.options.profile.name())
}

/// Checks that a failing plan would replace nothing but another plan.
pub(super) fn check_case_file(file: &Path) -> anyhow::Result<()> {
    let is_plan = std::fs::read_to_string(file).is_ok_and(|text| PlanFile::parse(&text).is_ok());
    anyhow::ensure!(
        is_plan || !file.exists(),
        "cannot write the failing case to {}: it is not a simulator plan; move it, or choose another --output",
        file.display()
    );
    Ok(())
}

/// Writes a failing plan to a file, and returns its path.
fn write_case(arguments: &Arguments, plan: &Plan, violated: Option<&str>) -> anyhow::Result<PathBuf> {
    let file = arguments.output.clone();
    let file = file.unwrap_or_else(|| format!("klamm-sim-{}.kdl", plan.options.seed).into());
    check_case_file(&file)?;
    std::fs::write(&file, PlanFile { plan: plan.clone(), breaks: violated.map(str::to_owned) }.render())
        .with_context(|| format!("cannot write the failing case to {}", file.display()))?;
    Ok(file)
}

/// Runs a file written by `cargo xtask sim`. Returns exit code 0 if no invariant is violated, and 1
/// otherwise. Shows the last trace events, or all with `trace`.
pub(super) fn replay(name: &str, file: &PlanFile, json: bool, trace: bool) -> ExitCode {
    let outcome = if trace { run_with_full_trace(&file.plan) } else { run(&file.plan) };
    let violated = outcome.violated_invariant();
    let from = if trace { 0 } else { outcome.trace.len().saturating_sub(60) };
    if json {
        let texts = |all: &mut dyn Iterator<Item = String>| all.collect::<Vec<_>>();
        println!(
            "{}",
            json!({
                "type": "replay", "file": name, "passed": violated.is_none(),
                "invariant": violated, "breaks": file.breaks,
                "violations": texts(&mut outcome.violations.iter().map(ToString::to_string)),
                "expected_losses": texts(&mut outcome.losses.iter().map(ToString::to_string)),
                "exemptions": texts(&mut outcome.exemptions.iter().map(ToString::to_string)),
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
    for exemption in &outcome.exemptions {
        println!("exemption {exemption}: {}", exemption.info().cause);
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
