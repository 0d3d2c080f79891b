//! Passes a dimension to klamm through one of its interfaces, and measures the cost.

use std::fs::{self, File};
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use klamm_tests::process::tail;
use klamm_tests::serve::Serve;
use wait4::Wait4 as _;

use super::Dimension;
use super::sockets::{Cluster, GROUP};
use crate::cpu_time::CpuTime;
use crate::memory;

/// A scenario's JSON and HTML have the state after each step, so the usual size is this much
/// smaller.
const REPORT_DIVISOR: usize = 3;

#[derive(Debug, Clone, Copy)]
pub(super) enum Interface {
    Scenario,
    /// A scenario's JSON and HTML.
    Reports,
    /// The steps in one request to the control API.
    Steps,
    /// The requests of clients, and then the findings, the explanations and the report of those.
    Sockets,
}

/// What an operation has cost klamm.
pub(super) struct Cost {
    pub(super) operation: &'static str,
    pub(super) cpu_time: Duration,
    /// The most resident memory of the process so far.
    pub(super) peak_kib: u64,
    /// The size of an output that repeats the state for each step.
    pub(super) output_bytes: Option<u64>,
}

impl Interface {
    pub(super) const ALL: [Self; 4] = [Self::Scenario, Self::Reports, Self::Steps, Self::Sockets];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Scenario => "scenario",
            Self::Reports => "reports",
            Self::Steps => "api",
            Self::Sockets => "sockets",
        }
    }

    pub(super) const fn usual_size(self, dimension: &Dimension) -> usize {
        match self {
            Self::Reports => dimension.usual_size / REPORT_DIVISOR,
            Self::Scenario | Self::Steps | Self::Sockets => dimension.usual_size,
        }
    }

    pub(super) fn measure(self, klamm: &Path, dimension: &Dimension, size: usize) -> Result<Vec<Cost>> {
        let steps = (dimension.steps)(size);
        Ok(match self {
            Self::Scenario => {
                vec![Cost { output_bytes: None, ..run_scenario(klamm, "a scenario", &steps, &[])? }]
            }
            Self::Reports => {
                let json = run_scenario(klamm, "its JSON", &steps, &["--json"])?;
                let html = run_scenario(klamm, "its HTML", &steps, &["--quiet", "--html", "growth.html"])?;
                // The page has the same contents, but compresses them.
                let html = Cost { output_bytes: json.output_bytes, ..html };
                vec![json, html]
            }
            Self::Steps => {
                let mut output_bytes = None;
                let run =
                    |cluster: &Cluster<'_>| cluster.run(&steps).map(|size| output_bytes = Some(size as u64));
                let cost = Live::start(klamm)?.measure("the control API", run)?;
                vec![Cost { output_bytes, ..cost }]
            }
            Self::Sockets => {
                let live = Live::start(klamm)?;
                let request = |line, body| move |cluster: &Cluster<'_>| cluster.request(line, body).map(drop);
                vec![
                    live.measure("sockets", |cluster| (dimension.requests)(cluster, size))?,
                    live.measure("the findings", request("GET /v1/findings", ""))?,
                    live.measure("the list of requests", request("GET /v1/requests?api=Fetch", ""))?,
                    live.measure("explanations", explain)?,
                    live.measure("the report", request("POST /v1/report", r#"{"name": "growth"}"#))?,
                ]
            }
        })
    }
}

/// Runs steps as a scenario file.
fn run_scenario(klamm: &Path, operation: &'static str, steps: &str, options: &[&str]) -> Result<Cost> {
    let directory = tempfile::tempdir()?;
    let (output, errors) = (directory.path().join("output"), directory.path().join("errors"));
    fs::write(directory.path().join("growth.kdl"), format!("scenario GROWTH\ntopic t\n{steps}"))?;
    let mut command = Command::new(klamm);
    command.args(["scenario", "run", "growth.kdl"]).args(options).current_dir(directory.path());
    // A child's peak memory starts at that of its parent, which has held large responses.
    fs::write("/proc/self/clear_refs", "5")?;
    let result = command.stdout(File::create(&output)?).stderr(File::create(&errors)?).spawn()?.wait4()?;
    ensure!(
        result.status.success(),
        "the scenario failed: {}{}",
        tail(&fs::read_to_string(&output)?),
        tail(&fs::read_to_string(errors)?)
    );
    Ok(Cost {
        operation,
        cpu_time: result.rusage.utime + result.rusage.stime,
        peak_kib: result.rusage.maxrss / 1024,
        output_bytes: Some(fs::metadata(output)?.len()),
    })
}

/// Requests each kind of explanation that applies to the cluster.
fn explain(cluster: &Cluster<'_>) -> Result<()> {
    let mut queries = vec!["partition=t-0".to_owned(), "leaders=true".to_owned()];
    let groups = cluster.request("GET /v1/groups", "")?;
    if String::from_utf8(groups)?.contains(&format!("\"{GROUP}\"")) {
        queries.push(format!("group={GROUP}"));
    }
    queries.push(format!("client={}", crate::wire::CLIENT_ID));
    // The history of a cluster is bounded, and this client may have left it.
    crate::cluster::leader(cluster.bootstrap, "t")?;
    for query in queries {
        cluster.request(&format!("GET /v1/why?{query}"), "")?;
    }
    Ok(())
}

/// A cluster with the settings of the language packages.
struct Live(Serve);

impl Live {
    fn start(klamm: &Path) -> Result<Self> {
        let live = Self(Serve::start_binary(klamm, &[], &["--http=0", "--report"])?);
        live.cluster()?.run("create-topic t replicas=\"1,2,3\"")?;
        Ok(live)
    }

    fn cluster(&self) -> Result<Cluster<'_>> {
        let url = self.0.http().context("the cluster has no control API")?;
        Ok(Cluster { bootstrap: self.0.bootstrap(), http: url.trim_start_matches("http://") })
    }

    fn measure(&self, operation: &'static str, run: impl FnOnce(&Cluster<'_>) -> Result<()>) -> Result<Cost> {
        let before = CpuTime::including_exited_threads(self.0.pid())?;
        run(&self.cluster()?)?;
        let cpu_time = CpuTime::including_exited_threads(self.0.pid())? - before;
        Ok(Cost { operation, cpu_time, peak_kib: memory::peak_kib_of(self.0.pid())?, output_bytes: None })
    }
}
