//! Reads process memory usage from `/proc`.

use anyhow::{Context, Result};

/// Resident memory of a process, in KiB.
pub(crate) fn resident_kib(pid: u32) -> Result<u64> {
    field(&pid.to_string(), "VmRSS:")
}

/// The most resident memory that this process had since [`reset_peak`], in KiB.
pub(crate) fn peak_kib() -> Result<u64> {
    field("self", "VmHWM:")
}

/// Resets the peak resident memory.
pub(crate) fn reset_peak() -> Result<()> {
    std::fs::write("/proc/self/clear_refs", "5").context("cannot reset the peak of resident memory")
}

fn field(process: &str, name: &str) -> Result<u64> {
    let status = std::fs::read_to_string(format!("/proc/{process}/status"))?;
    let line = status.lines().find_map(|l| l.strip_prefix(name)).with_context(|| format!("no {name}"))?;
    Ok(line.trim().trim_end_matches(" kB").parse()?)
}
