//! Checks that the memory of a long-lived cluster levels off, while brokers restart and topics,
//! groups and producers come and go.

use std::fmt::Write as _;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use klamm_tests::http;
use klamm_tests::serve::Serve;

use crate::memory;

/// The number of equal parts of a run, each of which has its own peak.
const PHASES: u32 = 4;
/// The cluster time between two cycles. What a cycle leaves behind expires after Kafka's default of
/// seven days, which is less than a phase.
const CYCLE_TIME: &str = "1h";
/// The growth in the second half of a run that still counts as level. Expiry and the allocator make
/// the memory vary by about this much.
const TOLERANCE_KIB: u64 = 6 << 10;

struct Workload {
    name: &'static str,
    /// Returns the steps of a cycle.
    steps: fn(u32) -> String,
}

const WORKLOADS: [Workload; 4] = [
    Workload {
        name: "a broker crashes and restarts",
        steps: |cycle| format!("crash {}\nadvance 12s", cycle % 3 + 1),
    },
    Workload {
        name: "five topics are created, written and deleted",
        steps: |cycle| {
            five_times(cycle, |topic| {
                format!(
                    "create-topic {topic} partitions=6\nproducer {topic}\n\
                     produce {topic} a to={topic}-0\ndelete-topic {topic}"
                )
            })
        },
    },
    Workload {
        name: "a new group consumes and commits",
        steps: |cycle| {
            format!(
                "producer p\nproduce p a to=orders-0\nconsumer c group=group{cycle} reset=earliest\n\
                 subscribe c orders\npoll c at-least=1 within=30s\ncommit c\nunsubscribe c"
            )
        },
    },
    Workload {
        name: "five new producers commit a transaction",
        steps: |cycle| {
            five_times(cycle, |producer| {
                format!(
                    "producer {producer} transactional-id={producer}\ntransaction {producer} init\n\
                     transaction {producer} begin\nproduce {producer} a to=orders-0\n\
                     transaction {producer} commit"
                )
            })
        },
    },
];

/// Repeats steps with five new names. Workloads with few trace events need this to fill the bounded
/// trace within the first half of a run, so that any later growth is a leak.
fn five_times(cycle: u32, steps: fn(&str) -> String) -> String {
    let mut all = Vec::new();
    for repetition in 0..5 {
        all.push(steps(&format!("name{cycle}x{repetition}")));
    }
    all.join("\n")
}

/// Runs each workload on a new cluster, and returns a Markdown table of its private memory.
///
/// # Errors
///
/// Fails if a workload's memory still grows in the second half of its run.
pub(crate) fn measure(klamm: &Path, quick: bool) -> Result<String> {
    let cycles_per_phase = if quick { 40 } else { 400 };
    let mut table = "| Peak private memory in MiB | At the start |".to_owned();
    for phase in 0..PHASES {
        write!(table, " Cycles {}–{} |", phase * cycles_per_phase + 1, (phase + 1) * cycles_per_phase)?;
    }
    writeln!(table, "\n|---|{}", "--:|".repeat(PHASES as usize + 1))?;
    let mut growing = Vec::new();
    for workload in &WORKLOADS {
        eprintln!("{}", workload.name);
        let sizes = run(klamm, workload, cycles_per_phase).context(workload.name)?;
        write!(table, "| {} |", workload.name)?;
        for kib in &sizes {
            write!(table, " {} |", kib.div_ceil(1024))?;
        }
        table.push('\n');
        let (halfway, last) = (sizes[sizes.len() / 2], sizes[sizes.len() - 1]);
        // A quick run ends before anything expires.
        if !quick && last > halfway + TOLERANCE_KIB {
            growing.push(workload.name);
        }
    }
    ensure!(
        growing.is_empty(),
        "the memory does not level off when {}:\n{table}",
        growing.join(", or when ")
    );
    Ok(table)
}

/// Returns the private memory at the start and its peak in each phase, in KiB. Single samples
/// cannot be compared, because the memory often drops by 10 MiB and rises again.
fn run(klamm: &Path, workload: &Workload, cycles_per_phase: u32) -> Result<Vec<u64>> {
    let cluster = Serve::start_binary(klamm, &[], &["--http=0", "--topic=orders:50:3"])?;
    let address = cluster.http().context("the cluster has no control API")?.trim_start_matches("http://");
    let post = |path: &str, body: &str| {
        let response = http::request(address, &format!("POST {path}"), "", body.as_bytes())?;
        let text = String::from_utf8_lossy(&response.body);
        ensure!(response.status == 200 && response.json()["passed"] == true, "{path} {body}: {text}");
        Ok(())
    };
    let mut sizes = vec![memory::private_kib(cluster.pid())?];
    let mut peak = 0;
    for cycle in 1..=PHASES * cycles_per_phase {
        post("/v1/steps", &(workload.steps)(cycle))?;
        post("/v1/restore", "")?;
        post("/v1/steps", &format!("advance {CYCLE_TIME}"))?;
        peak = peak.max(memory::private_kib(cluster.pid())?);
        if cycle % cycles_per_phase == 0 {
            sizes.push(peak);
            peak = 0;
        }
    }
    Ok(sizes)
}
