//! Reads process memory usage from `/proc`.

use anyhow::{Context, Result};

/// Resident memory of a process, in KiB.
pub(crate) fn resident_kib(pid: u32) -> Result<u64> {
    field(&pid.to_string(), "VmRSS:")
}

/// Returns a process's private resident memory in KiB, which excludes code and other mapped files.
pub(crate) fn private_kib(pid: u32) -> Result<u64> {
    field(&pid.to_string(), "RssAnon:")
}

/// The most resident memory that this process had since [`reset_peak`], in KiB.
pub(crate) fn peak_kib() -> Result<u64> {
    field("self", "VmHWM:")
}

/// Returns the most resident memory that a process has had, in KiB.
pub(crate) fn peak_kib_of(pid: u32) -> Result<u64> {
    field(&pid.to_string(), "VmHWM:")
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

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn private_memory_is_part_of_resident_memory() {
        // An idle process, whose memory does not change between the two readings.
        let mut child = std::process::Command::new("cat")
            .stdin(std::process::Stdio::piped())
            .stdout(std::process::Stdio::piped())
            .spawn()
            .unwrap();
        std::io::Write::write_all(child.stdin.as_mut().unwrap(), b"x").unwrap();
        std::io::Read::read_exact(child.stdout.as_mut().unwrap(), &mut [0]).unwrap();
        let (private, resident) = (private_kib(child.id()), resident_kib(child.id()));
        child.wait().unwrap();
        assert!(private.unwrap() < resident.unwrap());
    }
}
